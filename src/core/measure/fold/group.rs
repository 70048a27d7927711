//! Accumulates one group of a run's operations, and divides them into further groups.

use super::recovery::Recoveries;
use super::thirds::Thirds;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::measure::drift::Drift;
use crate::measure::grouping::{Groups, MAX_GROUPS};
use crate::measure::pool::Pool;
use crate::observe::metrics::measures::percentile_with_timeouts;
use crate::observe::metrics::{Answer, Cover, Details, Metrics, Probe, Timeline, Windows};
use std::ops::Range;

#[derive(Clone)]
pub(super) struct Group {
    pub timeline: Timeline,
    /// Takes the place of the timeline for named durations.
    overdue: Option<Overdue>,
    pub recoveries: Recoveries,
    whole: Windows,
    thirds: Thirds,
    over_time: Option<Windows>,
}

impl Group {
    /// Measures an interval of a run that lasts until `end`.
    pub(super) fn new(interval: Range<Time>, window: Option<Duration>, end: Time) -> Group {
        Group {
            timeline: Timeline::default(),
            overdue: None,
            recoveries: Recoveries::new(end),
            thirds: Thirds::new(&interval),
            whole: Windows::single(interval, end),
            over_time: window.map(|width| Windows::new(Time::ZERO..end, width, end)),
        }
    }

    /// Adds an operation, and returns its client's previous one.
    #[inline]
    pub(super) fn add(&mut self, probe: &Probe, metrics: &Metrics) -> Option<Cover> {
        self.count(probe, metrics);

        let cover = self.timeline.add(probe, metrics)?;
        self.add_time(&cover);
        Some(cover)
    }

    /// Adds a named duration, which stands for no client's time.
    #[inline]
    pub(super) fn add_duration(&mut self, probe: &Probe, metrics: &Metrics) {
        self.count(probe, metrics);

        let overdue = self.overdue.get_or_insert_default();
        if probe.answer == Answer::Late {
            overdue.add(probe).iter().for_each(|cover| self.add_time(cover));
        }
    }

    #[inline]
    fn add_time(&mut self, cover: &Cover) {
        self.whole.add_time(cover);
        if let Some(windows) = &mut self.over_time {
            windows.add_time(cover);
        }
    }

    #[inline(always)]
    fn count(&mut self, probe: &Probe, metrics: &Metrics) {
        self.recoveries.add(probe, metrics.bands());
        self.whole.add(probe);
        self.thirds.add(probe);
        if let Some(windows) = &mut self.over_time {
            windows.add(probe);
        }
    }

    /// Sorts the measured latencies, after the last operation has been added.
    pub(super) fn sort_latencies(&mut self) {
        let whole = &mut self.whole.counted[0];
        whole.latencies.sort_unstable();
        whole.timeouts.sort_unstable();
    }

    /// Returns a percentile of the sorted latencies, or the time that it exceeds.
    pub(super) fn percentile(&self, rank: f64) -> Option<u64> {
        let whole = &self.whole.counted[0];
        let (value, _) = percentile_with_timeouts(&whole.latencies, &whole.timeouts, rank)?;
        Some(value)
    }

    pub(super) fn drift(&self, metrics: &Metrics) -> Drift {
        if metrics.has_timeline() { Drift::default() } else { self.thirds.drift() }
    }

    pub(super) fn finish(mut self, metrics: &Metrics) -> Pool {
        if let Some(overdue) = self.overdue.take() {
            self.add_time(&overdue.rest());
        }

        let recoveries = self.recoveries.of_faults(metrics.bands(), &self.whole.interval);
        let drift = self.drift(metrics);
        let finish = |windows: Windows| windows.finish(&self.timeline, metrics);
        let whole = finish(self.whole).remove(0);
        Pool::of_run(whole, self.over_time.map(finish).unwrap_or_default(), &recoveries, drift)
    }
}

/// Becomes the [`Groups`] of a run.
pub(super) enum Division {
    Empty,
    One(String),
    Named(Map<String, Group>),
    TooMany,
}

impl Division {
    /// Adds an operation to the group with this name. `all` has all earlier ones.
    pub(super) fn add(
        &mut self,
        name: &str,
        probe: &Probe,
        metrics: &Metrics,
        all: &Group,
        empty: &dyn Fn() -> Group,
    ) {
        match self {
            Division::Empty => *self = Division::One(name.to_string()),
            Division::One(only) if only != name => {
                *self = Division::Named(Map::from_iter([(only.clone(), all.clone())]));
            }
            _ => {}
        }

        let Division::Named(groups) = self else { return };
        if let Some(group) = groups.get_mut(name) {
            group.add(probe, metrics);
        } else if groups.len() < MAX_GROUPS {
            groups.entry(name.to_string()).or_insert_with(empty).add(probe, metrics);
        } else {
            *self = Division::TooMany;
        }
    }

    pub(super) fn finish(self, metrics: &Metrics) -> Groups {
        match self {
            Division::Empty => Groups::default(),
            Division::One(name) => Groups::One(name),
            Division::Named(groups) => {
                Groups::Named(groups.into_iter().map(|(name, group)| (name, group.finish(metrics))).collect())
            }
            Division::TooMany => Groups::TooMany,
        }
    }
}

/// Divides the time of a run by whether a late duration is running. It takes those in the order of their start.
///
/// Durations overlap and have no client, so they cannot share out time as the operations of a client do.
#[derive(Clone, Default)]
struct Overdue {
    /// The latest end so far.
    until: Time,
}

impl Overdue {
    /// Returns the served time before a late duration, and the time that it adds to an outage.
    fn add(&mut self, late: &Probe) -> [Cover; 2] {
        let earlier = self.until;
        self.until = earlier.max(late.ended);

        let start = earlier.max(late.invoked);
        [cover(earlier, start, Answer::Ok), cover(start, self.until, Answer::Late)]
    }

    /// Returns the served time after the last one.
    fn rest(&self) -> Cover {
        cover(self.until, Time::MAX, Answer::Ok)
    }
}

fn cover(invoked: Time, ended: Time, answer: Answer) -> Cover {
    let client = NodeId::new(0);
    (
        Probe { client, invoked, ended, outcome: None, details: Details::default(), answer, timeout: None },
        ended,
    )
}
