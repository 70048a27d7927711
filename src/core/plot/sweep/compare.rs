//! Figures that compare settings by totals over whole runs: load, latency, availability and staleness.

use super::counts::{Counts, OverSeeds, curves, estimate_cells, share_text};
use super::data::SweepData;
use super::runs::{BILLION, PERCENTILES, Runs, plain};
use crate::base::time::Duration;
use crate::plot::axis::{Axis, three_digits};
use crate::plot::colour::{BLUE, GREY, ORANGE, VERMILLION, line_colour, scale_colour};
use crate::plot::figure::{Drawing, PlotError};
use crate::plot::frame::{DrawResult, Frame, LINE, Mark, Plot};
use crate::plot::page::LEFT;
use crate::plot::text::text_width;
use plotters::style::RGBColor;
use std::fmt::Write;

/// Below this availability, in billionths, latencies are marked as unreliable: the operations that failed have none.
const RELIABLE_FROM: u64 = 990_000_000;

/// Draws latency percentiles over the offered load, which is the number of operations invoked per second. Points are
/// hollow and lines dashed where many operations failed.
pub(super) fn latency_against_load(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let columns = PERCENTILES.map(|(name, _)| format!("{name}_ms,{name}_low_ms,{name}_high_ms"));
    let available = "availability,availability_low,availability_high";
    let mut csv = sweep.csv_header(&format!("invocations_per_s,{},{available}", columns.join(",")));
    let mut settings: Vec<(&Runs, u64)> =
        sweep.settings.iter().filter_map(|runs| Some((*runs, runs.load()?.median))).collect();
    settings.sort_by_key(|(_, load)| *load);
    for (runs, load) in &settings {
        let percentiles = runs.percentiles().map(|percentile| estimate_cells(percentile, 1e6)).join(",");
        let available = estimate_cells(runs.availability(), BILLION);
        let _ = writeln!(csv, "{}{},{percentiles},{available}", runs.csv_values(), *load as f64 / BILLION);
    }
    let (measured, empty): (Vec<_>, Vec<_>) =
        settings.iter().copied().partition(|(runs, _)| runs.latencies().total() > 0);
    let is_reliable: Vec<bool> = measured
        .iter()
        .map(|(runs, _)| runs.availability().is_none_or(|share| share.median >= RELIABLE_FROM))
        .collect();
    let lines = [0, 1, 2].map(|percentile| -> Vec<(f64, OverSeeds)> {
        let point = |(runs, load): &(&Runs, u64)| Some((*load as f64, runs.percentiles()[percentile]?));
        measured.iter().filter_map(point).collect()
    });
    let colours = [BLUE, ORANGE, VERMILLION];
    let names = PERCENTILES.iter().zip(colours);
    let mut legend: Vec<(Mark, String)> =
        names.map(|((name, _), colour)| (Mark::Line(colour), name.to_string())).collect();
    legend.push((Mark::TextOnly, "of successful operations".to_string()));
    if is_reliable.contains(&false) {
        legend.push((Mark::Ring(GREY), format!("fewer than 99 % succeeded{}", sweep.within_deadline())));
    }
    let why_empty = |(runs, _): &(&Runs, u64)| format!("{}: {}", sweep.label(runs), runs.why_no_latency());
    legend.extend(empty.iter().map(|setting| (Mark::TextOnly, why_empty(setting))));
    legend.push((Mark::TextOnly, format!("each point: {}", sweep.medians())));
    let highest_load = settings.last().map_or(1, |(_, load)| *load);
    let x_title = "offered load (operations per second)";
    let latencies = || lines.iter().flatten().flat_map(|(_, latency)| <[u64; 2]>::from(latency.range()));
    let frame = Frame {
        legend,
        placeholder: sweep.placeholder(latencies().next().is_none()),
        ..sweep.frame(Axis::quantity(x_title, 0, highest_load), Axis::latency(latencies(), 0.05))
    };
    let drawing = frame.draw(&|plot| {
        if measured.is_empty() {
            return Ok(());
        }
        let lines = || lines.iter().map(|line| curves(line, 1.0)).zip(colours);
        lines().try_for_each(|([_, low, high], colour)| plot.fill_between(colour, &low, &high))?;
        lines().try_for_each(|([medians, ..], colour)| draw_percentile(plot, colour, &medians, &is_reliable))
    })?;
    Ok((drawing, csv))
}

