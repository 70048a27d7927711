//! Adds up operations in windows of time. The measures of a single run and those of a sweep both come from here.

use super::{Answer, Cover, Fraction, Measures, Metrics, Probe, Timeline, slot};
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::nodes::process::Outcome;
use std::ops::Range;

/// The measures of an interval. Latencies and outages are in nanoseconds, since converting each to a `Duration` takes long.
#[derive(Clone, Default)]
pub(crate) struct Counted {
    /// They lack `latencies`, `timeouts`, `longest_outage` and `time_served`.
    pub measures: Measures,
    /// In the order of invocation.
    pub latencies: Vec<u64>,
    pub timeouts: Vec<u64>,
    pub longest_outage: u64,
    /// The time in which clients were served, and all their time. With many clients, years exceed 64 bits.
    time: [u128; 2],
}

impl Counted {
    /// Returns the time served in a unit of so many nanoseconds, or in a longer one if it would not fit.
    pub(crate) fn time_served(&self, unit: u128) -> Fraction {
        let unit = unit.max(self.time[1].div_ceil(u64::MAX.into()));
        let [part, whole] = self.time.map(|time| (time / unit) as u64);
        Fraction { part, whole }
    }

    pub(super) fn into_measures(mut self) -> Measures {
        self.latencies.sort_unstable();
        self.timeouts.sort_unstable();
        Measures {
            time_served: self.time_served(1),
            latencies: self.latencies.into_iter().map(Duration::from_nanos).collect(),
            timeouts: self.timeouts.into_iter().map(Duration::from_nanos).collect(),
            longest_outage: Duration::from_nanos(self.longest_outage),
            ..self.measures
        }
    }

    #[inline(always)]
    fn add_operation(&mut self, probe: &Probe) {
        let measures = &mut self.measures;
        measures.invoked += 1;
        if let Some(latency) = probe.latency() {
            self.latencies.push(latency);
        } else if let Some(timeout) = probe.timeout {
            self.timeouts.push(timeout);
        }
        measures.conflicts += u64::from(probe.details.is_conflicting);
        if probe.details.is_unfinished {
            measures.unfinished += 1;
            measures.unfinished_time += Duration::from_nanos(probe.waited());
        }
        if let Some(is_stale) = probe.details.is_stale {
            measures.stale_reads.add(is_stale);
        }
        if probe.answer != Answer::Pending {
            measures.operations_served.add(probe.is_served());
            measures.refused.add(probe.answer == Answer::Refused);
            measures.errors.add(probe.answer == Answer::Error);
            measures.unanswered.add(matches!(probe.answer, Answer::Late | Answer::Missing));
        }
        if probe.is_served() || probe.answer == Answer::Late {
            measures.late_answers.add(probe.answer == Answer::Late);
        }
    }
}

/// An interval in windows of one width. The last one may be shorter.
#[derive(Clone)]
pub(crate) struct Windows {
    pub interval: Range<Time>,
    width: u64,
    /// A run includes the events at its last instant.
    includes_end: bool,
    /// Most times are in the same window as the one before, which saves a division.
    latest: (usize, Range<Time>),
    /// For how long each node has not been served, at its index.
    outages: Vec<u64>,
    pub counted: Vec<Counted>,
}

impl Windows {
    /// Divides an interval of a run that lasts until `end`.
    pub(crate) fn new(interval: Range<Time>, width: Duration, end: Time) -> Windows {
        let length = interval.end.since(interval.start);
        let width = nanoseconds_of(width.min(length)).max(1);
        let count = nanoseconds_of(length).div_ceil(width).max(1) as usize;
        let mut windows = Windows {
            includes_end: count == 1 && interval.end == end,
            interval,
            width,
            latest: Default::default(),
            outages: Vec::new(),
            counted: vec![Counted::default(); count],
        };
        for index in 0..count {
            windows.counted[index].measures.duration = windows.edge(index + 1) - windows.edge(index);
        }
        windows
    }

    pub(crate) fn single(interval: Range<Time>, end: Time) -> Windows {
        Windows::new(interval, Duration::MAX, end)
    }

    fn edge(&self, index: usize) -> Time {
        let Range { start, end } = self.interval;
        start.after(self.width.saturating_mul(index as u64).min(end.nanoseconds_since(start)))
    }

    #[inline]
    fn contains(&self, time: Time) -> bool {
        let Range { start, end } = self.interval;
        time >= start && (time < end || time == end && self.includes_end)
    }

    /// Returns the index and the end of the window of a time.
    #[inline]
    fn locate(&mut self, time: Time) -> (usize, Time) {
        if !self.latest.1.contains(&time) {
            let index = (time.nanoseconds_since(self.interval.start) / self.width) as usize;
            let index = index.min(self.counted.len() - 1);
            self.latest = (index, self.edge(index)..self.edge(index + 1));
        }
        (self.latest.0, self.latest.1.end)
    }

    #[inline(always)]
    pub(crate) fn add(&mut self, probe: &Probe) {
        if self.contains(probe.invoked) {
            let (index, _) = self.locate(probe.invoked);
            self.counted[index].add_operation(probe);
        }
        if probe.outcome == Some(Outcome::Ok) && self.contains(probe.ended) {
            let (index, _) = self.locate(probe.ended);
            self.counted[index].measures.completed += 1;
        }
    }

    /// Adds the time for which an operation stands.
    #[inline]
    pub(crate) fn add_time(&mut self, (probe, until): &Cover) {
        if probe.answer == Answer::Pending {
            return;
        }

        let until = self.interval.end.min(*until);
        let mut from = self.interval.start.max(probe.invoked);
        while from < until {
            let (index, end_of_window) = self.locate(from);
            let time = until.min(end_of_window).nanoseconds_since(from);
            let outage = slot(&mut self.outages, probe.client.index());
            *outage = if probe.is_served() { 0 } else { *outage + time };

            let window = &mut self.counted[index];
            window.longest_outage = window.longest_outage.max(*outage);
            window.time[0] += if probe.is_served() { u128::from(time) } else { 0 };
            window.time[1] += u128::from(time);
            window.measures.probes += 1;
            from = end_of_window;
        }
    }

    /// Adds the time of the last operations, and returns each window.
    pub(crate) fn finish(mut self, timeline: &Timeline, metrics: &Metrics) -> Vec<Counted> {
        timeline.last(metrics).for_each(|cover| self.add_time(&cover));
        let closed_loops = timeline.closed_loops();
        self.counted.iter_mut().for_each(|window| window.measures.closed_loops = closed_loops);
        self.counted
    }

    /// Returns the measures of these operations in each window.
    pub(super) fn measure(
        mut self,
        probes: &mut dyn Iterator<Item = Probe>,
        metrics: &Metrics,
    ) -> Vec<Measures> {
        let mut timeline = Timeline::default();
        for probe in probes {
            self.add(&probe);
            if let Some(cover) = timeline.add(&probe, metrics) {
                self.add_time(&cover);
            }
        }
        self.finish(&timeline, metrics).into_iter().map(Counted::into_measures).collect()
    }
}
