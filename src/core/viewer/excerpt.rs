//! An observer that records only some intervals of a run. Between them, it formats no message.

use super::recording::Recording;
use super::station::Schedule;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Mark, Status};
use crate::observe::record::{Observer, Record, What};
use crate::observe::trace::{Earlier, Trace};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// An interruption is noticed within so many records.
const RECORDS_PER_POLL: u64 = 64;

/// Records an excerpt for each of some intervals. An excerpt begins with the earlier events that still matter: faults, statuses,
/// gauges, open operations, and messages in flight.
#[derive(Debug)]
pub struct Excerpts {
    /// The intervals that have not begun, with their indices. The next one is last.
    waiting: Vec<(usize, Range<Time>)>,
    /// The index, the end and the trace of those that have.
    open: Vec<(usize, Time, Trace)>,
    closed: Map<usize, Recording>,
    max_rows: usize,
    earlier: Earlier,
    schedule: Option<Schedule>,
    is_complete: Arc<AtomicBool>,
    is_interrupted: fn() -> bool,
}

impl Excerpts {
    /// Creates an observer whose excerpts end early after `max_rows`. They include both ends of their intervals.
    pub fn new(intervals: impl Iterator<Item = Range<Time>>, max_rows: usize) -> Excerpts {
        let mut waiting = Vec::from_iter(intervals.enumerate());
        waiting.cold_sort_by_key(|(_, interval)| std::cmp::Reverse(interval.start));
        Excerpts {
            waiting,
            open: Vec::new(),
            closed: Map::new(),
            max_rows,
            earlier: Earlier::new(),
            schedule: None,
            is_complete: Arc::default(),
            is_interrupted: || false,
        }
    }

    /// Creates an observer for one excerpt with the jobs of a station. The run must stop at the end of the interval.
    pub fn of_station(interval: Range<Time>) -> Excerpts {
        let schedule = Some(Schedule::since(interval.start));
        Excerpts { schedule, ..Excerpts::new(std::iter::once(interval), usize::MAX) }
    }

    /// Also sets the flag of [`completion`](Self::completion) soon after this function returns true.
    #[must_use]
    pub fn with_interruption(self, is_interrupted: fn() -> bool) -> Excerpts {
        Excerpts { is_interrupted, ..self }
    }

    /// Returns a flag that is set once all excerpts have ended, so that the run can stop.
    pub fn completion(&self) -> Arc<AtomicBool> {
        self.is_complete.clone()
    }

    /// Returns the excerpt at `index` of a run that has ended at `end`, or `None` if the earlier events alone would fill it.
    pub fn get(&self, index: usize, end: Time) -> Option<Recording> {
        let mut recording = self.without_jobs(index, end)?;
        if let Some(schedule) = &self.schedule {
            recording.since = Some(schedule.since);
            recording.schedule = Arc::new(schedule.clone());
        }
        Some(recording)
    }

    fn without_jobs(&self, index: usize, end: Time) -> Option<Recording> {
        let open = self.open.iter().find(|(own, ..)| *own == index).map(|(_, to, it)| (*to, it.clone()));
        let idle = || {
            let (_, interval) = self.waiting.iter().find(|(own, _)| *own == index)?;
            Some((interval.end, self.earlier.trace(self.max_rows)?))
        };
        let Some((to, mut trace)) = open.or_else(idle) else { return self.closed.get(&index).cloned() };
        trace.end = to.min(end);
        Some(Recording::of(trace))
    }

    /// Begins and ends the excerpts that are due.
    fn advance(&mut self, now: Time) {
        while let Some((index, interval)) = self.waiting.pop_if(|(_, next)| next.start <= now) {
            self.open.extend(self.earlier.trace(self.max_rows).map(|trace| (index, interval.end, trace)));
        }

        let is_over =
            |(_, to, trace): &mut (usize, Time, Trace)| *to < now || trace.rows.len() >= self.max_rows;
        for (index, to, mut trace) in self.open.extract_if(.., is_over) {
            trace.end = to.min(now);
            self.closed.insert(index, Recording::of(trace));
        }
    }
}

impl Observer for Excerpts {
    fn observe(&mut self, mut record: Record<'_>) {
        let is_due = self.waiting.last().is_none_or(|(_, next)| next.start <= record.time);
        if is_due || !self.open.is_empty() {
            self.advance(record.time);
        }
        let is_interrupted = self.earlier.count.is_multiple_of(RECORDS_PER_POLL) && (self.is_interrupted)();
        if self.open.is_empty() && self.waiting.is_empty() || is_interrupted {
            return self.is_complete.store(true, Ordering::Relaxed);
        }

        // Routine statuses would fill an excerpt.
        if let What::State { status, .. } = &mut record.what {
            status.take_if(|status| status.key == Status::ROUTINE);
        }
        self.open.iter_mut().for_each(|(.., trace)| trace.observe(record));
        self.earlier.observe(record);
        if let Some(schedule) = &mut self.schedule {
            schedule.observe(record);
        }
    }

    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        self.open.iter_mut().for_each(|(.., trace)| trace.observe_mark(time, operation, mark));
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        self.open.iter_mut().for_each(|(.., trace)| trace.observe_fact(time, node, fact));
        self.earlier.observe_fact(time, node, fact);
        if let Some(schedule) = &mut self.schedule {
            schedule.observe_fact(time, node, fact);
        }
    }

    fn wants_logs(&self) -> bool {
        true
    }

    fn wants_states(&self) -> bool {
        true
    }
}