/// Draws the operations that succeed per second over those that are invoked per second. The line leaves the diagonal where
/// the system is overloaded.
pub(super) fn throughput_against_load(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let mut csv = sweep.csv_header("invocations_per_s,operations_per_s,operations_low,operations_high");
    let mut points: Vec<(u64, OverSeeds)> = Vec::new();
    for runs in &sweep.settings {
        if let (Some(load), Some(throughput)) = (runs.load(), runs.throughput()) {
            let cells = estimate_cells(Some(throughput), BILLION);
            let _ = writeln!(csv, "{}{},{cells}", runs.csv_values(), load.median as f64 / BILLION);
            points.push((load.median, throughput));
        }
    }
    points.sort_by_key(|(load, _)| *load);
    let highest = points.last().map_or(BILLION as u64, |(load, _)| *load);
    let legend = vec![
        (Mark::Line(BLUE), format!("successful operations, {}", sweep.medians())),
        (Mark::Thin(GREY), "offered load".to_string()),
    ];
    let x_title = "offered load (operations per second)";
    let frame = Frame {
        legend,
        placeholder: sweep.placeholder(points.is_empty()),
        ..sweep
            .frame(Axis::quantity(x_title, 0, highest), Axis::quantity("operations per second", 0, highest))
    };
    let drawing = frame.draw(&|plot| {
        if points.is_empty() {
            return Ok(());
        }
        let points: Vec<_> = points.iter().map(|(load, throughput)| (*load as f64, *throughput)).collect();
        let [medians, low, high] = curves(&points, 1.0);
        plot.fill_between(BLUE, &low, &high)?;
        plot.line(GREY, 1, &[(0.0, 0.0), (highest as f64, highest as f64)])?;
        draw_medians(plot, BLUE, &medians)
    })?;
    Ok((drawing, csv))
}

/// Draws the operations that succeed per second over the values of the first varied key, with a line for each combination
/// of the others.
pub(super) fn throughput_against_parameter(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let mut csv = sweep.csv_header("operations_per_s,operations_low,operations_high");
    let mut lines: Vec<(String, Vec<(f64, OverSeeds)>)> = Vec::new();
    for runs in &sweep.settings {
        let throughput = runs.throughput();
        let _ = writeln!(csv, "{}{}", runs.csv_values(), estimate_cells(throughput, BILLION));
        let place = sweep.keys[0].values.iter().position(|value| *value == runs.values[0]).unwrap_or(0);
        let name = runs.values[1..].iter().map(|value| plain(value)).collect::<Vec<_>>().join(", ");
        if lines.iter().all(|(known, _)| *known != name) {
            lines.push((name.clone(), Vec::new()));
        }
        let line = lines.iter_mut().find(|(known, _)| *known == name).expect("it was added");
        line.1.extend(throughput.map(|throughput| (place as f64 + 0.5, throughput)));
    }
    let colour = |index| line_colour(index, lines.len());
    let captions = lines.iter().enumerate().filter(|(_, (name, _))| !name.is_empty());
    let mut legend: Vec<(Mark, String)> =
        captions.map(|(index, (name, _))| (Mark::Line(colour(index)), name.clone())).collect();
    legend.push((Mark::TextOnly, sweep.medians()));
    let highest = || lines.iter().flat_map(|(_, line)| line).map(|(_, throughput)| throughput.range().1);
    let values: Vec<String> = sweep.keys[0].values.iter().map(|value| plain(value)).collect();
    let frame = Frame {
        legend,
        placeholder: sweep.placeholder(highest().next().is_none()),
        ..sweep.frame(
            Axis::categories(&sweep.keys[0].name, &values),
            Axis::count("operations per second", highest()),
        )
    };
    let drawing = frame.draw(&|plot| {
        for (index, (_, line)) in lines.iter().enumerate().filter(|(_, (_, line))| !line.is_empty()) {
            let [medians, low, high] = curves(line, 1.0);
            plot.fill_between(colour(index), &low, &high)?;
            draw_medians(plot, colour(index), &medians)?;
        }
        Ok(())
    })?;
    Ok((drawing, csv))
}

