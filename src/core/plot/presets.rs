//! The built-in figures, and the defaults that complete a description.

use super::description::Plot;
use super::drawing::PlotError;
use super::values::{Kind, Names, expected_measure};
use crate::measure::grouping::{Grouping, LATENCY, STAGES};
use crate::measure::quantity::Measure;

/// The name and the description of each preset. Those of [`NAMES`] come first.
pub(super) const PRESETS: [(&str, &str); 16] = [
    ("latency-cdf", "kind=cdf"),
    ("latency-over-time", "x=time, y=latency"),
    ("availability", "x=time, y=availability"),
    ("throughput", "x=time, y=throughput"),
    ("gauges-over-time", "x=time, y=gauges"),
    ("gauge-against-gauge", "x=gauges, y=gauges, kind=points"),
    ("counted", "y=counts, kind=bars"),
    ("latency-against-load", "x=load, y=[p50, p90, p99], kind=line"),
    ("throughput-against-load", "x=load, y=throughput, kind=line, reference=offered load: x"),
    ("throughput-against-parameter", "y=throughput, kind=line"),
    ("availability-against-staleness", "x=stale-reads, y=availability, kind=points"),
    ("availability-against-latency", "x=p99, y=availability, kind=points"),
    ("heat-map-availability", "y=availability, kind=heat-map"),
    ("heat-map-latency", "y=p99, kind=heat-map"),
    ("heat-map-staleness", "y=stale-reads, kind=heat-map"),
    ("stale-reads-over-time", "x=time, y=stale-reads"),
];

/// The usual presets for a single run.
pub const NAMES: [&str; 5] = [PRESETS[0].0, PRESETS[1].0, PRESETS[2].0, PRESETS[3].0, PRESETS[4].0];

/// A description with everything that chooses its data.
pub(super) struct Complete {
    pub plot: Plot,
    pub name: String,
    pub kind: Kind,
    pub x: Measure,
    pub y: Vec<Measure>,
    /// The place of the varied key that changes along a line.
    pub along: Option<usize>,
    /// The groups that `x` or `lines` names. They are like a further varied key, after the others.
    pub grouping: Option<Grouping>,
    /// The words for the durations that it shows, unless these are "latency". They depend on the runs.
    pub noun: Option<String>,
}

impl Complete {
    /// Returns the name of the duration that it shows, unless that is a stage of the clients' operations.
    pub(super) fn duration(&self) -> Option<&str> {
        self.plot.of.as_deref().filter(|of| *of != LATENCY && !STAGES.contains(of))
    }

    /// Returns how it divides the operations, and the groups that it shows unless it shows all.
    pub(super) fn groups(&self) -> Option<(Grouping, Option<Names>)> {
        match (self.grouping, &self.plot.of) {
            (Some(grouping), _) => Some((grouping, self.plot.only.clone())),
            (None, Some(stage)) => Some((Grouping::Stage, Some(Names(vec![stage.clone()])))),
            (None, None) => None,
        }
    }

    pub(super) fn is_over_time(&self) -> bool {
        self.kind == Kind::Line && self.x == Measure::Time
    }
}

/// Returns the groups that a description names. A varied key hides groups of the same name.
fn grouping(plot: &Plot, keys: &[(&str, bool)]) -> Result<Option<Grouping>, PlotError> {
    let names = [plot.x.as_ref().map(Measure::to_string), plot.lines.clone()];
    let is_named =
        |name: &str| names.iter().flatten().any(|it| it == name) && keys.iter().all(|key| key.0 != name);
    let named = Vec::from_iter(Grouping::ALL.into_iter().filter(|it| is_named(it.name())));
    let is_undivided = |it: &&Measure| {
        matches!(it.quantity(), "cost" | "gauge" | "count")
            || matches!(it, Measure::SmallerSide | Measure::LargerSide)
    };
    Err(PlotError::Invalid(match (&named[..], plot.y.iter().flatten().chain(&plot.x).find(is_undivided)) {
        ([], _) if plot.only.is_some() => {
            "only needs region, side, operation or stage as x or lines".to_string()
        }
        ([one, ..], _) if plot.of.is_some() => {
            format!("`of` cannot be combined with {} as x or lines", one.name())
        }
        ([one], Some(measure)) => format!("{measure} has no value for each {}", one.name()),
        ([one, other], _) => format!("a figure cannot divide by both {} and {}", one.name(), other.name()),
        _ => return Ok(named.first().copied()),
    }))
}

/// Returns the one of `keys` that a name stands for. `delay` is short for `network.delay`, and `replicas` for `parameters.replicas`.
pub fn varied_key<'k>(name: &str, keys: &[&'k str]) -> Option<&'k str> {
    fn short(key: &str) -> &str {
        match key {
            "network.delay" => "delay",
            "network.loss_probability" => "loss",
            _ => key.strip_prefix("parameters.").unwrap_or(key),
        }
    }
    let exact = keys.iter().find(|key| **key == name);
    exact.or(keys.iter().find(|key| short(key) == short(name))).copied()
}

