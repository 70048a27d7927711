//! The figures that a sweep draws if none are asked for.

use super::data::{Key, SweepData};
use super::{completed, names};
use crate::measure::grouping::{Grouping, STAGES};
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::chart::capitalized;
use crate::plot::colour::COLOURS;
use crate::plot::description::Plot;
use crate::plot::presets::{Complete, NAMES};
use crate::plot::values::Kind;

/// A key sets the load if a part of its path is one of these.
const LOAD_KEYS: [&str; 11] = [
    "arrivals",
    "clients",
    "interval",
    "load",
    "producers",
    "publishers",
    "rate",
    "speed",
    "think_time",
    "utilization",
    "workers",
];

/// Returns whether the key with this name sets the load.
pub fn sets_load(key: &str) -> bool {
    key.to_lowercase().split('.').any(|part| LOAD_KEYS.contains(&part))
}

/// Returns the figures of latency and availability against the first key with numbers, or else the first of all. Queues have two latencies.
///
/// Figures that a scenario has `listed` take their place, unless all of them ignore a key with numbers.
pub fn against_key(keys: &[Key], listed: &[&Plot]) -> Vec<Plot> {
    let varied = || (0..keys.len()).filter(|place| keys[*place].values.len() > 1);
    let numeric = varied().find(|place| keys[*place].has_quantities());
    let Some(place) = numeric.or(varied().next().filter(|_| listed.is_empty())) else { return Vec::new() };
    let follows_key = |it: Complete| it.along.is_some() && !matches!(it.kind, Kind::Cdf | Kind::Points);
    if listed.iter().any(|plot| completed(plot, keys).is_ok_and(follows_key)) {
        return Vec::new();
    }

    let key = keys[place].name.as_str();
    let latency = if varied().count() > 1 { vec![Measure::P50] } else { vec![Measure::P50, Measure::P99] };
    let figure = |name: &str, y: Vec<Measure>| {
        let name = format!("{name}-against-{key}").replace(|c: char| !c.is_alphanumeric(), "-");
        Plot::new(key, y).name(name)
    };
    vec![
        figure("latency", latency.clone()),
        figure("confirmation", latency).of(STAGES[0]),
        figure("availability", vec![Measure::Availability]),
    ]
}

/// Returns the names of the presets that are useful for `sweep`.
pub fn suitable(sweep: &SweepData, varies_load: bool) -> Vec<&'static str> {
    let is_few = sweep.settings.len() <= COLOURS;
    let max_gauges = if sweep.keys.is_empty() { COLOURS } else { 2 };
    let has_rate = sweep.settings.iter().all(|runs| !runs.pooled.has_single_operations);
    let has_stale_reads = || {
        let mut steps = sweep.settings.iter().flat_map(|runs| runs.by_window(&Measure::StaleReads));
        steps.any(|step| step.value.billionths > 0)
    };
    let is_useful = |name: &&str| match *name {
        "gauges-over-time" => is_few && (1..=max_gauges).contains(&sweep.names("gauge").len()),
        "stale-reads-over-time" => is_few && has_stale_reads(),
        _ if NAMES.contains(name) => is_few,
        _ if name.ends_with("load") => sweep.keys.len() == 1 && varies_load && has_rate,
        _ if name.ends_with("staleness") => sweep.settings.iter().any(|runs| runs.stale().is_some()),
        _ => name.starts_with("heat-map"),
    };
    let fits = |name: &&str| super::check(&Plot::default().preset(*name), sweep.keys).is_ok();
    names().into_iter().filter(is_useful).filter(fits).collect()
}

impl SweepData<'_> {
    /// Returns a title that says what a figure shows of a system: `Raft: latency against loss`.
    pub fn title_of(&self, plot: &Plot, system: &str) -> Option<String> {
        let it = completed(plot, self.keys).ok()?;
        let name = |measure: &Measure| match measure {
            Measure::Parameter(key) => self.key_words(key),
            _ if measure.quantity() == "latency" => self.noun(&it).unwrap_or(Measure::Latency.label()),
            _ if it.duration().is_some() => self.noun(&it).unwrap_or_default(),
            _ if measure.is_availability() => Measure::Availability.label(),
            _ if measure.quantity() == "cost" => format!("{} per operation", measure.label()),
            _ => measure.label_in(self.words()),
        };
        let mut names = Vec::from_iter(it.y.iter().map(name));
        names.dedup();
        let subject = names.join(" and ");

        let mut title = match it.kind {
            Kind::Cdf => format!("distribution of the {subject}"),
            _ if it.is_over_time() => format!("{subject} over time"),
            _ if it.kind == Kind::HeatMap || it.x == Measure::Time => subject,
            Kind::Bars => format!("{subject} by {}", name(&it.x)),
            _ => format!("{subject} against {}", name(&it.x)),
        };
        if it.grouping == Some(Grouping::Side) && !it.is_over_time() {
            title += ", during the partition";
        }
        if !system.is_empty() {
            title = format!("{system}: {title}");
        }
        Some(capitalized(&title))
    }

    /// Returns whether every setting is a queue whose messages get processed.
    pub(super) fn is_queue(&self) -> bool {
        let is_processed = |runs: &Runs| runs.value_of_processing(&Measure::P50).is_some();
        self.settings.iter().all(|runs| runs.ends_at_processing() || is_processed(runs))
    }

    /// Returns a default figure if it suits the sweep. The latency of a queue ends at processing, also in runs that were
    /// measured until their confirmation.
    pub fn fitted(&self, plot: Plot) -> Option<Plot> {
        let Ok(it) = completed(&plot, self.keys) else { return Some(plot) };
        let is_latency = it.grouping.is_none() && it.y[0].quantity() == "latency";
        let is_against_key = plot.preset.is_none() && plot.y.is_some();

        if is_latency && self.is_queue() {
            return Some(plot.or(&Plot::default().of(STAGES[1])));
        }
        if plot.of.is_some() {
            return None;
        }

        // Most closed forms are about the mean.
        let has_theory = self.settings.iter().any(|runs| runs.shown.theory.value(&Measure::Mean).is_some());
        Some(if is_against_key && is_latency && has_theory { plot.y(Measure::Mean) } else { plot })
    }
}
