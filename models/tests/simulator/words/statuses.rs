//! The status of a node agrees with the messages that it sends and the responses that it records.

use netsplit::client::{KeyValueResponse, RequestId};
use netsplit::internal::experiment::Trial;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::process::{AnyValue, Outcome};
use netsplit_models::{multi_paxos, paxos, queue, store, two_phase_commit};
use std::collections::{BTreeMap, BTreeSet};

const FAULTS: &str = "
[network]
delay = { uniform = ['1ms', '40ms'] }
loss_probability = 0.05
duplication_probability = 0.05
[nemesis]
kinds = ['crashes', 'partitions', 'pauses']
until = '1500ms'";

/// A phrase, and the details that follow it in the status.
type Claim = (&'static str, String);

/// Returns the claim that a message or a response implies. `names` are those of the nodes.
type Oracle = fn(&dyn AnyValue, names: &[String]) -> Option<Claim>;

struct Witness {
    oracle: Oracle,
    names: Vec<String>,
    statuses: BTreeMap<NodeId, String>,
    restarted: BTreeSet<NodeId>,
    /// The phrases that were checked, and whether their node had restarted.
    checked: BTreeSet<(&'static str, bool)>,
    wrong: Vec<String>,
}

impl Witness {
    fn expect(&mut self, node: NodeId, claim: Option<Claim>) {
        let Some((phrase, details)) = claim else { return };
        let status = &self.statuses[&node];
        if !status.contains(&format!("{phrase}{details}")) {
            self.wrong.push(format!("{node} {status}; expected: {phrase}{details}"));
        }
        self.checked.insert((phrase, self.restarted.contains(&node)));
    }
}

impl Observer for Witness {
    fn wants_states(&self) -> bool {
        true
    }

    /// The state after a handler is recorded before its effects.
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Added { name, .. } => self.names.push(name.to_string()),
            What::State { node, status, .. } => {
                self.statuses.insert(node, status.expect("each node has a status").text.clone());
            }
            What::Fault { fault: netsplit::fault::Fault::Restart(node), .. } => {
                _ = self.restarted.insert(*node)
            }
            What::Sent { address, message } => self.expect(address.from, (self.oracle)(message, &self.names)),
            What::Set { node, timer, .. } => self.expect(node, (self.oracle)(timer, &self.names)),
            What::Responded { client, outcome, value, .. } => {
                // Other operations may be open, and a second response is late.
                let status = &self.statuses[&client];
                if status.starts_with("waits") || status.ends_with("after it gave up") {
                    return;
                }
                let is_timeout =
                    outcome == Outcome::Unknown && self.names[client.index()].starts_with("client");
                self.expect(
                    client,
                    if is_timeout { says("gave up") } else { (self.oracle)(value, &self.names) },
                );
            }
            What::Gauge { node, name: queue::LINE, value: value @ 1.. } => {
                self.expect(node, Some((" ", format!("{value} message"))));
            }
            What::Gauge { node, name: queue::HANDED_OUT, value: value @ 1.. } => {
                self.expect(node, Some(("waiting, ", format!("{value} handed out"))));
            }
            _ => {}
        }
    }
}

fn says(phrase: &'static str) -> Option<Claim> {
    Some((phrase, String::new()))
}

/// Checks all claims, and that they have at least this many different phrases.
fn check(model: &str, parameters: &str, phrases: usize, oracle: Oracle) {
    let runner = super::runner(model, 2_500, &format!("{parameters}{FAULTS}"));
    let mut checked = BTreeSet::new();
    for seed in 0..50 {
        let mut witness = None;
        let run = runner.experiment.run(&Trial::of(seed), &mut |sim| {
            let (names, statuses, restarted, checked, wrong) = Default::default();
            witness = Some(sim.observe(Witness { oracle, names, statuses, restarted, checked, wrong }));
        });
        let run = run.expect("a run");
        assert!(
            run.checks.iter().all(netsplit::internal::judge::Checked::holds),
            "seed {seed}: {:?}",
            run.checks
        );

        let witness = run.sim.observer(witness.expect("an observer"));
        assert!(witness.wrong.is_empty(), "seed {seed}: {:#?}", witness.wrong);
        checked.extend(witness.checked.iter().copied());
    }

    assert!(BTreeSet::from_iter(checked.iter().map(|(phrase, _)| phrase)).len() >= phrases, "{checked:?}");
    assert!(checked.iter().any(|(_, has_restarted)| *has_restarted), "{checked:?}");
}

#[test]
fn of_paxos() {
    check("paxos", "proposers = 3\nstagger = '400ms'", 6, |value, _| {
        use paxos::Message::{Accept, Accepted, Prepare, Promise, Rejected};
        // The three proposers are the nodes 3 to 5.
        let ballot = |it: &paxos::Ballot| format!("ballot {}", 3 * it.round + it.proposer.index() as u64 - 5);
        let named = |it: NodeId| ["A", "B", "C"][it.index() - 3];
        if let Some(learned) = value.downcast_ref::<NodeId>() {
            return Some(("knows that ", format!("{} is chosen", named(*learned))));
        }
        Some(match value.downcast_ref()? {
            Prepare(_) => ("needs 2 more promises", String::new()),
            Promise(it, None) => ("promised ", ballot(it)),
            Promise(it, Some(vote)) if vote.ballot < *it => {
                ("has ", format!("{}, promised {}", named(vote.value), ballot(it)))
            }
            Accept(vote) => ("proposes ", format!("{}, waits for 2 acceptors", named(vote.value))),
            Accepted(it) | Promise(it, _) => (" in ", ballot(it)),
            Rejected(..) => return None,
        })
    });
}

