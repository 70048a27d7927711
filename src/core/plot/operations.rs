//! Figures of the operations of one run: the latency distribution, latencies over time, and availability.

use super::axis::{Axis, billionths, three_digits};
use super::colour::{BLUE, GREY, VERMILLION};
use super::figure::{Figure, PlotError, csv_cell};
use super::frame::{DrawResult, Frame, LINE, Mark, Plot};
use super::limits::{Limits, selection};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_span, nanoseconds_of};
use crate::observe::metrics::{Limit, Metrics, Operation};
use crate::protocol::process::Outcome;
use plotters::style::{BLACK, RGBColor};
use std::collections::BTreeMap;
use std::fmt::Write;

/// A scatter plot shows at most two operations in a cell of this many pixels in width and height.
const CELL: i32 = 4;

/// Draws the cumulative distribution of latencies, with the median and the 99th percentile (nearest rank) marked.
///
/// An operation that failed, has an unknown outcome or is open at the end has no latency, and counts as slower than all
/// others. So the line ends at the share of operations that succeeded.
///
/// The data is `latency_ms,share`, with one row for each distinct latency.
///
/// # Errors
/// If drawing fails.
pub fn latency_cdf(metrics: &Metrics, title: &str) -> Result<Figure, PlotError> {
    let latencies = metrics.latencies();
    let mut csv = "latency_ms,share\n".to_string();
    let equal = latencies.chunk_by(|a, b| a == b);
    let counts = equal.map(|equal| (nanoseconds_of(equal[0]), equal.len() as u64));
    let curve = distribution(counts, metrics.operations().len() as u64, |latency_ms, share| {
        let _ = writeln!(csv, "{latency_ms},{share}");
    });
    let (ok, all) = (metrics.count(Outcome::Ok), metrics.operations().len());
    let limits = latency_limits(metrics);
    let caption = (Mark::Line(BLUE), format!("{ok} of {all} operations succeeded"));
    let frame = Frame {
        subtitle: selection(metrics),
        legend: [caption].into_iter().chain(limits.legend()).collect(),
        placeholder: placeholder(latencies.is_empty(), any_finished(metrics)),
        ..Frame::new(
            title,
            latency_axis(&latencies, &limits, 0.2),
            Axis::share("cumulative fraction of operations"),
        )
    };
    let at_rank = |rank: f64| {
        let nearest = (rank * all as f64).ceil().max(1.0) as usize;
        latencies.get(nearest - 1).copied()
    };
    let drawing = frame.draw(&|plot| {
        limits.draw_upright(plot)?;
        draw_distribution(plot, BLUE, &curve, at_rank)
    })?;
    Ok(Figure::new("latency-cdf", drawing, csv))
}

