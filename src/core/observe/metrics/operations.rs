//! Records the operations of clients, during a run and while it drains.

use super::{Metrics, Operation};
use crate::base::time::{Duration, Time, seconds};
use crate::observe::record::{Observer, Record, What};
use crate::protocol::client::RequestId;
use crate::protocol::process::{Mark, Outcome};

/// Operations are followed for at least this long, so that a short deadline does not cut off the tail of their latencies.
const MIN_PATIENCE: Duration = seconds(10);
/// A deadline of days means "none". It is followed for this long, or for as long as the run has lasted.
const MAX_PATIENCE: Duration = seconds(600);

/// The facts about an operation that only measures need.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Details {
    /// Its number at its client.
    pub(super) number: u64,
    /// The number of its type.
    pub kind: usize,
    pub is_open_loop: bool,
    pub is_refused: bool,
    pub is_queued: bool,
    pub(super) is_estimated: bool,
    pub is_conflicting: bool,
    /// Whether it is a named duration that still runs.
    pub is_unfinished: bool,
    pub processed: Option<Time>,
    pub times_processed: u32,
    /// `None` unless it is a read that has succeeded.
    pub is_stale: Option<bool>,
    /// The number of messages that were under way or waited for a busy node when it was invoked.
    #[cfg_attr(not(feature = "plot"), expect(dead_code))]
    pub undelivered: u64,
}

/// How an operation was answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Ok,
    Refused,
    Error,
    /// None came before the deadline, or before the client gave up.
    Missing,
    /// One may still come in time.
    Pending,
}

/// An operation as a probe of the service.
#[derive(Clone)]
pub(crate) struct Probe {
    pub operation: Operation,
    pub details: Details,
    pub answer: Answer,
    pub waited: Duration,
    /// The end of the time for which it stands.
    pub until: Time,
    pub is_stalled: bool,
}

impl Probe {
    pub fn ended(&self) -> Time {
        self.operation.invoked + self.waited
    }

    pub fn is_served(&self) -> bool {
        matches!(self.answer, Answer::Ok | Answer::Refused)
    }
}

/// The time after the end of a run, in which only the outcomes of earlier operations are recorded.
#[derive(Clone, Debug, Default)]
pub(crate) struct Drain {
    pub until: Time,
    /// The message of the panic that ended it early.
    #[cfg_attr(not(feature = "plot"), expect(dead_code))]
    pub panic: Option<String>,
}

impl Metrics {
    pub(crate) fn detailed(&self) -> impl Iterator<Item = (Operation, Details)> {
        self.operations.iter().cloned().zip(self.details.iter().copied())
    }

    /// Returns the first write that a stale read has missed.
    #[cfg(feature = "plot")]
    pub(crate) fn missed_by(&self, read: &Operation) -> Option<&Operation> {
        let (reads, (responded, _)) = (self.staleness.reads(), read.responded?);
        let later = &reads[reads.partition_point(|it| it.responded < responded)..];
        let stale = later.iter().find(|it| (it.client, it.invoked) == (read.client, read.invoked))?.stale?;

        // A client that has restarted may have used the number again.
        let write = &self.operations[self.indices.get(stale.first)?];
        (write.responded?.0 + stale.age == read.invoked).then_some(write)
    }

    pub(super) fn observe_operation(&mut self, record: Record<'_>) {
        match record.what {
            What::Invoked { client, operation, value } => {
                // A measured read can return any write.
                self.staleness.observe(record);
                let id = RequestId { client, operation };
                let is_counted = self.has_server_calls
                    || self.clients.is_empty()
                    || self.clients.binary_search(&client).is_ok();
                self.ignored_calls += u64::from(!is_counted);
                if !is_counted || self.drain.is_some() {
                    // A node that has restarted can use a number again.
                    self.indices.remove(id);
                    return;
                }

                self.indices.insert(id, self.operations.len());
                self.operations.push(Operation { client, invoked: record.time, responded: None });
                let (kind, undelivered) = (self.types.number(value), self.undelivered);
                self.details.push(Details { number: operation, kind, undelivered, ..Details::default() });
            }
            What::Responded { client, operation, outcome, .. } => {
                let Some(index) = self.indices.get(RequestId { client, operation }) else { return };
                // Only the first response counts.
                if self.operations[index].responded.is_none() {
                    self.operations[index].responded = Some((record.time, outcome));
                    let earlier = self.staleness.reads().len();
                    self.staleness.observe(record);
                    self.details[index].is_stale =
                        self.staleness.reads().get(earlier).map(|read| read.stale.is_some());
                }
            }
            _ => {}
        }
    }

    pub(super) fn mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        let Some(index) = self.indices.get(operation) else { return };
        let details = &mut self.details[index];
        match mark {
            Mark::OpenLoop => details.is_open_loop = true,
            Mark::Refused => details.is_refused = true,
            Mark::Queued => details.is_queued = true,
            Mark::Processed => {
                details.processed = details.processed.or(Some(time));
                details.times_processed += 1;
            }
            Mark::Estimated => details.is_estimated = true,
            Mark::Conflicting => details.is_conflicting = true,
            Mark::Withdrawn => self.withdraw(operation, index),
        }
    }

    /// Takes time in proportion to the number of later operations.
    fn withdraw(&mut self, id: RequestId, index: usize) {
        self.indices.remove(id);
        self.operations.remove(index);
        self.details.remove(index);

        for later in index..self.operations.len() {
            let id =
                RequestId { client: self.operations[later].client, operation: self.details[later].number };
            if self.indices.get(id) == Some(later + 1) {
                self.indices.insert(id, later);
            }
        }
    }

    /// Returns whether any operation is [estimated](Mark::Estimated).
    pub fn is_estimated(&self) -> bool {
        self.details.iter().any(|details| details.is_estimated)
    }

    /// Forgets the calls that servers made before the first client was added.
    pub(super) fn forget_server_calls(&mut self) {
        self.operations.clear();
        self.details.clear();
        self.indices = Default::default();
        self.staleness.retain_reads(|_| false);
    }

    /// Returns for how long a drain follows an operation.
    fn patience(&self) -> Duration {
        let duration = self.last - Time::ZERO;
        self.deadline.unwrap_or(duration).clamp(MIN_PATIENCE, MAX_PATIENCE.max(duration))
    }

    /// Returns whether an operation has missed its deadline, or a drain has given up on it.
    pub(super) fn is_late(&self, operation: &Operation) -> bool {
        let waited = self.waited(operation);
        self.deadline.is_some_and(|deadline| waited > deadline)
            || operation.responded.is_none() && waited > self.patience()
    }

    /// Returns the index of the last unfinished one of the first `count` operations, and when a drain gives up on it.
    pub(crate) fn last_unfinished(&self, count: usize) -> Option<(usize, Time)> {
        // Some may have been withdrawn since they were counted.
        let index = (0..count.min(self.operations.len())).rfind(|index| {
            let Details { is_queued, processed, .. } = self.details[*index];
            let is_waiting = |(_, outcome)| is_queued && processed.is_none() && outcome != Outcome::Failed;
            self.operations[*index].responded.is_none_or(is_waiting)
        })?;
        Some((index, (self.operations[index].invoked + self.patience()).after(1)))
    }
}