/// Completes a description for a sweep over `keys`, each with whether its values are numbers.
pub(super) fn complete(plot: &Plot, keys: &[(&str, bool)]) -> Result<Complete, PlotError> {
    let invalid = |why: String| Err(PlotError::Invalid(why));
    let mut plot = plot.clone();
    // A varied key hides a measure of the same name.
    let names = Vec::from_iter(keys.iter().map(|(name, _)| *name));
    plot.x = plot.x.map(|x| varied_key(&x.to_string(), &names).map_or(x, Measure::from));
    plot.lines = plot.lines.map(|lines| varied_key(&lines, &names).map_or(lines, String::from));
    let preset = PRESETS.iter().find(|(name, _)| Some(*name) == plot.preset.as_deref());
    if let Some((_, description)) = preset {
        plot = plot.or(&description.parse()?);
    } else if let Some(name) = plot.preset {
        return Err(PlotError::UnknownName { name, known: PRESETS.map(|(name, _)| name).into() });
    }
    let is_cdf = plot.kind == Some(Kind::Cdf);
    let y = match plot.y.clone().unwrap_or_default() {
        y if is_cdf && plot.x.is_none() && y == [Measure::Recovery] => y,
        y if is_cdf && (plot.x.is_some() || y.iter().any(|y| *y != Measure::Latency)) => {
            return invalid("kind=cdf shows all latencies; leave out x and y, or set y=recovery".into());
        }
        _ if is_cdf => vec![Measure::Latency],
        y if y.is_empty() => return invalid(format!("y is missing: {}", expected_measure())),
        y => y,
    };
    // No number of runs gives a maximum an upper bound.
    if y == [Measure::MAX] {
        plot.bands.get_or_insert(false);
    }
    let first = keys.first().map_or(Measure::Time, |(key, _)| (*key).into());
    let x = plot.x.clone().unwrap_or(first);
    let grouping = grouping(&plot, keys)?;
    let keys = &Vec::from_iter(keys.iter().copied().chain(grouping.map(|it| (it.name(), false))))[..];
    let place = |name: &str| keys.iter().position(|(key, _)| *key == name);
    let is_unknown = |it: &&Measure| matches!(it, Measure::Percentile(rank) if !(0.0..=100.0).contains(rank));
    if let Some(wrong) = y.iter().find(|y| y.quantity().is_empty()).or(y.iter().chain([&x]).find(is_unknown))
    {
        return invalid(format!("unknown measure `{wrong}`: {}", expected_measure()));
    }
    if let Some(other) = y.iter().find(|other| other.quantity() != y[0].quantity()) {
        return invalid(format!("{} and {other} cannot share an axis; draw two figures", y[0]));
    }
    if let Some(of) = plot.of.as_deref().filter(|of| *of != LATENCY && !STAGES.contains(of))
        && let Some(wrong) = y.iter().find(|y| !y.suits_durations())
    {
        return invalid(format!(
            "`{of}` has no {wrong}: expected mean, a percentile, availability, time-served, unanswered, longest-outage or recovery as y"
        ));
    }
    let x_key = if let Measure::Parameter(name) = &x { Some(name) } else { None };
    if let Some(name) = x_key.into_iter().chain(&plot.lines).find(|name| place(name).is_none()) {
        let varied: String = keys.iter().map(|(key, _)| format!(" {key}")).collect();
        let varied = if keys.is_empty() { " nothing" } else { &varied };
        return Err(PlotError::Unfit(format!(
            "`{name}` is no measure and no varied key; the sweep varies{varied}, and its groups are region, side, operation and stage; kind=cdf draws all percentiles"
        )));
    }
    let is_free = |(key, has_numbers): &(&str, bool)| *has_numbers && Some(*key) != plot.lines.as_deref();
    let along = x_key.map_or(keys.iter().position(is_free).filter(|_| x != Measure::Time), |key| place(key));
    let kind = plot.kind.unwrap_or(match along {
        Some(key) if !keys[key].1 => Kind::Bars,
        None if x != Measure::Time => Kind::Points,
        _ => Kind::Line,
    });
    let is_of_whole_run = matches!(y[0].quantity(), "count" | "cost" | "downtime" | "conflicts");
    let needs = match kind {
        _ if x_key.is_some() && x_key == plot.lines.as_ref() => "different keys as x and lines",
        Kind::HeatMap if keys.len() != 2 => "two varied keys",
        Kind::HeatMap | Kind::Points if y.len() > 1 => "a single measure as y",
        Kind::HeatMap | Kind::Bars if x_key.is_none() && plot.x.is_some() => "a varied key as x",
        Kind::Points if x.quantity().is_empty() => "a measure as x",
        Kind::Line if along.is_none() && x != Measure::Time => {
            "one varied key, whose values are numbers, durations or distributions"
        }
        Kind::Line if keys.is_empty() && plot.x.is_none() && preset.is_some() => "a varied key",
        Kind::Line if x == Measure::Time && is_of_whole_run => {
            "a varied key as x, or kind=bars, since this measure has one value for a whole run"
        }
        _ => "",
    };
    let y_names = Vec::from_iter(y.iter().map(Measure::short_label)).join("-");
    let name = plot.name.clone().or(plot.preset.clone()).unwrap_or_else(|| {
        let mut name = match (kind, &x) {
            (Kind::Cdf, _) => format!("{y_names}-cdf"),
            (Kind::HeatMap, _) => format!("heat-map-{y_names}"),
            (_, Measure::Time) => format!("{y_names}-over-time"),
            _ => format!("{y_names}-against-{x}"),
        };
        if let Some(of) = &plot.of {
            name = format!("{of}-{}", name.trim_start_matches("latency-"));
        }
        name.replace(|c: char| !c.is_alphanumeric(), "-")
    });
    match preset {
        _ if needs.is_empty() => Ok(Complete { plot, name, kind, x, y, along, grouping, noun: None }),
        Some((name, _)) => Err(PlotError::NotApplicable { name, needs }),
        None => Err(PlotError::Unfit(format!("the figure `{name}` needs {needs}"))),
    }
}
