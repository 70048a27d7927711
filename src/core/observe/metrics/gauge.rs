//! Values that change over time, such as the length of a queue.

use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::Time;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::OnceLock;
use std::time::Duration;

/// The gauges of the model `queue`, with their labels. Their names are keys in JSON, CSV and scenarios, so they cannot change.
pub(crate) const GAUGE_LABELS: [[&str; 2]; 2] = [["line", "queue length"], ["handed out", "unacknowledged"]];

/// Returns the words for a gauge in reports and figures.
pub fn gauge_label(name: &str) -> &str {
    GAUGE_LABELS.iter().find(|[known, _]| *known == name).map_or(name, |[_, label]| label)
}

/// A value over time, as set by [`Context::gauge`](crate::process::Context::gauge). It is zero until it is
/// first set. If it is set several times at one instant, the last value counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gauge {
    steps: Vec<(Time, u64)>,
}

/// Statistics of a gauge over a span of time.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Level {
    /// The mean, weighted by time.
    pub mean: f64,
    /// The maximum.
    pub maximum: u64,
    /// How long the value was above zero.
    pub above_zero: Duration,
}

/// The sums behind a [`Level`]. Times are in nanoseconds.
#[derive(Clone, Copy, Default)]
pub(crate) struct Area {
    sum: u128,
    maximum: u64,
    above_zero: u64,
}

impl Area {
    pub(crate) fn level(self, span: &Range<Time>) -> Level {
        let Area { sum, maximum, above_zero } = self;
        let mean = if sum > 0 { sum as f64 / span.end.nanoseconds_since(span.start) as f64 } else { 0.0 };
        Level { mean, maximum, above_zero: Duration::from_nanos(above_zero) }
    }
}

impl Gauge {
    /// Returns the times at which the value changed, with the new values.
    pub fn steps(&self) -> &[(Time, u64)] {
        &self.steps
    }

    /// Returns the latest value.
    pub fn last(&self) -> u64 {
        self.steps.last().map_or(0, |&(_, value)| value)
    }

    /// Returns statistics over `span`, which are all zero if the span is empty.
    pub fn over(&self, span: Range<Time>) -> Level {
        self.added_to(Area::default(), &span).level(&span)
    }

    pub(crate) fn added_to(&self, area: Area, span: &Range<Time>) -> Area {
        // Earlier steps end before the span begins.
        let first = self.steps.partition_point(|&(time, _)| time <= span.start).saturating_sub(1);
        let last = self.steps.partition_point(|&(time, _)| time < span.end).max(first);
        let steps = &self.steps[first..last];

        let Area { mut sum, mut maximum, mut above_zero } = area;
        for (place, &(begin, value)) in steps.iter().enumerate() {
            let end = steps.get(place + 1).map_or(span.end, |&(time, _)| time);
            let length = end.min(span.end).nanoseconds_since(begin.max(span.start));
            sum += u128::from(value) * u128::from(length);
            maximum = maximum.max(if length > 0 { value } else { 0 });
            above_zero += if value > 0 { length } else { 0 };
        }
        Area { sum, maximum, above_zero }
    }

    /// Forgets the values before the last one that was set before `now`.
    #[cfg(feature = "plot")]
    pub(super) fn forget(&mut self, now: Time) {
        let earlier = self.steps.partition_point(|(time, _)| *time < now);
        self.steps.drain(..earlier.saturating_sub(1));
    }

    /// Returns the sum of several gauges at each instant.
    pub fn sum<'a>(gauges: impl IntoIterator<Item = &'a Gauge>) -> Gauge {
        let gauges = Vec::from_iter(gauges);
        if let [only] = gauges[..] {
            return only.clone();
        }

        let mut changes: Vec<(Time, u64)> = Vec::new();
        for gauge in gauges {
            let mut before = 0;
            for &(time, value) in &gauge.steps {
                changes.push((time, value.wrapping_sub(before)));
                before = value;
            }
        }
        // A stable sort merges the sorted runs.
        changes.sort_by_key(|(time, _)| *time);
        let mut sum = Gauge::default();
        for (time, change) in changes {
            sum.set(time, sum.last().wrapping_add(change));
        }
        sum
    }

    /// Sets the value from `time` on, which must not be before the last step.
    #[inline]
    pub(super) fn set(&mut self, time: Time, value: u64) {
        if self.steps.last().is_some_and(|(at, _)| *at == time) {
            self.steps.pop();
        }
        if self.steps.last().is_none_or(|&(_, last)| last != value) {
            self.steps.push((time, value));
        }
    }
}

