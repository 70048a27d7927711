//! The charts of a single run.

use super::basis::Basis;
use super::chart::{Chart, Mark, Panel, Point, Quantity, Series, Value, steps};
use super::colour::{BLACK, BLUE, Colour, GREY, VERMILLION, line_colour};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::frame::draw;
use super::lines::{cdf, cumulative, each_named, gap, time_column, window_caption};
use super::presets::{Complete, complete};
use super::values::Kind;
use super::varied::SweepData;
use crate::base::time::{Duration, Time, format_span, nanoseconds_of};
use crate::base::units::significant;
use crate::base::variables::Variables;
use crate::measure::counts::Bound;
use crate::measure::of_sweep::RunsOfSweep;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::measure::windows::widened;
use crate::nodes::process::Outcome;
use crate::observe::metrics::{Limit, Metrics, Operation};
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
    let figure = complete(plot, &[])?;
    let Complete { name, kind, y, .. } = &figure;
    if !plot.shows_a_run() {
        return Err(PlotError::Unfit(format!("the figure `{name}` needs a sweep, or x=time")));
    }

    // Latencies over time are a point for each operation, or for each duration that `of` names. Other figures
    // of groups need the sums of a sweep, so they are drawn as a sweep of one run.
    let has_points = *y == [Measure::Latency] && *kind != Kind::Cdf;
    let durations = match &figure.plot.of {
        Some(of) if has_points => metrics.of_duration(of).map(|durations| (of, durations)),
        _ => None,
    };
    let is_divided = figure.grouping.is_some() || figure.plot.of.is_some();
    let needs_groups = is_divided && durations.is_none();
    if needs_groups && window.is_zero() {
        return Err(PlotError::EmptyWindow);
    }

    let last = metrics.operations().last().map_or(Time::ZERO, |operation| operation.invoked);
    let end = last.max(Time::ZERO + duration);
    let group_window = if is_divided && !window.is_zero() { Some(window) } else { None };
    let mut runs = Runs::new(&[], end - Time::ZERO, group_window).with_variables(variables.clone());
    runs.add(metrics, None);
    runs.set_words(&metrics.words);
    let sweep_of_one = SweepData { title, keys: &[], settings: vec![&runs] };
    if needs_groups || *y == [Measure::Recovery] {
        return sweep_of_one.draw(plot);
    }

    let mut chart = match &durations {
        Some((of, durations)) => Chart { y: Quantity::latency(y, of), ..each_operation(durations, end) },
        None => choose_chart(&figure, metrics, end, window, sweep_of_one.basis())?,
    };
    chart = chart.or_empty(y, metrics.operations().iter().any(|operation| operation.responded.is_some()));
    annotate(&mut chart, metrics, y, *kind, end);
    chart.scopes[0].variables = variables.clone();

    if durations.is_none() {
        chart.captions.extend(sweep_of_one.method(&figure));
    }
    chart.captions.extend(sweep_of_one.availability(&figure));
    if !has_points {
        chart.captions.extend(sweep_of_one.unfinished(&figure));
    }
    chart.captions.extend(sweep_of_one.cautions(&figure));
    draw(chart, &figure.plot, name, title)
}

fn choose_chart(
    figure: &Complete,
    metrics: &Metrics,
    end: Time,
    window: Duration,
    basis: Basis,
) -> Result<Chart, PlotError> {
    match (figure.kind, &figure.y[..]) {
        (Kind::Cdf, _) => Ok(distribution(metrics)),
        (_, [Measure::Latency]) => Ok(each_operation(metrics, end)),
        (_, y @ [Measure::Gauge(_) | Measure::Gauges, ..]) => gauges(metrics, y, end),
        _ if window.is_zero() => Err(PlotError::EmptyWindow),
        (_, y) => Ok(by_window(metrics, y, end, window, basis)),
    }
}

