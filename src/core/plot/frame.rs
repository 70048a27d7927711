//! Draws a chart as its description asks: with its names and references, and in the largest type that leaves room for the data.

use super::axis::{Axis, Keys};
use super::canvas::Canvas;
use super::chart::{Caption, Chart, Form, Mark, Panel, Point, Series, Value};
use super::colour::GREY;
use super::curves;
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::empty::Missing;
use super::layout::{Layout, Painted};
use super::legend::Legend;
use super::text::EM;
use super::values::{Names, Size};
use crate::base::sorted::Set;
use crate::measure::counts::Bound;
use crate::tables::Reading;

/// The plot gets at least this fraction of the figure's height.
const MIN_PLOT: f64 = 0.6;
/// For that, the type takes the first of these fractions of its usual size that is small enough.
const TYPE_SCALES: [f64; 7] = [1.0, 0.92, 0.85, 0.78, 0.7, 0.6, 0.5];
/// The arrow of a value that keeps rising is at most this many times as high as the other values.
const MAX_ARROW: f64 = 1.5;

/// Draws a chart. `title` is the default title.
pub(super) fn draw(mut chart: Chart, plot: &Plot, name: &str, title: &str) -> Result<Drawing, PlotError> {
    chart.captions.extend(plot.note.clone().filter(|note| !note.is_empty()).map(Caption::Note));

    let mut warnings = Vec::new();
    let mut tables = Vec::new();
    let painted = paint(&mut chart, plot, title, &mut warnings, &mut tables);
    let Painted { mut canvas, spots, warnings: hidden, .. } =
        painted.map_err(|why| PlotError::Invalid(format!("the figure `{name}`: {why}")))?;
    warnings.extend(hidden);
    warnings.extend(canvas.borrow_glyphs(plot.font.as_deref()));
    Ok(Drawing {
        name: name.to_string(),
        csv: chart.csv,
        why_empty: chart.why_empty.map(Missing::text),
        missing: chart.why_empty,
        warnings,
        tables,
        canvas,
        spots,
        table: Default::default(),
    })
}

/// Returns an empty canvas, whose type has this fraction of its size.
fn blank(plot: &Plot, scale: f64) -> Result<Canvas, String> {
    let (width, height, font) = match plot.size.unwrap_or(Size::Screen) {
        Size::Screen => (750.0, 480.0, 15.0),
        Size::Slide => (960.0, 540.0, 24.0),
        Size::Column => (240.0, 170.0, 8.0),
        Size::Points(width, height) => (width, height, (width / 40.0).min(height / 22.0).max(8.0)),
    };
    let font = plot.font_size.unwrap_or(font);
    if !(font > 0.0 && [width, height].iter().all(|side| (8.0..=400.0).contains(&(side / font)))) {
        return Err(format!(
            "size is {width} × {height} points: expected 8 to 400 times the font_size, which is {font}. An inch has 72 points"
        ));
    }
    let side = |points: f64| (points / (font * scale) * f64::from(EM)).round() as i32;
    Ok(Canvas::new((side(width), side(height)), (width, height)))
}

/// Chooses the units and the scales that a description leaves open.
pub(super) fn fit_axes(chart: &mut Chart, plot: &Plot) {
    // Over time, the subject is how a value rises and falls, and a logarithm would bend a steady change.
    if chart.x.form == Form::Time && chart.y.form == Form::Wide {
        chart.y.form = Form::Linear;
    }
    if plot.y_range.is_none() {
        lower_arrows(&mut chart.series);
    }

    // References are written for the usual units.
    let points = || chart.series.iter().flat_map(|series| &series.points);
    if plot.reference.is_none() && Keys::x(plot).leave_unit_open() {
        chart.x.fit(points().map(|point| point.x.middle));
    }
    if plot.reference.is_none() && Keys::y(plot).leave_unit_open() {
        chart.y.fit(points().map(|point| point.y.middle));
    }
}

/// Moves the arrows of values that keep rising down to the other values, which they would flatten. A lower bound stays true.
fn lower_arrows(all: &mut [Series]) {
    let is_rising = |point: &Point| point.y.bound == Some(Bound::Rising);
    let others = all.iter().flat_map(|series| &series.points).filter(|point| !is_rising(point));
    let ceiling = MAX_ARROW * others.map(|point| point.y.extent()[1]).fold(0.0, f64::max);
    if ceiling == 0.0 {
        return;
    }

    for series in all.iter_mut().filter(|series| series.mark.is_curve()) {
        let linked = series.links.iter_mut().map(|(point, _)| point);
        for point in series.points.iter_mut().chain(linked).filter(|point| is_rising(point)) {
            let height = point.y.middle.min(ceiling);
            point.y = Value { middle: height, ends: [height; 2], ..point.y };
        }
    }
}