/// Draws a point for each operation: how long its client waited, at the time of its invocation. Operations that failed,
/// have an unknown outcome or are open at the end have marks of their own. The time axis ends at `duration`, or at the
/// last invocation if that is later.
///
/// If a partition separates clients, those on each side have a colour of their own.
///
/// The data is `invoked_s,waited_ms,outcome`, with one row for each operation in the order of invocation. The outcome
/// is `ok`, `failed`, `unknown` or `open`.
///
/// # Errors
/// If drawing fails.
pub fn latency_over_time(metrics: &Metrics, title: &str, duration: Duration) -> Result<Figure, PlotError> {
    let mut csv = "invoked_s,waited_ms,outcome\n".to_string();
    let mut waits = Vec::new();
    for operation in metrics.operations() {
        let waited = metrics.waited(operation);
        let waited_ms = nanoseconds_of(waited) as f64 / 1e6;
        let (name, ..) = described(outcome(operation));
        let _ = writeln!(csv, "{},{waited_ms},{name}", operation.invoked.as_seconds());
        waits.push(waited);
    }
    let partition = metrics.sides().into_iter().next();
    let clients = partition.into_iter().flat_map(|(_, sides)| sides.map(|side| side.clients));
    let sides: Vec<(RGBColor, Vec<NodeId>)> = [BLUE, VERMILLION].into_iter().zip(clients).collect();
    let caption = |ended: Option<Outcome>| {
        let count = metrics.operations().iter().filter(|operation| outcome(operation) == ended).count();
        let (name, mark, colour) = described(ended);
        let colour = if sides.is_empty() { colour } else { BLACK };
        (count > 0).then(|| (mark(colour), format!("{name} ({count})")))
    };
    let names = sides.iter().map(|(colour, clients)| (Mark::Square(*colour), metrics.names(clients)));
    let limits = latency_limits(metrics);
    let mut waiting_time = latency_axis(&waits, &limits, 0.05);
    waiting_time.title = waiting_time.title.replace("latency", "waiting time");
    let frame = Frame {
        subtitle: selection(metrics),
        legend: names.chain(OUTCOMES.into_iter().filter_map(caption)).chain(limits.legend()).collect(),
        bands: metrics.bands(),
        leaders: metrics.leaders(),
        placeholder: placeholder(waits.is_empty(), false),
        ..Frame::new(title, Axis::invocations(end(metrics, duration)), waiting_time)
    };
    let drawing = frame.draw(&|plot| {
        limits.draw_across(plot, end(metrics, duration))?;
        // The rare outcomes are drawn last, and so on top.
        OUTCOMES.into_iter().try_for_each(|ended| {
            let (_, mark, colour) = described(ended);
            match sides.is_empty() {
                true => draw_points(plot, metrics, ended, mark(colour)),
                false => sides.iter().try_for_each(|(colour, clients)| {
                    draw_points(plot, &metrics.of_clients(clients), ended, mark(*colour))
                }),
            }
        })
    })?;
    Ok(Figure::new("latency-over-time", drawing, csv))
}

/// Draws availability over time: of the operations invoked in each `window` of time, the share that succeeded, within
/// their deadline if the metrics have one. Operations that are still open at the end do not count. The line has gaps
/// where no operation was invoked. The time axis ends at `duration`, or at the last invocation if that is later.
///
/// If a partition separates clients, those on each side have a line of their own.
///
/// The data is `window_start_s,share`, with one row for each window in which an operation was invoked. With two lines, the names
/// of the clients come first, in a column `clients`.
///
/// # Errors
/// If `window` is zero, or drawing fails.
pub fn availability(
    metrics: &Metrics,
    title: &str,
    duration: Duration,
    window: Duration,
) -> Result<Figure, PlotError> {
    if window.is_zero() {
        return Err(PlotError::EmptyWindow);
    }
    let end = end(metrics, duration);
    let within = metrics.deadline().map(|deadline| format!(" within {}", format_span(deadline)));
    let within = within.unwrap_or_default();
    let sides = metrics.sides().into_iter().next().map(|(_, sides)| sides.map(|side| side.clients));
    let has_sides = sides.is_some();
    let mut csv =
        if has_sides { "clients,window_start_s,share\n" } else { "window_start_s,share\n" }.to_string();
    let (mut legend, mut lines) = (Vec::new(), Vec::new());
    let groups: Vec<Option<Vec<NodeId>>> = sides.map_or(vec![None], |sides| sides.map(Some).to_vec());
    for (clients, colour) in groups.into_iter().zip([BLUE, VERMILLION]) {
        let (name, metrics) = match &clients {
            Some(clients) => (metrics.names(clients), &metrics.of_clients(clients)),
            None => (format!("in windows of {}", format_span(window)), metrics),
        };
        let windows = metrics.availability(window);
        for (start, share) in &windows {
            let clients = if has_sides { csv_cell(&name) + "," } else { String::new() };
            let _ = writeln!(csv, "{clients}{},{share}", start.as_seconds());
        }
        let (ok, all) = (metrics.overall().ok, metrics.operations().len());
        legend.push((Mark::Line(colour), format!("{name}: {ok} of {all} operations succeeded{within}")));
        let all_windows = end.as_nanoseconds().div_ceil(nanoseconds_of(window));
        if !has_sides && !windows.is_empty() && (windows.len() as u64) < all_windows {
            legend.push((Mark::TextOnly, "no line: nothing finished".to_string()));
        }
        lines.push((colour, windows));
    }
    let limits = Limits::of(metrics, |limit| matches!(limit, Limit::Availability(_)));
    legend.extend(limits.legend());
    let frame = Frame {
        subtitle: selection(metrics),
        legend,
        bands: metrics.bands(),
        leaders: metrics.leaders(),
        placeholder: placeholder(lines.iter().all(|(_, windows)| windows.is_empty()), any_finished(metrics)),
        ..Frame::new(title, Axis::invocations(end), Axis::share(&format!("availability{within}")))
    };
    let drawing = frame.draw(&|plot| {
        limits.draw_across(plot, end)?;
        lines.iter().try_for_each(|(colour, windows)| draw_windows(plot, *colour, windows, window, end))
    })?;
    Ok(Figure::new("availability", drawing, csv))
}

