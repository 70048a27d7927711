//! The nodes that run the rules of `protocol.rs`. They add injected bugs, statuses, and the operations that checks and measures read.

use super::protocol::{self, Phase};
use super::{Backoff, Message, Mistake, Quorums, Timer, Value, Vote, status};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::Nodes;
use std::time::Duration;

/// An acceptor: remembers the highest ballot that it has promised, and its last vote.
#[derive(Clone, Hash, Default)]
pub struct Acceptor {
    pub(super) protocol: protocol::Acceptor,
    pub(super) mistake: Mistake,
}

impl Acceptor {
    /// Returns its last vote.
    pub fn vote(&self) -> Option<Vote> {
        self.protocol.vote
    }
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        self.mistake.deliver_to_acceptor(&mut self.protocol, from, message, ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.mistake.restart_acceptor(&mut self.protocol, ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_acceptor(&self.protocol))
    }
}

/// A proposer: tries ballot after ballot until one succeeds.
#[derive(Clone, Hash)]
pub struct Proposer {
    pub(super) protocol: protocol::Proposer,
    /// The quorums for the checks. An injected bug can give the protocol smaller ones.
    pub(super) quorums: Quorums,
    /// The wait before the first ballot.
    pub(super) begin: Duration,
    /// The operation that it has invoked, to learn the chosen value.
    pub(super) operation: Option<u64>,
    pub(super) has_restarted: bool,
    pub(super) mistake: Mistake,
}

impl Proposer {
    /// Creates a proposer that begins at once and gives up a ballot after `timeout`.
    pub fn new(acceptors: impl Nodes, timeout: Duration, backoff: Backoff) -> Self {
        let acceptors = acceptors.ids();
        let quorums = Quorums::majorities(acceptors.len());
        Proposer {
            protocol: protocol::Proposer {
                acceptors,
                quorums,
                timeout,
                backoff,
                round: 0,
                phase: Phase::Waiting,
            },
            quorums,
            begin: Duration::ZERO,
            operation: None,
            has_restarted: false,
            mistake: Mistake::None,
        }
    }

    pub(super) fn configure(&mut self, begin: Duration, quorums: Quorums, mistake: Mistake) {
        self.protocol.quorums = mistake.quorums(quorums);
        self.quorums = quorums;
        self.begin = begin;
        self.mistake = mistake;
    }

    /// Returns the highest round that it has used or heard of.
    pub fn round(&self) -> u64 {
        self.protocol.round
    }

    /// Returns the chosen value, if it knows it.
    pub fn decided(&self) -> Option<Value> {
        match self.protocol.phase {
            Phase::Decided(_, value) => Some(value),
            _ => None,
        }
    }

    /// Begins a ballot, and invokes an operation unless one is open.
    fn begin_ballot(&mut self, ctx: &mut Context<Self>) {
        if self.operation.is_some() {
            return self.protocol.on_timer(Timer::Begin, ctx);
        }

        // The first operation includes the wait for the disk.
        if !self.has_restarted && self.round() == 0 {
            self.invoke(1, ctx);
            return self.protocol.on_timer(Timer::Begin, ctx);
        }

        // Later, only a durable round gives a number that no other operation has.
        let ballot = self.protocol.next_ballot(ctx);
        self.invoke(ballot.round + 1, ctx);
        self.protocol.prepare(ballot, ctx);
    }

    fn invoke(&mut self, operation: u64, ctx: &mut Context<Self>) {
        self.operation = Some(operation);
        ctx.invoke(operation, "learn what is chosen");
        ctx.report_timeout(operation, self.protocol.timeout);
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
            true => self.begin_ballot(ctx),
            false => ctx.set_timer(Timer::Begin, self.begin),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let had_decided = self.decided().is_some();
        self.mistake.deliver_to_proposer(&mut self.protocol, from, message, ctx);

        if !had_decided && let Some(value) = self.decided() {
            let operation = self.operation.expect("a ballot is part of an operation");
            ctx.respond(operation, Outcome::Ok, value);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Begin => self.begin_ballot(ctx),
            Timer::TimeOut => self.protocol.on_timer(timer, ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.protocol.on_restart(ctx);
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
        self.begin_ballot(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_proposer(&self.protocol))
    }
}
