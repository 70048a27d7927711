//! The outcome of a run, in the words of its subject.

use crate::support::{empty_directory, netsplit_line};
use serde_json::Value;
use std::fs;

/// Runs a model for a second. Each message takes 10 ms, and a sync no time.
fn outcome(model: &str, settings: &str, faults: &[(&str, &str)]) -> Vec<String> {
    let directory = empty_directory(&format!("outcome-{model}"));
    let mut text = format!("model = '{model}'\nduration = '1s'\n");
    text += "[network]\ndelay = '10ms'\n[storage]\nsync_latency = '0ms'\n";
    text.extend(faults.iter().map(|(at, fault)| format!("[[faults]]\nat = '{at}'\n{fault}\n")));
    fs::write(directory.join("s.toml"), text).expect("a file");

    let settings: String = settings.split_whitespace().flat_map(|setting| [" --set ", setting]).collect();
    let printed = netsplit_line(&directory, &format!("run s.toml --json --no-shrink{settings}")).text();
    let json: Value = serde_json::from_str(printed.lines().next().expect("a line")).expect(&printed);
    serde_json::from_value(json["outcome"].clone()).expect(&printed)
}

#[test]
fn paxos_chooses_a_value_only_with_a_majority() {
    let paxos = |faults: &[_]| outcome("paxos", "stagger=100ms", faults);
    let chosen = "A was chosen in ballot 1";
    let (learned, unknown) = ("2 of 2 proposers learned A", "no proposer knows of a chosen value");
    let none = "no value was chosen: no ballot was accepted by 2 of 3 acceptors";
    let stuck = "proposer-0 and proposer-1 are stuck: no majority of the acceptors is reachable";
    let trying = "proposer-0 and proposer-1 are not done yet, and can reach a majority";

    // The second proposer overwrites all votes of the first ballot.
    assert_eq!(paxos(&[]), [chosen, learned]);
    assert_eq!(paxos(&[("1ms", "crash = 'acceptor-0'")]), [chosen, learned, "acceptor-0 is down"]);
    assert_eq!(
        paxos(&[("1ms", "crash = ['acceptor-0', 'acceptor-1']")]),
        [none, unknown, stuck, "acceptor-0 and acceptor-1 are down"]
    );
    assert_eq!(
        paxos(&[("35ms", "crash = ['acceptor', 'proposer']")]),
        [chosen, unknown, "acceptor-0 and 4 other nodes are down"]
    );
    assert_eq!(outcome("paxos", "duration=1ms", &[]), [none, unknown, trying]);

    let broken = outcome("paxos", "stagger=100ms mistake=ignores_accepted_values", &[]);
    assert_eq!(broken[0], "two values were chosen: A in ballot 1, and B in ballot 2");
}

#[test]
fn a_commit_is_blocked_only_if_nobody_can_answer() {
    let one = "participants=2 clients=1 operations=1 think_time=50ms start_at=coordinator refusal_percent=0";
    let commit = |more: &str, faults: &[_]| outcome("two-phase-commit", &format!("{one} {more}"), faults);
    let (committed, undecided) = ("1 transaction committed", "1 transaction is still undecided");
    let blocked =
        "participant-0 and participant-1 are blocked: in doubt, and no reachable node knows the decision";
    let waiting = "participant-0 and participant-1 are in doubt, waiting for a decision";

    assert_eq!(commit("", &[]), [committed]);
    assert_eq!(commit("duration=1ms", &[]), ["no transaction was prepared or decided"]);
    assert_eq!(commit("duration=75ms", &[]), [undecided, waiting]);
    assert_eq!(commit("", &[("75ms", "crash = 'coordinator'")]), [blocked, undecided, "coordinator is down"]);
    assert_eq!(
        commit("", &[("65ms", "crash = 'participant-0'")]),
        ["1 transaction aborted", "participant-0 is down"]
    );

    let cut = [("85ms", "isolate = 'coordinator'")];
    assert_eq!(commit("", &cut), [blocked, committed]);
    assert_eq!(
        commit("mistake=aborts_alone", &cut),
        ["1 transaction committed at one node and aborted at another"]
    );
}

