//! The runs of a page with a slider. All are made in advance, so that moving the slider needs no simulator.

use super::excerpts;
use super::operations::QUEUED;
use crate::varied::vary;
use anyhow::Result;
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures::Basis;
use netsplit::internal::units::TimeUnit;
use netsplit::internal::viewer;
use netsplit::internal::viewer::{Excerpts, Reading, Stop};
use netsplit::observe::metrics::Metrics;
use netsplit::plot::{Measure, Runs};
use netsplit::simulation::page::{Recording, Run};
use netsplit::simulation::time::{Time, parse_span};
use netsplit_scenario::internal::did_you_mean::unknown;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::slider::SliderEntry;
use netsplit_scenario::internal::page::{add_verdicts, run};
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use std::ops::RangeInclusive;
use std::time::Duration;

/// Returns the runner of a page's scenario with these settings.
pub(crate) type RunnerWith<'a> = &'a dyn Fn(&[String]) -> Result<Runner>;

const STOPS: RangeInclusive<usize> = 2..=30;

/// A page has about so many messages, and so only the beginnings of long runs. Their points measure the whole runs.
const MAX_MESSAGES: u64 = 10_000;

/// A value of the slider, with its whole run.
struct Measured {
    value: String,
    runner: Runner,
    finished: Finished,
}

/// The curves of a slider.
struct Curves<'e> {
    measures: Vec<Measure>,
    /// The named duration that they measure.
    of: Option<&'e str>,
    y_label: Option<&'e str>,
    basis: Basis,
}

/// A slider whose keys are valid.
pub(crate) struct Slider<'s> {
    scenario: &'s Scenario,
    entry: &'s SliderEntry,
    key: String,
    runners: Vec<(String, Runner)>,
    measures: Vec<Measure>,
}

impl<'s> Slider<'s> {
    /// Checks the slider of a scenario, if it has one. Runs nothing.
    pub(crate) fn of(scenario: &'s Scenario, runner_with: RunnerWith<'_>) -> Result<Option<Self>> {
        let Some(entry) = &scenario.content.slider else { return Ok(None) };
        let error = |problem: String| scenario.error(entry.vary.span(), format!("slider: {problem}"));
        let key = vary(entry.vary.get_ref()).map_err(error)?;
        let values = scenario.choice(&key.name).filter(|_| key.values.is_empty()).unwrap_or(&key.values);
        if !STOPS.contains(&values.len()) {
            let (min, max) = STOPS.into_inner();
            return Err(error(format!(
                "expected a key with {min} to {max} values, such as \"acceptors=1..7\""
            )));
        }
        let measures = measures(entry).map_err(error)?;

        let mut runners = Vec::new();
        for value in values {
            let runner = runner_with(&[format!("{}={value}", key.name)]);
            let runner = runner.map_err(|problem| error(format!("{problem:#}").replace("--set ", "")))?;
            let is_name = scenario.choice(&key.name).is_some_and(|sets| sets.contains(value));
            let label = match value.parse() {
                Ok(toml::Value::String(text)) if !is_name => text,
                _ => value.clone(),
            };
            runners.push((label, runner));
        }
        Ok(Some(Slider { scenario, entry, key: key.name, runners, measures }))
    }

