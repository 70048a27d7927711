//! Accumulates the gauges of a run over intervals that are known in advance.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::observe::metrics::{Area, Gauge, Level, Metrics};
use std::ops::Range;

/// One gauge over some intervals.
#[derive(Clone, Default)]
pub(super) struct Integral(Vec<(Range<Time>, Area)>);

impl Integral {
    pub(super) fn over(intervals: impl IntoIterator<Item = Range<Time>>) -> Integral {
        Integral(intervals.into_iter().map(|interval| (interval, Area::default())).collect())
    }

    fn add(&mut self, gauge: &Gauge, part: &Range<Time>) {
        for (interval, area) in &mut self.0 {
            let common = interval.start.max(part.start)..interval.end.min(part.end);
            if !common.is_empty() {
                *area = gauge.added_to(*area, &common);
            }
        }
    }

    pub(super) fn levels(&self) -> impl Iterator<Item = Level> {
        self.0.iter().map(|(interval, area)| area.level(interval))
    }
}

/// The sum of a gauge over all nodes.
#[derive(Clone, Default)]
pub(super) struct Total {
    pub whole: Integral,
    pub windows: Integral,
    /// The periods of examples.
    pub periods: Integral,
    /// When it was first above zero.
    pub rise: Option<Time>,
}

#[derive(Default)]
pub(super) struct Levels {
    /// The time that is added so far.
    until: Time,
    empty_total: Total,
    empty_anomaly: Integral,
    pub totals: Map<&'static str, Total>,
    /// Each with whether it is the length of a queue. Other anomaly gauges are counters, which never fall
    /// gradually.
    anomaly_gauges: Map<(&'static str, NodeId), (Integral, bool)>,
}

impl Levels {
    pub(super) fn new(empty_total: Total, empty_anomaly: Integral) -> Levels {
        Levels { empty_total, empty_anomaly, ..Levels::default() }
    }

    /// Adds the time before `until`.
    pub(super) fn add(&mut self, metrics: &Metrics, until: Time) {
        let part = std::mem::replace(&mut self.until, until)..until;

        for (name, gauge) in metrics.totals() {
            let Total { whole, windows, periods, rise } =
                self.totals.entry(name).or_insert_with(|| self.empty_total.clone());
            for integral in [whole, windows, periods] {
                integral.add(&gauge, &part);
            }
            let above_zero = gauge.steps().iter().find(|(time, value)| *value > 0 && *time < until);
            *rise = rise.or(above_zero.map(|(time, _)| *time));
        }

        let anomalies = metrics.gauges.iter().filter(|((name, _), _)| metrics.anomaly_gauges.contains(name));
        for (key, gauge) in anomalies {
            let (integral, is_queue) =
                self.anomaly_gauges.entry(key).or_insert_with(|| (self.empty_anomaly.clone(), false));
            integral.add(gauge, &part);
            *is_queue |=
                gauge.steps().windows(2).any(|pair| pair[1].0 < until && (1..pair[0].1).contains(&pair[1].1));
        }
    }

    pub(super) fn queues(&self) -> impl Iterator<Item = &Integral> {
        self.anomaly_gauges.values().filter(|(_, is_queue)| *is_queue).map(|(integral, _)| integral)
    }
}

/// Returns each window of time up to `end`; none if the window is zero.
pub(super) fn time_windows(window: Duration, end: Time) -> impl Iterator<Item = Range<Time>> {
    let width = nanoseconds_of(window);
    let count = if width == 0 { 0 } else { end.as_nanoseconds().div_ceil(width) };
    let from = move |index: u64| Time::from_nanoseconds(index * width);
    (0..count).map(move |index| from(index)..(from(index) + window).min(end))
}
