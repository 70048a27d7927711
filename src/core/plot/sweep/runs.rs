//! The runs of one setting, summarized as value counts, so that memory does not grow with operations or seeds.

use super::counts::{Counts, OverSeeds, rounded};
use super::pooled::Spread;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::observe::metrics::{Band, Metrics, percentile};
use crate::plot::bands::kind;
use crate::plot::drawing::{PlotError, csv_cell};
use crate::plot::measure::Measure;
use std::ops::Range;

/// The measures that are kept for each window of time.
const BY_WINDOW: [Measure; 9] = {
    use Measure::{Availability, LargerSide, Load, Mean, SmallerSide, Throughput};
    [Availability, Measure::P50, Throughput, Measure::P90, Measure::P99, Mean, Load, SmallerSide, LargerSide]
};

/// A summary of the runs of one setting under many seeds. The order in which runs are added does not matter.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Runs {
    pub(super) values: Vec<String>,
    pub(super) duration: Duration,
    /// The length of the longest run, if its start-up has made it longer than `duration`.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub(super) longest: Option<Duration>,
    window: Option<Duration>,
    count: u64,
    /// For the first measures of [`BY_WINDOW`], and for each window of time by its index: one value for each run that has operations in it.
    windows: [Map<u64, Counts>; 3],
    /// The same for the others, which netsplit 0.1.1 did not save.
    #[cfg_attr(feature = "data", serde(default))]
    more_windows: [Map<u64, Counts>; 6],
    /// The number of operations of all runs.
    operations: u64,
    latencies: Counts,
    #[cfg_attr(feature = "data", serde(default))]
    spread: Spread,
    percentiles: [Counts; 3],
    load: Counts,
    throughput: Counts,
    availability: Counts,
    /// Availability during the first partition, for the clients of its smaller and of its larger side.
    sides: [Counts; 2],
    stale: Counts,
    gauges: Map<String, GaugeCounts>,
    /// The faults that occurred at the same time in every run.
    bands: Option<Vec<Band>>,
    /// The deadline that availability is measured by.
    pub(super) deadline: Option<Duration>,
    #[cfg_attr(feature = "data", serde(skip))]
    pub(super) victims: Vec<(Time, String)>,
    #[cfg_attr(feature = "data", serde(skip))]
    pub(super) counted: Vec<(String, u64)>,
}

/// One gauge, summed over all nodes, with one value for each run.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
struct GaugeCounts {
    mean: Counts,
    above_zero: Counts,
    /// The mean in each window of time, by the index of the window.
    windows: Map<u64, Counts>,
}

/// A value that holds for one window of time, in billionths.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub from: Time,
    pub to: Time,
    pub value: OverSeeds,
    /// The number of runs that have a value.
    pub seeds: u64,
}

impl Runs {
    /// Creates an empty summary for the setting with these `values` of the varied parameters. Each run lasts
    /// `duration`. Values over time are kept only if there is a `window`.
    ///
    /// # Panics
    /// If `window` is zero.
    pub fn new(values: &[String], duration: Duration, window: Option<Duration>) -> Runs {
        assert!(window.is_none_or(|window| !window.is_zero()), "the window of time is 0");
        Runs { values: values.to_vec(), duration, window, ..Runs::default() }
    }

    /// Says whom the faults at these times hit, such as `leader`. Figures use these names for faults that hit different
    /// nodes in different runs. They are neither merged nor serialized.
    #[must_use]
    pub fn with_victims(self, victims: Vec<(Time, String)>) -> Runs {
        Runs { victims, ..self }
    }

    /// Sets what all runs together have counted, for the figure `counted`. It is neither merged nor serialized.
    #[must_use]
    pub fn with_counted(self, counted: Vec<(String, u64)>) -> Runs {
        Runs { counted, ..self }
    }

    /// Adds a run, with the share of its reads that were stale, if it has reads.
    pub fn add(&mut self, metrics: &Metrics, stale_share: Option<f64>) {
        self.add_longer(metrics, stale_share, Duration::ZERO);
    }

