//! The runs of one setting, summarized as sums and value counts, so that memory does not grow with operations or seeds.

use super::counts::{BAND_FROM, Bound, Counts, OverSeeds, billionths, rounded};
use super::durations::Spread;
use super::levels::{Total, time_windows};
use super::pooled::Pooled;
use super::ratio::Ratio;
use super::theory::Theory;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::base::variables::Variables;
use crate::faults::fault::FaultKind;
use crate::measure::grouping::{Group, Grouping, Stage};
use crate::measure::quantity::Measure;
use crate::measure::windows::widened;
use crate::observe::metrics::{Band, BandKind, BandTarget, Deadlines, Outcomes, PROCESSING, Side, Words};
use crate::tables::csv::csv_cell;

const ZERO: OverSeeds = OverSeeds::new(0, None);

/// A summary of the runs of one setting under many seeds. The order in which runs are added does not matter.
///
/// [`value`](Self::value) returns a measure of all runs together. The methods that describe "a run" return the median run's.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Runs {
    pub(crate) values: Vec<String>,
    pub(crate) duration: Duration,
    /// The length of the longest run, if its start-up has made it longer than `duration`.
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "Option::is_none"))]
    pub(super) longest: Option<Duration>,
    pub(crate) window: Option<Duration>,
    #[cfg_attr(feature = "data", serde(default, skip_serializing_if = "std::ops::Not::not"))]
    pub(crate) is_window_widened: bool,
    count: u64,
    #[cfg_attr(feature = "data", serde(default))]
    pub(crate) pooled: Pooled,
    /// Only [unpooled runs](super::unpooled) fill this and the next two. A window has a value per run.
    /// Saved sweeps have the three as separate keys, and binary formats cannot flatten a struct.
    pub(super) windows: [Map<u64, Counts>; 3],
    #[cfg_attr(feature = "data", serde(default))]
    pub(super) more_windows: [Map<u64, Counts>; 6],
    #[cfg_attr(feature = "data", serde(default))]
    pub(super) spread: Spread,
    /// The number of operations of all runs.
    pub(super) operations: u64,
    latencies: Counts,
    /// This and the following fields have a value per run.
    percentiles: [Counts; 3],
    pub(super) load: Counts,
    pub(super) throughput: Counts,
    /// See [`ok_in_time_share`](Self::ok_in_time_share).
    pub(crate) availability: Counts,
    /// Availability during the first partition, for the clients of its smaller and of its larger side.
    sides: [Counts; 2],
    pub(super) stale: Counts,
    gauges: Map<String, GaugeCounts>,
    /// The faults that occurred at the same time in every run.
    #[cfg_attr(feature = "data", serde(default, deserialize_with = "crate::stored::bands::deserialize"))]
    bands: Option<Vec<Band>>,
    deadlines: Option<Deadlines>,
    #[cfg_attr(feature = "data", serde(skip))]
    pub(crate) shown: Presentation,
}

/// The input of figures besides the statistics. It is neither merged nor serialized.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Presentation {
    pub victims: Vec<(Time, String)>,
    pub counted: Vec<(String, u64)>,
    pub variables: Variables,
    pub theory: Theory,
    /// The varied keys whose value of zero stands for infinity, each with the words for that.
    pub unlimited: Map<String, String>,
    pub given_names: Vec<String>,
    pub words: Words,
    /// Whether the runs have a named duration in place of operations.
    pub is_duration: bool,
}

/// A gauge, summed over all nodes, in the median run.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct GaugeSummary {
    /// Its mean over the run.
    pub mean: Option<OverSeeds>,
    /// How long it was above zero.
    pub above_zero: Option<OverSeeds>,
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
pub(crate) struct Step {
    pub from: Time,
    pub to: Time,
    pub value: OverSeeds,
    /// The number of runs that have a value.
    pub seeds: u64,
}