#[test]
fn a_queue_tells_slow_messages_from_lost_ones() {
    let three = "producers=1 consumers=1 messages=3 arrivals=50ms";
    let queue = |more: &str, faults: &[_]| outcome("queue", &format!("{three} {more}"), faults);
    let processed = |count| format!("consumers processed {count} of 3 published messages");

    assert_eq!(queue("duration=1ms", &[]), ["no message was published"]);
    assert_eq!(queue("service=1ms audit=false warm_up=500ms", &[]), [processed(3)]);
    assert_eq!(
        queue("service=2s capacity=2 prefetch=1", &[]),
        [
            &processed(0),
            "1 message found the queue full",
            "1 message is still waiting in the queue",
            "1 message is handed out, and not processed yet"
        ]
    );
    assert_eq!(
        queue("service=500ms durability=volatile prefetch=1", &[("300ms", "crash = 'broker'\nfor = '10ms'")]),
        [&processed(1), "2 messages got lost: confirmed, but held by no node"]
    );
}

#[test]
fn a_partitioned_store_gives_stale_answers_or_none() {
    let cut = [("100ms", "partition = [['replica-0', 'client-0'], 'rest']")];
    let [available, consistent] = ["dynamo", "abd"].map(|model| outcome(model, "deadline=200ms", &cut));

    assert!(!available[1].contains("no answer") && available[0].contains("reads missed"), "{available:?}");
    assert!(
        consistent[0].contains("no answer") && consistent[1].starts_with("no read missed"),
        "{consistent:?}"
    );
    assert_eq!(available[2], "the 3 running replicas hold different values");
    assert_eq!(
        outcome("abd", "duration=1ms", &[]),
        ["no client sent a request", "the 3 running replicas hold no values"]
    );
}

#[test]
fn a_summary_says_that_the_run_goes_on_after_its_outcome() {
    let printed = netsplit_line(&empty_directory("outcome-early"), "run paxos_ballot --duration 15ms").text();
    for phrase in ["no value was chosen", "goes on to settle 1 open operation and", "1 ok"] {
        assert!(printed.contains(phrase), "{phrase}: {printed}");
    }
}

#[test]
fn a_shrunk_failure_has_an_outcome_and_names_total_loss() {
    let printed =
        netsplit_line(&empty_directory("outcome-shrunk"), "run paxos_ballot --loss 1 --duration 1s").text();
    for phrase in ["shrunk to", "the network loses 100 % of messages", "proposer-0 is stuck"] {
        assert!(printed.contains(phrase), "{phrase}: {printed}");
    }
}

#[test]
fn shrink_prints_the_outcome() {
    let line =
        "shrink paxos --seed 0 --duration 1s --set mistake=ignores_accepted_values --set stagger=100ms";
    let printed = netsplit_line(&empty_directory("outcome-shrink"), line).text();
    assert!(printed.contains("two values were chosen"), "{printed}");
}

#[test]
fn a_verdict_names_the_nodes_that_progress_lacks() {
    let directory = empty_directory("outcome-quorum");
    for (model, fault, reason) in [
        ("paxos", "crash = 'proposer'", "no healthy proposer is left"),
        ("paxos", "crash = ['acceptor-0', 'acceptor-1']", "no quorum is left"),
        ("paxos", "partition = [['proposer'], 'rest']", "have faulty links"),
        ("queue", "crash = 'broker'", "progress needs broker"),
    ] {
        let text = format!("model = '{model}'\nduration = '1s'\n[[faults]]\nat = '1ms'\n{fault}");
        fs::write(directory.join("s.toml"), text).expect("a file");
        let printed = netsplit_line(&directory, "run s.toml").text();
        assert!(printed.contains(reason), "{reason}: {printed}");
    }
}
