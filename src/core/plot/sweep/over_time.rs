//! The chart of medians over time, with their confidence bands, their gaps, and the faults.

use super::counts::estimate_cells;
use super::data::SweepData;
use super::runs::{Runs, Step, shared};
use crate::base::time::Time;
use crate::observe::metrics::Band;
use crate::plot::bands::kind;
use crate::plot::chart::{Chart, LINE, Mark, Panel, Quantity, Series, steps};
use crate::plot::colour::{COLOURS, GREY, line_colour};
use crate::plot::drawing::{PlotError, csv_cell};
use crate::plot::measure::Measure;
use crate::plot::run::{gap, time_column};
use std::fmt::Write;

/// With more settings than this, panels would be too low.
const PANELS: usize = 5;

/// Returns a line for each setting and measure. With several settings, each has a colour, and all measures but the first are
/// dashed. If lines would hide each other, each setting has a panel.
pub(super) fn chart(sweep: &SweepData, measures: &[Measure]) -> Result<Chart, PlotError> {
    let ((y, axis), (column, unit), count) =
        (sweep.axis(measures)?, time_column(measures), sweep.settings.len());
    let is_gauge = measures[0].quantity() == "gauge";
    let first = if is_gauge {
        "gauge,"
    } else if y.len() > 1 {
        "measure,"
    } else {
        ""
    };
    let mut csv =
        sweep.csv_header(&format!("{first}window_start_s,{column},{column}_low,{column}_high,seeds"));
    let end = Time::ZERO
        + sweep.settings.iter().map(|runs| runs.longest.unwrap_or(runs.duration)).max().unwrap_or_default();
    let (mut series, mut panels, mut has_gap, mut hides_values) = (Vec::new(), Vec::new(), false, false);
    for (index, runs) in sweep.settings.iter().enumerate() {
        let mut name = sweep.label(runs, None);
        for (place, measure) in y.iter().enumerate() {
            let all = runs.by_window(measure)?;
            let cells = runs.csv_values()
                + &if first.is_empty() { String::new() } else { csv_cell(&measure.label()) + "," };
            for Step { from, value, seeds, .. } in &all {
                let _ = writeln!(
                    csv,
                    "{cells}{},{},{seeds}",
                    from.as_seconds(),
                    estimate_cells(Some(*value), unit)
                );
            }
            let shown = Vec::from_iter(all.iter().filter(|step| 2 * step.seeds >= runs.count()));
            let covered = shown.iter().fold(Time::ZERO, |time, step| time + (step.to - step.from));
            has_gap |=
                !shown.is_empty() && covered < Time::ZERO + runs.duration && *measure != Measure::Throughput;
            hides_values |= shown.len() < all.len();
            // Lines that are drawn later are narrower, so that equal ones stay visible.
            let above = (count - 1 - index) as i32;
            let width =
                if measure.quantity() == "latency" || count > COLOURS { LINE } else { LINE + above.min(4) };
            let points = steps(shown.iter().map(|step| (step.from, step.to, step.value.into())));
            series.push(match count {
                1 if *measure == Measure::SmallerSide && y.len() > 1 => {
                    Series::new("", Mark::Line(2 * LINE + 1, 0), line_colour(place, y.len()), points)
                }
                1 => Series::new("", Mark::Line(LINE, 0), line_colour(place, y.len()), points),
                _ => Series {
                    panel: index,
                    ..Series::new("", Mark::Line(width, place), line_colour(index, count), points)
                },
            });
        }
        if series[index * y.len()..].iter().all(|line| line.points.is_empty()) && !name.is_empty() {
            name +=
                &format!(": {}", if is_gauge || hides_values { "no values" } else { runs.why_no_latency() });
        }
        panels.push(Panel { name, shaded: runs.bands().to_vec() });
    }
    let (lanes, common) = faults(sweep);
    let hide_each_other = |(place, line): (usize, &Series)| {
        series[..place].iter().rev().skip(y.len() - 1).step_by(y.len()).any(|other| hides(line, other))
    };
    let has_panels = (2..=PANELS).contains(&count)
        && match measures[0].quantity() {
            "gauge" => series.iter().enumerate().any(hide_each_other),
            quantity => quantity != "latency",
        };
    for (place, line) in series.iter_mut().enumerate() {
        match line.mark {
            Mark::Line(_, pattern) if has_panels => line.mark = Mark::Line(LINE, pattern),
            _ if count == 1 && y.len() > 1 => line.name = y[place].label(),
            _ if place % y.len() == 0 => line.name = panels[std::mem::take(&mut line.panel)].name.clone(),
            _ => line.panel = 0,
        }
    }
    if count > 1 && y.len() > 1 {
        series.extend(
            y.iter()
                .enumerate()
                .map(|(place, it)| Series::new(it.label(), Mark::Line(LINE, place), GREY, Vec::new())),
        );
    }
    let most = if hides_values { " in most seeds" } else { "" };
    series.extend(has_gap.then(|| Series::note(format!("{}{most}", gap(&measures[0])))));
    let panels = if has_panels { panels } else { vec![Panel { shaded: common, ..Panel::default() }] };
    Ok(Chart { panels, lanes, ..Chart::new(Quantity::time("time", end.as_seconds()), axis, series, csv) })
}

/// Returns whether two lines are equal for more than half of the time in which one of them is above the axis.
fn hides(one: &Series, other: &Series) -> bool {
    let pairs = one.points.iter().zip(&other.points).map(|(a, b)| (a.y.middle, b.y.middle));
    let near = pairs.clone().map(|(a, b)| a.max(b)).fold(0.0, f64::max) / 40.0;
    let above = pairs.filter(|(a, b)| a.max(*b) > near);
    2 * above.clone().filter(|(a, b)| (a - b).abs() <= near).count() > above.count()
}

/// Returns the faults to name above the plot, and the time that they have in common in all settings. A fault whose time depends on
/// the setting is named once for each.
fn faults(sweep: &SweepData) -> (Vec<Band>, Vec<Band>) {
    let settings = Vec::from_iter(sweep.settings.iter().filter(|runs| runs.count() > 0));
    let first = settings.first().map_or(Vec::new(), |runs| runs.bands().to_vec());
    let common = settings.iter().fold(first, |bands, runs| shared(&bands, runs.bands()));
    let is_in = |band: &Band, runs: &Runs| {
        runs.bands()
            .iter()
            .any(|it| (it.from, it.to, kind(&it.label)) == (band.from, band.to, kind(&band.label)))
    };
    let is_everywhere = |band: &&Band| settings.iter().all(|runs| is_in(band, runs));
    // A fault that hits different nodes in different runs is named by its target, such as `leader`.
    let named = |band: &Band, runs: &[&&Runs], setting: &str| {
        let mut victims =
            runs.iter().flat_map(|runs| &runs.victims).filter(|it| it.0 == band.from).map(|it| &it.1);
        let victim =
            victims.next().filter(|first| victims.all(|it| it == *first) && kind(&band.label) == band.label);
        let victim = victim.map(|victim| format!(" {victim}")).unwrap_or_default();
        Band { label: format!("{}{victim}{setting}", band.label), ..band.clone() }
    };
    let mut lanes =
        Vec::from_iter(common.iter().filter(is_everywhere).map(|band| named(band, &settings, "")));
    for runs in &settings {
        let setting = format!(" ({})", sweep.label(runs, None));
        lanes.extend(
            runs.bands()
                .iter()
                .filter(|band| !is_everywhere(band))
                .map(|band| named(band, &[runs], &setting)),
        );
    }
    (lanes, common)
}
