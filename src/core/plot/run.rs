//! The charts of a single run.

use super::basis::Basis;
use super::chart::{Chart, Mark, Panel, Point, Quantity, Series, steps};
use super::colour::{BLACK, BLUE, Colour, GREY, VERMILLION, line_colour};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::frame::draw;
use super::lines::{cdf, cumulative, each_named, gap, time_column, window_caption};
use super::presets::complete;
use super::values::Kind;
use super::varied::SweepData;
use crate::base::time::{Duration, Time, format_span, nanoseconds_of};
use crate::base::units::significant;
use crate::base::variables::Variables;
use crate::measure::of_sweep::RunsOfSweep;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::measure::windows::widened;
use crate::nodes::process::Outcome;
use crate::observe::metrics::{Limit, Metrics, Operation, percentile};
use crate::tables::csv::csv_cell;
use std::fmt::Write;

impl Plot {
    /// Returns whether the figure can show a single run: it is a CDF, or `x` is time.
    pub fn shows_a_run(&self) -> bool {
        complete(self, &[]).is_ok_and(|it| it.kind == Kind::Cdf || it.plot.x == Some(Measure::Time))
    }

    /// Draws a run that lasted `duration`, with the default `title`. Measures over time have a value for each `window`.
    /// More than a million windows are widened, and the figure says so.
    ///
    /// [`Metrics::of_types`] selects the operations, and [`Metrics::with_limit`] adds a line.
    ///
    /// # Errors
    /// If the description is invalid or needs a sweep, or if `window` is zero and the figure needs it.
    pub fn draw(
        &self,
        metrics: &Metrics,
        title: &str,
        duration: Duration,
        window: Duration,
    ) -> Result<Drawing, PlotError> {
        draw_with(self, metrics, title, duration, window, &Variables::default())
    }
}

/// Like [`draw`](Plot::draw), where references can use these variables.
pub fn draw_with(
    plot: &Plot,
    metrics: &Metrics,
    title: &str,
    duration: Duration,
    window: Duration,
    variables: &Variables,
) -> Result<Drawing, PlotError> {
    let it = complete(plot, &[])?;
    let is_divided = it.grouping.is_some() || it.plot.of.is_some();
    let name = &it.name;
    let kind = it.kind;
    let y = &it.y;

    let last = metrics.operations().last().map_or(Time::ZERO, |operation| operation.invoked);
    let end = last.max(Time::ZERO + duration);
    let windows = if is_divided && !window.is_zero() { Some(window) } else { None };
    let mut runs = Runs::new(&[], end - Time::ZERO, windows).with_variables(variables.clone());
    runs.add(metrics, None);
    runs.set_words(&metrics.words);
    let alone = SweepData { title, keys: &[], settings: vec![&runs] };

    let has_points = *y == [Measure::Latency] && kind != Kind::Cdf;
    let durations = match &it.plot.of {
        Some(of) if has_points => metrics.of_duration(of).map(|durations| (of, durations)),
        _ => None,
    };

    let mut chart = match (&y[..], &durations) {
        _ if !plot.shows_a_run() => {
            return Err(PlotError::Unfit(format!("the figure `{name}` needs a sweep, or x=time")));
        }
        (_, Some((of, durations))) => Chart { y: Quantity::latency(y, of), ..each_operation(durations, end) },
        _ if is_divided && window.is_zero() => return Err(PlotError::EmptyWindow),
        _ if is_divided || *y == [Measure::Recovery] => return alone.draw(plot),
        _ if kind == Kind::Cdf => distribution(metrics),
        ([Measure::Latency], _) => each_operation(metrics, end),
        ([Measure::Gauge(_) | Measure::Gauges, ..], _) => gauges(metrics, y, end)?,
        _ if window.is_zero() => return Err(PlotError::EmptyWindow),
        _ => by_window(metrics, y, end, window, alone.basis()),
    };
    chart = chart.or_empty(y, metrics.operations().iter().any(|operation| operation.responded.is_some()));
    if kind != Kind::Cdf {
        chart.lanes = [metrics.leaders(), metrics.bands()].concat();
        chart.panels = vec![Panel { shaded: metrics.bands().to_vec(), ..Panel::default() }];
    }
    chart.series.extend(metrics.limits.iter().filter_map(|limit| limit_line(*limit, &y[0], kind, end)));
    if y[0].quantity() != "gauge"
        && let Some(types) = &metrics.selected_types
    {
        chart.series.push(Series::note(format!("operations: {}", types.join(", "))));
    }
    chart.add_aliases(y, &metrics.words);
    chart.scopes[0].variables = variables.clone();

    if durations.is_none() {
        chart.captions.extend(alone.method(&it));
    }
    chart.captions.extend(alone.availability(&it));
    if !has_points {
        chart.captions.extend(alone.unfinished(&it));
    }
    chart.captions.extend(alone.cautions(&it));
    draw(chart, &it.plot, name, title)
}

