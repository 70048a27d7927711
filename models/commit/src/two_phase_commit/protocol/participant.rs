//! A participant: promises or refuses, and asks for the outcome while it is in doubt.
//!
//! It handles a message in two steps. [`Participant::log`] writes what the message changes, and [`Participant::answer`] then says
//! only what is in the log.

use super::{Ledger, Variant};
use crate::two_phase_commit::{Decision, LogEntry, Message, TransactionId};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use std::time::Duration;

/// A process that can run these rules.
pub(crate) trait Node: Process<Message = Message, Timer = InquiryDue> {}

impl<P: Process<Message = Message, Timer = InquiryDue>> Node for P {}

/// The timer for the next question about the outcome of a transaction. Before the vote, it ends the wait for a lock.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct InquiryDue(pub TransactionId);

/// A participant in any number of transactions.
#[derive(Clone, Hash)]
pub(crate) struct Participant {
    pub coordinator: NodeId,
    pub others: Vec<NodeId>,
    pub inquiry_interval: Duration,
    pub ledger: Ledger,
    /// The transactions whose clients wait for an answer from this node.
    pub asked: Set<TransactionId>,
    pub variant: Variant,
}

impl Participant {
    /// Step 1: writes at most one entry to the log, and returns it. `can_commit` is its vote, if the message asks for one.
    pub(crate) fn log(
        &mut self,
        message: &Message,
        can_commit: bool,
        ctx: &mut Context<impl Node>,
    ) -> Option<LogEntry> {
        match *message {
            // It votes once, and the log keeps it from voting differently after a crash.
            Message::Begin(transaction) | Message::Prepare(transaction)
                if !self.ledger.knows(transaction) =>
            {
                let vote = match can_commit {
                    true => LogEntry::Prepared(transaction),
                    false => LogEntry::Decided(transaction, Decision::Abort),
                };
                Some(self.force(vote, ctx))
            }
            // Another participant is in doubt. This one has promised nothing, so it may end the doubt with an abort.
            Message::Inquire(transaction) if !self.ledger.knows(transaction) => {
                Some(self.force(LogEntry::Decided(transaction, Decision::Abort), ctx))
            }
            Message::Decided(transaction, decision) if self.ledger.decision(transaction).is_none() => {
                let outcome = LogEntry::Decided(transaction, decision);
                self.ledger.write(outcome, ctx);

                // After a crash it can ask again, unless the coordinator forgets the outcome once it is acknowledged.
                if self.variant.acknowledges(decision) {
                    ctx.sync();
                }
                Some(outcome)
            }
            _ => None,
        }
    }

    /// Writes an entry, and waits until it is durable.
    fn force(&mut self, entry: LogEntry, ctx: &mut Context<impl Node>) -> LogEntry {
        self.ledger.write(entry, ctx);
        ctx.sync();
        entry
    }

    /// Step 2: answers from the log. `written` is the entry of step 1.
    pub(crate) fn answer(
        &mut self,
        from: NodeId,
        message: Message,
        written: Option<LogEntry>,
        ctx: &mut Context<impl Node>,
    ) {
        // A promise begins the doubt, and an outcome ends it.
        match written {
            Some(LogEntry::Prepared(transaction)) => {
                ctx.set_timer(InquiryDue(transaction), self.inquiry_interval)
            }
            Some(LogEntry::Decided(transaction, _)) => ctx.cancel_timer(&InquiryDue(transaction)),
            None => {}
        }

        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Prepare(transaction) => self.on_prepare(transaction, ctx),
            Message::Inquire(transaction) => self.on_inquire(from, transaction, ctx),
            Message::Decided(transaction, decision) => self.on_decided(from, transaction, decision, ctx),
            Message::Prepared(_) | Message::Refused(_) | Message::Reply(..) | Message::Ack(_) => {}
        }
    }

    /// Sends a promise to the coordinator, which begins the transaction there. A refusal is not sent: the other nodes do not know the
    /// transaction, or will ask.
    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        match self.ledger.decision(transaction) {
            Some(decision) => ctx.send(transaction.client, Message::Reply(transaction, decision)),
            None => {
                self.asked.insert(transaction);
                ctx.send(self.coordinator, Message::Prepared(transaction));
            }
        }
    }

    /// Sends its vote. It answers a repeated question again: the coordinator may have forgotten the answer in a crash.
    fn on_prepare(&self, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        match self.ledger.decision(transaction) {
            None => ctx.send(self.coordinator, Message::Prepared(transaction)),
            Some(Decision::Abort) => ctx.send(self.coordinator, Message::Refused(transaction)),
            // The question is old: the coordinator itself has decided this.
            Some(Decision::Commit) => {}
        }
    }

    /// Tells another participant the outcome, unless this one is in doubt, too.
    fn on_inquire(&self, from: NodeId, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        if let Some(decision) = self.ledger.decision(transaction) {
            ctx.send(from, Message::Decided(transaction, decision));
        }
    }

    /// Passes the outcome on to a client that waits. It acknowledges a repeated decision again: the first acknowledgement may be lost.
    fn on_decided(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        decision: Decision,
        ctx: &mut Context<impl Node>,
    ) {
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
        if from == self.coordinator && self.variant.acknowledges(decision) {
            ctx.send(from, Message::Ack(transaction));
        }
    }

    /// It is still in doubt, and may not decide alone. So it asks everybody for the outcome, again and again.
    pub(crate) fn on_timer(&self, InquiryDue(transaction): InquiryDue, ctx: &mut Context<impl Node>) {
        ctx.send(self.coordinator, Message::Inquire(transaction));
        ctx.broadcast(&self.others, Message::Inquire(transaction));
        ctx.set_timer(InquiryDue(transaction), self.inquiry_interval);
    }

    /// Step 1 after a crash: reads the log.
    pub(crate) fn recover(&mut self, ctx: &mut Context<impl Node>) {
        self.ledger = ctx.fold_log(Ledger::replay);
    }

    /// Step 2 after a crash: asks at once about all transactions that it is in doubt about.
    pub(crate) fn inquire_all(&self, ctx: &mut Context<impl Node>) {
        for transaction in self.ledger.in_doubt() {
            self.on_timer(InquiryDue(transaction), ctx);
        }
    }

    /// In the presumed variants, passes a client's request to the coordinator, and does not vote on it yet. Returns whether it has.
    pub(crate) fn forward(&self, message: &Message, ctx: &mut Context<impl Node>) -> bool {
        // A presumption holds only for transactions that the coordinator has begun.
        let must_forward = matches!(message, Message::Begin(_)) && self.variant != Variant::Basic;
        if must_forward {
            ctx.send(self.coordinator, message.clone());
        }
        must_forward
    }
}