#[test]
fn of_two_phase_commit() {
    check("two-phase-commit", "clients = 1\nrefusal_percent = 10", 5, |value, _| {
        use two_phase_commit::{Decision, Message};
        match (value.downcast_ref(), value.downcast_ref()) {
            (Some(Decision::Commit), _) => says("its transaction committed"),
            (Some(Decision::Abort), _) => says("its transaction aborted"),
            (_, Some(Message::Begin(_))) => says("waits for an answer from"),
            (_, Some(Message::Prepare(_))) => says("vote"),
            (_, Some(Message::Prepared(_) | Message::Inquire(_))) => says("in doubt"),
            _ => None,
        }
    });
}

/// Returns all statuses of a run without faults, one on each line.
fn statuses_of(model: &str, parameters: &str) -> String {
    struct Lines(String);
    impl Observer for Lines {
        fn wants_states(&self) -> bool {
            true
        }

        fn observe(&mut self, record: Record<'_>) {
            if let What::State { status: Some(status), .. } = record.what {
                self.0.extend([&status.text, "\n"]);
            }
        }
    }

    let (runner, mut lines) = (super::runner(model, 1_000, parameters), None);
    let run =
        runner.experiment.run(&Trial::of(0), &mut |sim| lines = Some(sim.observe(Lines(String::new()))));
    run.expect("a run").sim.observer(lines.expect("an observer")).0.clone()
}

#[test]
fn transactions_and_messages_have_the_names_of_a_textbook() {
    let commit =
        "participants = 2\nclients = 2\nthink_time = '50ms'\nstart_at = 'coordinator'\nrefusal_percent = 0";
    let all = [
        statuses_of("two-phase-commit", &format!("{commit}\n[network]\ndelay = '10ms'")),
        statuses_of("queue", "producers = 1\nconsumers = 1"),
    ]
    .concat();

    for expected in [
        "waits for 2 votes on T1",
        "waits for votes on T1 and T2",
        "is in doubt: voted yes on T4",
        "has committed T1 and T2",
        "has committed 4 transactions",
        "works on m2",
    ] {
        assert!(all.lines().any(|status| status == expected), "{expected}: {all}");
    }
}

#[test]
fn of_a_queue() {
    check("queue", "consumers = 2\nprefetch = 2", 4, |value, _| {
        match (value.downcast_ref(), value.downcast_ref()) {
            (Some(queue::Message::Publish { .. }), _) => says("confirmation"),
            (_, Some(queue::ConsumerTimer::Served)) => says("works on m"),
            _ => None,
        }
    });
}

const ONE_KEY: &str =
    "workload.keys = { uniform = 1 }\nclient = { arrivals = { closed = '50ms' }, timeout = '300ms' }";

fn written_by(RequestId { client, operation }: &RequestId, names: &[String]) -> String {
    let clients = Vec::from_iter(names.iter().filter(|name| name.starts_with("client")));
    let place = clients.iter().position(|name| **name == names[client.index()]).expect("a client");
    format!("x = {}", (*operation as usize - 1) * clients.len() + place + 1)
}

fn of_a_store_client(value: &dyn AnyValue, names: &[String]) -> Option<Claim> {
    match value.downcast_ref()? {
        KeyValueResponse::Written => says("wrote x = "),
        KeyValueResponse::Read(None) => says("found no value"),
        KeyValueResponse::Read(Some(id)) => Some(("read ", written_by(id, names))),
    }
}

#[test]
fn of_stores() {
    for model in ["abd", "dynamo"] {
        check(model, ONE_KEY, 5, |value, names| match value.downcast_ref() {
            Some(store::Message::Got { stored: Some(store::Numbered { value, .. }), .. }) => {
                Some(("has ", written_by(value, names)))
            }
            _ => of_a_store_client(value, names),
        });
    }
}

#[test]
fn of_multi_paxos() {
    check("multi-paxos", ONE_KEY, 7, |value, names| {
        use multi_paxos::Message::{Accept, Prepare, Promise};
        match value.downcast_ref() {
            Some(Prepare { ballot, .. }) => {
                let replicas = names.iter().filter(|name| name.starts_with("replica")).count();
                let number = (ballot.round as usize - 1) * replicas + ballot.proposer.index() + 1;
                Some(("campaigns in ballot ", number.to_string()))
            }
            Some(Promise { ballot, .. }) => Some(("follows ", names[ballot.proposer.index()].clone())),
            Some(Accept { .. }) => says("leads in ballot"),
            _ => of_a_store_client(value, names),
        }
    });
}
