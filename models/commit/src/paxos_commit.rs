//! Paxos Commit (J. Gray and L. Lamport, "Consensus on Transaction Commit", TODS 2006).
//!
//! Each *resource manager* votes on the transaction, and each vote is chosen by an instance of Paxos of its own. The transaction
//! commits if all votes are `Commit`. 2F+1 *acceptors* survive F crashes; any of them can lead. With F = 0 this is two-phase
//! commit.
//!
//! ```text
//! resource-1    coordinator      acceptor-1    resource-2
//!   | Phase2a         | Prepare       |              |
//!   |---------------->|----------------------------->|
//!   |------------------ Phase2a ----->|<-- Phase2a --|
//!   |                 |<------------- Phase2a -------|
//!   |                 |<--- Phase2b --|              |
//!   |<--- Decided ----|------- Decided ------------->|
//! ```
//!
//! Ballot 0 belongs to the resource managers, so it needs no phase 1: each proposes its own vote. An acceptor reports to the leader
//! when it has all votes, with one write for all of them. The leader is an acceptor itself, and sends itself no messages. Without
//! faults N resource managers need NF+F+3N-1 messages, N+F+1 stable writes and 5 message delays (section 6).
//!
//! A resource manager that does not hear of the outcome asks an acceptor, and then another one. An acceptor that is asked leads a
//! higher ballot. It proposes the votes that a majority knows of, and `Abort` for those that nobody knows of.
//!
//! So every transaction ends while F+1 acceptors are connected. It need not commit: only the first acceptor asks for votes, and
//! ballot 0 uses only the first F+1.

pub mod parameters;

pub use crate::two_phase_commit::{Decision, TransactionId};
pub use parameters::{Mistake, Parameters, PaxosCommit, add_nodes};

use crate::two_phase_commit::{Ledger, Locks, LogEntry, Voter, status};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map, Set};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The number of a ballot. Acceptor i leads the ballots i, i + n, i + 2n, ... of n acceptors.
pub type Ballot = u64;

/// The vote of each resource manager, with the ballot in which it was accepted.
pub type Votes = BTreeMap<NodeId, (Ballot, Decision)>;

/// The messages, with the names of the paper.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A client asks for a transaction.
    Begin(TransactionId),
    /// The leader asks a resource manager for its vote.
    Prepare(TransactionId),
    /// A leader begins a ballot.
    Phase1a(TransactionId, Ballot),
    /// An acceptor promises to take part in no lower ballot.
    Phase1b(TransactionId, Ballot, Votes),
    /// Proposes votes: a resource manager its own in ballot 0, a leader those of all.
    Phase2a(TransactionId, Ballot, Votes),
    /// An acceptor has accepted all votes.
    Phase2b(TransactionId, Ballot, Votes),
    /// A resource manager asks for the outcome.
    Inquire(TransactionId),
    /// The outcome of the transaction.
    Decided(TransactionId, Decision),
    /// The answer to the client.
    Reply(TransactionId, Decision),
}

/// The timer for the next question about the outcome of a transaction. Before the vote, it ends the wait for a lock.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct InquiryDue(pub TransactionId);

/// Each question begins a ballot that displaces the one before. Without backoff, slow acceptors would never finish one.
const INQUIRIES_PER_DOUBLING: u32 = 3;
const MAX_BACKOFF: u32 = 256;

/// A resource manager. It votes to commit, unless the key of the transaction is locked.
#[derive(Clone, Debug, Hash)]
pub struct ResourceManager {
    acceptors: Vec<NodeId>,
    inquiry_interval: Duration,
    locks: Locks<Message>,
    ledger: Ledger,
    /// The transactions whose clients wait for an answer from this node.
    asked: Set<TransactionId>,
    /// The number of questions so far.
    inquiries: usize,
    /// The number of questions about each transaction that it is in doubt about.
    unanswered: Map<TransactionId, u32>,
}

