//! Estimates how far a longer warm-up or a longer run would move a measure, by comparing the first quarter of the measured time
//! with the rest.
//!
//! The rest is exactly what the same seeds measure after a longer warm-up. In a steady state, it differs from the whole by 0.58
//! standard errors, so chance hardly ever moves it out of a band of two.

use super::counts::{BAND_FROM, OverSeeds, billionths};
use super::pool::{Pool, Sums};
use super::trend::{LIKELY, SIGNIFICANT};
use crate::base::time::Time;
use crate::measure::quantity::Measure;
use std::ops::Range;

/// A measure that moves by no more than this fraction of its value gets no warning.
const TOLERANCE: f64 = 0.05;
/// If a measure changes at a constant pace, a run that is five times as long moves it by this multiple of the difference between
/// the first quarter and the rest.
const EXTRAPOLATION: f64 = 4.0;

pub(super) fn first_quarter(Range { start, end }: &Range<Time>) -> Range<Time> {
    *start..*start + end.since(*start) / 4
}

impl Pool {
    /// Returns whether a longer warm-up moves a measure out of its band, and by more than the tolerance.
    pub(crate) fn is_biased(&self, measure: &Measure, random_faults: Option<u64>) -> bool {
        let Some(value) = self.estimate(measure, random_faults) else { return false };
        self.after_warm_up(measure).is_some_and(|later| is_far(value, later))
    }

    /// Widens a band by a bias that is too small for a warning. Otherwise, many seeds would narrow it until it misses the true value.
    pub(crate) fn with_small_bias(&self, measure: &Measure, value: OverSeeds) -> OverSeeds {
        let band = value.band.filter(|_| !value.is_over);
        let Some(((low, high), later)) = band.zip(self.after_warm_up(measure)) else { return value };
        let is_real = self.start.latency.beyond(SIGNIFICANT).is_some() || !(low..=high).contains(&later);
        if !is_real || is_far(value, later) {
            return value;
        }

        // The band also covers that of the rest, which is wider because it has fewer operations.
        let max = if measure.quantity() == "fraction" { billionths(1.0) } else { OverSeeds::OPEN };
        let wider =
            |end: u64| end.abs_diff(value.billionths).saturating_add(end.abs_diff(value.billionths) / 3);
        let low = low.min(later.saturating_sub(wider(low)));
        let high = high.max(later.saturating_add(wider(high))).min(max);
        OverSeeds { band: Some((low, high)), ..value }
    }

    /// Returns whether a longer run makes a measure worse by more than its band and the tolerance, given that the backlog keeps
    /// growing.
    pub(crate) fn worsens(&self, measure: &Measure, random_faults: Option<u64>) -> bool {
        // Runs without the sums of their start have only their backlog to go by.
        if !self.has_start() {
            return true;
        }

        let Some((value, later)) = self.estimate(measure, random_faults).zip(self.rest(measure)) else {
            // Latency has no bound if nothing succeeds any more.
            return measure.quantity() == "latency" && self.whole.invoked > self.start.quarter.invoked;
        };

        // Latency goes on rising with the backlog, and ever more answers are late. A rate stays at the capacity.
        let mut longer = later;
        if self.start.latency.rises(LIKELY)
            && measure.quantity() != "rate"
            && let Some(first) = self.start.quarter.value_without(&Sums::default(), measure)
        {
            longer = (value.billionths as f64 + EXTRAPOLATION * (later as f64 - first as f64)) as u64;
        }

        // A backlog often leaves the upper bound of latency open.
        let (low, mut high) = value.range();
        if high == OverSeeds::OPEN {
            high = value.billionths.saturating_add(value.billionths - low);
        }
        let is_worse = (longer < value.billionths) == measure.is_good();
        is_worse && is_far(OverSeeds { band: Some((low, high)), ..value }, longer)
    }

    /// Returns a measure after a longer warm-up, unless there are faults, too few seeds, or only the few operations of a script.
    fn after_warm_up(&self, measure: &Measure) -> Option<u64> {
        if self.start.has_faults || self.start.latency.0.runs() < BAND_FROM {
            return None;
        }
        self.rest(measure)
    }

    /// Returns a measure without the first quarter, unless all operations were invoked in it.
    fn rest(&self, measure: &Measure) -> Option<u64> {
        if !self.has_start() || self.whole.invoked <= self.start.quarter.invoked {
            return None;
        }
        self.whole.value_without(&self.start.quarter, measure)
    }

    fn has_start(&self) -> bool {
        self.start.quarter.runs() == self.whole.runs()
    }
}

/// Returns whether `other` is outside the band of a value, and beyond the tolerance.
fn is_far(value: OverSeeds, other: u64) -> bool {
    let (low, high) = value.range();
    // The band of one or two events ends just above zero, and chance often puts them into the first quarter.
    let is_rare = high != OverSeeds::OPEN && (low as f64) < TOLERANCE * high as f64;
    let low = if is_rare { 0 } else { low };

    !(low..=high).contains(&other)
        && other.abs_diff(value.billionths) as f64 > TOLERANCE * value.billionths as f64
}
