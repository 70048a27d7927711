//! The rules of Paxos, as in Lamport, "Paxos Made Simple", section 2.2. `../paxos.rs` has the messages, and the reason why it is safe.
//!
//! `ctx.write` goes to the node's disk. Whatever follows `ctx.sync()` waits until the writes are durable.

use super::{Ballot, Message, Quorums, Value, Vote};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use std::time::Duration;

/// The names of the records with an acceptor's promise and its last vote.
const PROMISED: &str = "promised";
const VOTE: &str = "vote";
/// The name of the record with the highest round that a proposer has used.
const ROUND: &str = "round";

/// A process that can run these rules.
pub(super) trait Node: Process<Message = Message> {}

impl<P: Process<Message = Message>> Node for P {}

/// An acceptor: remembers the highest ballot that it has promised, and its last vote.
#[derive(Clone, Hash, Default)]
pub(super) struct Acceptor {
    pub promised: Option<Ballot>,
    pub vote: Option<Vote>,
}

impl Acceptor {
    pub(super) fn on_message(&mut self, proposer: NodeId, message: Message, ctx: &mut Context<impl Node>) {
        match message {
            // Phase 1b: promise, and report the last vote. A duplicate gets the same answer.
            Message::Prepare(ballot) if self.may_join(ballot) => {
                self.promise(ballot, ctx);
                ctx.sync();
                ctx.send(proposer, Message::Promise(ballot, self.vote));
            }
            // Phase 2b: vote. This acceptor may have missed phase 1, so its vote is a promise, too.
            Message::Accept(vote) if self.may_join(vote.ballot) => {
                self.promise(vote.ballot, ctx);
                self.accept(proposer, vote, ctx);
            }
            // "It should probably inform the proposer, who should then abandon its proposal."
            Message::Prepare(ballot) | Message::Accept(Vote { ballot, .. }) => {
                let promised = self.promised.expect("a ballot is refused because of a promise");
                ctx.send(proposer, Message::Rejected(ballot, promised));
            }
            Message::Promise(..) | Message::Accepted(_) | Message::Rejected(..) => {}
        }
    }

    pub(super) fn on_restart(&mut self, ctx: &mut Context<impl Node>) {
        self.promised = ctx.read(PROMISED).expect("the promise was written as a ballot");
        self.vote = ctx.read(VOTE).expect("the vote was written as a vote");
    }

    /// Returns true unless it has promised a higher ballot.
    pub(super) fn may_join(&self, ballot: Ballot) -> bool {
        self.promised <= Some(ballot)
    }

    /// Promises `ballot`: all lower ones will be refused. The promise is durable after the next sync.
    pub(super) fn promise(&mut self, ballot: Ballot, ctx: &mut Context<impl Node>) {
        self.promised = Some(ballot);
        ctx.write(PROMISED, &ballot);
    }

    /// Casts a vote. It is durable before the proposer can count it.
    pub(super) fn accept(&mut self, proposer: NodeId, vote: Vote, ctx: &mut Context<impl Node>) {
        if self.vote != Some(vote) {
            self.vote = Some(vote);
            ctx.write(VOTE, &vote);
        }
        ctx.sync();
        ctx.send(proposer, Message::Accepted(vote.ballot));
    }
}

/// A proposer: tries ballot after ballot until one succeeds. Its own value is its id.
#[derive(Clone, Hash)]
pub(super) struct Proposer {
    pub acceptors: Vec<NodeId>,
    pub quorums: Quorums,
    pub timeout: Duration,
    pub backoff: Backoff,
    /// The highest round that it has used or heard of.
    pub round: u64,
    pub phase: Phase,
}

/// How far a proposer has got.
#[derive(Clone, Hash, PartialEq, Eq)]
pub(super) enum Phase {
    /// No ballot is under way.
    Waiting,
    /// Phase 1: the acceptors that have promised, with the votes they reported.
    Preparing(Ballot, Map<NodeId, Option<Vote>>),
    /// Phase 2: the proposed value, and the acceptors that have accepted it.
    Accepting(Ballot, Value, Set<NodeId>),
    /// The ballot succeeded: this value is chosen.
    Decided(Ballot, Value),
}

