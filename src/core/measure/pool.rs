//! The measures of many runs, added up: over the measured interval, and in each window of time.

use super::counts::{OverSeeds, coarse, rounded};
use super::drift::Drift;
use super::durations::Durations;
use super::ratio::{Ratio, unseen};
use crate::base::time::{Duration, Time, nanoseconds_of, seconds};
use crate::measure::quantity::Measure;
use crate::observe::metrics::{Counted, Measures};

/// The measures that have [terms](Measure::terms). Saved parts depend on their order.
const RATIOS: [Measure; 8] = {
    use Measure::{Errors, Load, OperationsServed, Refused, StaleReads, Throughput, TimeServed, Unanswered};
    [Load, Throughput, OperationsServed, TimeServed, Refused, Errors, Unanswered, StaleReads]
};

/// The time of a fault, and the time from it to the first success of a later operation. The error is for how long none came.
pub(super) type Recovery = (Time, Result<Duration, Duration>);

/// The reasons to widen a band beyond the variance between runs.
#[derive(Clone, Copy)]
struct Doubt {
    /// See [`Durations::cluster_size`].
    cluster_size: f64,
    /// If runs differ in their faults, there are no more independent trials than these.
    random_faults: Option<u64>,
    /// By how many operations a count can be off.
    miscount: f64,
}

/// The sums of one interval of time.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Sums {
    ratios: [Ratio; RATIOS.len()],
    pub latencies: Durations,
    pub invoked: u64,
    probes: u64,
    pub closed_loops: u64,
}

impl Sums {
    fn of_run(counted: Counted, round: impl Fn(u64) -> u64) -> Self {
        let run =
            &Measures { time_served: counted.time_served(unit_of(&counted)), ..counted.measures.clone() };

        let terms = RATIOS.map(|measure| measure.terms(run).unwrap_or_default());
        Sums {
            ratios: terms.map(|(part, whole)| Ratio::of_run(part, whole)),
            latencies: Durations::of_run(counted.latencies, counted.timeouts, round),
            invoked: run.invoked,
            probes: run.probes,
            closed_loops: run.closed_loops,
        }
    }

    pub(crate) fn merge(&mut self, others: &Self) {
        self.ratios.iter_mut().zip(&others.ratios).for_each(|(ratio, others)| ratio.merge(others));
        self.latencies.merge(&others.latencies);
        self.invoked += others.invoked;
        self.probes += others.probes;
        self.closed_loops += others.closed_loops;
    }

    fn spread_over(&mut self, all: &Self) {
        for place in (0..RATIOS.len()).filter(|place| RATIOS[*place].quantity() == "rate") {
            self.ratios[place] = self.ratios[place].within(all.ratios[place]);
        }
    }

    pub(crate) fn runs(&self) -> u64 {
        self.ratios[0].runs()
    }

    /// Returns the sums behind a measure.
    fn ratio(&self, measure: &Measure) -> Option<Ratio> {
        match measure {
            Measure::Availability if self.closed_loops > 0 => self.ratio(&Measure::TimeServed),
            Measure::Availability => self.ratio(&Measure::OperationsServed),
            _ if measure.quantity() == "latency" => Some(self.latencies.mean),
            _ => RATIOS.iter().position(|it| it == measure).map(|place| self.ratios[place]),
        }
    }

    /// Estimates a measure in billionths.
    fn value(&self, measure: &Measure, doubt: Doubt) -> Option<OverSeeds> {
        let (ratio, Doubt { cluster_size, random_faults, miscount }) = (self.ratio(measure)?, doubt);
        // Few seeds tend to miss the largest clusters.
        let cluster_size = 1.0 + (cluster_size - 1.0) * (1.0 + 8.0 / ratio.runs().max(1) as f64);
        let operations = ratio.whole().min(self.invoked.max(self.probes) as f64);
        let trials = (operations / cluster_size).min(random_faults.unwrap_or(u64::MAX) as f64);
        let unseen = unseen(trials.max(ratio.runs() as f64));

        match measure {
            Measure::Mean => self.latencies.mean(),
            Measure::Latency => self.latencies.percentile(0.5, unseen),
            Measure::Percentile(rank) => self.latencies.percentile(rank / 100.0, unseen),
            Measure::Load | Measure::Throughput => {
                let by_faults = if random_faults.is_some() { ratio.value()? * unseen } else { 0.0 };
                ratio.estimate(ratio.mean_band(by_faults.max(miscount / ratio.whole())), 1e18)
            }
            _ => ratio.estimate(ratio.fraction_band(unseen), 1e9),
        }
    }
}

/// Returns the unit of time served. In nanoseconds, the squares of long runs would overflow.
fn unit_of(counted: &Counted) -> u128 {
    if counted.measures.duration > seconds(86_400) { 1_000_000 } else { 1 }
}

/// The sums of all operations, or of one group of them.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Pool {
    pub whole: Sums,
    #[cfg_attr(feature = "data", serde(default))]
    pub(super) drift: Drift,
    windows: Vec<Sums>,
    /// The longest outage of each run.
    outages: Ratio,
    pub recoveries: Durations,
    /// The number of faults that no success has followed.
    pub unrecovered: u64,
    /// The time after all faults, until their recovery or the end of the observation.
    downtime: Ratio,
    #[cfg_attr(feature = "data", serde(default))]
    conflicts: Ratio,
    /// The number of operations or named durations that had not ended, and their nanoseconds so far.
    #[cfg_attr(feature = "data", serde(default))]
    pub unfinished: [u64; 2],
    /// The number of late answers, and of all.
    #[cfg_attr(feature = "data", serde(default))]
    pub late_answers: [u64; 2],
}

