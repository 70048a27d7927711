//! The chart of measures over time, with their confidence bands, their gaps, and the faults.

use super::data::SweepData;
use crate::base::time::Time;
use crate::measure::counts::estimate_cells;
use crate::measure::quantity::Measure;
use crate::measure::runs::{Runs, Step};
use crate::observe::metrics::{Band, BandKind, BandTarget};
use crate::plot::chart::{Chart, Mark, Panel, Quantity, Series, steps};
use crate::plot::colour::{BLACK, GREY, line_colour};
use crate::plot::drawing::PlotError;
use crate::plot::lines::{gap, time_column};
use crate::plot::presets::Complete;
use crate::tables::csv::csv_cell;
use std::fmt::Write;

/// With more settings than this, panels would be too low.
const PANELS: usize = 5;
/// More lines of availability or throughput in one panel would hide each other.
const MAX_SHARING: usize = 3;

/// Returns a line for each setting, group and measure. If lines would hide each other, each setting has a panel.
pub(super) fn chart(sweep: &SweepData, it: &Complete) -> Result<Chart, PlotError> {
    let ((y, axis), (column, unit), quantity) =
        (sweep.axis(it, &it.y)?, time_column(&it.y), it.y[0].quantity());
    let first = match quantity {
        "gauge" => "gauge,",
        _ if y.len() > 1 => "measure,",
        _ => "",
    };
    let mut csv =
        sweep.csv_header(&format!("{first}window_start_s,{column},{column}_low,{column}_high,seeds"));

    // Groups are the values of the last key, and each setting has all of them.
    let (keys, groups) = match sweep.keys.split_last().filter(|_| it.grouping.is_some()) {
        Some((groups, keys)) => (keys, groups.values.clone()),
        None => (sweep.keys, vec![String::new()]),
    };
    let settings = sweep.settings.iter().step_by(groups.len()).copied().collect();
    let undivided = SweepData { keys, settings, ..*sweep };
    let name = |group: &str, measure: &Measure| match (group, y.len()) {
        (_, 1) => group.to_string(),
        ("", _) => measure.label_in(sweep.words()),
        _ => format!("{group}, {}", measure.label_in(sweep.words())),
    };
    let names = Vec::from_iter(groups.iter().flat_map(|group| y.iter().map(|measure| name(group, measure))));

    let (mut series, mut panels, mut has_gap) = (Vec::new(), Vec::new(), false);
    for (panel, setting) in sweep.settings.chunks(groups.len()).enumerate() {
        for (runs, measure) in setting.iter().flat_map(|runs| y.iter().map(move |measure| (runs, measure))) {
            let all = runs.by_window(measure);
            let cells = runs.csv_values()
                + &if first.is_empty() { String::new() } else { csv_cell(&measure.csv_label()) + "," };
            for Step { from, value, seeds, .. } in &all {
                let estimate = estimate_cells(Some(*value), unit);
                let _ = writeln!(csv, "{cells}{},{estimate},{seeds}", from.as_seconds());
            }
            let covered = all.iter().fold(Time::ZERO, |time, step| time + (step.to - step.from));
            // A line of availability explains why there are no reads.
            let is_explained =
                quantity == "rate" || *measure == Measure::StaleReads && y.iter().any(Measure::is_good);
            has_gap |= !all.is_empty() && covered < Time::ZERO + runs.duration && !is_explained;
            let points = steps(all.iter().map(|step| (step.from, step.to, step.value.into())));
            let links = sweep.links_over_time(runs, measure, &all);
            series.push(Series { panel, links, ..Series::new("", Mark::Line(0), GREY, points) });
        }
        let mut name = undivided.label(setting[0], None);
        if series[panel * names.len()..].iter().all(|line| line.points.is_empty()) && !name.is_empty() {
            let is_plain = quantity == "gauge" || quantity != "latency" && setting[0].has_outcomes();
            name += &format!(": {}", if is_plain { "no values" } else { setting[0].why_no_latency() });
        }
        panels.push(Panel { name, colour: BLACK, shaded: setting[0].bands().to_vec() });
    }

    let hide_each_other = |(place, line): (usize, &Series)| {
        series[..place].iter().rev().skip(y.len() - 1).step_by(y.len()).any(|other| hides(line, other))
    };
    let (mut lanes, common) = faults(&undivided);
    let needs_panels = match quantity {
        "gauge" => series.iter().enumerate().any(hide_each_other),
        "latency" => groups.len() > 1,
        _ => names.len() > 1 || panels.len() > MAX_SHARING || lanes.len() > common.len(),
    };
    let has_key_as_lines = it.plot.lines.is_some() && it.grouping.is_none();
    let by_default = needs_panels && panels.len() <= PANELS && !has_key_as_lines;
    let has_panels = panels.len() > 1 && it.plot.panels.unwrap_or(by_default);
    if panels.len() == 1 || has_panels && names.len() > 1 && quantity != "gauge" {
        colour_by_line(&mut series, &names, &panels[0].name);
    } else {
        colour_by_setting(&mut series, &names, &mut panels, has_panels);
    }
    series.extend(has_gap.then(|| Series::note(gap(&it.y[0]))));

    lanes.extend(warm_up(&undivided));
    let panels = if has_panels { panels } else { vec![Panel { shaded: common, ..Panel::default() }] };
    let end = sweep.settings.iter().map(|runs| runs.length()).max().unwrap_or_default();
    Ok(Chart { panels, lanes, ..Chart::new(Quantity::time("time", end.as_secs_f64()), axis, series, csv) })
}