    /// Like [`add`](Self::add), for a run whose duration counts from the end of a [start-up](crate::simulation::Engine::set_ready_when).
    pub fn add_longer(&mut self, metrics: &Metrics, stale_share: Option<f64>, start_up: Duration) {
        self.count += 1;
        self.deadline = metrics.deadline();
        self.operations += metrics.operations().len() as u64;
        let latencies = metrics.latencies();
        let short = Vec::from_iter(latencies.iter().map(|latency| rounded(nanoseconds_of(*latency))));
        short.iter().for_each(|latency| self.latencies.add(*latency));
        self.spread.add(&short);
        for (rank, counts) in [0.5, 0.9, 0.99].iter().zip(&mut self.percentiles) {
            percentile(&latencies, *rank).into_iter().for_each(|latency| counts.add(nanoseconds_of(latency)));
        }
        let length = self.duration + start_up;
        self.longest = self.longest.max((!start_up.is_zero()).then_some(length));
        let seconds = length.as_secs_f64();
        if seconds > 0.0 {
            self.load.add(billionths(metrics.operations().len() as f64 / seconds));
            self.throughput.add(billionths(latencies.len() as f64 / seconds));
        }
        let availability = metrics.overall().availability();
        availability.into_iter().for_each(|share| self.availability.add(billionths(share)));
        if let Some((_, sides)) = metrics.sides().first() {
            for (counts, side) in self.sides.iter_mut().zip(sides) {
                side.outcomes.availability().into_iter().for_each(|share| counts.add(billionths(share)));
            }
        }
        stale_share.into_iter().for_each(|share| self.stale.add(billionths(share)));
        for (name, gauge) in metrics.totals() {
            let level = gauge.over(Time::ZERO..Time::ZERO + self.duration);
            let window = self.gauge_window();
            let levels = self.gauges.entry(name.to_string()).or_default();
            levels.mean.add(billionths(level.mean));
            levels.above_zero.add(nanoseconds_of(level.above_zero));
            let end = Time::ZERO + self.duration;
            for (index, span) in time_windows(window, end) {
                let mean = billionths(gauge.over(span).mean);
                levels.windows.entry(index).or_default().add(rounded(mean));
            }
        }
        self.add_bands(metrics.bands());
        if let Some(window) = self.window {
            self.add_windows(metrics, window, Time::ZERO + length);
        }
    }

    /// Adds the runs of another summary of the same setting.
    pub fn merge(&mut self, others: &Runs) {
        self.count += others.count;
        self.longest = self.longest.max(others.longest);
        self.deadline = self.deadline.or(others.deadline);
        self.operations += others.operations;
        self.latencies.merge(&others.latencies);
        self.spread.merge(&others.spread);
        self.load.merge(&others.load);
        self.throughput.merge(&others.throughput);
        self.availability.merge(&others.availability);
        self.sides.iter_mut().zip(&others.sides).for_each(|(counts, others)| counts.merge(others));
        self.stale.merge(&others.stale);
        self.percentiles
            .iter_mut()
            .zip(&others.percentiles)
            .for_each(|(counts, others)| counts.merge(others));
        let windows = self.windows.iter_mut().chain(&mut self.more_windows);
        windows
            .zip(others.windows.iter().chain(&others.more_windows))
            .for_each(|(windows, others)| merge(windows, others));
        for (name, others) in &others.gauges {
            let levels = self.gauges.entry(name.clone()).or_default();
            levels.mean.merge(&others.mean);
            levels.above_zero.merge(&others.above_zero);
            merge(&mut levels.windows, &others.windows);
        }
        if let Some(others) = &others.bands {
            self.add_bands(others);
        }
    }

    fn add_bands(&mut self, others: &[Band]) {
        let mut bands = self.bands.as_ref().map_or_else(|| others.to_vec(), |bands| shared(bands, others));
        bands.sort();
        bands.dedup();
        self.bands = Some(bands);
    }