/// How long a proposer waits before it tries again.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Backoff {
    /// Always the same duration.
    Equal(Duration),
    /// A uniformly random duration between these two.
    Random(Duration, Duration),
}

/// The timers of a proposer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Begins the next ballot.
    Begin,
    /// Gives up the current ballot.
    TimeOut,
}

impl Proposer {
    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<impl Node<Timer = Timer>>) {
        match timer {
            Timer::Begin => {
                let ballot = self.next_ballot(ctx);
                self.prepare(ballot, ctx);
            }
            Timer::TimeOut => self.give_up(ctx),
        }
    }

    /// Returns a higher ballot. Its round is durable before it is sent, so that the proposer does not use it again after a crash.
    pub(super) fn next_ballot(&mut self, ctx: &mut Context<impl Node<Timer = Timer>>) -> Ballot {
        self.round += 1;
        ctx.write(ROUND, &self.round);
        ctx.sync();
        Ballot { round: self.round, proposer: ctx.id() }
    }

    /// Phase 1a: asks all acceptors for a promise.
    pub(super) fn prepare(&mut self, ballot: Ballot, ctx: &mut Context<impl Node<Timer = Timer>>) {
        self.phase = Phase::Preparing(ballot, Map::new());
        ctx.broadcast(&self.acceptors, Message::Prepare(ballot));
        ctx.set_timer(Timer::TimeOut, self.timeout);
    }

    pub(super) fn on_message(
        &mut self,
        acceptor: NodeId,
        message: Message,
        ctx: &mut Context<impl Node<Timer = Timer>>,
    ) {
        match (message, &mut self.phase) {
            (Message::Promise(ballot, vote), Phase::Preparing(own, promises)) if ballot == *own => {
                promises.insert(acceptor, vote);
                if promises.len() < self.quorums.phase_1 {
                    return;
                }

                // The value of the highest vote may be chosen. Only if there is none is the proposer free to take its own.
                let highest = promises.values().flatten().max();
                let value = highest.map_or(ctx.id(), |vote| vote.value);
                self.propose(Vote { ballot, value }, ctx);
            }
            (Message::Accepted(ballot), Phase::Accepting(own, value, voters)) if ballot == *own => {
                voters.insert(acceptor);
                if voters.len() < self.quorums.phase_2 {
                    return;
                }

                // A quorum has accepted the value in one ballot, so it is chosen.
                self.phase = Phase::Decided(ballot, *value);
                ctx.cancel_timer(&Timer::TimeOut);
            }
            (Message::Rejected(ballot, promised), Phase::Preparing(own, _) | Phase::Accepting(own, ..))
                if ballot == *own =>
            {
                // The next ballot must be higher than the one that has defeated this one.
                self.round = self.round.max(promised.round);
                self.give_up(ctx);
            }
            // Answers to an earlier ballot or phase do not count.
            _ => {}
        }
    }

    /// Phase 2a: asks all acceptors for this vote.
    pub(super) fn propose(&mut self, vote: Vote, ctx: &mut Context<impl Node<Timer = Timer>>) {
        self.phase = Phase::Accepting(vote.ballot, vote.value, Set::new());
        ctx.broadcast(&self.acceptors, Message::Accept(vote));
    }

    /// Abandons a ballot that was refused or takes too long. The pause gives a rival time to finish.
    fn give_up(&mut self, ctx: &mut Context<impl Node<Timer = Timer>>) {
        self.phase = Phase::Waiting;
        ctx.cancel_timer(&Timer::TimeOut);

        let pause = match self.backoff {
            Backoff::Equal(pause) => pause,
            Backoff::Random(low, high) => ctx.span_between(low, high),
        };
        ctx.set_timer(Timer::Begin, pause);
    }

    pub(super) fn on_restart(&mut self, ctx: &mut Context<impl Node<Timer = Timer>>) {
        self.round = ctx.read(ROUND).expect("the round was written as a number").unwrap_or(0);
    }
}
