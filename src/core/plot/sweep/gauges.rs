//! Figures of gauges, as medians over the seeds of each setting.

use super::compare::draw_points;
use super::counts::estimate_cells;
use super::data::SweepData;
use super::over_time::{self, Line, PANELS};
use super::runs::{BILLION, Step};
use crate::plot::axis::Axis;
use crate::plot::colour::{COLOURS, GREY, line_colour};
use crate::plot::figure::{Drawing, PlotError, csv_cell};
use crate::plot::frame::{Frame, LINE, Mark};
use crate::plot::gauges::{PLACEHOLDER, gauge_axis};
use std::collections::BTreeSet;
use std::fmt::Write;

/// Draws the mean of each gauge in each window of time. With several settings, each has a colour, and all gauges but
/// the first have dashed lines; if lines would hide each other, each setting has a panel. With one setting, each gauge has a
/// colour.
pub(super) fn gauges_over_time(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let mut csv = sweep.csv_header("gauge,window_start_s,mean,mean_low,mean_high,seeds");
    let names = names(sweep);
    let is_single = sweep.keys.is_empty();
    let mut lines = Vec::new();
    for (index, runs) in sweep.settings.iter().enumerate() {
        for (place, name) in names.iter().enumerate() {
            let steps = runs.gauge_by_window(name);
            for Step { from, value, seeds, .. } in &steps {
                let _ = write!(csv, "{}{},{}", runs.csv_values(), csv_cell(name), from.as_seconds());
                let _ = writeln!(csv, ",{},{seeds}", estimate_cells(Some(*value), BILLION));
            }
            let colour = if is_single { line_colour(place, names.len()) } else { sweep.colour(index) };
            let mut line = Line::new(colour, sweep.line_width(index), runs, &steps);
            line.is_dashed = !is_single && place > 0;
            lines.push(line);
        }
    }
    let highest = over_time::values(&lines).max();
    let mut legend: Vec<(Mark, String)> = match is_single {
        true => {
            lines.iter().zip(&names).map(|(line, name)| (Mark::Line(line.colour), name.to_string())).collect()
        }
        false => sweep.legend(|_, runs| match runs.gauges().next() {
            Some(_) => sweep.label(runs),
            None => format!("{}: no values", sweep.label(runs)),
        }),
    };
    let mut panels = Vec::new();
    if !is_single && hide_each_other(&lines, names.len(), highest.unwrap_or(0)) {
        panels = std::mem::take(&mut legend);
        for (place, line) in lines.iter_mut().enumerate() {
            (line.panel, line.width) = (place / names.len(), LINE);
        }
    }
    if let ([first, others @ ..], false) = (&names[..], is_single || names.len() == 1) {
        legend.push((Mark::Line(GREY), first.to_string()));
        legend.push((Mark::Dashes(GREY), others.join(", ")));
    }
    legend.push(sweep.legend_of_bands());
    let bands = sweep.bands();
    let frame = Frame {
        legend,
        panels,
        bands: &bands,
        placeholder: highest.is_none().then_some(PLACEHOLDER),
        ..sweep.frame(Axis::time("time", over_time::end(sweep)), gauge_axis(&names, highest))
    };
    Ok((over_time::draw(&frame, &lines, 1.0)?, csv))
}

/// Returns whether the same gauge of two settings, which have `gauges` lines each, is on one line for most of the time.
fn hide_each_other(lines: &[Line], gauges: usize, highest: u64) -> bool {
    let settings: Vec<&[Line]> = lines.chunks(gauges.max(1)).collect();
    let is_hidden = |(place, setting): (usize, &&[Line])| {
        let others = settings[..place].iter();
        others.flat_map(|other| other.iter().zip(*setting)).any(|(a, b)| a.hides(b, highest))
    };
    settings.len() <= PANELS && settings.iter().enumerate().any(is_hidden)
}

/// Draws a point for each setting: the mean of the first gauge over that of the second, in the order of their names.
pub(super) fn gauge_against_gauge(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let names = names(sweep);
    let [y_name, x_name] = [(0, "a gauge"), (1, "another gauge")]
        .map(|(place, missing)| names.get(place).copied().unwrap_or(missing));
    let cells = |name| ["", " low", " high"].map(|end| csv_cell(&format!("{name}{end}"))).join(",");
    let mut csv = sweep.csv_header(&format!("{},{}", cells(x_name), cells(y_name)));
    let mut points = Vec::new();
    for (index, runs) in sweep.settings.iter().enumerate() {
        let mean = |name| runs.gauges().find(|(gauge, _)| *gauge == name).and_then(|(_, [mean, _])| mean);
        let [x, y] = [x_name, y_name].map(mean);
        let _ = writeln!(
            csv,
            "{}{}",
            runs.csv_values(),
            [x, y].map(|mean| estimate_cells(mean, BILLION)).join(",")
        );
        points.extend(x.zip(y).map(|(x, y)| (sweep.colour(index), sweep.label(runs), x, y)));
    }
    let legend = [
        format!("means over the whole run; each point: {}", sweep.medians()),
        "better: down and left".to_string(),
    ];
    let end = |highest: Option<u64>| highest.filter(|end| *end > 0).unwrap_or(BILLION as u64);
    let x_end = end(points.iter().map(|(_, _, x, _)| x.range().1).max());
    let y_end = end(points.iter().map(|(_, _, _, y)| y.range().1).max());
    let frame = Frame {
        legend: legend.into_iter().map(|text| (Mark::TextOnly, text)).collect(),
        placeholder: points.is_empty().then_some(PLACEHOLDER),
        ..sweep.frame(Axis::quantity(x_name, 0, x_end), Axis::quantity(y_name, 0, y_end))
    };
    let is_better =
        |point: (u64, u64), other: (u64, u64)| point != other && point.0 <= other.0 && point.1 <= other.1;
    Ok((draw_points(frame, &points, is_better)?, csv))
}

/// Returns whether there are gauges, and few enough that all lines look different.
pub(super) fn are_few(sweep: &SweepData) -> bool {
    let (names, settings) = (names(sweep).len(), sweep.settings.len());
    (1..=COLOURS).contains(&names) && settings <= COLOURS && (names <= 2 || sweep.keys.is_empty())
}

/// Returns the names of all gauges, sorted.
fn names<'r>(sweep: &SweepData<'r>) -> Vec<&'r str> {
    let names = sweep.settings.iter().flat_map(|runs| runs.gauges()).map(|(name, _)| name);
    names.collect::<BTreeSet<_>>().into_iter().collect()
}