impl Runs {
    /// Creates an empty summary for the setting with these `values` of the varied parameters. Each run lasts
    /// `duration`. Values over time are kept only if there is a `window`. More than a million windows are widened, and figures say so.
    ///
    /// # Panics
    /// If `window` is zero.
    pub fn new(values: &[String], duration: Duration, window: Option<Duration>) -> Runs {
        assert!(window.is_none_or(|window| !window.is_zero()), "the window of time is 0");
        let wider = window.and_then(|window| widened(window, duration));
        Runs {
            values: values.to_vec(),
            duration,
            window: wider.or(window),
            is_window_widened: wider.is_some(),
            ..Runs::default()
        }
    }

    /// Says whom the faults at these times hit, such as `leader`. Figures use these names for faults that hit different
    /// nodes in different runs. They are neither merged nor serialized.
    #[must_use]
    pub fn with_victims(mut self, victims: Vec<(Time, String)>) -> Runs {
        self.shown.victims = victims;
        self
    }

    /// Sets what all runs together have counted, for the figure `counted`. It is neither merged nor serialized.
    #[must_use]
    pub fn with_counted(mut self, counted: Vec<(String, u64)>) -> Runs {
        self.shown.counted = counted;
        self
    }

    /// Sets the words that the models of the sweep declare. They are neither merged nor serialized.
    pub fn set_words(&mut self, words: &Words) {
        self.shown.words = words.clone();
    }

    /// Fills an empty summary with a run that is measured until `end`.
    pub(super) fn set_run(
        &mut self,
        pooled: Pooled,
        end: Time,
        deadlines: Option<Deadlines>,
        bands: &[Band],
    ) {
        self.count = 1;
        self.operations = pooled.all.whole.invoked;
        self.latencies.add_sorted(pooled.all.whole.latencies.counts());
        self.pooled = pooled;
        self.longest = Some(end - Time::ZERO).filter(|length| *length > self.duration);
        self.deadlines = deadlines;
        self.add_bands(bands);
    }

    pub(super) fn add_gauge(&mut self, name: &str, total: &Total) {
        let counts = self.gauges.entry(name.to_string()).or_default();
        for level in total.whole.levels() {
            counts.mean.add(billionths(level.mean));
            counts.above_zero.add(nanoseconds_of(level.above_zero));
        }
        for (index, level) in (0..).zip(total.windows.levels()) {
            counts.windows.entry(index).or_default().add(rounded(billionths(level.mean)));
        }
    }

    /// Adds the values of its only run to those from which the median run is chosen.
    pub(super) fn add_to_medians(
        &mut self,
        percentiles: [Option<u64>; 3],
        overall: Outcomes,
        sides: &[Side],
    ) {
        for (counts, latency) in self.percentiles.iter_mut().zip(percentiles) {
            latency.into_iter().for_each(|latency| counts.add(latency));
        }

        for (counts, measure) in [
            (&mut self.load, Measure::Load),
            (&mut self.throughput, Measure::Throughput),
            (&mut self.stale, Measure::StaleReads),
        ] {
            self.pooled.value(&measure, false).into_iter().for_each(|value| counts.add(value.billionths));
        }
        overall.availability().into_iter().for_each(|share| self.availability.add(billionths(share)));
        for (counts, side) in self.sides.iter_mut().zip(sides) {
            side.outcomes.availability().into_iter().for_each(|share| counts.add(billionths(share)));
        }
    }

    /// Adds the runs of another summary of the same setting. Values over time remain only if all runs have the same window.
    pub fn merge(&mut self, others: &Runs) {
        self.merge_window(others);
        self.count += others.count;
        self.longest = self.longest.max(others.longest);
        self.deadlines = self.deadlines.into_iter().chain(others.deadlines).reduce(Deadlines::join);
        self.operations += others.operations;
        self.latencies.merge(&others.latencies);
        self.pooled.merge(&others.pooled);
        self.merge_unpooled(others);
        self.load.merge(&others.load);
        self.throughput.merge(&others.throughput);
        self.availability.merge(&others.availability);
        self.sides.iter_mut().zip(&others.sides).for_each(|(counts, others)| counts.merge(others));
        self.stale.merge(&others.stale);
        for (counts, others) in self.percentiles.iter_mut().zip(&others.percentiles) {
            counts.merge(others);
        }
        for (name, others) in &others.gauges {
            let levels = self.gauges.entry(name.clone()).or_default();
            levels.mean.merge(&others.mean);
            levels.above_zero.merge(&others.above_zero);
            merge_windows(&mut levels.windows, &others.windows);
        }
        if let Some(others) = &others.bands {
            self.add_bands(others);
        }
    }

