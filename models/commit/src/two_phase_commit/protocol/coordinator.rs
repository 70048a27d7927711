//! The coordinator: collects promises, decides, and announces the decision.
//!
//! In phase 1, the handlers collect votes. One that ends a vote returns its result, with which [`Coordinator::decide`] runs phase 2.
//!
//! Promises are only kept in memory. In a crash the coordinator forgets them, and with them every undecided
//! transaction, until a participant asks for the outcome or a late promise arrives.

use super::acknowledgements::Unacknowledged;
use super::{Ledger, Variant};
use crate::two_phase_commit::{Decision, LogEntry, Message, TransactionId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map, Set};
use std::time::Duration;

/// A process that can run these rules.
pub(crate) trait Node: Process<Message = Message, Timer = VotesDue> {}

impl<P: Process<Message = Message, Timer = VotesDue>> Node for P {}

/// The timer that ends the vote on a transaction, and after it the wait for acknowledgements.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct VotesDue(pub TransactionId);

/// The coordinator of any number of transactions.
#[derive(Clone, Hash)]
pub(crate) struct Coordinator {
    pub participants: Vec<NodeId>,
    pub vote_timeout: Duration,
    pub ledger: Ledger,
    /// The participants that have promised, for each undecided transaction.
    pub votes: Map<TransactionId, Set<NodeId>>,
    /// The transactions whose clients wait for an answer from this node.
    pub asked: Set<TransactionId>,
    pub unacknowledged: LargeMap<TransactionId, Unacknowledged>,
    pub variant: Variant,
}

/// How the vote on a transaction has ended.
#[derive(Clone, Copy)]
pub(crate) struct VoteResult {
    pub transaction: TransactionId,
    pub decision: Decision,
    /// The participant that has voted no.
    pub refuser: Option<NodeId>,
}

impl VoteResult {
    fn commit(transaction: TransactionId) -> Self {
        VoteResult { transaction, decision: Decision::Commit, refuser: None }
    }

    fn abort(transaction: TransactionId) -> Self {
        VoteResult { transaction, decision: Decision::Abort, refuser: None }
    }
}

impl Coordinator {
    // ---- Phase 1: the vote ----

