//! Single-decree Paxos: proposers and acceptors choose one value, as in Lamport, "Paxos Made Simple",
//! 2001, section 2.
//!
//! A *proposer* first asks every acceptor to *prepare* for its ballot. An *acceptor* that has promised no
//! higher ballot promises to take part in no lower one from then on, and reports the last value it accepted
//! (phase 1). With promises from a majority, the proposer asks the acceptors to *accept* a value: that of
//! the highest ballot reported, or its own if none was (phase 2). A value is *chosen* when a majority has
//! accepted it in one ballot, whether or not anybody knows yet.
//!
//! Why only one value is ever chosen: any two majorities share an acceptor. Once a value is chosen, a proposer
//! that gathers promises for a higher ballot hears of it from the shared acceptor, and proposes the same value.
//! The argument needs only that each quorum of phase 1 intersects each quorum of phase 2. So the parameters `phase_1_quorum` and
//! `phase_2_quorum` can replace the majorities (Howard, Malkhi and Spiegelman, "Flexible Paxos", OPODIS 2016).
//!
//! Assumed: messages may be lost, delayed, duplicated and reordered, not forged; nodes crash and restart
//! with what they have on stable storage: an acceptor its promise and votes, a proposer its last round. Each is
//! durable *before* a message depends on it. Liveness needs a random backoff: two proposers can outbid each
//! other for ever, as the scenario `paxos_duel` shows. With it, a proposer that reaches a majority decides, also
//! while other nodes are down or cut off.
//!
//! Here each proposer proposes itself, as in a leader election. It tries higher and higher ballots until one
//! succeeds, and so learns the chosen value without a separate learner. Reports call the values A, B and so on.

mod consensus;
mod mistake;
mod outcome;
pub mod parameters;
mod quorums;
mod status;
mod steps;
mod text;
mod votes;

pub use consensus::Consensus;
pub use mistake::Mistake;
pub use parameters::{Parameters, Paxos};
pub(crate) use quorums::{QuorumParameters, Quorums};
pub use steps::PaxosSteps;
pub use votes::Votes;

use netsplit::node::Nodes;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::sorted::{Map, Set};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The number of a proposal. Ballots are totally ordered, and no two proposers use the same one. Displayed as `7.n4`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    /// The number of the attempt; compared first.
    pub round: u64,
    /// The proposer that made the proposal.
    pub proposer: NodeId,
}

/// A proposed value: the proposer that is to be elected.
pub type Value = NodeId;

/// A value accepted in a ballot. Displayed as `n3@7.n4`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Vote {
    /// The ballot; compared first.
    pub ballot: Ballot,
    /// The value.
    pub value: Value,
}

/// The messages between proposers and acceptors.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// Phase 1a, to acceptors: asks for a promise to take part in this ballot.
    Prepare(Ballot),
    /// Phase 1b: promises to take part in no lower ballot, and reports the acceptor's last vote.
    Promise(Ballot, Option<Vote>),
    /// Phase 2a, to acceptors: asks for this vote.
    Accept(Vote),
    /// Phase 2b: the acceptor has voted in this ballot.
    Accepted(Ballot),
    /// The first ballot is refused, because the acceptor has promised the second.
    Rejected(Ballot, Ballot),
}

/// The names of the records with an acceptor's promise and its last vote.
const PROMISED: &str = "promised";
const VOTE: &str = "vote";
/// The name of the record with the highest round that a proposer has used.
const ROUND: &str = "round";

/// An acceptor: remembers the highest ballot that it has promised, and its last vote.
#[derive(Clone, Debug, Hash, Default)]
pub struct Acceptor {
    promised: Option<Ballot>,
    vote: Option<Vote>,
    mistake: Mistake,
}

impl Acceptor {
    /// Returns its last vote.
    pub fn vote(&self) -> Option<Vote> {
        self.vote
    }