/// Adds the faults, the limits, the selected types of operation, and the words of the model.
fn annotate(chart: &mut Chart, metrics: &Metrics, y: &[Measure], kind: Kind, end: Time) {
    if kind != Kind::Cdf {
        chart.lanes = [metrics.leaders(), metrics.bands()].concat();
        chart.panels = vec![Panel { shaded: metrics.bands().to_vec(), ..Panel::default() }];
    }
    chart.series.extend(metrics.limits.iter().filter_map(|limit| limit_line(*limit, &y[0], kind, end)));
    if !matches!(y[0], Measure::Gauge(_) | Measure::Gauges)
        && let Some(types) = &metrics.selected_types
    {
        chart.series.push(Series::note(format!("operations: {}", types.join(", "))));
    }
    chart.add_aliases(y, &metrics.words);
}

/// Returns the line of a limit, if that is one of the measure `y`.
fn limit_line(limit: Limit, y: &Measure, kind: Kind, end: Time) -> Option<Series> {
    let (value, text) = match (limit, y) {
        (Limit::Latency(span), Measure::Latency | Measure::Mean | Measure::Percentile(_)) => {
            (span.as_secs_f64(), format_span(span))
        }
        (Limit::Availability(share), Measure::Availability) => {
            (share, format!("{} %", significant(share * 100.0, 9)))
        }
        (Limit::Throughput(rate), Measure::Throughput) => (rate, format!("{rate} per second")),
        (Limit::Gauge(value), Measure::Gauge(_) | Measure::Gauges) => (value as f64, value.to_string()),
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

    let measures = metrics.measures();
    let ranked = (measures.latencies.len() + measures.timeouts.len()) as f64 / measures.invoked as f64;
    let at_rank = |rank| {
        let latency = measures.percentile(rank)?;
        Some(Value { bound: Bound::of_timeout(latency.is_over), ..latency.time.as_secs_f64().into() })
    };
    cdf(series, format!("latency_ms,share\n{rows}"), ranked, at_rank)
}

/// Returns the names and the metrics of the clients on each side of the first partition, if it separates any.
fn sides(metrics: &Metrics) -> Vec<(String, Metrics)> {
    let Some((_, sides)) = metrics.sides().into_iter().next() else { return Vec::new() };
    let mut groups = Vec::from(sides.map(|side| side.clients));

    // A partial partition can leave clients on neither side.
    let mut others = Vec::from_iter(metrics.operations().iter().map(|operation| operation.client));
    others.retain(|client| groups.iter().all(|group| !group.contains(client)));
    others.sort_unstable();
    others.dedup();
    if !others.is_empty() {
        groups.push(others);
    }
    groups.iter().map(|clients| (metrics.names(clients), metrics.of_clients(clients))).collect()
}

/// How the operations with one outcome are drawn.
struct OutcomeStyle {
    outcome: Option<Outcome>,
    name: &'static str,
    mark: Mark,
    /// Unused if colours tell the sides of a partition apart.
    colour: Colour,
}

/// The rare outcomes come last, and so are on top.
const OUTCOMES: [OutcomeStyle; 4] = [
    OutcomeStyle { outcome: Some(Outcome::Ok), name: "ok", mark: Mark::Dot, colour: BLUE },
    OutcomeStyle { outcome: Some(Outcome::Failed), name: "failed", mark: Mark::Cross, colour: VERMILLION },
    OutcomeStyle { outcome: Some(Outcome::Unknown), name: "unknown", mark: Mark::Stroke, colour: BLACK },
    OutcomeStyle { outcome: None, name: "open", mark: Mark::Triangle, colour: GREY },
];

impl OutcomeStyle {
    fn applies_to(&self, operation: &Operation) -> bool {
        operation.responded.map(|(_, outcome)| outcome) == self.outcome
    }

    fn points(&self, metrics: &Metrics) -> Vec<Point> {
        let operations = metrics.operations().iter().filter(|operation| self.applies_to(operation));
        operations.map(|it| Point::new(it.invoked.as_seconds(), metrics.waited(it).as_secs_f64())).collect()
    }
}

/// Returns a point for each operation: how long its client waited, at the time of its invocation.
fn each_operation(metrics: &Metrics, end: Time) -> Chart {
    let mut csv = "invoked_s,waited_ms,outcome\n".to_string();
    for operation in metrics.operations() {
        let name = OUTCOMES.iter().find(|style| style.applies_to(operation)).map_or("", |style| style.name);
        let waited = nanoseconds_of(metrics.waited(operation)) as f64 / 1e6;
        let _ = writeln!(csv, "{},{waited},{name}", operation.invoked.as_seconds());
    }

    let sides = Vec::from_iter(sides(metrics).into_iter().zip([BLUE, VERMILLION, GREY]));
    let entries = sides.iter().map(|((name, _), colour)| Series::new(name, Mark::Bar, *colour, Vec::new()));
    let mut series = Vec::from_iter(entries);
    for style in &OUTCOMES {
        let all = style.points(metrics);
        let name = if all.is_empty() { String::new() } else { format!("{} ({})", style.name, all.len()) };
        if sides.is_empty() {
            series.push(Series::new(name, style.mark, style.colour, all));
            continue;
        }

        // The legend shows the mark in black, and the points have the colours of their sides.
        series.push(Series::new(name, style.mark, BLACK, Vec::new()));
        for ((_, side), colour) in &sides {
            series.push(Series::new("", style.mark, *colour, style.points(side)));
        }
    }
    let y = Quantity { label: "Response time".to_string(), ..Quantity::latency(&[], "latency") };
    Chart::new(Quantity::time("time", end.as_seconds()), y, series, csv)
}

/// The values of one line, by the start of their window.
struct WindowLine {
    name: String,
    csv_name: String,
    values: Vec<(Time, f64, bool)>,
}

/// Returns the CSV of some lines. If there are several, the column `key` names them.
fn window_csv(key: &str, lines: &[WindowLine], y: &[Measure]) -> String {
    let first_cell = |text: &str| if lines.len() > 1 { csv_cell(text) + "," } else { String::new() };
    let (column, unit) = time_column(y);
    let mut csv = format!("{}window_start_s,{column}\n", first_cell(key));
    for line in lines {
        let name = first_cell(&line.csv_name);
        for &(start, value, is_over) in &line.values {
            let value = if is_over { f64::INFINITY } else { value };
            // `unit` is in billionths. Latencies are rounded to nanoseconds, so that their conversion adds no digits.
            let value = if unit == 1e9 { value } else { (value * 1e9).round() / unit };
            let _ = writeln!(csv, "{name}{},{value}", start.as_seconds());
        }
    }
    csv
}

/// Returns a line for each measure. Availability alone has one for each side of a partition.
fn by_window(metrics: &Metrics, y: &[Measure], end: Time, window: Duration, basis: Basis) -> Chart {
    let wider = widened(window, end - Time::ZERO);
    let window = wider.unwrap_or(window);

    let sides = if y == [Measure::Availability] { sides(metrics) } else { Vec::new() };
    let mut lines = Vec::new();
    for (name, metrics) in &sides {
        lines.push(WindowLine {
            name: name.clone(),
            csv_name: name.clone(),
            values: y[0].by_window(metrics, end, window),
        });
    }
    if sides.is_empty() {
        for measure in y {
            let name = if y.len() > 1 { measure.label_in(&metrics.words) } else { String::new() };
            let values = measure.by_window(metrics, end, window);
            lines.push(WindowLine { name, csv_name: measure.short_label(), values });
        }
    }
    let csv = window_csv(if sides.is_empty() { "measure" } else { "clients" }, &lines, y);

    let mut series = Vec::new();
    for (index, WindowLine { name, values, .. }) in lines.iter().enumerate() {
        let step = |&(start, value, is_over): &(Time, f64, bool)| {
            (start, (start + window).min(end), Value { bound: Bound::of_timeout(is_over), ..value.into() })
        };
        let points = steps(values.iter().map(step));
        series.push(Series::new(name, Mark::Line(0), line_colour(index, lines.len()), points));
    }

    // Windows without a value are left out. A line without any is empty, and has no gap.
    let window_count = end.as_nanoseconds().div_ceil(nanoseconds_of(window));
    if lines.iter().any(|line| !line.values.is_empty() && (line.values.len() as u64) < window_count) {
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