    /// Returns a run for each value.
    pub(super) fn runs(self) -> Result<Vec<Run>> {
        let Slider { scenario, entry, key, runners, measures } = self;
        let mut all = Vec::new();
        for (value, runner) in runners {
            let observe = Observe { drain: true, ..Observe::STORY };
            let finished = runner.run(&Trial::of(runner.scenario.content.seed), &observe)?;
            all.push(Measured { value, runner, finished });
        }

        let runs = Vec::from_iter(all.iter().map(pooled));

        // As in a sweep, the latency of a queue is the time to processing.
        let is_queue = measures[0].quantity() == "latency" && runs[0].durations().contains(&QUEUED);
        let of = entry.of.as_deref().or(is_queue.then_some(QUEUED));
        let curves = Curves { measures, of, y_label: entry.y_label.as_deref(), basis: Basis::of(&runs) };
        let values =
            runs.iter().flat_map(|runs| curves.measures.iter().filter_map(|it| curves.value(runs, it)));
        let (unit, size) = unit(&curves.measures[0], values.max().unwrap_or(0));

        let stop = |((measured, runs), x): ((&Measured, &Runs), f64)| Stop {
            x_label: entry.x_label.clone().unwrap_or(key.replace('_', " ")),
            y_label: curves.axis(),
            unit: unit.clone(),
            value: measured.value.clone(),
            x,
            readings: curves.readings(measured, runs, size),
        };
        let stops = Vec::from_iter(all.iter().zip(&runs).zip(positions(&all)).map(stop));
        if stops.iter().flat_map(|stop| &stop.readings).all(|reading| reading.y.is_none()) {
            return Err(scenario.error(entry.vary.span(), format!("slider: {}", why_empty(&all, entry))));
        }

        // All runs show the same time, so that they move at the same pace.
        let busiest = all.iter().map(|it| messages(&it.finished.metrics)).max().unwrap_or_default();
        let room = MAX_MESSAGES / all.len() as u64;
        let fraction = (busiest > room).then(|| room as f64 / busiest as f64);
        all.iter().zip(stops).map(|(measured, stop)| recorded(measured, stop, fraction)).collect()
    }
}

/// Counts the messages between nodes, and a request and an answer for each operation.
fn messages(metrics: &Metrics) -> u64 {
    metrics.sent() + 2 * metrics.operations().len() as u64
}

fn measures(entry: &SliderEntry) -> Result<Vec<Measure>, String> {
    let named = |name: &String| Measure::named(name).map_err(|problem| format!("y is \"{name}\": {problem}"));
    let measures: Vec<Measure> = entry.y.iter().map(named).collect::<Result<_, _>>()?;
    match &measures[..] {
        [] => Ok(vec![Measure::Mean]),
        [first, others @ ..] if others.iter().all(|other| unit(other, 0) == unit(first, 0)) => Ok(measures),
        _ => Err("the measures of y have different units; keep those of one".to_string()),
    }
}

/// Returns the unit for the values of a measure up to `max`, and its size. Both numbers are billionths.
fn unit(measure: &Measure, max: u64) -> (String, f64) {
    match measure.quantity() {
        "latency" | "downtime" => {
            let unit = TimeUnit::of_duration(max as f64 / 1e9);
            (unit.symbol.to_string(), 1e9 * unit.seconds)
        }
        "rate" | "conflicts" => {
            let unit = TimeUnit::of_rate(max as f64 / 1e9);
            (format!("per {}", unit.name), 1e9 / unit.seconds)
        }
        "fraction" => ("%".to_string(), 1e7),
        _ => (String::new(), 1e9),
    }
}

/// Returns the places of the values on the axis: their amounts if these are ascending numbers or durations, and else equal steps.
fn positions(all: &[Measured]) -> Vec<f64> {
    let amount = |it: &Measured| {
        let number = it.value.trim_end_matches('%').parse().ok().filter(|it: &f64| it.is_finite());
        number.or_else(|| Some(parse_span(&it.value).ok()?.as_secs_f64()))
    };
    let amounts: Option<Vec<f64>> = all.iter().map(amount).collect();
    let ascending = amounts.filter(|amounts| amounts.is_sorted_by(|a, b| a < b));
    ascending.unwrap_or_else(|| (0..all.len()).map(|place| place as f64).collect())
}

fn pooled(Measured { runner, finished, .. }: &Measured) -> Runs {
    let counts = finished.counts.iter().map(|(name, count)| (name.to_string(), *count));
    let mut runs = Runs::new(&[], finished.end - Time::ZERO, None);
    match runner.scenario.shown_types() {
        [] => runs.add(&finished.metrics, None),
        types => runs.add(&finished.metrics.of_types(types), None),
    }
    runs.with_counted(counts.collect())
}