fn paint(
    chart: &mut Chart,
    plot: &Plot,
    title: &str,
    warnings: &mut Vec<String>,
    tables: &mut Vec<Reading>,
) -> Result<Painted, String> {
    let x_keys = Keys::x(plot);
    let y_keys = Keys::y(plot);
    fit_axes(chart, plot);
    let units = (x_keys.unit(&chart.x)?.0, y_keys.unit(&chart.y)?.0);

    name_single_line(chart, plot);
    let lines = chart.series.len();
    let formulas = curves::add(chart, plot, units, warnings, tables)?;
    chart.series.append(&mut chart.theory);
    apply_bands(chart, plot);
    name_arrows(chart);
    rename(chart, plot)?;

    // Formulas do not extend the axes, so they get their points afterwards.
    let points = || chart.series.iter().flat_map(|series| &series.points);
    let x_values =
        Vec::from_iter(points().flat_map(|point| point.x.extent()).chain(chart.x.without_points.clone()));
    let y_values = Vec::from_iter(points().flat_map(|point| point.y.extent()));
    let x = Axis::new(&chart.x, &x_keys, &x_values, blank(plot, 1.0)?.size.0 / 100)?;
    let is_x_linear = !x.is_log && chart.x.names.is_empty();
    if chart.y.form == Form::Wide && is_x_linear && !has_crowded_lines(&chart.series[..lines]) {
        chart.y.form = Form::Linear;
    }
    formulas.iter().try_for_each(|formula| formula.sample(chart, &x, units.1, warnings))?;

    let has_names = plot.legend != Some(Names::from([]));
    let layout = Layout {
        chart,
        title: plot.title.as_deref().unwrap_or(if plot.size == Some(Size::Column) { "" } else { title }),
        x_label: x_keys.label(&chart.x)?,
        x,
        y_keys,
        y_values,
        // Names that the user has chosen stay whole.
        legend: Legend::of(chart, if plot.legend.is_some() { 0 } else { lines }).filter(|_| has_names),
        has_names,
    };

    let scales = if plot.font_size.is_some() { &TYPE_SCALES[..1] } else { &TYPE_SCALES[..] };
    for (attempt, scale) in scales.iter().enumerate() {
        let min_plot = if attempt + 1 == scales.len() { 0.0 } else { MIN_PLOT };
        if let Some(painted) = layout.paint(blank(plot, *scale)?, min_plot)? {
            return Ok(painted);
        }
    }
    Err("there is no room for the data; increase size, reduce font_size, or remove the title or the legend"
        .into())
}

/// Returns whether lines that stay in the first tenth of a linear axis differ by a factor of two. Otherwise, a logarithm would only
/// flatten a knee, or bend a straight line.
fn has_crowded_lines(lines: &[Series]) -> bool {
    let heights = |line: &Series| Vec::from_iter(line.points.iter().map(|point| point.y.middle));
    let highest = lines.iter().flat_map(heights).fold(0.0, f64::max);

    let is_low = |heights: &Vec<f64>| heights.iter().all(|height| *height <= highest / 10.0);
    let low = Vec::from_iter(lines.iter().map(heights).filter(is_low).flatten());
    let lowest = low.iter().copied().fold(f64::MAX, f64::min);
    low.iter().any(|height| *height >= 2.0 * lowest)
}

/// A single line needs a name only beside other entries, or to be renamed.
fn name_single_line(chart: &mut Chart, plot: &Plot) {
    if (plot.reference.is_some() || plot.legend.is_some() || !chart.theory.is_empty())
        && let ([Panel { name, .. }], Some(first)) = (&chart.panels[..], chart.series.first_mut())
        && name.is_empty()
        && first.name.is_empty()
        && first.mark.is_curve()
    {
        first.name = "simulation".to_string();
    }
}