impl ResourceManager {
    /// Votes, unless the outcome is known. F+1 acceptors are enough while none of them is down.
    fn vote(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.ledger.decision(transaction).is_some() {
            return;
        }
        let refuses = self.locks.refuses(transaction, ctx.id(), &self.ledger);
        if refuses {
            // No ballot can choose another vote for it, so this is the outcome.
            self.ledger.write(LogEntry::Decided(transaction, Decision::Abort), ctx);
            ctx.sync();
            self.end(transaction, Decision::Abort, ctx);
        } else if !self.ledger.is_in_doubt(transaction) {
            self.ledger.write(LogEntry::Prepared(transaction), ctx);
            ctx.sync();
            self.ledger.report(transaction, ctx);
            ctx.set_timer(InquiryDue(transaction), self.inquiry_interval);
        }
        let vote =
            BTreeMap::from([(ctx.id(), (0, if refuses { Decision::Abort } else { Decision::Commit }))]);
        let majority = &self.acceptors[..=self.acceptors.len() / 2];
        ctx.broadcast(majority, Message::Phase2a(transaction, 0, vote));
    }

    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if let Some(decision) = self.ledger.decision(transaction) {
            return ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
        self.asked.insert(transaction);
        self.vote(transaction, ctx);
    }

    fn on_decided(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        if self.ledger.decision(transaction).is_some() {
            return;
        }
        self.ledger.write(LogEntry::Decided(transaction, decision), ctx);
        self.end(transaction, decision, ctx);
    }

    fn end(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        self.ledger.report(transaction, ctx);
        ctx.cancel_timer(&InquiryDue(transaction));
        self.unanswered.remove(&transaction);
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
    }

    fn inquire(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        ctx.send(self.acceptors[self.inquiries % self.acceptors.len()], Message::Inquire(transaction));
        self.inquiries += 1;

        let unanswered = self.unanswered.entry(transaction).or_default();
        let backoff = 2_u32.saturating_pow(*unanswered / INQUIRIES_PER_DOUBLING).min(MAX_BACKOFF);
        *unanswered += 1;
        ctx.set_timer(InquiryDue(transaction), self.inquiry_interval * backoff);
    }
}

impl Voter for ResourceManager {
    fn handle(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Prepare(transaction) => self.vote(transaction, ctx),
            Message::Decided(transaction, decision) => self.on_decided(transaction, decision, ctx),
            _ => {}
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

impl Process for ResourceManager {
    type Message = Message;
    type Timer = InquiryDue;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        self.handle_or_wait(from, message, ctx);
    }

    fn on_timer(&mut self, InquiryDue(transaction): InquiryDue, ctx: &mut Context<Self>) {
        if !self.end_wait(transaction, ctx) {
            self.inquire(transaction, ctx);
        }
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_participant(&self.ledger))
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.ledger = ctx.fold_log(Ledger::replay);
        self.ledger.report_all(ctx);
        let in_doubt: Vec<TransactionId> = self.ledger.in_doubt().collect();
        for transaction in in_doubt {
            self.inquire(transaction, ctx);
        }
    }
}

/// What an acceptor remembers of a transaction: the highest ballot that it takes part in, and the votes that it has accepted.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct Accepted {
    ballot: Ballot,
    votes: Votes,
}

/// A ballot that an acceptor leads.
#[derive(Clone, Debug, Default, Hash)]
struct Led {
    ballot: Ballot,
    /// The acceptors that have promised, with their votes.
    promises: Map<NodeId, Votes>,
    /// The acceptors that have accepted all votes.
    accepted: Set<NodeId>,
}

/// An acceptor, which is also a leader. The first one leads ballot 0.
#[derive(Clone, Debug, Hash)]
pub struct Acceptor {
    acceptors: Vec<NodeId>,
    resources: Vec<NodeId>,
    accepted: LargeMap<TransactionId, Accepted>,
    leads: LargeMap<TransactionId, Led>,
    decided: LargeMap<TransactionId, Decision>,
    mistake: Mistake,
}

impl Acceptor {
    /// Sends a message to another node, or handles it at once.
    fn tell(&mut self, to: NodeId, message: Message, ctx: &mut Context<Self>) {
        if to == ctx.id() { self.on_message(to, message, ctx) } else { ctx.send(to, message) }
    }

    fn tell_acceptors(&mut self, message: &Message, ctx: &mut Context<Self>) {
        for acceptor in self.acceptors.clone() {
            self.tell(acceptor, message.clone(), ctx);
        }
    }

    /// Makes what it has accepted stable. It reports nothing before.
    fn write(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        ctx.append(&(transaction, &self.accepted[&transaction]));
        ctx.sync();
    }