type Listed = BTreeMap<(&'static str, NodeId), Gauge>;

/// The gauges of all nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gauges {
    by_name: Map<&'static str, LargeMap<NodeId, Gauge>>,
    /// A copy in the form that users get, which is too slow to update. It is made on demand.
    listed: OnceLock<Listed>,
}

impl Gauges {
    #[inline(never)]
    pub(super) fn set(&mut self, time: Time, node: NodeId, name: &'static str, value: u64) {
        let of_nodes = self.by_name.of_constant(name);
        match of_nodes.get_mut(&node) {
            Some(gauge) => gauge.set(time, value),
            None => of_nodes.entry(node).or_default().set(time, value),
        }

        if self.listed.get().is_some() {
            self.listed.take();
        }
    }

    /// Returns all gauges, by name and then by node.
    pub(crate) fn iter(&self) -> impl Iterator<Item = ((&'static str, NodeId), &Gauge)> {
        self.by_name
            .iter()
            .flat_map(|(&name, nodes)| nodes.iter().map(move |(&node, gauge)| ((name, node), gauge)))
    }

    pub(super) fn listed(&self) -> &Listed {
        self.listed.get_or_init(|| self.iter().map(|(key, gauge)| (key, gauge.clone())).collect())
    }

    pub(super) fn totals(&self) -> BTreeMap<&'static str, Gauge> {
        self.by_name.iter().map(|(&name, of_nodes)| (name, Gauge::sum(of_nodes.values()))).collect()
    }

    #[cfg(feature = "plot")]
    pub(super) fn forget(&mut self, now: Time) {
        self.by_name.values_mut().flat_map(LargeMap::values_mut).for_each(|gauge| gauge.forget(now));
        self.listed.take();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    fn at(span: u64) -> Time {
        Time::ZERO + milliseconds(span)
    }

    fn gauge(steps: &[(u64, u64)]) -> Gauge {
        let mut gauge = Gauge::default();
        steps.iter().for_each(|&(time, value)| gauge.set(at(time), value));
        gauge
    }

    #[test]
    fn a_gauge_is_weighted_by_time() {
        let line = gauge(&[(10, 2), (20, 0), (30, 1), (50, 4)]);
        // 2 for 10 ms, 1 for 20 ms and 4 for 50 ms, out of 100 ms.
        let whole = line.over(at(0)..at(100));
        assert_eq!(whole, Level { mean: 2.4, maximum: 4, above_zero: milliseconds(80) });
        let part = line.over(at(15)..at(35));
        assert_eq!(part, Level { mean: 0.75, maximum: 2, above_zero: milliseconds(10) });
        assert_eq!(line.over(at(60)..at(70)).mean, 4.0);
        assert_eq!(
            [at(5)..at(5), at(9)..at(5), at(0)..at(10)].map(|span| line.over(span)),
            [Level::default(); 3]
        );
        assert_eq!(line.last(), 4);
    }

    #[test]
    fn only_changes_are_steps_and_the_last_value_at_an_instant_counts() {
        let line = gauge(&[(0, 0), (10, 3), (10, 0), (20, 1), (30, 1), (40, 5), (40, 2)]);
        assert_eq!(line.steps(), [(at(0), 0), (at(20), 1), (at(40), 2)]);
        assert_eq!(line.over(at(0)..at(50)).maximum, 2);
    }

    #[test]
    fn a_sum_is_the_sum_at_each_instant() {
        // The second gauge gains what the first loses, at the same time.
        let (one, other) = (gauge(&[(10, 5), (20, 0)]), gauge(&[(20, 5), (30, 1)]));
        let sum = Gauge::sum([&one, &other]);
        assert_eq!(sum.steps(), [(at(10), 5), (at(30), 1)]);
        let means = [&one, &other].map(|gauge| gauge.over(at(0)..at(40)).mean);
        assert_eq!(sum.over(at(0)..at(40)).mean, means[0] + means[1]);
        assert_eq!(Gauge::sum([&one]), one);
        assert_eq!(Gauge::sum([]), Gauge::default());
    }
}
