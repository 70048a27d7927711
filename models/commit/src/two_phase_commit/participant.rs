//! A participant: promises or refuses, and asks for the outcome while it is in doubt.

use super::{Ack, Decision, Ledger, Locks, LogEntry, Message, Mistake, TransactionId, Variant, Voter};
use netsplit::prelude::*;
use netsplit::process::Mark;
use netsplit::sorted::Set;
use std::time::Duration;

/// The timer for the next question about the outcome of a transaction. Before the vote, it ends the wait for a lock.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct InquiryDue(pub TransactionId);

/// The gauge with the number of transactions that a participant is in doubt about: it has promised them, and does
/// not know the outcome. It stays as it is while the participant is down.
pub const IN_DOUBT: &str = "in doubt";

/// The duration from a participant's promise until it knows the outcome. A crash ends it, and a restart in doubt starts another.
pub const TIME_IN_DOUBT: &str = "time in doubt";

/// A participant in any number of transactions.
#[derive(Clone, Debug, Hash)]
pub struct Participant {
    coordinator: NodeId,
    others: Vec<NodeId>,
    inquiry_interval: Duration,
    refusal_percent: u32,
    pub(super) locks: Locks<Message>,
    ledger: Ledger,
    /// The transactions whose clients wait for an answer from this node.
    asked: Set<TransactionId>,
    pub(super) variant: Variant,
    pub(super) mistake: Mistake,
}

impl Participant {
    /// Creates a participant beside `others`. It asks every `inquiry_interval` while in doubt, and refuses
    /// `refusal_percent` of the transactions.
    pub fn new(
        coordinator: NodeId,
        others: Vec<NodeId>,
        inquiry_interval: Duration,
        refusal_percent: u32,
    ) -> Self {
        Participant {
            coordinator,
            others,
            inquiry_interval,
            refusal_percent,
            locks: Locks::NONE,
            ledger: Ledger::default(),
            asked: Set::new(),
            variant: Variant::Basic,
            mistake: Mistake::None,
        }
    }

    /// Returns its promises, and the outcomes that it knows.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Returns whether it has voted to commit a transaction, and does not know the decision.
    pub fn is_in_doubt(&self, transaction: TransactionId) -> bool {
        self.ledger.is_in_doubt(transaction)
    }

    /// Returns whether it has committed a transaction.
    pub fn has_committed(&self, transaction: TransactionId) -> bool {
        self.ledger.decision(transaction) == Some(Decision::Commit)
    }

    /// Returns whether it has aborted a transaction.
    pub fn has_aborted(&self, transaction: TransactionId) -> bool {
        self.ledger.decision(transaction) == Some(Decision::Abort)
    }

