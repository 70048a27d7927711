//! Failures that commit a8c397d8 has kept in `regressions/` still fail as they were recorded. The tests use the defaults of
//! the models, as a user's would. Their cases alter an acknowledgement, a batch, and a message of a node to itself.

use netsplit::nemesis;
use netsplit_models::prelude::*;
use netsplit_scenario::internal::runner::Runner;

/// Runs a test, whose kept failure must violate `check`.
#[track_caller]
fn fails_again(check: &str, test: impl FnOnce()) {
    crate::fails(&[&format!("fails again: `{check}` is violated"), "as recorded"], test);
}

#[test]
fn a_test_without_a_kept_failure_has_the_default_client() {
    assert!(Runner::from(scenario(TwoPhaseCommit)).scenario.content.parameters.contains_key("client"));
}

#[test]
fn two_phase_commit() {
    assert!(Runner::from(scenario(TwoPhaseCommit)).scenario.content.parameters.is_empty());
    fails_again("no transaction commits at one node and aborts at another", || {
        let broken =
            scenario(TwoPhaseCommit).set("variant", "presumed_nothing").set("mistake", "announces_first");
        broken.set("loss", "10%").nemesis("crashes").run();
    });
}

#[test]
fn multi_paxos_with_batches() {
    fails_again("no request is applied twice", || {
        let broken = scenario(MultiPaxos).set("batch_size", 4).set("mistake", "applies_retries");
        broken.set("client.attempts", 3).set("loss", "5%").run();
    });
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Store,
    Stored,
}

/// The first replica asks all replicas to store a value. It takes any majority for proof that it has the value, too.
#[derive(Clone, Debug, Hash)]
struct Replica {
    all: Vec<NodeId>,
    has_value: bool,
    copies: usize,
}

impl Process for Replica {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if ctx.id() == self.all[0] {
            ctx.set_timer((), milliseconds(100));
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.broadcast(&self.all, Message::Store);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Store => {
                self.has_value = true;
                ctx.send(from, Message::Stored);
            }
            Message::Stored => self.copies += 1,
        }
    }
}

#[test]
fn a_protocol_that_sends_to_itself() {
    let replicas = |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(0.1);
        sim.add_group("replica", 3, |_, all| Replica { all: all.to_vec(), has_value: false, copies: 0 });
        sim
    };
    let check = "a writer has the value that a majority stores";
    let is_stored = |replica: &Replica| replica.copies < 2 || replica.has_value;
    fails_again(check, || {
        netsplit::check(replicas).faults(nemesis::partitions()).always_of_each(check, is_stored).run()
    });
}