/// Returns the line of a limit, if that is one of the measure `y`.
fn limit_line(limit: Limit, y: &Measure, kind: Kind, end: Time) -> Option<Series> {
    let (value, text) = match (limit, y) {
        (Limit::Latency(span), _) if y.quantity() == "latency" => (span.as_secs_f64(), format_span(span)),
        (Limit::Availability(share), Measure::Availability) => {
            (share, format!("{} %", significant(share * 100.0, 9)))
        }
        (Limit::Throughput(rate), Measure::Throughput) => (rate, format!("{rate} per second")),
        (Limit::Gauge(value), _) if y.quantity() == "gauge" => (value as f64, value.to_string()),
        _ => return None,
    };
    let points = match kind {
        Kind::Cdf => vec![Point::new(value, 0.0), Point::new(value, 1.0)],
        _ => vec![Point::new(0.0, value), Point::new(end.as_seconds(), value)],
    };
    Some(Series::new(format!("limit: {text}"), Mark::Line(1), BLACK, points))
}

fn distribution(metrics: &Metrics) -> Chart {
    let latencies = metrics.latencies();
    let counts =
        latencies.chunk_by(|a, b| a == b).map(|equal| (nanoseconds_of(equal[0]), equal.len() as u64));
    let (points, rows) = cumulative(counts, metrics.measured_operations().len() as u64, "");
    let series = vec![Series::new("", Mark::Line(0), BLUE, points)];
    cdf(series, format!("latency_ms,share\n{rows}"), |rank| percentile(&latencies, rank))
}

/// Returns the names and the metrics of the clients on each side of the first partition, if it separates any.
fn sides(metrics: &Metrics) -> Vec<(String, Metrics)> {
    let sides = metrics.sides().into_iter().take(1).flat_map(|(_, sides)| sides);
    sides.map(|side| (metrics.names(&side.clients), metrics.of_clients(&side.clients))).collect()
}

/// Each outcome with its name and its mark, and the colour where colours do not tell clients apart. The rare ones come last, and
/// so are on top.
const OUTCOMES: [(Option<Outcome>, &str, Mark, Colour); 4] = [
    (Some(Outcome::Ok), "ok", Mark::Dot, BLUE),
    (Some(Outcome::Failed), "failed", Mark::Cross, VERMILLION),
    (Some(Outcome::Unknown), "unknown", Mark::Stroke, BLACK),
    (None, "open", Mark::Triangle, GREY),
];

/// Returns a point for each operation: how long its client waited, at the time of its invocation.
fn each_operation(metrics: &Metrics, end: Time) -> Chart {
    let outcome = |operation: &Operation| operation.responded.map(|(_, outcome)| outcome);
    let mut csv = "invoked_s,waited_ms,outcome\n".to_string();
    for operation in metrics.operations() {
        let name = OUTCOMES.iter().find(|it| it.0 == outcome(operation)).map_or("", |it| it.1);
        let waited = nanoseconds_of(metrics.waited(operation)) as f64 / 1e6;
        let _ = writeln!(csv, "{},{waited},{name}", operation.invoked.as_seconds());
    }
    let sides = Vec::from_iter(sides(metrics).into_iter().zip([BLUE, VERMILLION]));
    let entries = sides.iter().map(|((name, _), colour)| Series::new(name, Mark::Bar, *colour, Vec::new()));
    let mut series = Vec::from_iter(entries);
    for (ended, name, mark, colour) in OUTCOMES {
        let points = |metrics: &Metrics| {
            let point =
                |it: &Operation| Point::new(it.invoked.as_seconds(), metrics.waited(it).as_secs_f64());
            Vec::from_iter(metrics.operations().iter().filter(|it| outcome(it) == ended).map(point))
        };
        let (all, colour) = (points(metrics), if sides.is_empty() { colour } else { BLACK });
        let name = if all.is_empty() { String::new() } else { format!("{name} ({})", all.len()) };
        series.push(Series::new(name, mark, colour, if sides.is_empty() { all } else { Vec::new() }));
        series.extend(sides.iter().map(|((_, side), colour)| Series::new("", mark, *colour, points(side))));
    }
    let y = Quantity { label: "Response time".to_string(), ..Quantity::latency(&[], "latency") };
    Chart::new(Quantity::time("time", end.as_seconds()), y, series, csv)
}