fn draw_medians(plot: &Plot, colour: RGBColor, medians: &[(f64, f64)]) -> DrawResult {
    plot.line(colour, LINE, medians)?;
    medians.iter().try_for_each(|point| plot.mark(Mark::Disc(colour), plot.pixel(*point)))
}

/// Draws a latency percentile, with hollow marks and dashed lines where it is unreliable.
fn draw_percentile(
    plot: &Plot,
    colour: RGBColor,
    medians: &[(f64, f64)],
    is_reliable: &[bool],
) -> DrawResult {
    for (ends, are_reliable) in medians.windows(2).zip(is_reliable.windows(2)) {
        match are_reliable.contains(&false) {
            false => plot.line(colour, LINE, ends)?,
            true => plot.dashed_line(colour, ends)?,
        }
    }
    medians.iter().zip(is_reliable).try_for_each(|(point, is_reliable)| {
        let mark = if *is_reliable { Mark::Disc(colour) } else { Mark::Ring(colour) };
        plot.mark(mark, plot.pixel(*point))
    })
}

/// Returns whether the loads of the settings differ by more than 5 %, so that a line over them is useful.
pub(super) fn loads_differ(sweep: &SweepData) -> bool {
    let loads = || sweep.settings.iter().filter_map(|runs| Some(runs.load()?.median));
    let (least, most) = (loads().min().unwrap_or(0), loads().max().unwrap_or(0));
    most > least + least / 20
}

/// With more points than this, only the Pareto-optimal ones are labelled.
const MAX_LABELS: usize = 12;

/// Draws a point for each setting that has reads: its availability over its share of stale reads.
pub(super) fn availability_against_staleness(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    availability_against(sweep, &STALENESS, |_, most| {
        // From zero to at least 1 %.
        Axis::quantity("fraction of stale reads", 0, most.max(BILLION as u64 / 100))
    })
}

/// Draws a point for each setting: its availability over its latency.
pub(super) fn availability_against_latency(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    availability_against(sweep, &LATENCY, |low, high| {
        let mut axis = Axis::latency([low, high].into_iter(), 0.05);
        axis.title.insert_str(0, "99th percentile of ");
        axis
    })
}

/// Draws a point for each setting, with error bars for its availability and `other`, whose axis begins and ends at its lowest
/// and highest value.
fn availability_against(
    sweep: &SweepData,
    other: &Total,
    axis: fn(u64, u64) -> Axis,
) -> Result<(Drawing, String), PlotError> {
    let column = other.column;
    let short = column.split('_').next().unwrap_or(column);
    let mut csv = sweep.csv_header(&format!(
        "{column},{short}_low,{short}_high,availability,availability_low,availability_high"
    ));
    let mut points = Vec::new();
    for (index, runs) in sweep.settings.iter().enumerate() {
        let (value, available) = ((other.value)(runs), runs.availability());
        let cells = [estimate_cells(value, other.scale), estimate_cells(available, BILLION)].join(",");
        let _ = writeln!(csv, "{}{cells}", runs.csv_values());
        if let (Some(value), Some(available)) = (value, available) {
            let stale = runs.stale().filter(|_| column != STALENESS.column);
            let label = sweep.label(runs) + &stale.map_or(String::new(), described);
            points.push((sweep.colour(index), label, value, available));
        }
    }
    let legend =
        [format!("each point: {}", sweep.medians()), sweep.whole_run(), "better: up and left".to_string()];
    let values = || points.iter().map(|(_, _, value, _)| value.range());
    let lowest = values().map(|(low, _)| low).min().unwrap_or(0);
    let highest = values().map(|(_, high)| high).max().unwrap_or(0);
    let least = points.iter().map(|(_, _, _, available)| available.range().0).min().unwrap_or(0);
    let whole = BILLION as u64;
    // An axis over less than 1 % would show differences that do not matter.
    let least = if whole - least < whole / 100 { 0 } else { least };
    let frame = Frame {
        legend: legend.into_iter().map(|text| (Mark::TextOnly, text)).collect(),
        placeholder: points.is_empty().then_some(other.placeholder),
        ..sweep.frame(axis(lowest, highest), Axis::quantity(&sweep.availability(), least, whole))
    };
    Ok((draw_points(frame, &points, dominates)?, csv))
}

