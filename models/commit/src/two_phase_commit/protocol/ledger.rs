//! The log of a node, read into memory.

use crate::two_phase_commit::{Decision, LogEntry, TransactionId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Set};
use netsplit::process::storage::StorageError;

/// The transactions that a node has promised, and the outcomes that it knows, as in its log.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Ledger {
    in_doubt: Set<TransactionId>,
    decided: LargeMap<TransactionId, Decision>,
}

impl Ledger {
    /// Reads a log. A torn entry was never synced, so no message depends on it.
    ///
    /// # Panics
    /// Panics if an entry does not decode.
    pub fn read(log: impl Iterator<Item = Result<LogEntry, StorageError>>) -> Self {
        let mut ledger = Ledger::default();
        log.for_each(|entry| ledger.replay(entry));
        ledger
    }

    /// One step of [`read`](Self::read), for [`Context::fold_log`].
    pub(crate) fn replay(&mut self, entry: Result<LogEntry, StorageError>) {
        match entry {
            Ok(entry) => self.enter(entry),
            Err(StorageError::Torn) => {}
            Err(error) => panic!("the log of a node of a commit protocol: {error}"),
        }
    }

    /// Appends `entry` to the log. It is stable after the next sync.
    pub fn write<P: Process>(&mut self, entry: LogEntry, ctx: &mut Context<P>) {
        ctx.append(&entry);
        self.enter(entry);
    }

    fn enter(&mut self, entry: LogEntry) {
        match entry {
            LogEntry::Prepared(transaction) => {
                self.in_doubt.insert(transaction);
            }
            LogEntry::Decided(transaction, decision) => {
                self.in_doubt.remove(&transaction);
                self.decided.insert(transaction, decision);
            }
        }
    }

    /// Returns true if the node has promised `transaction` and does not know the outcome.
    pub fn is_in_doubt(&self, transaction: TransactionId) -> bool {
        self.in_doubt.contains(&transaction)
    }

    /// Returns whether the node has voted on `transaction`, or knows its outcome.
    pub(crate) fn knows(&self, transaction: TransactionId) -> bool {
        self.is_in_doubt(transaction) || self.decided.contains_key(&transaction)
    }

    /// Returns the transactions that the node is in doubt about.
    pub fn in_doubt(&self) -> impl ExactSizeIterator<Item = TransactionId> {
        self.in_doubt.iter().copied()
    }

    /// Returns the outcome of `transaction`, if the node knows it.
    pub fn decision(&self, transaction: TransactionId) -> Option<Decision> {
        self.decided.get(&transaction).copied()
    }

    /// Returns the outcomes that the node knows.
    pub fn decisions(&self) -> impl Iterator<Item = (TransactionId, Decision)> {
        self.decided.iter().map(|(&transaction, &decision)| (transaction, decision))
    }
}
