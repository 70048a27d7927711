//! Two-phase commit is atomic, and ends once all nodes are back. With `has_bug`, the coordinator sends its decision before that
//! is durable. It needs serde with the feature `derive`.
#![cfg(test)]

use netsplit::{nemesis, prelude::*};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Hash)]
enum Message {
    Prepare,
    VoteYes,
    VoteNo,
    Commit,
    Abort,
    Ack,
}

#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Serialize, Deserialize)]
enum State {
    #[default]
    Working,
    /// The participant has voted yes, and must wait for the decision, however long the coordinator is down.
    Prepared,
    Committed,
    Aborted,
}

#[derive(Clone, Debug, Default, Hash)]
struct Participant {
    state: State,
}

impl Process for Participant {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, coordinator: NodeId, message: Message, ctx: &mut Context<Self>) {
        let (state, answer) = match (self.state, message) {
            (State::Working, Message::Prepare) if ctx.chance(9, 10) => (State::Prepared, Message::VoteYes),
            (State::Working, Message::Prepare) => (State::Aborted, Message::VoteNo),
            (_, Message::Commit) => (State::Committed, Message::Ack),
            (_, Message::Abort) => (State::Aborted, Message::Ack),
            _ => return,
        };

        self.state = state;
        ctx.write("state", &state);
        ctx.sync();
        ctx.send(coordinator, answer);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.state = ctx.read("state").expect("a state was written").unwrap_or_default();
    }
}

#[derive(Clone, Copy, Debug, Hash, Serialize, Deserialize)]
enum Decision {
    Commit,
    Abort,
}

#[derive(Clone, Debug, Default, Hash)]
struct Coordinator {
    participants: BTreeSet<NodeId>,
    voted_yes: BTreeSet<NodeId>,
    decision: Option<Decision>,
    acknowledged: BTreeSet<NodeId>,
    has_bug: bool,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Timeout;

impl Coordinator {
    /// Phase 2: logs the decision, and then announces it.
    fn decide(&mut self, decision: Decision, ctx: &mut Context<Self>) {
        self.decision = Some(decision);
        ctx.write("decision", &decision);
        if !self.has_bug {
            ctx.sync();
        }
        self.announce(decision, ctx);
    }

    fn announce(&self, decision: Decision, ctx: &mut Context<Self>) {
        let message = match decision {
            Decision::Commit => Message::Commit,
            Decision::Abort => Message::Abort,
        };
        for participant in self.participants.difference(&self.acknowledged) {
            ctx.send(*participant, message.clone());
            ctx.set_timer(Timeout, seconds(1));
        }
    }
}

impl Process for Coordinator {
    type Message = Message;
    type Timer = Timeout;

    /// Phase 1: asks for votes.
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for participant in &self.participants {
            ctx.send(*participant, Message::Prepare);
        }
        ctx.set_timer(Timeout, seconds(1));
    }

    fn on_message(&mut self, participant: NodeId, message: Message, ctx: &mut Context<Self>) {
        match (self.decision, message) {
            (None, Message::VoteYes) => {
                self.voted_yes.insert(participant);
                if self.voted_yes == self.participants {
                    self.decide(Decision::Commit, ctx);
                }
            }
            (None, Message::VoteNo) => self.decide(Decision::Abort, ctx),
            (_, Message::Ack) => _ = self.acknowledged.insert(participant),
            _ => {}
        }
    }

    fn on_timer(&mut self, _: Timeout, ctx: &mut Context<Self>) {
        match self.decision {
            Some(decision) => self.announce(decision, ctx),
            None => self.decide(Decision::Abort, ctx),
        }
    }

    /// Without a logged decision, nobody can have committed, so it is safe to abort.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let logged = ctx.read("decision").expect("a decision was written");
        self.decide(logged.unwrap_or(Decision::Abort), ctx);
    }
}

fn cluster(seed: u64, has_bug: bool) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let participants = sim.add_group("participant", 2, |_, _| Participant::default());
    let participants = participants.into_iter().map(NodeId::from).collect();
    sim.add("coordinator", Coordinator { participants, has_bug, ..Coordinator::default() });
    sim
}

fn any_is(world: &World, state: State) -> bool {
    world.each::<Participant>().any(|participant| participant.state == state)
}

fn sweep(has_bug: bool) {
    netsplit::check(|seed| cluster(seed, has_bug))
        .faults(nemesis::all())
        .always("all decide alike", |world| {
            !(any_is(world, State::Committed) && any_is(world, State::Aborted))
        })
        .converges_to("all decide", |world| !any_is(world, State::Working) && !any_is(world, State::Prepared))
        // A coordinator that always aborts would pass the other two checks.
        .reachable("a commit", |world| any_is(world, State::Committed))
        .run();
}

#[test]
fn all_commit_or_all_abort() {
    sweep(false);
}

#[test]
#[ignore = "fails, to show the report of the bug"]
fn a_lost_decision_breaks_atomicity() {
    sweep(true);
}
