//! The latencies of all runs together, or their times to recover.
//!
//! The fraction of values up to a given one is a [`Ratio`]. The band of a percentile has the values for which the band of that
//! fraction includes the percentile's rank.

use super::counts::{Bound, Counts, OverSeeds, merge_sorted};
use super::ratio::{Ratio, unseen};
use crate::base::number::parse_rows;
use crate::observe::metrics::nearest_rank;
use std::collections::BTreeMap;

/// Fewer values give their mean no upper bound: they can easily miss a tail of 10 %, such as operations that are retried.
const BOUNDED_FROM: f64 = 30.0;

/// This is added to a timeout in [`Steps`], so that it comes after all latencies.
const TIMED_OUT: u64 = 1 << 63;

/// Sums over runs, where a run has `n` values in nanoseconds, of which `c` are at most a given one.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Durations {
    pub(super) steps: Steps,
    /// It leaves out timeouts.
    pub mean: Ratio,
}

/// Each rounded value in ascending order, and by how much the sums of `c`, `c²` and `c n` rise there.
///
/// They are most of a sweep, in memory and in its file. As one string of numbers, they are written several times faster than as
/// lists.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Deserialize), serde(try_from = "String"))]
pub(super) struct Steps(pub Vec<(u64, [u64; 3])>);

// serde's `into` would clone megabytes first.
#[cfg(feature = "data")]
impl serde::Serialize for Steps {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let rows =
            self.0.iter().map(|&(value, [count, squares, products])| [value, count, squares, products]);
        serializer.serialize_str(&crate::base::number::rows_text(rows))
    }
}

impl TryFrom<String> for Steps {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let rows = parse_rows::<4>(&text).ok_or("expected latencies as groups of four numbers")?;
        Ok(Steps(rows.into_iter().map(|[value, rise @ ..]| (value, rise)).collect()))
    }
}

fn sum_at(steps: &[(u64, [u64; 3])], place: usize) -> u128 {
    steps.iter().map(|(_, rise)| u128::from(rise[place])).sum()
}

impl Durations {
    /// Returns the sums of a run with these nanoseconds.
    pub(crate) fn of_run(mut values: Vec<u64>, mut timeouts: Vec<u64>, round: impl Fn(u64) -> u64) -> Self {
        let sum: u128 = values.iter().copied().map(u128::from).sum();
        let mean = Ratio::of_run(sum, values.len() as u64);

        values.sort_unstable();
        values.iter_mut().for_each(|value| *value = round(*value));
        timeouts.sort_unstable();
        values.extend(timeouts.into_iter().map(|timeout| TIMED_OUT | round(timeout)));
        let all = values.len() as u64;

        let changes = values.windows(2).filter(|pair| pair[0] != pair[1]).count();
        let mut steps = Vec::with_capacity(values.len().min(changes + 1));
        let mut below = 0;
        for equal in values.chunk_by(|one, next| one == next) {
            let count = equal.len() as u64;
            steps.push((equal[0], [count, count * (2 * below + count), count * all]));
            below += count;
        }
        Durations { steps: Steps(steps), mean }
    }

    pub(crate) fn merge(&mut self, others: &Self) {
        self.mean.merge(&others.mean);
        merge_sorted(&mut self.steps.0, others.steps.0.iter().copied(), |sums, rise| {
            for place in 0..sums.len() {
                sums[place] = sums[place].saturating_add(rise[place]);
            }
        });
    }

    /// Returns the number of steps before those of timeouts.
    fn answered_steps(&self) -> usize {
        self.steps.0.partition_point(|(value, _)| *value < TIMED_OUT)
    }

    /// Returns each value that is no timeout, with the number of its occurrences.
    pub(crate) fn counts(&self) -> impl Iterator<Item = (u64, u64)> {
        self.steps.0[..self.answered_steps()].iter().map(|(value, rise)| (*value, rise[0]))
    }

    pub(crate) fn timeouts(&self) -> u64 {
        let steps = &self.steps.0[self.answered_steps()..];
        steps.iter().map(|(_, rise)| rise[0]).fold(0, u64::saturating_add)
    }

    pub(crate) fn shortest_timeout(&self) -> Option<u64> {
        self.steps.0.get(self.answered_steps()).map(|(step, _)| step - TIMED_OUT)
    }

    /// Returns the number of values from which percentiles are taken.
    pub(crate) fn total(&self) -> f64 {
        self.mean.whole() + self.timeouts() as f64
    }

    /// Returns the nanoseconds of a step. A timeout is slower than all latencies, so it has none without these.
    fn value_at(&self, step: u64) -> Option<u64> {
        if step < TIMED_OUT {
            return Some(step);
        }
        let (slowest, _) = self.steps.0[..self.answered_steps()].last()?;
        Some((step - TIMED_OUT).max(*slowest))
    }

