//! The latencies of all runs together, with confidence bands that treat runs as independent, but not their operations.
//!
//! The fraction of operations up to a latency is a ratio of two sums over runs, so its variance follows from sums of squares. The
//! band of a percentile has the latencies at the ends of that fraction's interval (Woodruff, "Confidence Intervals for Medians and
//! Other Position Measures", 1952).

use super::counts::{BAND_FROM, Counts, OverSeeds};
use std::collections::BTreeMap;

/// Sums over runs, where a run has `n` latencies, of which `c` are at most a given one.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Spread {
    /// Less than the number of runs if an earlier version saved some.
    runs: u64,
    /// For each latency, by how much the sums of `c²` and of `c n` rise there.
    steps: BTreeMap<u64, (u64, u64)>,
    /// The mean latency of each run that has one.
    means: Counts,
}

impl Spread {
    /// Adds the sorted latencies of a run.
    pub fn add(&mut self, latencies: &[u64]) {
        let (all, mut below) = (latencies.len() as u64, 0);
        for equal in latencies.chunk_by(|a, b| a == b) {
            let count = equal.len() as u64;
            self.step(equal[0], (count * (2 * below + count), count * all));
            below += count;
        }
        let sum: u128 = latencies.iter().map(|latency| u128::from(*latency)).sum();
        sum.checked_div(all.into()).into_iter().for_each(|mean| self.means.add(mean as u64));
        self.runs += 1;
    }

    pub fn merge(&mut self, others: &Spread) {
        others.steps.iter().for_each(|(latency, rise)| self.step(*latency, *rise));
        self.means.merge(&others.means);
        self.runs += others.runs;
    }

    fn step(&mut self, latency: u64, rise: (u64, u64)) {
        let sums = self.steps.entry(latency).or_default();
        *sums = (sums.0.saturating_add(rise.0), sums.1.saturating_add(rise.1));
    }

    /// Returns the percentile at `rank` of `all` latencies of so many `runs`, or their mean without a rank.
    pub fn estimate(&self, all: &Counts, runs: u64, rank: Option<f64>) -> Option<OverSeeds> {
        let sum = |counts: &Counts, of: &dyn Fn(f64) -> f64| {
            counts.iter().map(|(it, n)| of(it as f64) * n as f64).sum::<f64>()
        };
        let (total, count) = (all.total() as f64, self.means.total() as f64);
        // The 97.5th percentile of Student's t, within 0.5 % from five degrees of freedom on.
        let t = 1.96 + 2.4 / (count - 1.0) + 3.0 / ((count - 1.0) * (count - 1.0));
        let value = all.at_rank(rank.unwrap_or(0.0))?;
        let (median, band) = if let Some(rank) = rank {
            let share = sum(all, &|latency| f64::from(latency <= value as f64)) / total;
            let sums = |end| {
                self.steps
                    .range(..=end)
                    .fold((0.0, 0.0), |sums, (_, it)| (sums.0 + it.0 as f64, sums.1 + it.1 as f64))
            };
            let squares = sums(value).0 - 2.0 * share * sums(value).1 + share * share * sums(u64::MAX).0;
            let margin = t * (squares.max(0.0) * count / (count - 1.0)).sqrt() / total;
            (value, all.at_rank((rank - margin).max(0.0)).zip(all.at_rank((rank + margin).min(1.0))))
        } else {
            let mean = sum(all, &|latency| latency) / total;
            let margin =
                t * (sum(&self.means, &|it| (it - mean) * (it - mean)) / (count - 1.0) / count).sqrt();
            (mean as u64, Some(((mean - margin) as u64, (mean + margin) as u64)))
        };
        Some(OverSeeds {
            median,
            band: band.filter(|_| self.runs == runs && self.means.total() >= BAND_FROM),
        })
    }
}
