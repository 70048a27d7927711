//! Three-phase commit (D. Skeen, "Nonblocking Commit Protocols", SIGMOD 1981; Bernstein, Hadzilacos and Goodman,
//! "Concurrency Control and Recovery in Database Systems", 1987, section 7.5).
//!
//! Two-phase commit blocks because a participant in doubt cannot know whether somebody has committed. A third phase between
//! the vote and the decision ends that: the coordinator tells everybody that all have voted yes, and commits when they know it.
//!
//! ```text
//! coordinator     others
//!   | Prepare       |
//!   |-------------->| log Prepared
//!   |     Uncertain |
//!   |<--------------|
//!   | Prefer Commit |
//!   |-------------->|
//!   |     Preferred |
//!   |<--------------|
//!   | log Commit    |
//!   | Decided       |
//!   |-------------->|
//! ```
//!
//! So nobody commits while another site is uncertain. If the coordinator falls silent, another site takes over and asks for
//! all states. If somebody knows of the yes votes, it goes on with the third phase, and otherwise it aborts. Sites that do not
//! answer in time are taken for crashed. **That is where a partition breaks it**: on one side somebody knows of the votes, and
//! on the other nobody does. So one side commits and the other aborts.
//!
//! With `quorum`, a majority must prefer a decision before it is made, and no site changes its preference (Skeen, "A Quorum-Based
//! Commit Protocol", 1982). This survives partitions, and the smaller side blocks again.
//!
//! Preferences are kept in memory only. A site that restarts takes no part in the transactions that it is in doubt about, but asks
//! for their outcome. If all sites crash at once, nobody knows it. With `quorum`, a transaction also blocks for good if too many
//! sites have restarted or disagree for a majority to form. The check that nobody is in doubt is then inconclusive, as it is while
//! any fault lasts.

pub mod parameters;

pub use crate::two_phase_commit::{Decision, TransactionId};
pub use parameters::{Parameters, ThreePhaseCommit};

use crate::two_phase_commit::{Ledger, Locks, LogEntry, Voter, status};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map, Set};
use std::time::Duration;

/// The messages between clients and sites.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A client asks for a transaction.
    Begin(TransactionId),
    /// What the leader of the transaction asks.
    Ask(TransactionId, Question),
    /// The state of the sender, as an answer.
    State(TransactionId, State),
    /// The outcome of the transaction.
    Decided(TransactionId, Decision),
    /// The answer to the client.
    Reply(TransactionId, Decision),
}

/// What a leader asks the other sites.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Question {
    /// The first phase: vote.
    Prepare,
    /// The second phase: know that this will be the outcome.
    Prefer(Decision),
    /// A new leader asks for the state.
    Inquire,
    /// A site that has restarted asks for the outcome. It does not lead.
    Recover,
}

/// The state of a site that has voted yes and does not know the outcome.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum State {
    /// Both outcomes are possible.
    Uncertain,
    /// The second phase has reached it.
    Preferred(Decision),
}

/// The timers of a site.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// All who are up have answered the leader.
    AnswersDue(TransactionId),
    /// The leader has been silent for too long. Before the vote, it ends the wait for a lock.
    Silence(TransactionId),
}

/// A site. The first one coordinates all transactions, until it falls silent.
#[derive(Clone, Debug, Hash)]
pub struct Site {
    coordinator: NodeId,
    others: Vec<NodeId>,
    /// The time within which sites answer unless they have crashed.
    answer_timeout: Duration,
    /// How long the site waits for a leader. It differs between sites, so that one of them takes over.
    patience: Duration,
    /// The number of sites that must prefer a decision before it is made.
    quorum: usize,
    /// The coordinator has no keys.
    locks: Locks<Message>,
    ledger: Ledger,
    states: LargeMap<TransactionId, State>,
    /// The question of this site to all others, and their answers.
    leads: Map<TransactionId, (Question, Map<NodeId, State>)>,
    /// The transactions whose clients wait for an answer from this site.
    asked: Set<TransactionId>,
}