/// Draws the number of operations that succeed per second, in each `window` of time.
///
/// The data is `window_start_s,operations_per_s`.
///
/// # Errors
/// If `window` is zero, or drawing fails.
pub fn throughput(
    metrics: &Metrics,
    title: &str,
    duration: Duration,
    window: Duration,
) -> Result<Figure, PlotError> {
    if window.is_zero() {
        return Err(PlotError::EmptyWindow);
    }
    let end = end(metrics, duration);
    let mut windows = metrics.throughput(window);
    windows.retain(|(start, _)| *start < end);
    let mut csv = "window_start_s,operations_per_s\n".to_string();
    for (start, rate) in &windows {
        let _ = writeln!(csv, "{},{rate}", start.as_seconds());
    }
    let limits = Limits::of(metrics, |limit| matches!(limit, Limit::Throughput(_)));
    let rates = windows.iter().map(|(_, rate)| billionths(*rate)).chain(limits.positions());
    let caption =
        format!("{} operations succeeded, in windows of {}", metrics.count(Outcome::Ok), format_span(window));
    let frame = Frame {
        subtitle: selection(metrics),
        legend: [(Mark::Line(BLUE), caption)].into_iter().chain(limits.legend()).collect(),
        bands: metrics.bands(),
        leaders: metrics.leaders(),
        placeholder: placeholder(windows.is_empty(), any_finished(metrics)),
        ..Frame::new(title, Axis::time("time", end), Axis::count("operations per second", rates))
    };
    let steps: Vec<(Time, f64)> =
        windows.iter().map(|(start, rate)| (*start, billionths(*rate) as f64)).collect();
    let drawing = frame.draw(&|plot| {
        limits.draw_across(plot, end)?;
        draw_windows(plot, BLUE, &steps, window, end)
    })?;
    Ok(Figure::new("throughput", drawing, csv))
}

/// All outcomes; an operation that is open at the end of the run has none.
const OUTCOMES: [Option<Outcome>; 4] =
    [Some(Outcome::Ok), Some(Outcome::Failed), Some(Outcome::Unknown), None];

fn outcome(operation: &Operation) -> Option<Outcome> {
    operation.responded.map(|(_, outcome)| outcome)
}

/// Returns the name and the mark of operations with this outcome, and the colour of the mark where colours do not tell
/// clients apart.
fn described(outcome: Option<Outcome>) -> (&'static str, fn(RGBColor) -> Mark, RGBColor) {
    match outcome {
        Some(Outcome::Ok) => ("ok", Mark::Point, BLUE),
        Some(Outcome::Failed) => ("failed", Mark::Cross, VERMILLION),
        Some(Outcome::Unknown) => ("unknown", Mark::Stroke, BLACK),
        None => ("open", Mark::Triangle, GREY),
    }
}

/// Returns the points of a cumulative distribution, given each latency in nanoseconds with its number of operations.
/// Calls `row` with each latency in milliseconds and its cumulative share.
pub(super) fn distribution(
    counts: impl Iterator<Item = (u64, u64)>,
    total: u64,
    mut row: impl FnMut(f64, f64),
) -> Vec<(f64, f64)> {
    let share = |count: u64| count as f64 / total as f64;
    let (mut curve, mut below) = (Vec::new(), 0);
    for (latency, count) in counts {
        curve.push((latency as f64, share(below)));
        below += count;
        curve.push((latency as f64, share(below)));
        row(latency as f64 / 1e6, share(below));
    }
    curve
}