impl Curves<'_> {
    /// Returns the name of the duration that is measured.
    fn duration(&self) -> &str {
        self.of.map_or("latency", |name| if name == QUEUED { "time to processing" } else { name })
    }

    /// Returns the label of the axis, which states the deadline of an availability.
    fn axis(&self) -> String {
        let served = Vec::from_iter(self.measures.iter().filter(|it| it.is_availability()).cloned());
        if served.is_empty() {
            return self.quantity();
        }
        format!("{}: {}", self.quantity(), self.basis.label(&served))
    }

    fn quantity(&self) -> String {
        match (self.y_label, &self.measures[..]) {
            (Some(label), _) => label.to_string(),
            (None, [only]) => self.label(only),
            (None, all) if all[0].quantity() == "latency" => self.duration().to_string(),
            (None, all) => all[0].quantity().to_string(),
        }
    }

    fn label(&self, measure: &Measure) -> String {
        match (self.y_label, measure) {
            (Some(label), _) if self.measures.len() == 1 => label.to_string(),
            (_, Measure::Mean | Measure::Percentile(_)) => format!("{measure} {}", self.duration()),
            _ => measure.label(),
        }
    }

    /// Returns a measure in billionths. A percentile that timed out has no value.
    fn value(&self, runs: &Runs, measure: &Measure) -> Option<u64> {
        let value = self.of.map_or_else(|| runs.value(measure), |name| runs.value_of(name, measure));
        Some((value.filter(|it| !it.is_over())?.value() * 1e9).round() as u64)
    }

    /// Returns the values of a run, in a unit of `size` billionths.
    fn readings(&self, measured: &Measured, runs: &Runs, size: f64) -> Vec<Reading> {
        let predictions = measured.runner.model.theory(&measured.runner.scenario);
        let reading = |measure: &Measure| {
            let theory = predictions
                .iter()
                .find(|it| it.measure == measure.to_string() && it.of.as_deref() == self.of);
            Reading {
                label: self.label(measure),
                y: self.value(runs, measure).map(|value| value as f64 / size),
                theory: theory.map(|theory| theory.value * 1e9 / size).filter(|theory| theory.is_finite()),
            }
        };
        self.measures.iter().map(reading).collect()
    }
}

fn why_empty(all: &[Measured], entry: &SliderEntry) -> String {
    let runs = pooled(&all[0]);
    match &entry.of {
        Some(name) if !runs.durations().contains(&name.as_str()) => {
            unknown("duration", name, &runs.durations())
        }
        _ => "no run has a value for y; choose another measure, or a longer duration".to_string(),
    }
}

/// Repeats a run with a recording, or only a `fraction` of it.
fn recorded(
    Measured { value, runner, finished }: &Measured,
    stop: Stop,
    fraction: Option<f64>,
) -> Result<Run> {
    let seed = runner.scenario.content.seed;
    let limit =
        fraction.map_or(Time::MAX, |fraction| Time::ZERO + (finished.end - Time::ZERO).mul_f64(fraction));
    let observe = if fraction.is_some() { Observe::OVERVIEW } else { Observe::PAGE };
    let mut recording = runner.run(&Trial { limit, ..Trial::of(seed) }, &observe)?.recording;
    let is_short = fraction.is_none() && viewer::is_short(&recording);
    if viewer::has_station(&recording) && !is_short {
        recording = after_warm_up(runner, finished, limit - Time::ZERO).unwrap_or(recording);
    }

    if is_short {
        viewer::add_sketch(&mut recording);
    }

    // Beside the beginning of a run, its outcome would seem to contradict the picture.
    let is_told = fraction.is_none() || finished.violated().is_some();
    let annotations = viewer::annotations(&mut recording);
    annotations.outcome = if is_told { finished.outcome.clone() } else { Vec::new() };
    annotations.outcome_at = finished.end;
    annotations.stop = Some(stop);

    add_verdicts(&mut recording, finished);
    Ok(Run { recording, ..run(value, &finished.case(seed), finished) })
}

/// Records a station from the end of the warm-up, if there is one. A queue that begins empty would not look like its point.
fn after_warm_up(runner: &Runner, finished: &Finished, length: Duration) -> Option<Recording> {
    let content = &runner.scenario.content;
    if content.warm_up.is_zero() {
        return None;
    }

    let start = Time::ZERO + content.warm_up;
    let end = start + length.min(finished.end.since(start));
    let observer = Excerpts::of_station(start..end);
    let mut recording = excerpts::record(runner, content.seed, end, observer, 1).pop()??;
    recording.set_metrics(finished.metrics.clone());
    Some(recording)
}