impl Site {
    /// Enabled unless the site knows the transaction. Votes yes, or aborts if its key is locked.
    fn vote(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if self.ledger.knows(transaction) {
            return;
        }
        if self.locks.refuses(transaction, ctx.id(), &self.ledger) {
            self.ledger.write(LogEntry::Decided(transaction, Decision::Abort), ctx);
            ctx.sync();
            return self.end(transaction, Decision::Abort, ctx);
        }
        self.ledger.write(LogEntry::Prepared(transaction), ctx);
        ctx.sync();
        self.report_in_doubt(transaction, ctx);
        self.states.insert(transaction, State::Uncertain);
    }

    /// As in the other commit protocols, only participants count.
    fn report_in_doubt(&self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if ctx.id() != self.coordinator {
            self.ledger.report(transaction, ctx);
        }
    }

    /// Sends the outcome or the state. A site that has restarted cannot help.
    fn answer(&mut self, to: NodeId, transaction: TransactionId, ctx: &mut Context<Self>) {
        if let Some(decision) = self.ledger.decision(transaction) {
            ctx.send(to, Message::Decided(transaction, decision));
        } else if let Some(state) = self.states.get(&transaction) {
            ctx.send(to, Message::State(transaction, *state));
            ctx.set_timer(Timer::Silence(transaction), self.patience);
        }
    }

    fn on_begin(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        if let Some(decision) = self.ledger.decision(transaction) {
            return ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
        self.asked.insert(transaction);
        let is_new = !self.ledger.knows(transaction);
        self.vote(transaction, ctx);
        if ctx.id() != self.coordinator {
            self.answer(self.coordinator, transaction, ctx);
        } else if is_new {
            self.lead(transaction, Question::Prepare, ctx);
        }
    }

    fn on_ask(
        &mut self,
        from: NodeId,
        transaction: TransactionId,
        question: Question,
        ctx: &mut Context<Self>,
    ) {
        if question == Question::Recover && self.ledger.is_in_doubt(transaction) {
            return;
        }
        // Of two leaders, the first site goes on.
        if self.leads.contains_key(&transaction) {
            if from > ctx.id() {
                return;
            }
            self.leads.remove(&transaction);
            ctx.cancel_timer(&Timer::AnswersDue(transaction));
        }
        match question {
            Question::Prepare => self.vote(transaction, ctx),
            Question::Prefer(decision) => self.prefer(transaction, decision),
            // It has not voted, so nobody can have committed.
            Question::Inquire | Question::Recover if !self.ledger.knows(transaction) => {
                self.decide(transaction, Decision::Abort, ctx);
            }
            Question::Inquire | Question::Recover => {}
        }
        self.answer(from, transaction, ctx);
    }

    /// Enabled while uncertain.
    fn prefer(&mut self, transaction: TransactionId, decision: Decision) {
        if let Some(state @ State::Uncertain) = self.states.get_mut(&transaction) {
            *state = State::Preferred(decision);
        }
    }

    fn lead(&mut self, transaction: TransactionId, question: Question, ctx: &mut Context<Self>) {
        self.leads.insert(transaction, (question, Map::new()));
        ctx.broadcast(&self.others, Message::Ask(transaction, question));
        ctx.set_timer(Timer::AnswersDue(transaction), self.answer_timeout);
        ctx.set_timer(Timer::Silence(transaction), self.patience);
    }

    /// An unknown transaction begins with the vote of the site that the client asked.
    fn on_state(&mut self, from: NodeId, transaction: TransactionId, state: State, ctx: &mut Context<Self>) {
        if self.ledger.decision(transaction).is_some() {
            return self.answer(from, transaction, ctx);
        }
        if ctx.id() == self.coordinator && !self.ledger.knows(transaction) {
            self.vote(transaction, ctx);
            self.lead(transaction, Question::Prepare, ctx);
        }
        let Some((question, answers)) = self.leads.get_mut(&transaction) else { return };
        // An answer to the question before says nothing about the preference.
        if !matches!(question, Question::Prefer(decision) if state != State::Preferred(*decision)) {
            answers.insert(from, state);
            if answers.len() == self.others.len() {
                self.conclude(transaction, ctx);
            }
        }
    }

    /// Enabled when all have answered that are up, unless this site has restarted.
    fn conclude(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) {
        let Some((question, mut answers)) = self.leads.remove(&transaction) else { return };
        let Some(own) = self.states.get(&transaction) else { return };
        ctx.cancel_timer(&Timer::AnswersDue(transaction));
        let is_complete = answers.len() == self.others.len();
        answers.insert(ctx.id(), *own);
        let prefer =
            |decision| answers.values().filter(|state| **state == State::Preferred(decision)).count();
        let can_prefer = |decision| {
            let uncertain = answers.values().filter(|state| **state == State::Uncertain).count();
            prefer(decision) + uncertain >= self.quorum
        };
        let next = match question {
            Question::Prepare if is_complete => Decision::Commit,
            Question::Prepare => return self.decide(transaction, Decision::Abort, ctx),
            Question::Prefer(decision) if prefer(decision) >= self.quorum => {
                return self.decide(transaction, decision, ctx);
            }
            Question::Inquire if prefer(Decision::Commit) > 0 && can_prefer(Decision::Commit) => {
                Decision::Commit
            }
            Question::Inquire if can_prefer(Decision::Abort) => Decision::Abort,
            // Blocked: asks again after a while.
            Question::Prefer(_) | Question::Inquire | Question::Recover => return,
        };
        self.prefer(transaction, next);
        self.lead(transaction, Question::Prefer(next), ctx);
    }

    /// Writes the decision to the log, and then announces it.
    fn decide(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        self.ledger.write(LogEntry::Decided(transaction, decision), ctx);
        ctx.sync();
        ctx.broadcast(&self.others, Message::Decided(transaction, decision));
        self.end(transaction, decision, ctx);
    }

    /// Enabled while the outcome is unknown here. It is stable where it was decided. A site that votes no tells only the leader.
    fn on_decided(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        if matches!(self.leads.get(&transaction), Some((Question::Prepare, _))) {
            self.decide(transaction, decision, ctx);
        } else if self.ledger.decision(transaction).is_none() {
            self.ledger.write(LogEntry::Decided(transaction, decision), ctx);
            self.end(transaction, decision, ctx);
        }
    }

    fn end(&mut self, transaction: TransactionId, decision: Decision, ctx: &mut Context<Self>) {
        self.report_in_doubt(transaction, ctx);
        self.states.remove(&transaction);
        self.leads.remove(&transaction);
        ctx.cancel_timer(&Timer::AnswersDue(transaction));
        ctx.cancel_timer(&Timer::Silence(transaction));
        if self.asked.remove(&transaction) {
            ctx.send(transaction.client, Message::Reply(transaction, decision));
        }
    }
}

impl Voter for Site {
    fn handle(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Begin(transaction) => self.on_begin(transaction, ctx),
            Message::Ask(transaction, question) => self.on_ask(from, transaction, question, ctx),
            Message::State(transaction, state) => self.on_state(from, transaction, state, ctx),
            Message::Decided(transaction, decision) => self.on_decided(transaction, decision, ctx),
            Message::Reply(..) => {}
        }
    }

