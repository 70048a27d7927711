//! A ratio of two sums over runs, with confidence intervals that treat runs as independent, but not the events within a run.

use super::counts::{BAND_FROM, Counts, OverSeeds};

/// The normal quantile of a two-sided 95 % interval.
const Z: f64 = 1.96;

/// Sums over runs that each have a part `y` of a whole `x`: the number of runs, Σy, Σx, Σy², Σxy and Σx². They are integers, so
/// that the order of runs does not matter. They are saved as a string, since many readers of JSON round large numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(into = "String", try_from = "String"))]
pub(crate) struct Ratio(pub [u128; 6]);

impl From<Ratio> for String {
    fn from(Ratio([runs, y, x, yy, xy, xx]): Ratio) -> String {
        format!("{runs} {y} {x} {yy} {xy} {xx}")
    }
}

impl TryFrom<String> for Ratio {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Ratio, Self::Error> {
        let sums: Option<Vec<u128>> = text.split(' ').map(|sum| sum.parse().ok()).collect();
        sums.and_then(|sums| sums.try_into().ok()).map(Ratio).ok_or("expected six sums")
    }
}

impl Ratio {
    /// Returns the mean of a value over so many `runs`. Those without one count as zero.
    pub(crate) fn mean_of(values: &Counts, runs: u64) -> Ratio {
        let mut mean = Ratio::default();
        for (value, count) in values.iter().chain([(0, runs.saturating_sub(values.total()))]) {
            mean.merge(&Ratio(Ratio::of_run(value, 1).0.map(|sum| sum.saturating_mul(count.into()))));
        }
        mean
    }

    /// Returns the sums of one run. A run whose whole is zero does not count.
    pub(crate) fn of_run(part: impl Into<u128>, whole: u64) -> Ratio {
        let (y, x) = (part.into(), u128::from(whole));
        if x == 0 {
            return Ratio::default();
        }
        Ratio([1, y, x, y.saturating_mul(y), x.saturating_mul(y), x * x])
    }

    pub(crate) fn merge(&mut self, others: &Ratio) {
        self.0.iter_mut().zip(others.0).for_each(|(sum, other)| *sum = sum.saturating_add(other));
    }

    /// Returns the same parts of the wholes of `all`, which may have further runs.
    pub(crate) fn within(self, all: Ratio) -> Ratio {
        let ([_, y, _, yy, xy, _], [runs, _, x, _, _, xx]) = (self.0, all.0);
        Ratio([runs, y, x, yy, xy, xx])
    }

    pub(crate) fn runs(self) -> u64 {
        self.0[0] as u64
    }

    pub(crate) fn whole(self) -> f64 {
        self.0[2] as f64
    }

    pub(crate) fn value(self) -> Option<f64> {
        (self.whole() > 0.0).then(|| self.0[1] as f64 / self.whole())
    }

    /// Returns the variance of the value, by linearization. It needs two runs, and sums that have not overflowed.
    pub(crate) fn variance(self) -> Option<f64> {
        let ratio = self.value().filter(|_| self.runs() > 1 && !self.0.contains(&u128::MAX))?;
        let [runs, _, x, yy, xy, xx] = self.0.map(|sum| sum as f64);
        let squares = yy - 2.0 * ratio * xy + ratio * ratio * xx;
        // Equal runs leave only rounding errors.
        Some(if squares < 1e-14 * yy { 0.0 } else { squares * runs / (runs - 1.0) / (x * x) })
    }

    /// Returns the quantile of Student's t that corresponds to `z`, by Wallace's approximation.
    pub(crate) fn student(self, z: f64) -> f64 {
        let freedom = self.runs() as f64 - 1.0;
        let z = z * (8.0 * freedom + 3.0) / (8.0 * freedom + 1.0);
        (freedom * libm::expm1(z * z / freedom)).sqrt()
    }

