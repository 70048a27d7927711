//! The part of a run that is not expected to change any more. A sweep folds it, and lets the metrics forget it.

use super::Metrics;

/// The number of recent operations that are kept for marks that follow their outcome.
const BUFFER: usize = 1_024;

impl Metrics {
    /// Returns how many of the first operations are settled. A fault may still happen at the current instant.
    pub(crate) fn settled_operations(&self) -> usize {
        let older = 0..self.operations.len().saturating_sub(BUFFER);
        let is_settled = |it: &usize| !self.is_unfinished(*it) && self.operations[*it].invoked < self.last;
        older.take_while(is_settled).count()
    }

    /// Forgets the first `count` operations, the settled durations, and the earlier values of gauges.
    pub(crate) fn forget(&mut self, count: usize) {
        self.operations.drain(..count);
        self.details.drain(..count);
        self.indices.shift(count);
        self.durations.forget(self.last);
        self.visibility.forget(self.last);
        self.gauges.forget(self.last);
    }

    /// Returns whether a mark came for an operation that was forgotten.
    pub(crate) fn has_missed_change(&self) -> bool {
        self.indices.has_missed_change
    }
}