    /// Enabled unless it takes part in a higher ballot.
    fn on_phase2a(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        ballot: Ballot,
        votes: Votes,
        ctx: &mut Context<Self>,
    ) {
        let is_new = !self.accepted.contains_key(&transaction);
        let accepted = self.accepted.entry(transaction).or_default();
        if ballot < accepted.ballot {
            return;
        }
        accepted.ballot = ballot;
        accepted.votes.extend(votes);
        if accepted.votes.len() == self.resources.len() {
            let report = Message::Phase2b(transaction, ballot, accepted.votes.clone());
            self.write(transaction, ctx);
            self.tell(self.acceptors[ballot as usize % self.acceptors.len()], report, ctx);
        }
        // The first vote is also the request for the transaction.
        if is_new && ballot == 0 && ctx.id() == self.acceptors[0] {
            for &resource in self.resources.iter().filter(|resource| **resource != from) {
                ctx.send(resource, Message::Prepare(transaction));
            }
        }
    }

    /// Enabled in the ballot that it leads. The votes are chosen when a majority has accepted them.
    fn on_phase2b(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        ballot: Ballot,
        votes: &Votes,
        ctx: &mut Context<Self>,
    ) {
        let led = self.leads.entry(transaction).or_default();
        if led.ballot != ballot || self.decided.contains_key(&transaction) {
            return;
        }
        led.accepted.insert(from);
        if led.accepted.len() > self.acceptors.len() / 2 {
            let commits = votes.values().all(|(_, vote)| *vote == Decision::Commit);
            let decision = if commits { Decision::Commit } else { Decision::Abort };
            self.decided.insert(transaction, decision);
            ctx.broadcast(&self.resources, Message::Decided(transaction, decision));
        }
    }

    /// Answers, or leads a higher ballot to find out.
    fn on_inquire(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if let Some(decision) = self.decided.get(&transaction) {
            return ctx.send(from, Message::Decided(transaction, *decision));
        }
        let count = self.acceptors.len() as Ballot;
        let rank = self.acceptors.iter().take_while(|acceptor| **acceptor != ctx.id()).count() as Ballot;
        let highest = self.accepted.entry(transaction).or_default().ballot;
        let ballot = (highest / count + 1) * count + rank;
        self.leads.insert(transaction, Led { ballot, ..Led::default() });
        self.tell_acceptors(&Message::Phase1a(transaction, ballot), ctx);
    }

    /// Enabled unless it takes part in this ballot or a higher one.
    fn on_phase1a(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        ballot: Ballot,
        ctx: &mut Context<Self>,
    ) {
        let accepted = self.accepted.entry(transaction).or_default();
        if ballot > accepted.ballot {
            accepted.ballot = ballot;
            let promise = Message::Phase1b(transaction, ballot, accepted.votes.clone());
            self.write(transaction, ctx);
            self.tell(from, promise, ctx);
        }
    }

    /// Enabled in the ballot that it leads. When a majority has promised, it proposes the latest vote of each resource manager.
    fn on_phase1b(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        ballot: Ballot,
        votes: Votes,
        ctx: &mut Context<Self>,
    ) {
        let majority = self.acceptors.len() / 2 + 1;
        let Some(led) = self.leads.get_mut(&transaction).filter(|led| led.ballot == ballot) else { return };
        led.promises.insert(from, votes);
        if led.promises.len() == majority {
            let latest = |resource: &NodeId| {
                let known =
                    led.promises.values().filter_map(|votes| votes.get(resource)).max_by_key(|vote| vote.0);
                let known = known.filter(|_| self.mistake != Mistake::IgnoresAccepted);
                (*resource, (ballot, known.map_or(Decision::Abort, |vote| vote.1)))
            };
            let proposal = self.resources.iter().map(latest).collect();
            self.tell_acceptors(&Message::Phase2a(transaction, ballot, proposal), ctx);
        }
    }
}

impl Process for Acceptor {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Phase1a(transaction, ballot) => self.on_phase1a(from, transaction, ballot, ctx),
            Message::Phase1b(transaction, ballot, votes) => {
                self.on_phase1b(from, transaction, ballot, votes, ctx)
            }
            Message::Phase2a(transaction, ballot, votes) => {
                self.on_phase2a(from, transaction, ballot, votes, ctx)
            }
            Message::Phase2b(transaction, ballot, votes) => {
                self.on_phase2b(from, transaction, ballot, &votes, ctx)
            }
            Message::Inquire(transaction) => self.on_inquire(from, transaction, ctx),
            _ => {}
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.accepted = ctx.log().flatten().collect();
        (self.leads, self.decided) = (LargeMap::new(), LargeMap::new());
    }
}