/// Describes the fraction of stale reads, behind the name of a point.
fn described(stale: OverSeeds) -> String {
    match stale.median {
        0 => ": no stale reads".to_string(),
        share => format!(": {:.1} % of reads are stale", share as f64 / 1e7),
    }
}

/// A point with its colour, its name, and its place on both axes.
pub(super) type Placed = (RGBColor, String, OverSeeds, OverSeeds);

/// Draws points with error bars. If there are many, only those are named that no other `beats`.
pub(super) fn draw_points(
    mut frame: Frame<'_>,
    points: &[Placed],
    beats: fn((u64, u64), (u64, u64)) -> bool,
) -> Result<Drawing, PlotError> {
    let medians: Vec<_> = points.iter().map(|(_, _, x, y)| (x.median, y.median)).collect();
    let has_many = points.len() > MAX_LABELS;
    if has_many {
        frame.legend.push((Mark::TextOnly, "labelled: the Pareto front".to_string()));
    }
    frame.draw(&|plot| {
        let mut drawn = Vec::new();
        for (colour, _, x, y) in points {
            let middle = (x.median as f64, y.median as f64);
            let [(left, right), (low, high)] =
                [x, y].map(|value| (value.range().0 as f64, value.range().1 as f64));
            let error_bars = [[(left, middle.1), (right, middle.1)], [(middle.0, low), (middle.0, high)]];
            for [from, to] in error_bars.into_iter().filter(|[from, to]| from != to) {
                plot.error_bar(*colour, from, to)?;
            }
            plot.mark(Mark::Disc(*colour), plot.pixel(middle))?;
            drawn.extend(error_bars);
        }
        let mut labels = Vec::new();
        for (index, median) in medians.iter().enumerate() {
            let equal = medians.iter().filter(|other| *other == median).count();
            let label = match has_many {
                true if medians.iter().any(|other| beats(*other, *median)) => continue,
                true if medians[..index].contains(median) => continue,
                true if equal > 1 => format!("{} and {} more", points[index].1, equal - 1),
                _ => points[index].1.clone(),
            };
            labels.push(((median.0 as f64, median.1 as f64), label));
        }
        plot.label_points(&labels, &drawn)
    })
}

/// Returns whether a point (measure, availability) is at least as good as `other` in both, and better in one.
fn dominates(point: (u64, u64), other: (u64, u64)) -> bool {
    point != other && point.0 <= other.0 && point.1 >= other.1
}

/// The colour of a cell without a value.
const NO_VALUE: RGBColor = RGBColor(235, 235, 235);

/// A measure over whole runs.
pub(super) struct Total {
    title: fn(&SweepData) -> String,
    column: &'static str,
    /// The unit of the column, in billionths.
    scale: f64,
    value: fn(&Runs) -> Option<OverSeeds>,
    text: fn(u64) -> String,
    /// Returns the axis from the lowest to the highest value, which may be logarithmic.
    axis: fn(u64, u64) -> Axis,
    placeholder: &'static str,
    /// Whether lower values are better. Better values have lighter colours.
    lower_is_better: bool,
}