    fn locks(&mut self) -> (&mut Locks<Message>, &Ledger) {
        (&mut self.locks, &self.ledger)
    }

    fn asks_for_vote(message: &Message) -> Option<TransactionId> {
        match *message {
            Message::Begin(transaction) | Message::Ask(transaction, Question::Prepare) => Some(transaction),
            _ => None,
        }
    }

    fn lock_timer(transaction: TransactionId) -> Timer {
        Timer::Silence(transaction)
    }
}

impl Process for Site {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        self.handle_or_wait(from, message, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        if let Timer::Silence(transaction) = timer
            && self.end_wait(transaction, ctx)
        {
            return;
        }
        match timer {
            Timer::AnswersDue(transaction) => self.conclude(transaction, ctx),
            Timer::Silence(transaction) if self.states.contains_key(&transaction) => {
                self.lead(transaction, Question::Inquire, ctx);
            }
            Timer::Silence(transaction) => self.lead(transaction, Question::Recover, ctx),
        }
        self.grant_locks(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_participant(&self.ledger))
    }

    /// Asks for the outcomes that it does not know.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.ledger = ctx.fold_log(Ledger::replay);
        if ctx.id() != self.coordinator {
            self.ledger.report_all(ctx);
        }
        let in_doubt: Vec<TransactionId> = self.ledger.in_doubt().collect();
        for transaction in in_doubt {
            self.lead(transaction, Question::Recover, ctx);
        }
    }
}
