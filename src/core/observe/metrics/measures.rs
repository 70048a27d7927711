//! The measures of one run, which tables, figures, tasks and the trace viewer all read. `docs/measures.md` defines them.

use super::{Metrics, Windows, nearest_rank};
use crate::base::time::{Duration, Time};
use std::ops::Range;

/// A part of a whole. A sweep adds up both before it divides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fraction {
    /// The numerator.
    pub part: u64,
    /// The denominator.
    pub whole: u64,
}

impl Fraction {
    /// Returns the quotient, or `None` if the whole is zero.
    pub fn value(self) -> Option<f64> {
        (self.whole > 0).then(|| self.part as f64 / self.whole as f64)
    }

    #[inline]
    pub(super) fn add(&mut self, is_part: bool) {
        self.whole += 1;
        self.part += u64::from(is_part);
    }
}

/// A percentile of latency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Latency {
    /// Its value.
    pub time: Duration,
    /// Whether it is that of an operation that timed out. It is then known only to exceed `time`.
    pub is_over: bool,
}

/// Returns the percentile of sorted latencies and timeouts, and whether it is a timeout.
pub(crate) fn percentile_with_timeouts<T: Copy + Ord>(
    latencies: &[T],
    timeouts: &[T],
    rank: f64,
) -> Option<(T, bool)> {
    let slowest = *latencies.last()?;
    let count = latencies.len() + timeouts.len();
    let index = count.min(nearest_rank(rank, count as f64) as usize) - 1;
    Some(match latencies.get(index) {
        Some(latency) => (*latency, false),
        None => (timeouts[index - latencies.len()].max(slowest), true),
    })
}

/// The service that clients got in an interval of a run. See [`measures`](crate::guide::measures).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Measures {
    /// The length of the interval.
    pub duration: Duration,
    /// The number of operations that were invoked in it. The fractions and latencies describe these.
    pub invoked: u64,
    /// The number of operations that succeeded in it, whenever they were invoked.
    pub completed: u64,
    /// The operations that succeeded or were correctly refused, within the deadline.
    pub operations_served: Fraction,
    /// The operations that were correctly refused within the deadline.
    pub refused: Fraction,
    /// The operations that failed without being correctly refused.
    pub errors: Fraction,
    /// The operations that got no answer in time.
    pub unanswered: Fraction,
    /// The fraction of successes and correct refusals that came after the deadline.
    pub late_answers: Fraction,
    /// The nanoseconds in which the latest operation of a client is one that is served, added up over the clients. Beyond
    /// 584 years, both numbers are scaled down.
    pub time_served: Fraction,
    /// The longest time for which one client was not served.
    pub longest_outage: Duration,
    /// The reads that were [stale](crate::observe::staleness).
    pub stale_reads: Fraction,
    /// The latencies of the operations that succeeded, sorted.
    pub latencies: Vec<Duration>,
    /// For each operation that timed out, the time that its latency is known to exceed, sorted.
    pub timeouts: Vec<Duration>,
    /// The number of clients of the run that may invoke fewer operations while they wait.
    pub closed_loops: u64,
    /// The number of [conflicting](crate::process::Mark::Conflicting) writes.
    pub conflicts: u64,
    /// The number of those that still run after the drain. For a named duration, `latencies` has their time so far.
    pub unfinished: u64,
    /// The sum of their times so far.
    pub(crate) unfinished_time: Duration,
    /// The number of operations that `time_served` is based on.
    pub(crate) probes: u64,
}

impl Measures {
    /// Returns the percentile of latency at `rank` (0 to 1), or `None` if no operation succeeded. One that timed out
    /// is slower than all that succeeded.
    pub fn percentile(&self, rank: f64) -> Option<Latency> {
        let (time, is_over) = percentile_with_timeouts(&self.latencies, &self.timeouts, rank)?;
        Some(Latency { time, is_over })
    }

    /// Returns the fraction of time served if there are closed-loop clients, and else the fraction of operations served.
    pub fn availability(&self) -> Option<f64> {
        if self.closed_loops > 0 { self.time_served.value() } else { self.operations_served.value() }
    }

    /// Returns the number of operations that succeeded per second, or `None` for an empty interval.
    pub fn throughput(&self) -> Option<f64> {
        (!self.duration.is_zero()).then(|| self.completed as f64 / self.duration.as_secs_f64())
    }
}

impl Metrics {
    /// Returns the measures from the end of the warm-up to the end of the run. Unless the run was
    /// [drained](crate::simulation::Engine::drain), they lack the operations that are still open.
    ///
    /// For the measures of many seeds together, use [`scenario(..).measure()`](crate::guide::measures#in-rust).
    pub fn measures(&self) -> Measures {
        self.measures_during(self.interval(self.end()))
    }

    /// Returns the measured part of a run that lasts until `end`.
    pub(crate) fn interval(&self, end: Time) -> Range<Time> {
        let Some(planned) = &self.planned else { return self.start()..end };
        let busy = self.operations.first().map_or(planned.start, |first| first.invoked.min(planned.start));
        busy.max(self.start())..end.min(planned.end)
    }

    /// Returns the measures of an interval.
    pub fn measures_during(&self, interval: Range<Time>) -> Measures {
        Windows::single(interval, self.end()).measure(&mut self.probes(), self).remove(0)
    }

    /// Returns the measures of each window of a run that lasts until `end`.
    pub(crate) fn measures_by_window(&self, width: Duration, end: Time) -> Vec<Measures> {
        Windows::new(Time::ZERO..end, width, end).measure(&mut self.probes(), self)
    }

    /// Returns the measures of the [other stage](Self::stages) of a queue.
    pub(super) fn measures_of_other_stage(&self) -> Option<Measures> {
        let mut queued = self.probes().filter_map(|probe| self.of_other_stage(&probe)).peekable();
        queued.peek()?;
        Windows::single(self.start()..self.end(), self.end()).measure(&mut queued, self).pop()
    }
}

/// Leaves an idle start-up before `planned` out of the measures, and all that follows it.
pub fn set_planned(metrics: &mut Metrics, planned: Range<Time>) {
    metrics.planned = Some(planned);
}

/// Leaves the operations that time out out of percentiles, as the saved sweeps of engine 10 do.
pub fn ignore_timeouts(metrics: &mut Metrics) {
    metrics.ignores_timeouts = true;
}