pub(super) const AVAILABILITY: Total = Total {
    title: |sweep| sweep.availability(),
    column: "availability",
    scale: BILLION,
    value: Runs::availability,
    text: share_text,
    axis: |low, high| Axis::quantity("", low, high),
    placeholder: "no operations finished",
    lower_is_better: false,
};
pub(super) const LATENCY: Total = Total {
    title: |_| "99th percentile of latency".to_string(),
    column: "p99_ms",
    scale: 1e6,
    value: |runs| runs.percentiles()[2],
    text: |latency| three_digits(Duration::from_nanos(latency)),
    axis: |low, high| Axis::latency([low, high].into_iter(), 0.0),
    placeholder: "no operation succeeded",
    lower_is_better: true,
};
pub(super) const STALENESS: Total = Total {
    title: |_| "fraction of stale reads".to_string(),
    column: "stale_share",
    scale: BILLION,
    value: Runs::stale,
    text: share_text,
    axis: |low, high| Axis::quantity("", low, high),
    placeholder: "no reads of keys and values",
    lower_is_better: true,
};

/// Draws a cell for each combination of two parameters, with its median over seeds as colour and number.
pub(super) fn heat_map(sweep: &SweepData, map: &Total) -> Result<(Drawing, String), PlotError> {
    let column = map.column;
    let mut csv = sweep.csv_header(&format!("{column},{column}_low,{column}_high"));
    let mut medians = Counts::default();
    for runs in &sweep.settings {
        let value = (map.value)(runs);
        let _ = writeln!(csv, "{}{}", runs.csv_values(), estimate_cells(value, map.scale));
        value.into_iter().for_each(|value| medians.add(value.median));
    }
    let is_empty = medians.total() == 0;
    let (low, high) = (medians.at_rank(0.0).unwrap_or(0), medians.at_rank(1.0).unwrap_or(0));
    let axis = (map.axis)(low, high);
    let colour = |value: u64| -> RGBColor {
        let share = axis.share_of(value as f64, (low as f64, high as f64));
        scale_colour(match (low == high, map.lower_is_better) {
            (true, _) => 0.5,
            (false, true) => 1.0 - share,
            (false, false) => share,
        })
    };
    let [x_labels, y_labels] = [0, 1]
        .map(|key: usize| sweep.keys[key].values.iter().map(|value| plain(value)).collect::<Vec<String>>());
    let widest = y_labels.iter().map(|label| text_width(label, 16.0)).max().unwrap_or(0);
    let title = format!("{}, {} (lighter is better):", (map.title)(sweep), sweep.median());
    let mut legend = vec![(Mark::TextOnly, title)];
    if !is_empty {
        let mut ends = vec![low, high];
        ends.dedup();
        legend.extend(ends.into_iter().map(|end| (Mark::Square(colour(end)), (map.text)(end))));
    }
    let frame = Frame {
        legend,
        left: LEFT.max(56 + widest).min(3 * LEFT),
        placeholder: is_empty.then_some(map.placeholder),
        ..sweep.frame(
            Axis::categories(&sweep.keys[0].name, &x_labels),
            Axis::categories(&sweep.keys[1].name, &y_labels),
        )
    };
    let drawing = frame.draw(&|plot| {
        for runs in &sweep.settings {
            let [x, y] = [0, 1].map(|key: usize| {
                let values = &sweep.keys[key].values;
                values.iter().position(|value| *value == runs.values[key]).unwrap_or(0) as f64
            });
            let (colour, text) = match (map.value)(runs) {
                Some(value) => (colour(value.median), (map.text)(value.median)),
                None if is_empty => continue,
                None => (NO_VALUE, "none".to_string()),
            };
            plot.cell(colour, (x, y), (x + 1.0, y + 1.0), &text)?;
        }
        Ok(())
    })?;
    Ok((drawing, csv))
}
