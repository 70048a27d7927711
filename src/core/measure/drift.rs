//! Tests whether runs agree with themselves: whether the mean latency is the same at the start and at the end of their measured time.
//!
//! It is always the mean, whatever a figure shows. A percentile is too noisy, and availability misses a buffer that fills.

use super::contrast::Contrast;
use super::counts::BAND_FROM;

/// The normal quantiles of two-sided tests. Longer runs only cost time, but a verdict is taken after each round, and hides a value.
const SUSPICIOUS: f64 = 2.58;
const CERTAIN: f64 = 3.29;
/// Smaller mean contrasts count as none in these two tests. The second is a bias of about 5 %.
const MIN_SUSPICIOUS: f64 = 0.02;
const MIN_CERTAIN: f64 = 0.075;
/// The root mean square of the contrasts from which runs may be too short, and from which they are.
const MAY_WANDER: f64 = 0.2;
const WANDERS: f64 = 0.27;
/// With fewer successes in the two thirds of a run, chance alone can give it such a contrast.
const MIN_SUCCESSES: u64 = 400;
/// The mean contrast of an overload, whose latency grows in proportion to time, is 0.4 or more.
const STEEP: f64 = 0.3;

/// The sum and the number of some latencies.
#[derive(Clone, Copy, Default)]
pub(super) struct Latencies {
    pub sum: u128,
    pub count: u64,
}

impl Latencies {
    fn mean(self) -> f64 {
        self.sum as f64 / self.count as f64
    }
}

/// The change of latency within runs.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Drift {
    contrast: Contrast,
    /// The number of runs whose latency rises.
    rising: u64,
    /// The number of runs that lack early or late successes.
    incomplete: u64,
    successes: u64,
}

impl Drift {
    /// A run that lacks early or late successes has no contrast.
    pub(super) fn of_run(early: Latencies, late: Latencies) -> Drift {
        let successes = early.count + late.count;
        if early.count == 0 || late.count == 0 {
            return Drift { contrast: Contrast::of_run(0.0, 0.0), rising: 0, incomplete: 1, successes };
        }
        let rising = u64::from(late.mean() > early.mean());
        Drift { contrast: Contrast::of_run(early.mean(), late.mean()), rising, incomplete: 0, successes }
    }

    pub(super) fn merge(&mut self, others: &Drift) {
        self.contrast.merge(&others.contrast);
        self.rising += others.rising;
        self.incomplete += others.incomplete;
        self.successes += others.successes;
    }

    /// Returns false if the scenario changes over time.
    pub(super) fn has_runs(&self) -> bool {
        self.contrast.runs() > 0
    }

    /// Returns whether the first runs of a length call for longer ones.
    ///
    /// Random faults make runs differ from themselves at any length that a budget allows, so only a common direction counts.
    pub(super) fn is_suspicious(&self, has_random_faults: bool) -> bool {
        let may_wander = !has_random_faults && self.contrast.root_mean_square() > MAY_WANDER;
        may_wander || self.contrast.beyond(MIN_SUSPICIOUS, SUSPICIOUS).is_some()
    }

    /// Returns whether enough runs show that they agree with themselves.
    pub(super) fn is_steady(&self) -> bool {
        self.contrast.runs() >= BAND_FROM && self.incomplete == 0 && !self.is_suspicious(false)
    }

    /// Returns whether latency rises, or `None` if the runs are long enough as far as they can tell.
    pub(super) fn rises(&self, has_random_faults: bool) -> Option<bool> {
        let runs = self.contrast.runs();
        if runs < BAND_FROM {
            return None;
        }
        if let Some(contrast) = self.contrast.beyond(MIN_CERTAIN, CERTAIN) {
            return Some(contrast > 0.0);
        }

        // A queue that wanders for a whole run has not forgotten that it began empty.
        let can_wander = !has_random_faults && self.successes >= MIN_SUCCESSES * runs;
        (can_wander && self.contrast.root_mean_square() > WANDERS).then_some(true)
    }

    /// Returns whether requests still succeed at the end of some runs, and take no longer than at their start.
    pub(super) fn rules_out_overload(&self) -> bool {
        let rises = self.contrast.beyond(MIN_SUSPICIOUS, SUSPICIOUS).is_some_and(|contrast| contrast > 0.0);
        self.incomplete < self.contrast.runs() && !rises && !self.is_steep()
    }

    /// Returns whether latency rises in every run, as fast as under an overload.
    pub(super) fn is_steep(&self) -> bool {
        self.rising == self.contrast.runs() && self.contrast.mean() > STEEP
    }
}