    /// Promises `ballot`: all lower ones will be refused. The promise is durable after the next sync.
    fn promise(&mut self, ballot: Ballot, ctx: &mut Context<Self>) {
        self.promised = Some(ballot);
        ctx.write(PROMISED, &ballot);
    }
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            // Phase 1b: enabled unless a higher ballot has been promised. A duplicate gets the same answer.
            Message::Prepare(ballot) if self.promised <= Some(ballot) => {
                let joined = self.promised.filter(|_| self.mistake == Mistake::KeepsOneBallot);
                let vote = self.vote.map(|vote| Vote { ballot: joined.unwrap_or(vote.ballot), ..vote });
                self.promise(ballot, ctx);
                ctx.sync();
                ctx.send(from, Message::Promise(ballot, vote));
            }
            // Phase 2b: enabled unless a higher ballot has been promised. This one need not have been.
            Message::Accept(vote)
                if self.promised <= Some(vote.ballot) || self.mistake == Mistake::AcceptsBelowPromise =>
            {
                if self.mistake != Mistake::VotesWithoutPromise {
                    self.promise(vote.ballot.max(self.promised.unwrap_or(vote.ballot)), ctx);
                }
                if self.vote != Some(vote) {
                    self.vote = Some(vote);
                    ctx.write(VOTE, &vote);
                }
                ctx.sync();
                ctx.send(from, Message::Accepted(vote.ballot));
            }
            // "It should probably inform the proposer, who should then abandon its proposal."
            Message::Prepare(ballot) | Message::Accept(Vote { ballot, .. }) => {
                let promised = self.promised.expect("a ballot is refused because of a promise");
                ctx.send(from, Message::Rejected(ballot, promised));
            }
            Message::Promise(..) | Message::Accepted(_) | Message::Rejected(..) => {}
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        if self.mistake != Mistake::ForgetsPromise {
            self.promised = ctx.read(PROMISED).expect("the promise was written as a ballot");
        }
        self.vote = ctx.read(VOTE).expect("the vote was written as a vote");
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_acceptor(self))
    }
}

/// How long a proposer waits before it tries again.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Backoff {
    /// Always the same duration.
    Equal(Duration),
    /// A uniformly random duration between these two.
    Random(Duration, Duration),
}

/// How far a proposer has got.
#[derive(Clone, Hash, PartialEq, Eq)]
enum Phase {
    /// No ballot is under way.
    Waiting,
    /// Phase 1: the acceptors that have promised, with the votes they reported.
    Preparing(Ballot, Map<NodeId, Option<Vote>>),
    /// Phase 2: the proposed value, and the acceptors that have accepted it.
    Accepting(Ballot, Value, Set<NodeId>),
    /// The ballot succeeded: this value is chosen.
    Decided(Ballot, Value),
}

/// The timers of a proposer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Begins the next ballot.
    Begin,
    /// Gives up the current ballot.
    TimeOut,
}

/// A proposer: tries ballot after ballot until one succeeds.
#[derive(Clone, Debug, Hash)]
pub struct Proposer {
    acceptors: Vec<NodeId>,
    quorums: Quorums,
    /// The wait before the first ballot.
    begin: Duration,
    timeout: Duration,
    backoff: Backoff,
    /// The highest round that it has used or heard of.
    round: u64,
    phase: Phase,
    /// The operation that it has invoked, to learn the chosen value.
    operation: Option<u64>,
    has_restarted: bool,
    mistake: Mistake,
}

impl Proposer {
    /// Creates a proposer that begins at once and gives up a ballot after `timeout`.
    pub fn new(acceptors: impl Nodes, timeout: Duration, backoff: Backoff) -> Self {
        let acceptors = acceptors.ids();
        Proposer {
            quorums: Quorums::majorities(acceptors.len()),
            acceptors,
            begin: Duration::ZERO,
            timeout,
            backoff,
            round: 0,
            phase: Phase::Waiting,
            operation: None,
            has_restarted: false,
            mistake: Mistake::None,
        }
    }

    /// Returns the highest round that it has used or heard of.
    pub fn round(&self) -> u64 {
        self.round
    }

    /// Returns the chosen value, if it knows it.
    pub fn decided(&self) -> Option<Value> {
        match self.phase {
            Phase::Decided(_, value) => Some(value),
            _ => None,
        }
    }

    /// Returns the number of answers that the current phase needs.
    fn quorum(&self) -> usize {
        let Quorums { phase_1, phase_2 } = self.quorums;
        let quorum = if matches!(self.phase, Phase::Preparing(..)) { phase_1 } else { phase_2 };
        quorum - usize::from(self.mistake == Mistake::SmallQuorum)
    }

    fn ballot(&self, ctx: &Context<Self>) -> Ballot {
        Ballot { round: self.round, proposer: ctx.id() }
    }