    /// Returns the interval of a fraction: Wilson's, for the sample size that has the same variance. It is widened in case the
    /// `unseen` fraction of all possible samples is entirely different.
    pub(crate) fn fraction_band(self, unseen: f64) -> Option<[f64; 2]> {
        let (fraction, variance) = (self.value()?, self.variance().filter(|_| self.runs() >= BAND_FROM)?);
        let (t, spread) = (self.student(Z), fraction * (1.0 - fraction));
        let weight = if spread > 0.0 { t * t * variance / spread } else { 0.0 };
        let [low, high] = [-1.0, 1.0].map(|sign: f64| {
            // Half an event corrects for continuity.
            let fraction = (fraction + sign * 0.5 / self.whole()).clamp(0.0, 1.0);
            let margin = (weight * fraction * (1.0 - fraction) + weight * weight / 4.0).sqrt();
            (fraction + weight / 2.0 + sign * margin) / (1.0 + weight)
        });
        Some([low * (1.0 - unseen), high + (1.0 - high) * unseen])
    }

    /// Returns the interval of a positive quantity: Student's, widened by `slack`. It reaches further up than down, because a
    /// sample that lacks the rare large values also underestimates the variance.
    pub(crate) fn mean_band(self, slack: f64) -> Option<[f64; 2]> {
        let (mean, variance) = (self.value()?, self.variance().filter(|_| self.runs() >= BAND_FROM)?);
        let margin = self.student(Z) * variance.sqrt();
        let skew = if mean > 0.0 { (2.0 * margin / mean).min(1.0) } else { 0.0 };
        Some([(mean - margin - slack).max(0.0), mean + margin * (1.0 + skew) + slack])
    }

    /// Returns the value with a band, both multiplied by `scale`.
    pub(crate) fn estimate(self, band: Option<[f64; 2]>, scale: f64) -> Option<OverSeeds> {
        // Infinity saturates to `OverSeeds::OPEN`.
        let scaled = |value: f64| (value * scale).round() as u64;
        Some(OverSeeds::new(scaled(self.value()?), band.map(|ends| ends.map(scaled).into())))
    }

    /// Returns the mean of one value for each run. If all are equal, they say nothing about others, and there is no band.
    pub(crate) fn mean(self) -> Option<OverSeeds> {
        self.estimate(self.mean_band(0.0).filter(|[low, high]| low < high), 1.0)
    }
}

/// Returns the largest probability of an event that so many independent trials miss in 5 % of cases: about 3 / `trials`.
pub(super) fn unseen(trials: f64) -> f64 {
    1.0 - libm::pow(0.05, 1.0 / trials.max(1.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn coins(heads: u64, runs: u64) -> Ratio {
        let mut ratio = Ratio::default();
        (0..runs).for_each(|run| ratio.merge(&Ratio::of_run(run < heads, 1)));
        ratio
    }

    #[test]
    fn quantiles_agree_with_tables_of_students_t() {
        for (runs, table) in [(6, 2.571), (8, 2.365), (21, 2.086), (101, 1.984)] {
            assert!((coins(0, runs).student(Z) / table - 1.0).abs() < 0.005, "{runs}");
        }
    }

    /// Adds up the binomial probabilities of all samples whose band holds the truth.
    #[test]
    fn the_band_of_one_operation_per_run_covers_every_probability() {
        for (runs, percent) in [6, 8, 30, 100].into_iter().flat_map(|runs| (1..100).map(move |it| (runs, it)))
        {
            let truth = f64::from(percent) / 100.0;
            let (mut chance, mut covered) = (libm::pow(1.0 - truth, runs as f64), 0.0);
            for heads in 0..=runs {
                let [low, high] = coins(heads, runs).fraction_band(unseen(runs as f64)).expect("a band");
                assert!(low < high);
                covered += chance * f64::from((low..=high).contains(&truth));
                chance *= (runs - heads) as f64 / (heads + 1) as f64 * truth / (1.0 - truth);
            }
            assert!(covered >= 0.95, "{runs} runs at {truth}: {covered}");
        }
    }
}