/// Removes the confidence bands on request, and names those that remain.
fn apply_bands(chart: &mut Chart, plot: &Plot) {
    let mut has_band = false;
    for series in chart.series.iter_mut().filter(|series| series.mark != Mark::Cell) {
        for point in &mut series.points {
            if plot.bands == Some(false) {
                point.y = point.y.without_band();
                point.x = if series.mark == Mark::Bar { point.x } else { point.x.without_band() };
            }
            has_band |= point.y.ends[0] < point.y.ends[1] && series.mark.is_curve();
        }
    }
    chart.series.extend(has_band.then(|| Series::new("95 % confidence", Mark::Band, GREY, Vec::new())));
}

/// Explains the arrows of values that are only bounds. Bars and cells have a sign instead.
fn name_arrows(chart: &mut Chart) {
    let with_arrows = chart.series.iter().filter(|series| series.mark != Mark::Bar);
    let bounds = Set::from_iter(with_arrows.flat_map(|series| &series.points).filter_map(Point::bound));
    for bound in bounds {
        let why = if bound == Bound::TimedOut { "timed out" } else { "not settled" };
        let name = Bound::before(Some(bound), format!("this: {why}"));
        chart.series.push(Series::new(name, Mark::Arrow(bound), GREY, Vec::new()));
    }
}

/// Returns each name that the key `rename` replaces, as it is drawn, with the new one.
pub(super) fn new_names(chart: &Chart, plot: &Plot) -> Result<Vec<(String, String)>, String> {
    let mut names = Vec::new();
    for pair in plot.rename.iter().flat_map(|Names(pairs)| pairs) {
        // A name of the user's can have a colon of its own.
        let given = chart.given_names.iter().filter(|name| pair.starts_with(&format!("{name}:")));
        let colon = given.map(String::len).max().or(pair.find(':'));
        let colon = colon.ok_or_else(|| format!("rename has `{pair}`: expected \"OLD: NEW\""))?;
        let old = pair[..colon].trim();
        let new = pair[colon + 1..].trim();

        let aliases = chart.aliases.iter().filter(|(alias, _)| alias == old);
        let drawn = Set::from_iter(aliases.map(|(_, current)| current.as_str()).chain([old]));
        names.extend(drawn.into_iter().map(|old| (old.to_string(), new.to_string())));
    }
    Ok(names)
}

/// Applies the keys that replace names.
fn rename(chart: &mut Chart, plot: &Plot) -> Result<(), String> {
    chart.kind_names = chart.lanes.iter().map(|lane| (lane.kind, lane.kind.to_string())).collect();
    for (old, new) in new_names(chart, plot)? {
        let panels = chart.panels.iter_mut().map(|panel| &mut panel.name);
        let series = chart.series.iter_mut().map(|series| &mut series.name);
        let faults = chart.lanes.iter_mut().map(|lane| &mut lane.label).chain(chart.kind_names.values_mut());
        for name in panels.chain(series).chain(faults).chain(&mut chart.x.names) {
            *name = with_parts_replaced(name, &old, &new);
        }
        chart.given_names.push(new);
    }

    let panels = chart.panels.iter_mut().map(|panel| &mut panel.name);
    let entries =
        chart.series.iter_mut().filter(|series| series.mark != Mark::Cell).map(|series| &mut series.name);
    let entries = panels.chain(entries).filter(|name| !name.is_empty()).collect();
    for (key, names, old) in
        [("legend", &plot.legend, entries), ("x_names", &plot.x_names, Vec::from_iter(&mut chart.x.names))]
    {
        let Some(Names(names)) = names else { continue };
        if old.is_empty() && !names.is_empty() && key == "x_names" {
            return Err("x_names needs bars or a heat map; this axis has numbers".to_string());
        }
        if names.len() > old.len() {
            return Err(format!("{key} has {} names, but the figure has only {old:?}", names.len()));
        }
        old.into_iter().zip(names).for_each(|(old, name)| old.clone_from(name));
    }
    Ok(())
}

/// Replaces `old` where it makes up whole parts of a name, which are separated by commas.
fn with_parts_replaced(name: &str, old: &str, new: &str) -> String {
    if name == old {
        return new.to_string();
    }
    let own = name.strip_prefix(old).and_then(|rest| rest.strip_prefix(", "));
    match own.map(|rest| (new, rest)).or(name.split_once(", ")) {
        Some((first, rest)) => format!("{first}, {}", with_parts_replaced(rest, old, new)),
        None => name.to_string(),
    }
}