    /// Returns the number of runs.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns a percentile of the latencies of all runs together, rounded to four digits. `rank` is from 0 to 1.
    pub fn latency(&self, rank: f64) -> Option<Duration> {
        self.latencies.at_rank(rank).map(Duration::from_nanos)
    }

    /// Returns the number of operations of all runs, whatever their outcome.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Returns the latencies of all successful operations in nanoseconds, rounded to four digits.
    pub fn latencies(&self) -> &Counts {
        &self.latencies
    }

    /// Returns the 50th, 90th and 99th percentile of the latencies of a run, in nanoseconds.
    pub fn percentiles(&self) -> [Option<OverSeeds>; 3] {
        [0, 1, 2].map(|place| self.percentiles[place].over_seeds())
    }

    /// Returns the number of operations invoked per second in a run.
    pub fn load(&self) -> Option<OverSeeds> {
        self.load.over_seeds()
    }

    /// Returns the number of operations of a run that succeeded per second.
    pub fn throughput(&self) -> Option<OverSeeds> {
        self.throughput.over_seeds()
    }

    /// Returns the share of the operations of a run that succeeded, within their deadline if they have one.
    /// Operations that are still open at the end do not count.
    pub fn availability(&self) -> Option<OverSeeds> {
        self.availability.over_seeds()
    }

    /// Returns the availability during the first partition, for the clients of its smaller and of its larger side, or `None`
    /// unless every run has the same partition.
    pub fn sides(&self) -> [Option<OverSeeds>; 2] {
        let is_same = self.bands.iter().flatten().any(|band| band.label.starts_with("partition "));
        [0, 1].map(|side| self.sides[side].over_seeds().filter(|_| is_same))
    }

    /// Returns the share of the reads of a run that were stale, or `None` if no run had reads.
    pub fn stale(&self) -> Option<OverSeeds> {
        self.stale.over_seeds()
    }