/// Gives each of a panel's lines, which have these `names`, a colour. A single line takes the name of its `setting`.
fn colour_by_line(series: &mut [Series], names: &[String], setting: &str) {
    for (line, (place, name)) in series.iter_mut().zip(names.iter().enumerate().cycle()) {
        line.colour = line_colour(place, names.len());
        if line.panel == 0 {
            line.name = if name.is_empty() { setting } else { name }.to_string();
        }
    }
}

/// Gives each setting a colour, and all its lines but the first a pattern of dashes.
fn colour_by_setting(series: &mut Vec<Series>, names: &[String], panels: &mut [Panel], has_panels: bool) {
    let count = panels.len();
    for (line, place) in series.iter_mut().zip((0..names.len()).cycle()) {
        let panel = &mut panels[line.panel];
        panel.colour = line_colour(line.panel, count);
        line.colour = panel.colour;
        line.mark = Mark::Line(place);
        if !has_panels {
            line.panel = 0;
            line.name = if place == 0 { panel.name.clone() } else { String::new() };
        }
    }
    let named = names.iter().enumerate().filter(|(_, name)| !name.is_empty());
    series.extend(named.map(|(place, name)| Series::new(name, Mark::Line(place), GREY, Vec::new())));
}

/// Returns whether two lines are equal for more than half of the time in which one of them is above the axis.
fn hides(one: &Series, other: &Series) -> bool {
    let pairs = one.points.iter().zip(&other.points).map(|(a, b)| (a.y.middle, b.y.middle));
    let near = pairs.clone().map(|(a, b)| a.max(b)).fold(0.0, f64::max) / 40.0;
    let above = pairs.filter(|(a, b)| a.max(*b) > near);
    2 * above.clone().filter(|(a, b)| (a - b).abs() <= near).count() > above.count()
}

/// Returns the longest warm-up. It explains a dip at the start, such as the first election.
fn warm_up(sweep: &SweepData) -> Option<Band> {
    let length = sweep.settings.iter().map(|runs| runs.pooled.method.warm_up).max()?;
    // After a start-up, the warm-up begins at another time in each run.
    let has_start_up = sweep.settings.iter().any(|runs| runs.length() != runs.duration);
    if length.is_zero() || has_start_up {
        return None;
    }
    Some(Band::of_kind(BandKind::WarmUp, Time::ZERO, Some(Time::ZERO + length)))
}

/// Returns the faults to name above the plot, and the time that they have in common in all settings. A fault whose time depends on
/// the setting is named once for each.
fn faults(sweep: &SweepData) -> (Vec<Band>, Vec<Band>) {
    let settings = Vec::from_iter(sweep.settings.iter().filter(|runs| runs.count() > 0));
    let first = settings.first().map_or(Vec::new(), |runs| runs.bands().to_vec());
    let common = settings.iter().fold(first, |bands, runs| Band::shared(&bands, runs.bands()));
    let is_in = |band: &Band, runs: &Runs| {
        runs.bands().iter().any(|it| (it.from, it.to, it.kind) == (band.from, band.to, band.kind))
    };
    let is_everywhere = |band: &&Band| settings.iter().all(|runs| is_in(band, runs));
    // A fault that hits different nodes in different runs is named by its target, such as `leader`.
    let named = |band: &Band, runs: &[&&Runs], setting: &str| {
        let mut victims =
            runs.iter().flat_map(|runs| &runs.shown.victims).filter(|it| it.0 == band.from).map(|it| &it.1);
        let is_random = band.target == BandTarget::Unspecified;
        let victim = victims.next().filter(|first| is_random && victims.all(|it| it == *first));
        let victim = victim.map(|victim| format!(" {victim}")).unwrap_or_default();
        Band { label: format!("{}{victim}{setting}", band.label), ..band.clone() }
    };
    let mut lanes =
        Vec::from_iter(common.iter().filter(is_everywhere).map(|band| named(band, &settings, "")));
    for runs in &settings {
        let setting = format!(" ({})", sweep.label(runs, None));
        let own = runs.bands().iter().filter(|band| !is_everywhere(band));
        lanes.extend(own.map(|band| named(band, &[runs], &setting)));
    }
    (lanes, common)
}