/// Returns a line for each measure. Availability alone has one for each side of a partition.
fn by_window(metrics: &Metrics, y: &[Measure], end: Time, window: Duration, basis: Basis) -> Chart {
    let wider = widened(window, end - Time::ZERO);
    let window = wider.unwrap_or(window);

    let sides = if y == [Measure::Availability] { sides(metrics) } else { Vec::new() };
    let named =
        |measure: &Measure| if y.len() > 1 { measure.label_in(&metrics.words) } else { String::new() };
    let (first, lines): (_, Vec<_>) = match sides.is_empty() {
        true => ("measure,", y.iter().map(|measure| (named(measure), metrics, measure)).collect()),
        false => ("clients,", sides.iter().map(|(name, side)| (name.clone(), side, &y[0])).collect()),
    };
    let (column, unit) = time_column(y);
    let mut csv = format!("{}window_start_s,{column}\n", if lines.len() > 1 { first } else { "" });
    let mut series = Vec::new();
    let mut has_gap = false;
    for (index, (name, metrics, measure)) in lines.iter().enumerate() {
        let windows = measure.by_window(metrics, end, window);
        let csv_name = if sides.is_empty() { measure.short_label() } else { name.clone() };
        let cell = if lines.len() > 1 { csv_cell(&csv_name) + "," } else { String::new() };
        for (start, value) in &windows {
            let value = if unit == 1e9 { *value } else { (value * 1e9).round() / unit };
            let _ = writeln!(csv, "{cell}{},{value}", start.as_seconds());
        }
        has_gap |=
            (1..end.as_nanoseconds().div_ceil(nanoseconds_of(window))).contains(&(windows.len() as u64));
        let points =
            steps(windows.iter().map(|&(start, value)| (start, (start + window).min(end), value.into())));
        series.push(Series::new(name, Mark::Line(0), line_colour(index, lines.len()), points));
    }
    if has_gap {
        series.push(Series::note(gap(&y[0])));
    }

    let time = Quantity::time("time", end.as_seconds());
    let mut chart = Chart::new(time, Quantity::of(y, basis, &metrics.words), series, csv);
    chart.captions.extend(window_caption(window, wider.is_some(), end - Time::ZERO));
    chart
}

/// Returns a line for each gauge, with a step for each change.
fn gauges(metrics: &Metrics, y: &[Measure], end: Time) -> Result<Chart, PlotError> {
    let totals = metrics.totals();
    let y = each_named(y, &Vec::from_iter(totals.keys().copied()))?;
    let end = totals.values().filter_map(|gauge| Some(gauge.steps().last()?.0)).fold(end, Time::max);
    let mut series = Vec::new();
    let mut csv = "gauge,from_s,value\n".to_string();
    for (index, gauge) in y.iter().enumerate() {
        let name = gauge.csv_label();
        let mut points = vec![Point::new(0.0, 0.0)];
        let mut before = 0.0;
        for &(time, value) in totals[&*name].steps() {
            let _ = writeln!(csv, "{},{},{value}", csv_cell(&name), time.as_seconds());
            points.extend([before, value as f64].map(|value| Point::new(time.as_seconds(), value)));
            before = value as f64;
        }
        points.push(Point::new(end.as_seconds(), before));
        let name = if y.len() > 1 { gauge.label_in(&metrics.words) } else { String::new() };
        series.push(Series::new(name, Mark::Line(0), line_colour(index, y.len()), points));
    }
    let axis = Quantity::of(&y, Basis::default(), &metrics.words);
    Ok(Chart::new(Quantity::time("time", end.as_seconds()), axis, series, csv))
}