/// Draws a latency distribution and marks its median and 99th percentile, if `at_rank` returns them.
pub(super) fn draw_distribution(
    plot: &Plot,
    colour: RGBColor,
    curve: &[(f64, f64)],
    at_rank: impl Fn(f64) -> Option<Duration>,
) -> DrawResult {
    if curve.is_empty() {
        return Ok(());
    }
    let percentile = |(name, rank): (&str, f64)| {
        let latency = at_rank(rank)?;
        // Marked at its rank, a percentile is on the curve, and equal percentiles stay apart.
        Some((format!("{name} {}", three_digits(latency)), (nanoseconds_of(latency) as f64, rank)))
    };
    let percentiles: Vec<_> = [("p50", 0.5), ("p99", 0.99)].into_iter().filter_map(percentile).collect();
    percentiles.iter().try_for_each(|(_, point)| plot.guide(*point))?;
    plot.line(colour, LINE, curve)?;
    percentiles.iter().try_for_each(|(label, point)| plot.annotate(label, *point))
}

/// Draws a mark for each operation with this outcome; in each cell, only the fastest and the slowest.
fn draw_points(plot: &Plot, metrics: &Metrics, ended: Option<Outcome>, mark: Mark) -> DrawResult {
    let mut cells: BTreeMap<(i32, i32), [(i32, i32); 2]> = BTreeMap::new();
    for operation in metrics.operations().iter().filter(|operation| outcome(operation) == ended) {
        let time = operation.invoked.as_nanoseconds() as f64;
        let pixel = plot.pixel((time, nanoseconds_of(metrics.waited(operation)) as f64));
        let [slowest, fastest] = cells.entry((pixel.0 / CELL, pixel.1 / CELL)).or_insert([pixel; 2]);
        // Pixel rows count downwards.
        *slowest = if pixel.1 < slowest.1 { pixel } else { *slowest };
        *fastest = if pixel.1 > fastest.1 { pixel } else { *fastest };
    }
    for [slowest, fastest] in cells.into_values() {
        plot.mark(mark, slowest)?;
        if fastest != slowest {
            plot.mark(mark, fastest)?;
        }
    }
    Ok(())
}

/// Draws a horizontal step for each window, joined unless a gap of at least a pixel separates them.
fn draw_windows(
    plot: &Plot,
    colour: RGBColor,
    windows: &[(Time, f64)],
    window: Duration,
    end: Time,
) -> DrawResult {
    let step = |&(start, share): &(Time, f64)| {
        [start, (start + window).min(end)].map(|time| (time.as_nanoseconds() as f64, share))
    };
    let steps: Vec<[(f64, f64); 2]> = windows.iter().map(step).collect();
    let no_gap = |a: &[(f64, f64); 2], b: &[(f64, f64); 2]| plot.pixel(b[0]).0 <= plot.pixel(a[1]).0;
    steps.chunk_by(no_gap).try_for_each(|line| plot.line(colour, LINE, line.as_flattened()))
}

fn latency_limits(metrics: &Metrics) -> Limits {
    Limits::of(metrics, |limit| matches!(limit, Limit::Latency(_)))
}

fn latency_axis(latencies: &[Duration], limits: &Limits, room: f64) -> Axis {
    Axis::latency(latencies.iter().map(|latency| nanoseconds_of(*latency)).chain(limits.positions()), room)
}

/// Returns where the time axis ends.
fn end(metrics: &Metrics, duration: Duration) -> Time {
    let last = metrics.operations().last().map_or(Time::ZERO, |operation| operation.invoked);
    last.max(Time::ZERO + duration)
}

fn any_finished(metrics: &Metrics) -> bool {
    metrics.operations().iter().any(|operation| operation.responded.is_some())
}

/// Returns the text that replaces the data if there is none.
pub(super) fn placeholder(is_empty: bool, any_finished: bool) -> Option<&'static str> {
    match (is_empty, any_finished) {
        (false, _) => None,
        (true, true) => Some("no operation succeeded"),
        (true, false) => Some("no operations finished"),
    }
}
