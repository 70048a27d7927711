//! The measures that can still be had from runs without [pooled sums](super::pooled).

use super::counts::{Counts, OverSeeds};
use super::durations::Durations;
use super::ratio::{Ratio, unseen};
use super::runs::{Runs, merge_windows};
use crate::measure::quantity::Measure;

/// The measures of `Runs::windows` and `Runs::more_windows`.
const BY_WINDOW: [Measure; 9] = {
    use Measure::{Availability, LargerSide, Load, Mean, SmallerSide, Throughput};
    [Availability, Measure::P50, Throughput, Measure::P90, Measure::P99, Mean, Load, SmallerSide, LargerSide]
};

impl Runs {
    /// Returns whether any of the runs lack the pooled sums.
    pub(crate) fn is_unpooled(&self) -> bool {
        self.pooled.runs < self.count()
    }

    pub(super) fn merge_unpooled(&mut self, others: &Runs) {
        self.spread.runs += others.spread.runs;
        self.spread.means.merge(&others.spread.means);
        for (latency, rise) in &others.spread.steps {
            let sums = self.spread.steps.entry(*latency).or_default();
            *sums = (sums.0.saturating_add(rise.0), sums.1.saturating_add(rise.1));
        }

        let windows = self.windows.iter_mut().chain(&mut self.more_windows);
        for (windows, others) in windows.zip(others.windows.iter().chain(&others.more_windows)) {
            merge_windows(windows, others);
        }
    }

    pub(super) fn unpooled_value(&self, measure: &Measure) -> Option<OverSeeds> {
        // A ratio without runs has no band.
        let is_complete = self.spread.runs == self.count();
        let mean = if is_complete { Ratio::mean_of(&self.spread.means, 0) } else { Ratio::default() };
        match measure {
            Measure::Load => Ratio::mean_of(&self.load, 0).mean(),
            Measure::Throughput => Ratio::mean_of(&self.throughput, 0).mean(),
            Measure::Mean => Ratio::mean_of(self.latencies(), 0).estimate(mean.mean_band(0.0), 1.0),
            Measure::Latency => self.unpooled_value(&Measure::P50),
            Measure::Percentile(rank) => {
                let step = |(latency, count)| {
                    let (squares, products) = self.spread.steps.get(&latency).copied().unwrap_or_default();
                    (latency, [count, squares, products])
                };
                let all = Durations::of_steps(self.latencies().iter().map(step).collect(), mean.runs());
                all.percentile(rank / 100.0, unseen(self.latencies().total() as f64 / all.cluster_size()))
            }
            _ => None,
        }
    }

    /// Returns the index, the value and the number of runs of each window: the median of the runs' latencies, or the mean of their
    /// other values. There are none if some runs have pooled sums.
    pub(super) fn unpooled_windows(&self, measure: &Measure) -> Vec<(u64, OverSeeds, u64)> {
        let place = BY_WINDOW.iter().position(|it| it == measure).filter(|_| self.pooled.runs == 0);
        let windows = place.and_then(|place| self.windows.iter().chain(&self.more_windows).nth(place));
        let window = |(index, values): (&u64, &Counts)| {
            let value = match measure.quantity() {
                "latency" => values.over_seeds(),
                _ => Ratio::mean_of(values, 0).estimate(None, 1.0),
            };
            Some((*index, value?, values.total()))
        };
        windows.into_iter().flatten().filter_map(window).collect()
    }
}
