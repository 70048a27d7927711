//! The values of runs that have not settled. They are only bounds, however many seeds agree on them.

use super::counts::{Bound, OverSeeds, billionths};
use super::quantity::Measure;
use super::runs::Runs;
use super::trend::{Trend, Unsettled};
use crate::base::time::nanoseconds_of;

impl Runs {
    /// Returns why the measures of one of their stages depend on the length of the runs, if they do.
    pub(crate) fn unsettled(&self, trend: &Trend) -> Option<Unsettled> {
        if self.pooled.method.shows_overload {
            return None;
        }
        let why = trend.unsettled(self.has_random_outages());
        if why.is_none() && self.has_random_outages() && trend.piles_up() && self.has_long_waits() {
            return Some(Unsettled::Rising);
        }
        why
    }

    /// Returns whether some requests wait for much of a run and are then served. Those that an outage loses delay no others.
    fn has_long_waits(&self) -> bool {
        let slowest = self.pooled.all.whole.latencies.counts().last();
        slowest.is_some_and(|(latency, _)| latency > nanoseconds_of(self.duration / 4))
    }

    pub(super) fn has_random_outages(&self) -> bool {
        self.has_random_faults() || self.pooled.has_unscheduled_faults
    }

    /// Returns why a measure may depend on the length of the runs. A buffer that fills refuses nothing so far.
    pub(crate) fn unsettled_in(&self, measure: &Measure) -> Option<Unsettled> {
        let is_affected = match measure {
            Measure::Gauge(name) => self.pooled.method.anomaly_gauges.contains(name),
            _ => matches!(measure.quantity(), "latency" | "fraction" | "downtime"),
        };
        if is_affected { self.unsettled(&self.pooled.trends[0]) } else { None }
    }

    /// Turns a value that has not settled into a bound, which begins at the far end of its band.
    pub(super) fn bounded(&self, value: OverSeeds, measure: &Measure, trend: &Trend) -> OverSeeds {
        // The runs that a release has saved keep their values.
        if trend.drift.is_none() || value.bound.is_some() {
            return value;
        }
        let bound = self.unsettled(trend).and_then(|why| self.direction(value, measure, why));

        let (low, high) = value.range();
        let max = if measure.quantity() == "fraction" { billionths(1.0) } else { OverSeeds::OPEN };
        let (start, band) = match bound {
            None => return value,
            Some(Bound::Falling) if high == OverSeeds::OPEN => (value.billionths, (0, high)),
            Some(Bound::Falling) => (high, (0, high)),
            Some(_) if low == 0 => (value.billionths, (0, max)),
            Some(_) => (low, (low, max)),
        };
        OverSeeds { billionths: start, band: value.band.and(Some(band)), bound }
    }

    /// Returns where longer runs would move a value, or `None` if it does not follow the latency. A rate stays at the capacity.
    fn direction(&self, value: OverSeeds, measure: &Measure, why: Unsettled) -> Option<Bound> {
        let rises = (why == Unsettled::Falling) == measure.is_good();
        let follows = match measure {
            Measure::Gauge(name) => self.pooled.method.anomaly_gauges.contains(name) && value.billionths > 0,
            _ if measure.is_availability() || *measure == Measure::Unanswered => {
                let [start, end] = if rises { [0, billionths(1.0)] } else { [billionths(1.0), 0] };
                let has_deadline = self.deadlines().is_some_and(|deadlines| deadlines.limit().is_some());
                value.billionths != end && (value.billionths != start || has_deadline)
            }
            _ => measure.quantity() == "latency",
        };
        follows.then_some(if rises { Bound::Rising } else { Bound::Falling })
    }
}
