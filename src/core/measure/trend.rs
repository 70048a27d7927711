//! Tests whether a quantity, such as the backlog, changes from the start of runs to their end by more than chance.

use super::ratio::Ratio;

/// The normal quantile of a one-sided test at 1 %.
pub(super) const SIGNIFICANT: f64 = 2.33;
/// The same at 5 %, for a test that only confirms another one.
pub(super) const LIKELY: f64 = 1.645;
/// A smaller contrast counts as none.
const MIN_CONTRAST: f64 = 0.05;
/// The first of this many equal parts of a run's latencies is compared with the others.
const PARTS: usize = 50;
/// Real numbers are added up as multiples of the inverse.
const SCALE: f64 = 1e6;

/// The mean over runs of `(late - early) / (late + early)`. In a steady state it is symmetric around zero, however skewed the
/// values are, so a t-test is valid.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Contrast(pub Ratio);

impl Contrast {
    /// Returns the mean contrast of each `later` value with the `early` one.
    fn of_run(early: f64, later: &[f64]) -> Contrast {
        let contrast = |late: &f64| if early == *late { 0.0 } else { (late - early) / (late + early) };
        let mean = later.iter().map(contrast).sum::<f64>() / later.len() as f64;
        Contrast(Ratio::of_run(((1.0 + mean) * SCALE) as u64, SCALE as u64))
    }

    /// Compares the first latencies of a run with the later ones.
    pub(super) fn of_start(latencies: &[u64]) -> Contrast {
        if latencies.len() < PARTS / 2 {
            return Contrast::default();
        }

        let parts = latencies.chunks_exact((latencies.len() / PARTS).max(4));
        let sums = Vec::from_iter(parts.map(|part| part.iter().map(|latency| *latency as f64).sum::<f64>()));
        Contrast::of_run(sums[0], &sums[1..])
    }

    /// Returns the contrast, unless it is small or the normal quantile `z` allows it by chance. Fewer than three runs cannot tell chance.
    pub(super) fn beyond(self, z: f64) -> Option<f64> {
        let contrast = self.0.value()? - 1.0;
        let chance = if self.is_tested() { self.0.student(z) * self.0.variance()?.sqrt() } else { 0.0 };
        (contrast.abs() > MIN_CONTRAST.max(chance)).then_some(contrast)
    }

    pub(super) fn rises(self, z: f64) -> bool {
        self.beyond(z).is_some_and(|contrast| contrast > 0.0)
    }

    fn is_tested(self) -> bool {
        self.0.runs() > 2
    }
}

/// How the backlog changes in the course of runs.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Trend {
    /// The sums of the mean backlog in the last three quarters of a run, and in its last twentieth.
    backlog: [u64; 4],
    pub operations: u64,
    growth: Contrast,
}

impl Trend {
    pub(crate) fn of_run(backlog: [f64; 4], operations: u64) -> Trend {
        let growth = Contrast::of_run(backlog[0], &[backlog[2]]);
        Trend { backlog: backlog.map(|it| (it * SCALE) as u64), operations, growth }
    }

    pub(crate) fn merge(&mut self, others: &Trend) {
        self.backlog.iter_mut().zip(others.backlog).for_each(|(sum, other)| *sum = sum.saturating_add(other));
        self.operations += others.operations;
        self.growth.0.merge(&others.growth.0);
    }

    /// Returns whether the backlog grows up to the end, without levelling off.
    pub(crate) fn grows(&self, has_random_outages: bool) -> bool {
        let [second, third, fourth, last] = self.backlog.map(|sum| sum as f64 / SCALE);
        let is_steep =
            third > 1.1 * second && fourth > 1.3 * second && fourth - second > self.growth.0.runs() as f64;
        let goes_on = fourth - third > (third - second) / 2.0 && last > fourth;

        // At exactly full load, random arrivals and services make a backlog of about the root of their number. This test needs no
        // second seed. An outage that happens to last at the end makes a larger one.
        let exceeds_chance = !has_random_outages && fourth - second > 2.0 * (self.operations as f64).sqrt();
        is_steep && goes_on && (exceeds_chance || self.growth.is_tested() && self.growth.rises(SIGNIFICANT))
    }
}