    /// Returns, for each gauge summed over all nodes, its mean over a run and how long it was above zero.
    pub fn gauges(&self) -> impl Iterator<Item = (&str, [Option<OverSeeds>; 2])> + '_ {
        let over_seeds = |levels: &GaugeCounts| [levels.mean.over_seeds(), levels.above_zero.over_seeds()];
        self.gauges.iter().map(move |(name, levels)| (name.as_str(), over_seeds(levels)))
    }

    /// Returns the faults that occurred at the same time in every run, in the order of their start.
    pub fn bands(&self) -> &[Band] {
        self.bands.as_deref().unwrap_or_default()
    }

    /// Returns a measure over whole runs as figures show it, in billionths. Latencies are in nanoseconds.
    pub fn value(&self, measure: &Measure) -> Option<OverSeeds> {
        let pooled = |rank| self.spread.estimate(&self.latencies, self.count, rank);
        match measure {
            Measure::Time | Measure::Parameter(_) | Measure::Gauges | Measure::Counts => None,
            Measure::Load => self.load(),
            Measure::Throughput => self.throughput(),
            Measure::Availability => self.availability(),
            Measure::SmallerSide => self.sides()[0],
            Measure::LargerSide => self.sides()[1],
            Measure::StaleReads => self.stale(),
            Measure::Latency => pooled(Some(0.5)),
            Measure::Mean => pooled(None),
            Measure::Percentile(rank) => pooled(Some(rank / 100.0)),
            Measure::Gauge(name) => self.gauges.get(name)?.mean.over_seeds(),
            Measure::Count(name) => {
                let (_, total) = self.counted.iter().find(|(other, _)| other == name)?;
                Some(OverSeeds { median: total.saturating_mul(1_000_000_000), band: None })
            }
        }
    }

    /// Explains why no operation has a latency.
    pub(super) fn why_no_latency(&self) -> &'static str {
        if self.availability().is_none() { "nothing finished" } else { "nothing succeeded" }
    }

    /// Returns the values of the varied parameters as the first cells of a CSV row.
    pub(super) fn csv_values(&self) -> String {
        self.values.iter().map(|value| csv_cell(value) + ",").collect()
    }

    /// Returns the measure in each window in which some run has a value.
    pub(super) fn by_window(&self, measure: &Measure) -> Result<Vec<Step>, PlotError> {
        if let Measure::Gauge(name) = measure {
            return Ok(self
                .gauges
                .get(name)
                .map_or(Vec::new(), |it| self.steps(&it.windows, self.gauge_window())));
        }
        let kept = BY_WINDOW
            .iter()
            .zip(self.windows.iter().chain(&self.more_windows))
            .find(|(it, _)| *it == measure);
        let unkept =
            || PlotError::Invalid(format!("a sweep has no {measure} over time: expected p50, p90 or p99"));
        Ok(self.steps(kept.ok_or_else(unkept)?.1, self.window.unwrap_or_default()))
    }

    fn steps(&self, counts: &Map<u64, Counts>, window: Duration) -> Vec<Step> {
        let width = nanoseconds_of(window);
        let step = |(index, counts): (&u64, &Counts)| {
            let from = Time::from_nanoseconds(index * width);
            let to = (from + window).min(Time::ZERO + self.longest.unwrap_or(self.duration)).max(from);
            Some(Step { from, to, value: counts.over_seeds()?, seeds: counts.total() })
        };
        counts.iter().filter_map(step).collect()
    }

    /// Returns the window for gauges, which have a value in every window: large enough that there are no more windows
    /// than pixels. Zero if there is no window.
    fn gauge_window(&self) -> Duration {
        self.window.map_or(Duration::ZERO, |window| window.max(self.duration / 1_000))
    }

    fn add_windows(&mut self, metrics: &Metrics, window: Duration, end: Time) {
        for (measure, windows) in BY_WINDOW.iter().zip(self.windows.iter_mut().chain(&mut self.more_windows))
        {
            for (from, value) in measure.by_window(metrics, window) {
                // The last window may be shorter than the others.
                if measure.quantity() != "rate" || from + window <= end {
                    let value = if measure.quantity() == "latency" {
                        rounded(billionths(value))
                    } else {
                        billionths(value)
                    };
                    windows.entry(from.as_nanoseconds() / nanoseconds_of(window)).or_default().add(value);
                }
            }
        }
    }
}

fn billionths(value: f64) -> u64 {
    (value * 1e9).round() as u64
}

/// Adds the values of each window of time.
fn merge(windows: &mut Map<u64, Counts>, others: &Map<u64, Counts>) {
    others.iter().for_each(|(index, counts)| windows.entry(*index).or_default().merge(counts));
}

/// Returns the index and the range of each window of time up to `end`; none if the window is zero.
fn time_windows(window: Duration, end: Time) -> impl Iterator<Item = (u64, Range<Time>)> {
    let width = nanoseconds_of(window);
    let count = if width == 0 { 0 } else { end.as_nanoseconds().div_ceil(width) };
    let from = move |index: u64| Time::from_nanoseconds(index * width);
    (0..count).map(move |index| (index, from(index)..(from(index) + window).min(end)))
}

/// Returns the faults that began at the same time in both lists, up to the first repair. If they hit different nodes, the label
/// is the kind of fault.
pub(super) fn shared(bands: &[Band], others: &[Band]) -> Vec<Band> {
    let shared = |band: &Band| {
        let at_once = || others.iter().filter(|other| other.from == band.from);
        let is_alike = |other: &&Band| kind(&other.label) == kind(&band.label);
        let same = at_once().find(|other| other.label == band.label);
        let label = if same.is_some() { &*band.label } else { kind(&band.label) };
        let other = same.or_else(|| at_once().find(is_alike))?;
        let to = band.to.into_iter().chain(other.to).min();
        Some(Band { from: band.from, to, label: label.to_string() })
    };
    bands.iter().filter_map(shared).collect()
}