impl Pool {
    /// Returns the sums of a run, given its measured interval and its windows.
    pub(super) fn of_run(
        whole: Counted,
        windows: Vec<Counted>,
        recoveries: &[Recovery],
        drift: Drift,
    ) -> Pool {
        let results = Vec::from_iter(recoveries.iter().map(|(_, result)| *result));
        let recovered = Vec::from_iter(results.iter().flatten().copied().map(nanoseconds_of));
        let downtime: Duration = results.iter().map(|(Ok(time) | Err(time))| *time).sum();

        let measures = whole.measures.clone();
        let outages = Ratio::of_run(whole.longest_outage, u64::from(measures.probes > 0));
        let unfinished_time = u64::try_from(measures.unfinished_time.as_nanos()).unwrap_or(u64::MAX);
        Pool {
            whole: Sums::of_run(whole, rounded),
            windows: windows.into_iter().map(|window| Sums::of_run(window, coarse)).collect(),
            drift,
            outages,
            unrecovered: (results.len() - recovered.len()) as u64,
            recoveries: Durations::of_run(recovered, Vec::new(), rounded),
            downtime: Ratio::of_run(downtime.as_nanos(), results.len() as u64),
            conflicts: Ratio::of_run(measures.conflicts, nanoseconds_of(measures.duration)),
            unfinished: [measures.unfinished, unfinished_time],
            late_answers: [measures.late_answers.part, measures.late_answers.whole],
        }
    }

    pub(crate) fn merge(&mut self, others: &Pool) {
        self.whole.merge(&others.whole);
        self.drift.merge(&others.drift);
        self.windows.resize(self.windows.len().max(others.windows.len()), Sums::default());
        self.windows.iter_mut().zip(&others.windows).for_each(|(sums, others)| sums.merge(others));
        self.outages.merge(&others.outages);
        self.recoveries.merge(&others.recoveries);
        self.unrecovered += others.unrecovered;
        self.downtime.merge(&others.downtime);
        self.conflicts.merge(&others.conflicts);
        self.unfinished = [0, 1].map(|place| self.unfinished[place].saturating_add(others.unfinished[place]));
        self.late_answers = [0, 1].map(|place| self.late_answers[place] + others.late_answers[place]);
    }

    /// Returns whether durations that had not ended make up over 1 % of the time of all. The end of a run always cuts a few short ones.
    pub(crate) fn is_lower_bound(&self) -> bool {
        let latencies = self.whole.latencies.mean;
        latencies.runs() > 0 && 100 * u128::from(self.unfinished[1]) > latencies.0[1]
    }

    /// Returns whether that matters for a measure. Percentiles count operations that have not ended as timeouts.
    pub(crate) fn bounds_below(&self, measure: &Measure) -> bool {
        let counts_them = *measure != Measure::Mean && self.whole.latencies.timeouts() > 0;
        measure.quantity() == "latency" && !counts_them && self.is_lower_bound()
    }

    /// Sets the stale reads of one run to a fraction that was measured elsewhere.
    pub(crate) fn set_stale(&mut self, billionths: u64) {
        let [.., stale] = &mut self.whole.ratios;
        *stale = Ratio::of_run(billionths, 1_000_000_000);
    }

    /// Lets the rates of a group count the time of `all` runs, also of those in which the group has no operation.
    pub(crate) fn spread_over(&mut self, all: &Pool) {
        self.whole.spread_over(&all.whole);
        self.windows.iter_mut().zip(&all.windows).for_each(|(sums, all)| sums.spread_over(all));
    }

    /// Returns by how many operations a count can be off: the edges of the measured interval cut one of each closed loop.
    pub(crate) fn cut_operations(&self) -> f64 {
        self.whole.closed_loops.max(self.whole.runs()) as f64
    }

    /// Returns the index, the estimate and the number of runs of each window that has a value.
    pub(crate) fn by_window(
        &self,
        measure: &Measure,
        random_faults: Option<u64>,
    ) -> Vec<(u64, OverSeeds, u64)> {
        // The size in a single window is so noisy that the band would look like a signal.
        let sizes = self.windows.iter().map(|sums| sums.latencies.cluster_size());
        let cluster_size = sizes.sum::<f64>() / self.windows.len() as f64;
        let doubt = Doubt { cluster_size, random_faults, miscount: 3.0 };
        let window = |(index, sums): (u64, &Sums)| {
            Some((index, sums.value(measure, doubt)?, sums.ratio(measure)?.runs()))
        };
        (0..).zip(&self.windows).filter_map(window).collect()
    }

    /// Estimates a measure over the measured interval, in billionths.
    pub(crate) fn value(&self, measure: &Measure, random_faults: Option<u64>) -> Option<OverSeeds> {
        match measure {
            Measure::LongestOutage => self.outages.mean(),
            Measure::Recovery if self.unrecovered > 0 => {
                let low = self.downtime.mean_band(0.0).map_or(0.0, |[low, _]| low);
                self.downtime.estimate(Some([low, f64::INFINITY]), 1.0)
            }
            Measure::Recovery => self.recoveries.mean(),
            Measure::Conflicts => {
                let slack = self.cut_operations() / self.conflicts.whole();
                self.conflicts.estimate(self.conflicts.mean_band(slack), 1e18)
            }
            _ => {
                let cluster_size = self.whole.latencies.cluster_size();
                let doubt = Doubt { cluster_size, random_faults, miscount: self.cut_operations() };
                let mut value = self.whole.value(measure, doubt)?;
                if self.bounds_below(measure) {
                    value.band = Some((value.range().0, OverSeeds::OPEN));
                }
                Some(value)
            }
        }
    }
}