    /// Enabled always. Sends a promise to the coordinator, which begins the transaction there. A refusal is not sent:
    /// the other nodes do not know the transaction, or will ask.
    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        self.vote(transaction, ctx);
        match self.ledger.decision(transaction) {
            Some(decision) => ctx.send(transaction.client, Message::Reply(transaction, decision)),
            None => {
                self.asked.insert(transaction);
                ctx.send(self.coordinator, Message::Prepared(transaction));
            }
        }
    }

    /// Enabled always. Answers a repeated question again: the coordinator may have forgotten the answer in a crash.
    fn on_prepare(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        self.vote(transaction, ctx);
        match self.ledger.decision(transaction) {
            None => ctx.send(self.coordinator, Message::Prepared(transaction)),
            Some(Decision::Abort) => ctx.send(self.coordinator, Message::Refused(transaction)),
            // The question is old: the coordinator itself has decided this.
            Some(Decision::Commit) => {}
        }
    }

    /// Enabled unless this node is in doubt, too. If it has not promised the transaction, it aborts it.
    fn on_inquire(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.ledger.is_in_doubt(transaction) {
            return;
        }
        if self.ledger.decision(transaction).is_none() {
            self.abort_alone(transaction, ctx);
        }
        if let Some(decision) = self.ledger.decision(transaction) {
            ctx.send(from, Message::Decided(transaction, decision));
        }
    }

    /// Enabled always. Acknowledges a repeated decision again: the first acknowledgement may have been lost.
    fn on_decided(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        decision: Decision,
        ctx: &mut Context<Self>,
    ) {
        self.learn(transaction, decision, ctx);
        if from == self.coordinator && self.variant.acknowledges(decision) {
            ctx.send_labelled(from, Message::Decided(transaction, decision), Ack(transaction));
        }
    }

    /// Enabled while the outcome is unknown here. It needs a sync only if the coordinator will forget it once it is acknowledged.
    fn learn(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        if self.ledger.decision(transaction).is_some() {
            return;
        }
        self.ledger.write(LogEntry::Decided(transaction, decision), ctx);
        if self.variant.acknowledges(decision) {
            ctx.sync();
        }
        self.ledger.report(transaction, ctx);
        ctx.cancel_timer(&InquiryDue(transaction));
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
    }

    /// Promises or aborts in the log, unless it has done so before.
    fn vote(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.ledger.knows(transaction) {
            return;
        }
        if ctx.chance(self.refusal_percent, 100) {
            ctx.mark(transaction, Mark::Refused);
            self.abort_alone(transaction, ctx);
        } else if self.locks.refuses(transaction, ctx.id(), &self.ledger) {
            self.abort_alone(transaction, ctx);
        } else {
            self.ledger.write(LogEntry::Prepared(transaction), ctx);
            ctx.sync();
            self.ledger.report(transaction, ctx);
            ctx.set_timer(InquiryDue(transaction), self.inquiry_interval);
        }
    }

    /// The abort is stable before it is sent, so that the node does not promise the transaction after a crash.
    fn abort_alone(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        self.ledger.write(LogEntry::Decided(transaction, Decision::Abort), ctx);
        ctx.sync();
    }

    fn inquire(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        ctx.send(self.coordinator, Message::Inquire(transaction));
        ctx.broadcast(&self.others, Message::Inquire(transaction));
        ctx.set_timer(InquiryDue(transaction), self.inquiry_interval);
    }
}

impl Voter for Participant {
    fn handle(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Prepare(transaction) => self.on_prepare(transaction, ctx),
            Message::Inquire(transaction) => self.on_inquire(from, transaction, ctx),
            Message::Decided(transaction, decision) => self.on_decided(from, transaction, decision, ctx),
            Message::Prepared(_) | Message::Refused(_) | Message::Reply(..) => {}
        }
    }

    fn locks(&mut self) -> (&mut Locks<Message>, &Ledger) {
        (&mut self.locks, &self.ledger)
    }

    fn asks_for_vote(message: &Message) -> Option<TransactionId> {
        match *message {
            Message::Begin(transaction) | Message::Prepare(transaction) => Some(transaction),
            _ => None,
        }
    }

    fn lock_timer(transaction: TransactionId) -> InquiryDue {
        InquiryDue(transaction)
    }
}

impl Process for Participant {
    type Message = Message;
    type Timer = InquiryDue;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        // A presumption holds only for transactions that the coordinator has begun.
        if matches!(message, Message::Begin(_)) && self.variant != Variant::Basic {
            return ctx.send(self.coordinator, message);
        }
        self.handle_or_wait(from, message, ctx);
    }

    /// Set while waiting for a lock, or in doubt.
    fn on_timer(&mut self, InquiryDue(transaction): InquiryDue, ctx: &mut Context<Self>) {
        if self.end_wait(transaction, ctx) {
            return;
        }
        match self.mistake {
            Mistake::AbortsAlone => self.learn(transaction, Decision::Abort, ctx),
            _ => self.inquire(transaction, ctx),
        }
    }

    /// Asks at once for the outcomes of all transactions that it is in doubt about.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.ledger = ctx.fold_log(Ledger::replay);
        self.ledger.report_all(ctx);
        let in_doubt: Vec<TransactionId> = self.ledger.in_doubt().collect();
        for transaction in in_doubt {
            self.inquire(transaction, ctx);
        }
    }

    fn status(&self) -> Option<Status> {
        Some(super::status::of_participant(&self.ledger))
    }
}
