//! Tests whether a quantity, such as the backlog, changes from the start of runs to their end by more than chance.

use super::contrast::Contrast;
use super::drift::Drift;

/// The normal quantiles of one-sided tests at 1 % and at 0.05 %. Outages that happen to last at the end look like an overload.
const SIGNIFICANT: f64 = 2.33;
const SIGNIFICANT_WITH_OUTAGES: f64 = 3.29;
/// The quantile of a test at 0.5 %. It only calls for longer runs, so a false alarm hides no value.
const SUSPICIOUS: f64 = 2.58;
/// With fewer runs, the band of random outages is wider than the bias from a missing backlog.
const MANY_RUNS: u64 = 30;
/// A smaller contrast of the backlog counts as none.
const MIN_GROWTH: f64 = 0.05;
/// Real numbers are added up as multiples of the inverse.
const SCALE: f64 = 1e6;

/// The reason why the measures of some runs depend on their length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsettled {
    /// The backlog grows.
    Overloaded,
    /// Latency rises, or wanders for as long as a run.
    Rising,
    Falling,
}

/// How the backlog and the latency change in the course of runs.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Trend {
    /// The sums of the mean backlog in the last three quarters of a run, and in its last twentieth.
    backlog: [u64; 4],
    pub operations: u64,
    growth: Contrast,
    /// It has no runs if their scenario changes over time, and is `None` if a release saved them without it.
    #[cfg_attr(feature = "data", serde(default))]
    pub(super) drift: Option<Drift>,
}

impl Trend {
    pub(super) fn of_run(backlog: [f64; 4], operations: u64, drift: Drift) -> Trend {
        let growth = Contrast::of_run(backlog[0], backlog[2]);
        Trend { backlog: backlog.map(|it| (it * SCALE) as u64), operations, growth, drift: Some(drift) }
    }

    pub(crate) fn merge(&mut self, others: &Trend) {
        self.backlog.iter_mut().zip(others.backlog).for_each(|(sum, other)| *sum = sum.saturating_add(other));
        self.operations += others.operations;
        self.growth.merge(&others.growth);
        if let Some(others) = &others.drift {
            self.drift.get_or_insert_default().merge(others);
        }
    }

    pub(super) fn unsettled(&self, has_random_faults: bool) -> Option<Unsettled> {
        // Requests that an outage has lost wait like a backlog, but delay no others.
        let are_lost = has_random_faults && self.drift.is_some_and(|drift| drift.rules_out_overload());
        if self.grows(has_random_faults) && !are_lost {
            return Some(Unsettled::Overloaded);
        }
        let rises = self.drift?.rises(has_random_faults)?;
        Some(if rises { Unsettled::Rising } else { Unsettled::Falling })
    }

    /// Returns whether random outages may pile up work. Runs begin without it, even with a node that is down.
    pub(super) fn may_pile_up(&self) -> bool {
        self.ends_higher(SUSPICIOUS)
    }

    /// Returns whether they certainly do.
    pub(super) fn piles_up(&self) -> bool {
        self.growth.runs() >= MANY_RUNS && self.ends_higher(SIGNIFICANT_WITH_OUTAGES)
    }

    /// Any contrast counts, since few runs may have an outage.
    fn ends_higher(&self, z: f64) -> bool {
        let [second, _, fourth, _] = self.backlog.map(|sum| sum as f64);
        let is_stationary = self.drift.is_some_and(|drift| drift.has_runs());
        is_stationary
            && fourth > 1.1 * second
            && self.growth.beyond(0.0, z).is_some_and(|growth| growth > 0.0)
    }

    /// Returns whether the backlog grows up to the end, without levelling off.
    fn grows(&self, has_random_outages: bool) -> bool {
        let [second, third, fourth, last] = self.backlog.map(|sum| sum as f64 / SCALE);
        let is_steep =
            third > 1.1 * second && fourth > 1.3 * second && fourth - second > self.growth.runs() as f64;
        let goes_on = fourth - third > (third - second) / 2.0 && last > fourth;

        // At exactly full load, random arrivals and services make a backlog of about the root of their number. This test needs no
        // second seed. An outage that happens to last at the end makes a larger one.
        let exceeds_chance = !has_random_outages && fourth - second > 2.0 * (self.operations as f64).sqrt();
        let z = if has_random_outages { SIGNIFICANT_WITH_OUTAGES } else { SIGNIFICANT };
        let is_significant = self.growth.beyond(MIN_GROWTH, z).is_some_and(|growth| growth > 0.0);
        is_steep && goes_on && (exceeds_chance || is_significant)
    }
}