    /// Returns the sums of so many `runs`, without their mean.
    pub(crate) fn of_steps(steps: Vec<(u64, [u64; 3])>, runs: u64) -> Durations {
        let mean = Ratio([runs.into(), 0, sum_at(&steps, 0), 0, 0, sum_at(&steps, 1)]);
        Durations { mean, steps: Steps(steps) }
    }

    /// Returns the index of the percentile at `rank`, and the fraction of the values up to it.
    fn fraction_at(&self, rank: f64) -> Option<(usize, Fraction)> {
        let Ratio([_, _, mut count, _, _, mut squares]) = self.mean;
        if self.timeouts() > 0 {
            [count, squares] = [0, 1].map(|place| sum_at(&self.steps.0, place));
        }
        let wanted = u128::from(nearest_rank(rank, count as f64));

        // The search begins at the top, where most ranks of interest are, and where `c` is `n`.
        let mut fraction =
            Fraction { below: [count, squares, squares], runs: self.mean.runs(), count, squares };
        for (index, (_, rise)) in self.steps.0.iter().enumerate().rev().filter(|_| wanted <= count) {
            if fraction.below[0] < wanted + u128::from(rise[0]) {
                return Some((index, fraction));
            }
            fraction.remove(rise);
        }
        None
    }

    /// Returns how many values are worth one independent sample, judging by how the slowest tenth cluster in runs.
    pub(crate) fn cluster_size(&self) -> f64 {
        // One run has no variance, so the search is not needed.
        if self.mean.runs() < 2 {
            return 1.0;
        }
        let size = self.fraction_at(0.9).and_then(|(_, below)| {
            let below = below.ratio();
            let fraction = below.value().filter(|fraction| *fraction < 1.0)?;
            Some(below.variance()? * below.whole() / (fraction * (1.0 - fraction)))
        });
        size.unwrap_or(1.0).max(1.0)
    }

    /// Returns the percentile at `rank`, from 0 to 1. For `unseen`, see [`Ratio::fraction_band`].
    pub(crate) fn percentile(&self, rank: f64, unseen: f64) -> Option<OverSeeds> {
        let (index, fraction) = self.fraction_at(rank)?;
        let steps = &self.steps.0;
        let band = |fraction: &Fraction| fraction.ratio().fraction_band(unseen);
        let (step, _) = steps[index];
        let value = OverSeeds {
            billionths: self.value_at(step)?,
            band: None,
            bound: Bound::of_timeout(step >= TIMED_OUT),
        };
        if band(&fraction).is_none() {
            return Some(value);
        }

        let mut lower = fraction;
        let low = steps[1..=index].iter().rfind(|(_, rise)| {
            lower.remove(rise);
            band(&lower).is_some_and(|[_, high]| high < rank)
        });
        let mut higher = fraction;
        higher.remove(&steps[index].1);
        let high = steps[index..].iter().find(|(_, rise)| {
            higher.add(rise);
            band(&higher).is_some_and(|[low, _]| low >= rank)
        });

        let smallest = if unseen < rank { steps[0].0 } else { 0 };
        let low = self.value_at(low.map_or(smallest, |step| step.0))?;
        let high = high.map(|step| step.0).filter(|step| *step < TIMED_OUT);
        Some(OverSeeds { band: Some((low, high.unwrap_or(OverSeeds::OPEN))), ..value })
    }

    pub(crate) fn mean(&self) -> Option<OverSeeds> {
        let count = self.mean.whole();
        let band = self.mean.mean_band(self.mean.value()? * unseen(count));
        let band = band.map(|[low, high]| [low, if count < BOUNDED_FROM { f64::INFINITY } else { high }]);
        self.mean.estimate(band, 1.0)
    }
}

/// The fraction of all values that are at most a given one. Its sums saturate, since those of a damaged file need not fit its steps.
#[derive(Clone, Copy)]
struct Fraction {
    /// The sums of `c`, `c²` and `c n`.
    below: [u128; 3],
    runs: u64,
    /// The sums of `n` and `n²`.
    count: u128,
    squares: u128,
}

impl Fraction {
    fn add(&mut self, &[count, squares, products]: &[u64; 3]) {
        self.below[0] = self.below[0].saturating_add(count.into());
        self.below[1] = self.below[1].saturating_add(squares.into());
        self.below[2] = self.below[2].saturating_add(products.into());
    }

    fn remove(&mut self, &[count, squares, products]: &[u64; 3]) {
        self.below[0] = self.below[0].saturating_sub(count.into());
        self.below[1] = self.below[1].saturating_sub(squares.into());
        self.below[2] = self.below[2].saturating_sub(products.into());
    }

    fn ratio(&self) -> Ratio {
        let [part, squares, products] = self.below;
        Ratio([self.runs.into(), part, self.count, squares, products, self.squares])
    }
}

/// The sums of squares of [`Durations`] in [unpooled runs](super::unpooled).
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Spread {
    pub runs: u64,
    pub steps: BTreeMap<u64, (u64, u64)>,
    /// The mean latency of each run that has one.
    pub means: Counts,
}