    /// Saved runs keep their own window. Windows of different widths cannot be added.
    fn merge_window(&mut self, others: &Runs) {
        if self.window.is_none() || others.count == 0 {
            return;
        }
        if self.window == others.window {
            // A run that was measured for this summary does not know that its window is widened.
            self.is_window_widened |= others.is_window_widened;
        } else if self.count == 0 {
            self.window = others.window;
            self.is_window_widened = others.is_window_widened;
        } else {
            self.window = None;
        }
    }

    /// Returns the deadlines by which availability is measured, or `None` without operations.
    pub fn deadlines(&self) -> Option<Deadlines> {
        self.deadlines
    }

    fn add_bands(&mut self, others: &[Band]) {
        let mut bands =
            self.bands.as_ref().map_or_else(|| others.to_vec(), |bands| Band::shared(bands, others));
        bands.cold_sort();
        bands.dedup();
        self.bands = Some(bands);
    }

    /// Returns the number of runs.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns a percentile of the latencies of all runs together, rounded to four digits. `rank` is from 0 to 1.
    /// [`value`](Self::value) also says whether it is a [timeout](OverSeeds::is_over).
    pub fn latency(&self, rank: f64) -> Option<Duration> {
        let value = self.value(&Measure::Percentile(100.0 * rank))?;
        Some(Duration::from_nanos(value.billionths))
    }

    /// Returns the number of operations of all runs, whatever their outcome.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Returns the latencies of all successful operations in nanoseconds, rounded to four digits.
    pub(crate) fn latencies(&self) -> &Counts {
        &self.latencies
    }

    /// Returns the 50th, 90th and 99th percentile of the latencies of a run.
    pub fn percentiles(&self) -> [Option<OverSeeds>; 3] {
        let timeout = self.pooled.all.whole.latencies.shortest_timeout();
        let is_over = |value: u64| timeout.is_some_and(|timeout| rounded(value) >= timeout);
        let median = |counts: &Counts| {
            let OverSeeds { billionths, band, .. } = counts.over_seeds()?;
            let band = band.map(|(low, high)| (low, if is_over(high) { OverSeeds::OPEN } else { high }));
            Some(OverSeeds { billionths, band, bound: Bound::of_timeout(is_over(billionths)) })
        };
        self.percentiles.each_ref().map(median)
    }

    /// Returns the fraction of the operations of a run that succeeded within their deadline. Open ones do not count.
    ///
    /// Unlike [`Measure::Availability`], it misses the outages of closed-loop clients.
    pub fn ok_in_time_share(&self) -> Option<OverSeeds> {
        self.availability.over_seeds()
    }

    /// Returns the fraction of operations that succeeded in a run's first partition, for the clients of its smaller and of
    /// its larger side, or `None` unless every run has the same partition.
    pub fn sides(&self) -> [Option<OverSeeds>; 2] {
        if self.has_same_partition() { self.sides.each_ref().map(Counts::over_seeds) } else { [None; 2] }
    }

    fn has_same_partition(&self) -> bool {
        let partition = BandKind::Fault(FaultKind::Partition);
        self.bands().iter().any(|band| band.kind == partition && band.target != BandTarget::Unspecified)
    }

    /// Returns whether the model has this gauge, but no run has set it.
    fn is_unset(&self, gauge: &String) -> bool {
        self.pooled.method.anomaly_gauges.contains(gauge) && !self.gauges.contains_key(gauge)
    }

    pub(crate) fn has_random_faults(&self) -> bool {
        let are_still_to_come = self.pooled.faults == 0 && self.pooled.has_unscheduled_faults;
        are_still_to_come || self.pooled.faults > self.count * self.bands().len() as u64
    }

    /// Returns the share of the reads of a run that were stale, or `None` if no run had reads.
    pub fn stale(&self) -> Option<OverSeeds> {
        self.stale.over_seeds()
    }