    /// Returns true if `ballot` is under way.
    fn is_current(&self, ballot: Ballot) -> bool {
        matches!(self.phase, Phase::Preparing(own, _) | Phase::Accepting(own, ..) if own == ballot)
    }

    fn invoke_once(&mut self, operation: u64, ctx: &mut Context<Self>) {
        if self.operation.is_none() {
            self.operation = Some(operation);
            ctx.invoke(operation, "learn what is chosen");
            ctx.report_timeout(operation, self.timeout);
        }
    }

    /// Phase 1a: enabled at any time. The round is durable before it is sent, so that the proposer does not use
    /// it again after a crash.
    fn prepare(&mut self, ctx: &mut Context<Self>) {
        self.round += 1;
        self.phase = Phase::Preparing(self.ballot(ctx), Map::new());
        if !self.has_restarted && self.round == 1 {
            self.invoke_once(1, ctx);
        }
        ctx.write(ROUND, &self.round);
        ctx.sync();

        // After a restart, only a durable round gives a number that no other operation has.
        self.invoke_once(self.round + 1, ctx);
        ctx.broadcast(&self.acceptors, Message::Prepare(self.ballot(ctx)));
        ctx.set_timer(Timer::TimeOut, self.timeout);
    }

    /// Phase 2a: enabled when a quorum has promised. Proposes the value of the highest vote that the promises
    /// report, or its own if they report none.
    fn accept(&mut self, ctx: &mut Context<Self>) {
        let Phase::Preparing(_, promises) = &self.phase else { return };
        if promises.len() < self.quorum() {
            return;
        }
        let reported = promises.values().flatten().max();
        let reported = reported.filter(|_| self.mistake != Mistake::IgnoresAcceptedValues);
        let value = reported.map_or(ctx.id(), |vote| vote.value);
        self.phase = Phase::Accepting(self.ballot(ctx), value, Set::new());
        ctx.broadcast(&self.acceptors, Message::Accept(Vote { ballot: self.ballot(ctx), value }));
    }

    /// Enabled when a quorum has accepted.
    fn decide(&mut self, ctx: &mut Context<Self>) {
        let Phase::Accepting(_, value, accepted) = &self.phase else { return };
        if accepted.len() < self.quorum() {
            return;
        }
        let value = *value;
        self.phase = Phase::Decided(self.ballot(ctx), value);
        ctx.cancel_timer(&Timer::TimeOut);
        let operation = self.operation.expect("a ballot is part of an operation");
        ctx.respond(operation, Outcome::Ok, value);
    }

    /// Enabled while a ballot is under way: it was refused or takes too long.
    fn give_up(&mut self, ctx: &mut Context<Self>) {
        self.phase = Phase::Waiting;
        ctx.cancel_timer(&Timer::TimeOut);
        let span = match self.backoff {
            Backoff::Equal(span) => span,
            Backoff::Random(low, high) => ctx.span_between(low, high),
        };
        ctx.set_timer(Timer::Begin, span);
    }
}

impl Process for Proposer {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        // A script has made it propose already.
        if self.operation.is_some() {
            return;
        }
        match self.begin.is_zero() {
            true => self.prepare(ctx),
            false => ctx.set_timer(Timer::Begin, self.begin),
        }
    }

    /// Answers to earlier ballots are ignored.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Promise(ballot, vote) if self.is_current(ballot) => {
                if let Phase::Preparing(_, promises) = &mut self.phase {
                    promises.insert(from, vote);
                    self.accept(ctx);
                }
            }
            Message::Accepted(ballot)
                if self.is_current(ballot) || self.mistake == Mistake::CountsBallotsTogether =>
            {
                if let Phase::Accepting(.., accepted) = &mut self.phase {
                    accepted.insert(from);
                    self.decide(ctx);
                }
            }
            Message::Rejected(ballot, promised) if self.is_current(ballot) => {
                self.round = self.round.max(promised.round);
                self.give_up(ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Begin => self.prepare(ctx),
            Timer::TimeOut => self.give_up(ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.round = ctx.read(ROUND).expect("the round was written as a number").unwrap_or(0);
        self.has_restarted = true;
        self.on_start(ctx);
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        &["propose in a new ballot"]
    }

    /// A proposer that has decided learns the value again, in a new operation.
    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        if self.decided().is_some() {
            self.operation = None;
        }
        ctx.cancel_timer(&Timer::Begin);
        self.prepare(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_proposer(self))
    }
}
