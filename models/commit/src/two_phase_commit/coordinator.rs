//! The coordinator: collects promises, decides, and announces the decision.
//!
//! Promises are only kept in memory. In a crash the coordinator forgets them, and with them every undecided
//! transaction, until a participant asks for the outcome or a late promise arrives.

mod acknowledgements;

use super::{Decision, Ledger, LogEntry, Message, Mistake, TransactionId, Variant};
use acknowledgements::Unacknowledged;
use netsplit::prelude::*;
use netsplit::sorted::{LargeMap, Map, Set};
use std::time::Duration;

/// The timer that ends the vote on a transaction, and after it the wait for acknowledgements.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct VotesDue(pub TransactionId);

/// The coordinator of any number of transactions.
#[derive(Clone, Debug, Hash)]
pub struct Coordinator {
    pub(super) participants: Vec<NodeId>,
    vote_timeout: Duration,
    ledger: Ledger,
    /// The participants that have promised, for each undecided transaction.
    pub(super) votes: Map<TransactionId, Set<NodeId>>,
    /// The transactions whose clients wait for an answer from this node.
    asked: Set<TransactionId>,
    unacknowledged: LargeMap<TransactionId, Unacknowledged>,
    pub(super) variant: Variant,
    pub(super) mistake: Mistake,
}

impl Coordinator {
    /// Creates a coordinator that gives `participants` this long to promise.
    pub fn new(participants: Vec<NodeId>, vote_timeout: Duration) -> Self {
        Coordinator {
            participants,
            vote_timeout,
            ledger: Ledger::default(),
            votes: Map::new(),
            asked: Set::new(),
            unacknowledged: LargeMap::new(),
            variant: Variant::Basic,
            mistake: Mistake::None,
        }
    }

    /// Returns its decisions.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// Enabled always. Begins the transaction, unless it is decided.
    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        match self.ledger.decision(transaction) {
            Some(decision) => ctx.send(transaction.client, Message::Reply(transaction, decision)),
            None => {
                self.asked.insert(transaction);
                self.collect(transaction, None, ctx);
            }
        }
    }

    /// Enabled always. In the basic variant, an unknown transaction begins with this promise: the client asked the sender,
    /// or this node forgot the transaction in a crash.
    fn on_prepared(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.variant != Variant::Basic && !self.votes.contains_key(&transaction) {
            return;
        }
        if let Some(decision) = self.ledger.decision(transaction) {
            ctx.send(from, Message::Decided(transaction, decision));
            return;
        }
        self.collect(transaction, Some(from), ctx);
        let votes = self.votes.entry(transaction).or_default();
        votes.insert(from);
        if votes.len() == self.participants.len() {
            self.decide(transaction, Decision::Commit, None, ctx);
        }
    }

    /// Enabled while undecided. Nobody refuses a transaction that has committed, as all have promised it.
    fn on_refused(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.ledger.decision(transaction).is_none() {
            self.decide(transaction, Decision::Abort, Some(from), ctx);
        }
    }

    /// Enabled unless votes are being collected. An unknown transaction was never decided. It is aborted now, in
    /// the log, so that a late copy of a message cannot begin it again.
    fn on_inquire(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.votes.contains_key(&transaction) {
            return;
        }
        let Some(logged) = self.ledger.decision(transaction) else {
            return self.decide(transaction, self.mistake.outcome_of_unknown(), None, ctx);
        };

        let decision = match self.variant.presumption() {
            Some(presumed) if !self.unacknowledged.contains_key(&transaction) => presumed,
            _ => logged,
        };
        ctx.send(from, Message::Decided(transaction, decision));
    }

    /// Begins to collect votes, unless it has begun: asks all participants except the one that has `voted`.
    fn collect(&mut self, transaction: TransactionId, voted: Option<NodeId>, ctx: &mut Context<Self>) {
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

    /// Writes the decision to the log, and then announces it.
    fn decide(
        &mut self,
        transaction: TransactionId,
        decision: Decision,
        refuser: Option<NodeId>,
        ctx: &mut Context<Self>,
    ) {
        self.votes.remove(&transaction);
        ctx.cancel_timer(&VotesDue(transaction));
        let mut uninformed = self.participants.clone();
        if self.variant != Variant::Basic {
            uninformed.retain(|participant| Some(*participant) != refuser);
        }
        self.mistake.announce_first(Message::Decided(transaction, decision), &mut uninformed, ctx);

        self.ledger.write(LogEntry::Decided(transaction, decision), ctx);
        if self.variant.forces(decision, refuser.is_some()) {
            ctx.sync();
        }

        self.announce(transaction, decision, &uninformed, ctx);
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
    }
}

impl Process for Coordinator {
    type Message = Message;
    type Timer = VotesDue;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Prepared(transaction) => self.on_prepared(from, transaction, ctx),
            Message::Refused(transaction) => self.on_refused(from, transaction, ctx),
            Message::Inquire(transaction) => self.on_inquire(from, transaction, ctx),
            Message::Decided(transaction, _) => self.on_ack(from, transaction, ctx),
            Message::Prepare(_) | Message::Reply(..) => {}
        }
    }

    /// A participant has not promised, or not acknowledged, in time.
    fn on_timer(&mut self, VotesDue(transaction): VotesDue, ctx: &mut Context<Self>) {
        if self.votes.contains_key(&transaction) {
            self.decide(transaction, Decision::Abort, None, ctx);
        } else {
            self.repeat(transaction, ctx);
        }
    }

    /// Votes do not survive a crash. The basic variant announces nothing again: participants in doubt ask.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.ledger = ctx.fold_log(Ledger::replay);
        if self.variant == Variant::Basic {
            return;
        }

        self.announce_unended(ctx);
        for collecting in Vec::from_iter(self.ledger.in_doubt()) {
            self.decide(collecting, Decision::Abort, None, ctx);
        }
    }

    fn status(&self) -> Option<Status> {
        Some(super::status::of_coordinator(self))
    }
}
