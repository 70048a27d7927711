//! Single-decree Paxos (Lamport, "Paxos Made Simple") chooses one value. With `has_bug`, an acceptor answers before its state
//! is durable. It needs serde with the feature `derive`.
#![cfg(test)]

use netsplit::check::{Phase, Property};
use netsplit::{nemesis, prelude::*};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const ACCEPTORS: usize = 3;
const MAJORITY: usize = ACCEPTORS / 2 + 1;
/// The value of each proposer.
const VALUES: [char; 2] = ['A', 'B'];

type Ballot = usize;

#[derive(Clone, Copy, Debug, Hash, Serialize, Deserialize)]
struct Proposal {
    ballot: Ballot,
    value: char,
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Prepare { ballot: Ballot },
    Promise { ballot: Ballot, accepted: Option<Proposal> },
    Accept(Proposal),
    Accepted(Proposal),
}

#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct Acceptor {
    promised: Ballot,
    accepted: Option<Proposal>,
    has_bug: bool,
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, proposer: NodeId, message: Message, ctx: &mut Context<Self>) {
        let answer = match message {
            // Phase 1b: promise to ignore lower ballots.
            Message::Prepare { ballot } if ballot > self.promised => {
                self.promised = ballot;
                Message::Promise { ballot, accepted: self.accepted }
            }
            // Phase 2b: accept, unless that breaks a promise.
            Message::Accept(proposal) if proposal.ballot >= self.promised => {
                self.promised = proposal.ballot;
                self.accepted = Some(proposal);
                Message::Accepted(proposal)
            }
            _ => return,
        };

        ctx.write("acceptor", self);
        if !self.has_bug {
            ctx.sync();
        }
        ctx.send(proposer, answer);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        if let Some(stored) = ctx.read("acceptor").expect("an acceptor was written") {
            *self = stored;
        }
    }
}

#[derive(Clone, Debug, Default, Hash)]
struct Proposer {
    acceptors: Vec<NodeId>,
    value: char,
    ballot: Ballot,
    promises: BTreeMap<NodeId, Option<Proposal>>,
    votes: BTreeSet<NodeId>,
    chosen: Option<char>,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct NextBallot;

impl Proposer {
    /// The pause is random, or two proposers could preempt each other for ever.
    fn back_off(ctx: &mut Context<Self>) {
        let pause = ctx.span_between(milliseconds(10), seconds(3));
        ctx.set_timer(NextBallot, pause);
    }
}

impl Process for Proposer {
    type Message = Message;
    type Timer = NextBallot;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        Self::back_off(ctx);
    }

    /// Phase 1a: begins a higher ballot, which no other proposer uses.
    fn on_timer(&mut self, _: NextBallot, ctx: &mut Context<Self>) {
        self.ballot += VALUES.len();
        self.promises.clear();
        self.votes.clear();

        ctx.broadcast(&self.acceptors, Message::Prepare { ballot: self.ballot });
        Self::back_off(ctx);
    }

    fn on_message(&mut self, acceptor: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            // Phase 2a: propose the value of the highest ballot that a majority reports, since it may be chosen.
            Message::Promise { ballot, accepted } if ballot == self.ballot => {
                let is_new = self.promises.insert(acceptor, accepted).is_none();
                if is_new && self.promises.len() == MAJORITY {
                    let highest = self.promises.values().flatten().max_by_key(|proposal| proposal.ballot);
                    let value = highest.map_or(self.value, |proposal| proposal.value);
                    ctx.broadcast(&self.acceptors, Message::Accept(Proposal { ballot, value }));
                }
            }
            Message::Accepted(proposal) if proposal.ballot == self.ballot => {
                self.votes.insert(acceptor);
                if self.votes.len() == MAJORITY {
                    self.chosen = Some(proposal.value);
                    ctx.cancel_timer(&NextBallot);
                }
            }
            _ => {}
        }
    }
}

fn cluster(seed: u64, has_bug: bool) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let acceptors = sim.add_group("acceptor", ACCEPTORS, |_, _| Acceptor { has_bug, ..Acceptor::default() });
    sim.add_quorum(&acceptors, MAJORITY);

    // Clients do not crash, so the proposers need not store their ballots.
    for (ballot, value) in VALUES.into_iter().enumerate() {
        let acceptors = acceptors.iter().map(|acceptor| acceptor.id()).collect();
        sim.add_client_running("proposer", Proposer { acceptors, value, ballot, ..Proposer::default() });
    }
    sim
}

fn agreement(world: &World) -> Result<(), String> {
    let chosen = BTreeSet::from_iter(world.each::<Proposer>().filter_map(|proposer| proposer.chosen));
    if chosen.len() > 1 {
        return Err(format!("the proposers have learned {chosen:?}"));
    }
    Ok(())
}

fn termination(world: &World) -> bool {
    world.each::<Proposer>().all(|proposer| proposer.chosen.is_some())
}

fn sweep(has_bug: bool) {
    // `Phase::Faults` demands this also while a minority of the acceptors stays down.
    let liveness = Property::converges("all proposers learn a value", termination).during(Phase::Faults);

    netsplit::check(|seed| cluster(seed, has_bug))
        .faults(nemesis::all())
        .always("at most one value is chosen", agreement)
        .properties([liveness])
        .run();
}

#[test]
fn one_value_is_chosen() {
    sweep(false);
}

#[test]
#[ignore = "fails, to show the report of the bug"]
fn acceptors_that_do_not_sync_choose_two_values() {
    sweep(true);
}
