//! The nodes that run the rules of `protocol/`. They add injected bugs, statuses and measures, and decide how a participant votes.

use super::protocol::{self, InquiryDue, Ledger, Variant, VotesDue};
use super::{Decision, Locks, LogEntry, Message, Mistake, TransactionId, Voter, status};
use netsplit::prelude::*;
use netsplit::process::Mark;
use netsplit::process::sorted::{LargeMap, Map, Set};
use std::time::Duration;

/// The coordinator of any number of transactions.
#[derive(Clone, Hash)]
pub struct Coordinator {
    pub(super) protocol: protocol::Coordinator,
    pub(super) mistake: Mistake,
}

impl Coordinator {
    /// Creates a coordinator that gives `participants` this long to promise.
    pub fn new(participants: Vec<NodeId>, vote_timeout: Duration) -> Self {
        let protocol = protocol::Coordinator {
            participants,
            vote_timeout,
            ledger: Ledger::default(),
            votes: Map::new(),
            asked: Set::new(),
            unacknowledged: LargeMap::new(),
            variant: Variant::Basic,
        };
        Coordinator { protocol, mistake: Mistake::None }
    }

    /// Returns its decisions.
    pub fn ledger(&self) -> &Ledger {
        &self.protocol.ledger
    }
}

impl Process for Coordinator {
    type Message = Message;
    type Timer = VotesDue;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Some(result) = self.mistake.deliver_to_coordinator(&mut self.protocol, from, message, ctx) {
            self.mistake.decide(&mut self.protocol, result, ctx);
        }
    }

    fn on_timer(&mut self, VotesDue(transaction): VotesDue, ctx: &mut Context<Self>) {
        if let Some(result) = self.protocol.on_timer(VotesDue(transaction), ctx) {
            self.mistake.decide(&mut self.protocol, result, ctx);
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        for result in self.protocol.on_restart(ctx) {
            self.mistake.decide(&mut self.protocol, result, ctx);
        }
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_coordinator(&self.protocol))
    }
}

/// A participant in any number of transactions.
#[derive(Clone, Hash)]
pub struct Participant {
    pub(super) protocol: protocol::Participant,
    pub(super) refusal_percent: u32,
    pub(super) locks: Locks<Message>,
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
        let protocol = protocol::Participant {
            coordinator,
            others,
            inquiry_interval,
            ledger: Ledger::default(),
            asked: Set::new(),
            variant: Variant::Basic,
        };
        Participant { protocol, refusal_percent, locks: Locks::NONE, mistake: Mistake::None }
    }

    /// Returns its promises, and the outcomes that it knows.
    pub fn ledger(&self) -> &Ledger {
        &self.protocol.ledger
    }

    /// Returns whether it has voted to commit a transaction, and does not know the decision.
    pub fn is_in_doubt(&self, transaction: TransactionId) -> bool {
        self.ledger().is_in_doubt(transaction)
    }

    /// Returns whether it has committed a transaction.
    pub fn has_committed(&self, transaction: TransactionId) -> bool {
        self.ledger().decision(transaction) == Some(Decision::Commit)
    }

    /// Returns whether it has aborted a transaction.
    pub fn has_aborted(&self, transaction: TransactionId) -> bool {
        self.ledger().decision(transaction) == Some(Decision::Abort)
    }

    /// Returns whether it votes yes on this message. It votes no by chance, for a locked key, or because a script says so.
    fn can_commit(&mut self, message: &Message, ctx: &mut Context<Self>) -> bool {
        let Some(transaction) = Self::asks_for_vote(message) else { return false };
        if self.ledger().knows(transaction) {
            return false;
        }

        if ctx.chance(self.refusal_percent, 100) {
            ctx.mark(transaction, Mark::Refused);
            return false;
        }
        !self.locks.refuses(transaction, ctx.id(), &self.protocol.ledger)
    }
}

impl Voter for Participant {
    fn handle(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let can_commit = self.can_commit(&message, ctx);
        let written = self.protocol.log(&message, can_commit, ctx);

        // Its own aborts neither begin nor end a doubt.
        match (&message, written) {
            (_, Some(LogEntry::Prepared(transaction))) | (&Message::Decided(transaction, _), Some(_)) => {
                self.ledger().report(transaction, ctx);
            }
            _ => {}
        }

        self.protocol.answer(from, message, written, ctx);
    }

    fn locks(&mut self) -> (&mut Locks<Message>, &Ledger) {
        (&mut self.locks, &self.protocol.ledger)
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
        if !self.protocol.forward(&message, ctx) {
            self.handle_or_wait(from, message, ctx);
        }
    }

    /// Set while waiting for a lock, or in doubt.
    fn on_timer(&mut self, InquiryDue(transaction): InquiryDue, ctx: &mut Context<Self>) {
        if self.end_wait(transaction, ctx) {
            return;
        }
        match self.mistake.decision_in_doubt() {
            Some(decision) => self.handle(ctx.id(), Message::Decided(transaction, decision), ctx),
            None => self.protocol.on_timer(InquiryDue(transaction), ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.protocol.recover(ctx);
        self.ledger().report_all(ctx);
        self.protocol.inquire_all(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_participant(self.ledger()))
    }
}
