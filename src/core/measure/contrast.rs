//! Compares the start of each run with its end.

use super::ratio::Ratio;

/// Contrasts are added up as multiples of the inverse.
const SCALE: f64 = 1e6;

/// The mean over runs of `(late - early) / (late + early)`. In a steady state it is symmetric around zero, however skewed the
/// values are, so a t-test is valid.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Contrast(Ratio);

impl Contrast {
    pub(super) fn of_run(early: f64, late: f64) -> Contrast {
        let contrast = if early == late { 0.0 } else { (late - early) / (late + early) };
        Contrast(Ratio::of_run(((1.0 + contrast) * SCALE) as u64, SCALE as u64))
    }

    pub(super) fn merge(&mut self, others: &Contrast) {
        self.0.merge(&others.0);
    }

    pub(super) fn runs(self) -> u64 {
        self.0.runs()
    }

    pub(super) fn mean(self) -> f64 {
        self.0.value().map_or(0.0, |shifted| shifted - 1.0)
    }

    pub(super) fn root_mean_square(self) -> f64 {
        let spread = self.0.variance().unwrap_or(0.0) * self.runs().saturating_sub(1) as f64;
        (self.mean() * self.mean() + spread).sqrt()
    }

    /// Returns the mean, unless it is below `min` or the normal quantile `z` allows it by chance. Fewer than three runs
    /// cannot tell chance.
    pub(super) fn beyond(self, min: f64, z: f64) -> Option<f64> {
        if self.runs() < 3 {
            return None;
        }
        let chance = self.0.student(z) * self.0.variance()?.sqrt();
        Some(self.mean()).filter(|mean| mean.abs() > min.max(chance))
    }
}