    pub(crate) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) -> Option<VoteResult> {
        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Prepared(transaction) => return self.on_prepared(from, transaction, ctx),
            Message::Refused(transaction) => return self.on_refused(from, transaction),
            Message::Inquire(transaction) => return self.on_inquire(from, transaction, ctx),
            Message::Ack(transaction) => self.on_ack(from, transaction, ctx),
            Message::Prepare(_) | Message::Decided(..) | Message::Reply(..) => {}
        }
        None
    }

    /// Begins the transaction, unless it is decided.
    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        match self.ledger.decision(transaction) {
            Some(decision) => ctx.send(transaction.client, Message::Reply(transaction, decision)),
            None => {
                self.asked.insert(transaction);
                self.collect(transaction, None, ctx);
            }
        }
    }

    /// Begins to collect votes, unless it has begun: asks all participants except the one that has `voted`.
    fn collect(&mut self, transaction: TransactionId, voted: Option<NodeId>, ctx: &mut Context<impl Node>) {
        if self.votes.contains_key(&transaction) {
            return;
        }
        self.votes.insert(transaction, Set::new());

        // Without this collecting record, a transaction that a crash interrupts would be presumed to have committed.
        if self.variant == Variant::PresumedCommit {
            self.ledger.write(LogEntry::Prepared(transaction), ctx);
            ctx.sync();
        }

        for &participant in &self.participants {
            if Some(participant) != voted {
                ctx.send(participant, Message::Prepare(transaction));
            }
        }
        ctx.set_timer(VotesDue(transaction), self.vote_timeout);
    }

    /// Commits once all have promised. In the basic variant, an unknown transaction begins with this promise: the client asked the
    /// sender, or this node forgot the transaction in a crash.
    fn on_prepared(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        ctx: &mut Context<impl Node>,
    ) -> Option<VoteResult> {
        if self.variant != Variant::Basic && !self.votes.contains_key(&transaction) {
            return None;
        }
        if let Some(decision) = self.ledger.decision(transaction) {
            ctx.send(from, Message::Decided(transaction, decision));
            return None;
        }

        self.collect(transaction, Some(from), ctx);
        let votes = self.votes.entry(transaction).or_default();
        votes.insert(from);
        if votes.len() < self.participants.len() {
            return None;
        }
        Some(VoteResult::commit(transaction))
    }

    /// One refusal aborts. Nobody refuses a transaction that has committed, as all have promised it.
    fn on_refused(&self, from: NodeId, transaction: TransactionId) -> Option<VoteResult> {
        if self.ledger.decision(transaction).is_some() {
            return None;
        }
        Some(VoteResult { refuser: Some(from), ..VoteResult::abort(transaction) })
    }

    /// Tells a participant in doubt the outcome, unless votes are still being collected.
    fn on_inquire(
        &self,
        from: NodeId,
        transaction: TransactionId,
        ctx: &mut Context<impl Node>,
    ) -> Option<VoteResult> {
        if self.votes.contains_key(&transaction) {
            return None;
        }

        // An unknown transaction was never decided. It is aborted now, in the log, so that a late copy of a message cannot begin it again.
        let Some(logged) = self.ledger.decision(transaction) else {
            return Some(VoteResult::abort(transaction));
        };

        let decision = match self.variant.presumption() {
            Some(presumed) if !self.unacknowledged.contains_key(&transaction) => presumed,
            _ => logged,
        };
        ctx.send(from, Message::Decided(transaction, decision));
        None
    }

    /// A participant has not promised, or not acknowledged, in time.
    pub(crate) fn on_timer(
        &mut self,
        VotesDue(transaction): VotesDue,
        ctx: &mut Context<impl Node>,
    ) -> Option<VoteResult> {
        if self.votes.contains_key(&transaction) {
            return Some(VoteResult::abort(transaction));
        }
        self.repeat(transaction, ctx);
        None
    }

    /// Votes do not survive a crash. The basic variant announces nothing again: participants in doubt ask.
    pub(crate) fn on_restart(&mut self, ctx: &mut Context<impl Node>) -> Vec<VoteResult> {
        self.ledger = ctx.fold_log(Ledger::replay);
        if self.variant == Variant::Basic {
            return Vec::new();
        }

        self.announce_unended(ctx);
        self.ledger.in_doubt().map(VoteResult::abort).collect()
    }

    // ---- Phase 2: the decision ----

    /// Writes the decision to the log, and only then announces it.
    pub(crate) fn decide(&mut self, result: VoteResult, ctx: &mut Context<impl Node>) {
        self.end_vote(result.transaction, ctx);
        self.log(result, ctx);
        self.announce(result.transaction, result.decision, &self.uninformed(result), ctx);
        self.reply(result, ctx);
    }

    pub(crate) fn end_vote(&mut self, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        self.votes.remove(&transaction);
        ctx.cancel_timer(&VotesDue(transaction));
    }

    pub(crate) fn log(&mut self, result: VoteResult, ctx: &mut Context<impl Node>) {
        self.ledger.write(LogEntry::Decided(result.transaction, result.decision), ctx);
        if self.variant.forces(result.decision, result.refuser.is_some()) {
            ctx.sync();
        }
    }

    /// Returns the participants to tell. The presumed variants leave out one that has refused: it has aborted already.
    pub(crate) fn uninformed(&self, result: VoteResult) -> Vec<NodeId> {
        let mut uninformed = self.participants.clone();
        if self.variant != Variant::Basic {
            uninformed.retain(|participant| Some(*participant) != result.refuser);
        }
        uninformed
    }

    /// Answers the client, if it has asked this node.
    pub(crate) fn reply(&mut self, result: VoteResult, ctx: &mut Context<impl Node>) {
        let VoteResult { transaction, decision, .. } = result;
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
    }
}
