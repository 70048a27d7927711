//! The latencies of all runs together, or their times to recover.
//!
//! The fraction of values up to a given one is a [`Ratio`]. The band of a percentile has the values for which the band of that
//! fraction includes the percentile's rank.

use super::counts::{Counts, OverSeeds};
use super::ratio::{Ratio, unseen};
use crate::base::time::{Duration, nanoseconds_of};
use std::collections::BTreeMap;
use std::fmt::Write;

/// Fewer values give their mean no upper bound: they can easily miss a tail of 10 %, such as operations that are retried.
const BOUNDED_FROM: f64 = 30.0;
/// A merge looks at so many steps before it searches.
const NEAR: usize = 16;

/// Sums over runs, where a run has `n` values in nanoseconds, of which `c` are at most a given one.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Durations {
    pub steps: Steps,
    pub mean: Ratio,
}

/// Each rounded value in ascending order, and by how much the sums of `c`, `c²` and `c n` rise there.
///
/// They are most of a saved sweep. As one string of numbers, they are written several times faster than as lists.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(into = "String", try_from = "String"))]
pub(super) struct Steps(pub Vec<(u64, [u64; 3])>);

impl From<Steps> for String {
    fn from(Steps(steps): Steps) -> String {
        let mut text = String::new();
        for (value, [count, squares, products]) in steps {
            let _ = write!(text, "{value} {count} {squares} {products} ");
        }
        text
    }
}

impl TryFrom<String> for Steps {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Steps, Self::Error> {
        let numbers: Result<Vec<u64>, _> = text.split_ascii_whitespace().map(str::parse).collect();
        match numbers.as_deref().map(<[u64]>::as_chunks::<4>) {
            Ok((steps, [])) => Ok(Steps(steps.iter().map(|[value, rise @ ..]| (*value, *rise)).collect())),
            _ => Err("expected latencies as groups of four numbers"),
        }
    }
}

impl Durations {
    /// Returns the sums of a run with these sorted values.
    pub fn of_run(values: &[Duration], round: fn(u64) -> u64) -> Durations {
        let (all, mut below, mut steps) = (values.len() as u64, 0, Vec::new());
        let rounded = Vec::from_iter(values.iter().map(|value| round(nanoseconds_of(*value))));
        for equal in rounded.chunk_by(|a, b| a == b) {
            let count = equal.len() as u64;
            steps.push((equal[0], [count, count * (2 * below + count), count * all]));
            below += count;
        }
        Durations {
            steps: Steps(steps),
            mean: Ratio::of_run(values.iter().sum::<Duration>().as_nanos(), all),
        }
    }

    pub fn merge(&mut self, others: &Durations) {
        self.mean.merge(&others.mean);
        let steps = &mut self.steps.0;
        let mut new = Vec::new();
        let mut at = 0;
        for &(value, rise) in &others.steps.0 {
            // After a long run, the next value is usually near.
            let near = steps[at..].iter().take(NEAR).position(|step| step.0 >= value);
            at += near.unwrap_or_else(|| steps[at..].partition_point(|step| step.0 < value));
            match steps.get_mut(at).filter(|step| step.0 == value) {
                Some((_, sums)) => *sums = [0, 1, 2].map(|sum| sums[sum].saturating_add(rise[sum])),
                None => new.push((value, rise)),
            }
        }
        if !new.is_empty() {
            // A stable sort merges two sorted runs in linear time.
            steps.append(&mut new);
            steps.sort_by_key(|step| step.0);
        }
    }

    /// Returns each value with the number of its occurrences.
    pub fn counts(&self) -> impl Iterator<Item = (u64, u64)> {
        self.steps.0.iter().map(|(value, [count, ..])| (*value, *count))
    }

    /// Returns each value with the fraction up to it.
    fn cumulative(&self) -> impl Iterator<Item = (u64, Ratio)> {
        let total = |place: usize| self.steps.0.iter().map(|(_, rise)| u128::from(rise[place])).sum::<u128>();
        let mut below = [self.mean.runs().into(), 0, total(0), 0, 0, total(1)];
        self.steps.0.iter().map(move |(value, [count, squares, products])| {
            below[1] += u128::from(*count);
            below[3] += u128::from(*squares);
            below[4] += u128::from(*products);
            (*value, Ratio(below))
        })
    }

    /// Returns the index of the percentile at `rank`.
    fn index(&self, rank: f64) -> Option<usize> {
        let wanted = rank * self.counts().map(|(_, count)| count).sum::<u64>() as f64;
        let mut below = 0;
        self.counts().position(|(_, count)| {
            below += count;
            below as f64 >= wanted
        })
    }

    /// Returns how many values are worth one independent sample, judging by how the slowest tenth cluster in runs.
    pub fn cluster_size(&self) -> f64 {
        let size = self.index(0.9).and_then(|index| {
            let (_, below) = self.cumulative().nth(index)?;
            let fraction = below.value().filter(|fraction| *fraction < 1.0)?;
            Some(below.variance()? * below.whole() / (fraction * (1.0 - fraction)))
        });
        size.unwrap_or(1.0).max(1.0)
    }

    /// Returns the percentile at `rank`, from 0 to 1. For `unseen`, see [`Ratio::fraction_band`].
    pub fn percentile(&self, rank: f64, unseen: f64) -> Option<OverSeeds> {
        let index = self.index(rank)?;
        let fractions = Vec::from_iter(self.cumulative());
        let band = |index: usize| fractions[index].1.fraction_band(unseen);
        let too_low = (0..index).rfind(|index| band(*index).is_some_and(|[_, high]| high < rank));
        let high = (index..fractions.len()).find(|index| band(*index).is_some_and(|[low, _]| low >= rank));

        let smallest = if unseen < rank { fractions[0].0 } else { 0 };
        let low = too_low.map_or(smallest, |index| fractions[index + 1].0);
        let high = high.map_or(OverSeeds::OPEN, |index| fractions[index].0);
        Some(OverSeeds { median: fractions[index].0, band: band(index).map(|_| (low, high)) })
    }

    pub fn mean(&self) -> Option<OverSeeds> {
        let count = self.mean.whole();
        let band = self.mean.mean_band(self.mean.value()? * unseen(count));
        self.mean.estimate(
            band.map(|[low, high]| [low, if count < BOUNDED_FROM { f64::INFINITY } else { high }]),
            1.0,
        )
    }
}

/// The sums of squares of [`Durations`], as 62bd7ea saved them.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Spread {
    pub runs: u64,
    pub steps: BTreeMap<u64, (u64, u64)>,
    /// The mean latency of each run that has one.
    pub means: Counts,
}
