//! The locks of a participant. Two-phase, three-phase and Paxos Commit share them.
//!
//! A transaction writes one key at each participant, which locks it from its promise until it knows the outcome. A request for a vote on a
//! locked key waits in line, in front of the protocol. If its wait times out, the protocol finds the key locked, and aborts.
//!
//! That timeout is the way out of deadlocks. It is random, so that one of two deadlocked transactions usually survives. Without a wait,
//! there are no deadlocks, but transactions that begin together at different participants can abort each other for ever.

use super::{Ledger, TransactionId};
use netsplit::prelude::*;
use netsplit::process::fingerprint;
use std::time::Duration;

/// The duration for which a transaction waits for a key that it has found locked.
const LOCK_WAIT: &str = "lock wait";

/// The keys of a participant whose messages are `M`, and the transactions that wait for one.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Locks<M> {
    /// With none, transactions never conflict.
    pub keys: u64,
    timeout: Duration,
    /// Requests for a vote with their senders, oldest first. A crash loses them.
    waiting: Vec<(TransactionId, NodeId, M)>,
    /// Whether a script has told it to vote no on the next transaction.
    pub refuses_next: bool,
}

/// Checks `keys` and `lock_timeout`. `limit` is the parameter after which the protocol aborts a transaction
/// whose vote is missing.
pub(crate) fn validate_locks(
    keys: u64,
    timeout: Duration,
    (name, limit): (&str, Duration),
) -> Result<(), String> {
    if keys == 0 && !timeout.is_zero() {
        return Err("lock_timeout has no effect: expected keys of at least 1".to_string());
    }
    if timeout > limit {
        return Err(format!(
            "lock_timeout is {timeout:?}: expected at most {name}, {limit:?}, which also ends a wait"
        ));
    }
    Ok(())
}

impl<M> Locks<M> {
    pub(crate) const NONE: Self =
        Locks { keys: 0, timeout: Duration::ZERO, waiting: Vec::new(), refuses_next: false };

    pub(crate) fn new(keys: u64, timeout: Duration) -> Self {
        Locks { keys, timeout, waiting: Vec::new(), refuses_next: false }
    }

    /// Returns whether this transaction needs a key that another has locked at `node`. Locks follow from the log, and so outlast a crash.
    pub(crate) fn is_locked(&self, transaction: TransactionId, node: NodeId, ledger: &Ledger) -> bool {
        let key = |transaction| fingerprint(&(transaction, node)) as u64 % self.keys;
        self.keys > 0
            && !ledger.knows(transaction)
            && ledger.in_doubt().any(|other| key(other) == key(transaction))
    }

    /// Returns whether it must vote no, because it was asked to or its key is locked.
    pub(crate) fn refuses(&mut self, transaction: TransactionId, node: NodeId, ledger: &Ledger) -> bool {
        let is_asked = !ledger.knows(transaction) && std::mem::take(&mut self.refuses_next);
        is_asked || self.is_locked(transaction, node, ledger)
    }

    fn is_waiting(&self, transaction: TransactionId) -> bool {
        self.waiting.iter().any(|(waiter, ..)| *waiter == transaction)
    }
}

/// A node whose votes can wait for locks.
pub(crate) trait Voter: Process {
    fn locks(&mut self) -> (&mut Locks<Self::Message>, &Ledger);

    /// Returns the transaction on which a message asks for a vote.
    fn asks_for_vote(message: &Self::Message) -> Option<TransactionId>;

    /// Returns a timer that the protocol sets only after the vote. Before that, it ends the wait.
    fn lock_timer(transaction: TransactionId) -> Self::Timer;

    /// Passes a message to the protocol.
    fn handle(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>);

    /// Handles a message, unless it has to wait for a lock.
    fn handle_or_wait(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>) {
        let (locks, ledger) = self.locks();
        if !locks.timeout.is_zero()
            && let Some(transaction) = Self::asks_for_vote(&message)
            && locks.is_locked(transaction, ctx.id(), ledger)
        {
            if !locks.is_waiting(transaction) {
                let timeout = ctx.span_between(locks.timeout / 2, locks.timeout);
                ctx.set_timer(Self::lock_timer(transaction), timeout);
                ctx.start_duration(LOCK_WAIT, transaction);
                ctx.note(format_args!("{transaction:?} waits for a lock"));
            }
            return locks.waiting.push((transaction, from, message));
        }

        self.handle(from, message, ctx);
        self.grant_locks(ctx);
    }

    /// Ends the waits of the transactions whose keys are free, or that have aborted meanwhile.
    fn grant_locks(&mut self, ctx: &mut Context<Self>) {
        loop {
            let (locks, ledger) = self.locks();
            let mut waiters = locks.waiting.iter().map(|(waiter, ..)| *waiter);
            let Some(next) = waiters.find(|waiter| !locks.is_locked(*waiter, ctx.id(), ledger)) else {
                return;
            };
            self.end_wait(next, ctx);
        }
    }

    /// Lets the protocol vote on a transaction that waits. Returns false if it does not wait.
    fn end_wait(&mut self, transaction: TransactionId, ctx: &mut Context<Self>) -> bool {
        let (locks, _) = self.locks();
        let requests = Vec::from_iter(locks.waiting.extract_if(.., |(waiter, ..)| *waiter == transaction));
        if requests.is_empty() {
            return false;
        }

        ctx.cancel_timer(&Self::lock_timer(transaction));
        ctx.end_duration(LOCK_WAIT, transaction);
        for (_, from, message) in requests {
            self.handle(from, message, ctx);
        }
        true
    }
}
