//! Records the operations of clients, during a run and while it drains.

use super::{Metrics, Operation};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, seconds};
use crate::nodes::client::RequestId;
use crate::nodes::effect::Retry;
use crate::nodes::process::{AnyValue, Mark, Outcome};
use crate::observe::record::Record;

/// The drain of a short run follows operations for at least this long.
const MIN_PATIENCE: Duration = seconds(10);
/// Timeouts and backlogs extend a drain up to this limit.
const MAX_PATIENCE: Duration = seconds(600);

/// The facts about an operation that only measures need.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Details {
    /// Its number at its client. If retries have their own numbers, it is that of the latest one.
    pub(super) number: u64,
    /// The number of its type.
    pub kind: u32,
    /// The timeout of one attempt, or zero unless it exceeds the default deadline.
    pub(super) timeout: Duration,
    pub is_open_loop: bool,
    pub is_refused: bool,
    pub is_queued: bool,
    pub is_estimated: bool,
    pub is_conflicting: bool,
    /// Whether it is a named duration that still runs, or an operation whose client still waits after the drain.
    pub is_unfinished: bool,
    /// For a queued operation, the end of the stage that its latency does not measure.
    pub(super) other_stage: Option<(Time, Outcome)>,
    pub times_processed: u32,
    /// `None` unless it is a read that has succeeded.
    pub is_stale: Option<bool>,
    /// The number of messages that were under way or waited for a busy node when it was invoked.
    #[cfg_attr(not(feature = "plot"), expect(dead_code))]
    pub undelivered: u32,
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

    #[inline(never)]
    pub(super) fn invoke(&mut self, id: RequestId, value: &dyn AnyValue, record: &Record<'_>) {
        // A measured read can return any write.
        self.staleness.add(record);
        if self.retry.take() == Some(id) {
            return;
        }

        let is_counted = self.has_server_calls
            || self.clients.is_empty()
            || self.clients.binary_search(&id.client).is_ok();
        self.ignored_calls += u64::from(!is_counted);
        if !is_counted || self.drain.is_some() {
            // A node that has restarted can use a number again.
            return self.indices.remove(id);
        }

        self.indices.insert(id, self.operations.len());
        self.operations.push(Operation { client: id.client, invoked: record.time, responded: None });
        self.details.push(Details {
            number: id.operation,
            kind: self.types.number(value),
            undelivered: self.messages.undelivered,
            ..Details::default()
        });
    }

    #[inline(never)]
    pub(super) fn respond(&mut self, id: RequestId, outcome: Outcome, record: &Record<'_>) {
        // Only the first response counts.
        let is_open = |index: &usize| self.response(*index).is_none();
        let Some(index) = self.indices.get(id).filter(is_open) else { return };

        // The timeout of an attempt that has been retried does not end the operation.
        if outcome == Outcome::Unknown && self.details[index].number != id.operation {
            return;
        }
        let ending = Some((record.time, outcome));
        let is_rejected = self.details[index].is_queued && outcome == Outcome::Failed;
        let [response, processing] = self.endings(index);
        *response = ending;
        if is_rejected {
            *processing = processing.or(ending);
        }
        self.last_outcome = record.time;

        let earlier = self.staleness.reads().len();
        self.staleness.add(record);
        self.details[index].is_stale = self.staleness.reads().get(earlier).map(|read| read.stale.is_some());
    }

    /// Returns the response that the client of an operation has got.
    #[inline]
    pub(super) fn response(&self, index: usize) -> Option<(Time, Outcome)> {
        let details = &self.details[index];
        if self.ends_at_processing && details.is_queued {
            return details.other_stage;
        }
        self.operations[index].responded
    }

    /// Returns the places of the response to an operation, and of its processing.
    #[inline]
    fn endings(&mut self, index: usize) -> [&mut Option<(Time, Outcome)>; 2] {
        let measured = &mut self.operations[index].responded;
        let Details { is_queued, other_stage, .. } = &mut self.details[index];
        if self.ends_at_processing && *is_queued { [other_stage, measured] } else { [measured, other_stage] }
    }

    /// Lets an operation continue under the number of its retry.
    #[cold]
    pub(super) fn add_retry(&mut self, client: NodeId, retry: &Retry) {
        let Some(index) = self.indices.get(RequestId { client, operation: retry.earlier }) else { return };
        let id = RequestId { client, operation: retry.operation };
        self.details[index].number = retry.operation;
        self.indices.insert(id, index);
        self.retry = Some(id);
    }

    #[inline]
    pub(super) fn mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        let Some(index) = self.indices.for_change(operation) else { return };
        let details = &mut self.details[index];
        match mark {
            Mark::OpenLoop => details.is_open_loop = true,
            Mark::Refused => details.is_refused = true,
            Mark::Queued => details.is_queued = true,
            Mark::Processed => {
                details.times_processed += 1;
                if details.times_processed == 1 {
                    let [_, processing] = self.endings(index);
                    *processing = Some((time, Outcome::Ok));
                    self.last_outcome = time;
                }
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
        self.indices.clear();
        self.staleness.retain_reads(|_| false);
    }

    /// Returns when a client first crashed or paused after a time.
    #[inline]
    pub(super) fn next_halt(&self, client: NodeId, after: Time) -> Option<Time> {
        let halts = self.halts.get(&client)?;
        halts.get(halts.partition_point(|halt| *halt <= after)).copied()
    }

    /// Returns for how long a drain follows an operation at least. It ignores the deadline, which must not change any latency.
    fn patience(&self) -> Duration {
        self.longest_timeout.clamp(MIN_PATIENCE, MAX_PATIENCE).max(self.last - Time::ZERO)
    }

    /// Returns whether a drain has given up on an operation.
    #[inline]
    pub(super) fn is_given_up(&self, operation: &Operation) -> bool {
        operation.responded.is_none() && self.waited(operation) > self.patience()
    }

    /// Returns whether an operation has missed its deadline, or a drain has given up on it.
    #[inline]
    pub(super) fn is_late(&self, operation: &Operation, details: &Details) -> bool {
        self.waited(operation) > self.deadline_of(details) || self.is_given_up(operation)
    }

    /// Returns whether an operation waits for its outcome, or in a queue.
    #[inline]
    pub(super) fn is_unfinished(&self, index: usize) -> bool {
        let Details { is_queued, other_stage, .. } = self.details[index];
        self.operations[index].responded.is_none() || is_queued && other_stage.is_none()
    }

    /// Returns the index of the last unfinished one of the first `count` operations, and when a drain gives up on it.
    pub(crate) fn last_unfinished(&self, count: usize) -> Option<(usize, Time)> {
        // Some may have been withdrawn since they were counted.
        let index = (0..count.min(self.operations.len())).rfind(|index| self.is_unfinished(*index))?;
        let invoked = self.operations[index].invoked;

        // The drain also goes on while a backlog is being answered.
        let by_backlog = (self.last_outcome + MIN_PATIENCE).min(invoked + MAX_PATIENCE);
        Some((index, (invoked + self.patience()).max(by_backlog).after(1)))
    }
}