    /// Returns the name and the summary of each gauge.
    pub fn gauges(&self) -> impl Iterator<Item = (&str, GaugeSummary)> + '_ {
        self.gauges.iter().map(|(name, GaugeCounts { mean, above_zero, .. })| {
            (name.as_str(), GaugeSummary { mean: mean.over_seeds(), above_zero: above_zero.over_seeds() })
        })
    }

    /// Returns the faults that occurred at the same time in every run, in the order of their start.
    pub fn bands(&self) -> &[Band] {
        self.bands.as_deref().unwrap_or_default()
    }

    /// Returns a measure of all runs together, as tables and figures show it.
    pub fn value(&self, measure: &Measure) -> Option<OverSeeds> {
        Some(self.bounded(self.estimate(measure)?, measure, &self.pooled.trends[0]))
    }

    /// Like [`value`](Self::value), as if the runs had settled.
    fn estimate(&self, measure: &Measure) -> Option<OverSeeds> {
        match measure {
            Measure::Gauge(name) if self.is_unset(name) => Some(ZERO),
            Measure::Gauge(name) => Ratio::mean_of(&self.gauges.get(name)?.mean, self.count).mean(),
            Measure::Count(name) => {
                let (_, total) = self.shown.counted.iter().find(|(other, _)| other == name)?;
                Some(OverSeeds::new(total.saturating_mul(1_000_000_000), None))
            }
            Measure::SmallerSide | Measure::LargerSide if !self.has_same_partition() => None,
            _ if self.is_unpooled() => self.unpooled_value(measure),
            _ => Some(self.with_open_band(measure, self.pooled.value(measure, self.has_random_faults())?)),
        }
    }

    /// Opens the band of a value that too few of the runs have. Without one, it would look exact beside the others.
    fn with_open_band(&self, measure: &Measure, value: OverSeeds) -> OverSeeds {
        let high = if measure.quantity() == "fraction" { billionths(1.0) } else { OverSeeds::OPEN };
        let needs_band = self.count >= BAND_FROM && *measure != Measure::LongestOutage;
        OverSeeds { band: value.band.or(needs_band.then_some((0, high))), ..value }
    }

    /// Like [`value`](Self::value), for the messages of a queue from their publication to their processing.
    pub fn value_of_processing(&self, measure: &Measure) -> Option<OverSeeds> {
        self.value_of(PROCESSING, measure)
    }

    /// Like [`value`](Self::value), with a [named duration](crate::process::Context::start_duration) in the place of the latency.
    pub fn value_of(&self, duration: &str, measure: &Measure) -> Option<OverSeeds> {
        if self.pooled.method.ends_at_processing && duration == PROCESSING {
            return self.value(measure);
        }
        let pool = self.pooled.durations().get(duration).filter(|_| !self.is_unpooled())?;
        let value = pool.value(measure, self.has_random_faults().then_some(self.pooled.faults))?;
        Some(self.bounded(value, measure, &self.pooled.trend_of(duration, pool)))
    }

    /// Returns the names of the durations that the runs have reported, sorted. Queues have `processing`.
    pub fn durations(&self) -> Vec<&str> {
        let mut names = self.pooled.durations().names();
        if self.pooled.method.ends_at_processing {
            names.push(PROCESSING);
            names.cold_sort();
        }
        names
    }

    /// Returns whether some clients wait for their operations, so that availability is a fraction of time.
    pub fn has_closed_loops(&self) -> bool {
        self.pooled.all.whole.closed_loops > 0
    }

    /// Returns whether so many operations were unfinished after the drain that latencies are lower bounds.
    pub fn is_lower_bound(&self) -> bool {
        self.pooled.all.is_lower_bound()
    }

    /// Returns whether the operations of a queue are measured until they are processed.
    pub fn ends_at_processing(&self) -> bool {
        self.pooled.method.ends_at_processing
    }

    /// Returns what latency measures, such as `request to response`, unless that was not saved.
    pub fn latency_label(&self) -> Option<&str> {
        Some(self.pooled.method.latency.as_str()).filter(|label| self.pooled.runs > 0 && !label.is_empty())
    }

    /// Returns a summary for each group of operations, with its name as the last value. Returns `None` if there are too many.
    pub(crate) fn groups(&self, grouping: Grouping) -> Option<Vec<Runs>> {
        Some(self.pooled.divide(grouping)?.iter().map(|group| self.of_group(group)).collect())
    }

    fn of_group(&self, group: &Group) -> Runs {
        let pooled = self.pooled.of_group(group);
        let is_duration = group.stage() == Some(Stage::NamedDuration);
        let of_durations = Deadlines::only(pooled.method.deadline_of_durations.unwrap_or(Duration::MAX));

        let mut shown = Presentation { counted: Vec::new(), is_duration, ..self.shown.clone() };
        if !group.has_all_operations {
            shown.theory = shown.theory.of(group.name);
        }
        Runs {
            values: [&self.values[..], &[group.name.to_string()]].concat(),
            operations: pooled.all.whole.invoked,
            pooled,
            count: self.count,
            longest: self.longest,
            bands: self.bands.clone(),
            deadlines: if is_duration { Some(of_durations) } else { self.deadlines },
            shown,
            is_window_widened: self.is_window_widened,
            ..Runs::new(&[], self.duration, self.window)
        }
    }

    /// Returns whether any operation has an outcome or is overdue.
    pub(crate) fn has_outcomes(&self) -> bool {
        self.availability.over_seeds().or_else(|| self.value(&Measure::OperationsServed)).is_some()
    }

    /// Explains why no operation has a latency.
    pub(crate) fn why_no_latency(&self) -> &'static str {
        if self.has_outcomes() { "nothing succeeded" } else { "nothing finished" }
    }

    /// Returns the length of the longest run, with its start-up.
    pub(crate) fn length(&self) -> Duration {
        self.longest.unwrap_or(self.duration)
    }

    /// Returns the values of the varied parameters as the first cells of a CSV row.
    pub(crate) fn csv_values(&self) -> String {
        self.values.iter().map(|value| csv_cell(value) + ",").collect()
    }

    /// Returns the measure in each window in which some run has a value.
    pub(crate) fn by_window(&self, measure: &Measure) -> Vec<Step> {
        let Some(mut window) = self.window else { return Vec::new() };
        let mut values: Vec<(u64, OverSeeds, u64)> = Vec::new();
        if let Measure::Gauge(name) = measure {
            window = gauge_window(self.window, self.duration);
            if self.is_unset(name) {
                let windows = time_windows(window, Time::ZERO + self.duration);
                values.extend((0..).zip(windows).map(|(index, _)| (index, ZERO, self.count)));
            }
            for (index, means) in self.gauges.get(name).into_iter().flat_map(|gauge| &gauge.windows) {
                values
                    .extend(Ratio::mean_of(means, self.count).mean().map(|mean| (*index, mean, self.count)));
            }
        } else if self.is_unpooled() {
            values = self.unpooled_windows(measure);
        } else if let Some((pool, measure)) = self.pooled.source(measure).filter(|_| self.operations > 0) {
            // Within one window, a run meets a random fault or it does not.
            values = pool.by_window(measure, self.has_random_faults().then_some(self.count));
            values.iter_mut().for_each(|(_, value, _)| *value = self.with_open_band(measure, *value));
        }

        let step = |(index, value, seeds): (u64, OverSeeds, u64)| {
            let from = Time::from_nanoseconds(index * nanoseconds_of(window));
            let to = (from + window).min(Time::ZERO + self.length()).max(from);
            Step { from, to, value, seeds }
        };
        values.into_iter().map(step).collect()
    }
}

/// Returns the window for gauges, which have a value in every window: large enough that there are no more windows
/// than pixels. Zero if there is no window.
pub(super) fn gauge_window(window: Option<Duration>, duration: Duration) -> Duration {
    window.map_or(Duration::ZERO, |window| window.max(duration / 1_000))
}

/// Adds the values of each window of time.
pub(super) fn merge_windows(windows: &mut Map<u64, Counts>, others: &Map<u64, Counts>) {
    others.iter().for_each(|(index, counts)| windows.entry(*index).or_default().merge(counts));
}
