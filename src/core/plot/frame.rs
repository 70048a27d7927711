//! Draws a chart as its description asks: the title, the legend, the faults and the axes around the data.

use super::axis::{Axis, Keys};
use super::bands::{self, LABEL_SIZE, Span};
use super::canvas::{Anchor, Canvas, Shape};
use super::chart::{Caption, Chart, LINE, Mark, Panel, Point, Series};
use super::colour::{BLACK, Colour, GREEN, GREY, ORANGE, PALE, PURPLE, SKY, VERMILLION, YELLOW};
use super::description::Plot;
use super::drawing::{Drawing, PlotError};
use super::empty::Missing;
use super::formula::evaluate;
use super::marks::{Area, sample};
use super::reference::Source;
use super::reference_table::axes_of;
use super::spot::Spot;
use super::text::{EM, missing, shorten, text_width, wrap};
use super::values::{Names, Size};
use crate::observe::metrics::Band;

const MARGIN: i32 = 12;
const TITLE: i32 = 24;
const CAPTION: i32 = 15;
/// The height of a line of text.
const ROW: i32 = 28;
const LEGEND_ROWS: usize = 5;
/// The room for a sample in the legend.
const SAMPLE: i32 = 38;
/// The number of straight pieces of a formula's curve.
const PIECES: u32 = 400;

/// Draws a chart. `title` is the default title.
pub(super) fn draw(mut chart: Chart, plot: &Plot, name: &str, title: &str) -> Result<Drawing, PlotError> {
    let mut warnings = Vec::new();
    let painted = paint(&mut chart, plot, title, &mut warnings);
    let (canvas, spots) = painted.map_err(|why| PlotError::Invalid(format!("the figure `{name}`: {why}")))?;
    let texts = canvas
        .shapes
        .iter()
        .filter_map(|(shape, ..)| if let Shape::Text(text, ..) = shape { Some(text) } else { None });
    let lacking = texts.filter_map(|text| missing(text)).next();
    warnings.extend(
        lacking.map(|character| format!("the font of PNG and PDF has no `{character}`; use the SVG")),
    );
    Ok(Drawing {
        name: name.to_string(),
        csv: chart.csv,
        why_empty: chart.why_empty.map(Missing::text),
        missing: chart.why_empty,
        warnings,
        canvas,
        spots,
    })
}

fn blank(plot: &Plot) -> Result<Canvas, String> {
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
    let side = |points: f64| (points / font * f64::from(EM)).round() as i32;
    Ok(Canvas { size: (side(width), side(height)), points: (width, height), shapes: Vec::new() })
}

fn paint(
    chart: &mut Chart,
    plot: &Plot,
    title: &str,
    warnings: &mut Vec<String>,
) -> Result<(Canvas, Vec<Spot>), String> {
    let mut canvas = blank(plot)?;
    // A range, a reference and a label are written for the usual unit.
    let is_free = plot.x_range.is_none() && plot.reference.is_none() && plot.x_label.is_none();
    let x_unit = plot.x_unit.or(chart.x.long_unit().filter(|_| is_free));
    let x_keys = Keys('x', plot.x_label.as_deref(), x_unit, plot.x_scale, plot.x_range);
    let y_keys = Keys('y', plot.y_label.as_deref(), plot.y_unit, plot.y_scale, plot.y_range);
    let units = (x_keys.unit(&chart.x)?.0, y_keys.unit(&chart.y)?.0);
    let formulas = apply(chart, plot, units, warnings)?;
    rename(chart, plot)?;
    let (width, height) = (canvas.size.0, draw_captions(&mut canvas, chart, plot));
    let points = || chart.series.iter().flat_map(|series| &series.points);
    let x =
        Axis::new(&chart.x, &x_keys, &Vec::from_iter(points().flat_map(|it| it.x.extent())), width / 100)?;
    let y_values = Vec::from_iter(points().flat_map(|it| it.y.extent()));

    let title = plot.title.as_deref().unwrap_or(if plot.size == Some(Size::Column) { "" } else { title });
    let mut top = MARGIN;
    for line in wrap(title, TITLE, width - 2 * MARGIN) {
        canvas.write(&line, TITLE, (width / 2, top + TITLE / 2), Anchor::Middle);
        top += TITLE + 8;
    }
    if plot.legend != Some(Names::from([])) {
        top = draw_legend(&mut canvas, &chart.series, top, warnings);
    }
    let x_label = wrap(&x_keys.label(&chart.x)?, EM, width * 4 / 5);
    let room = (width - 8 * EM) / x.ticks.len().max(1) as i32;
    let tick_size =
        |size: &i32| x.ticks.iter().all(|(_, text)| !wrap(text, *size, room).concat().contains('…'));
    let tick_size = [EM, 16].into_iter().find(tick_size).unwrap_or(13);
    let x_ticks: Vec<Vec<String>> = x.ticks.iter().map(|(_, text)| wrap(text, tick_size, room)).collect();
    let tick_rows = x_ticks.iter().map(Vec::len).max().unwrap_or(0) as i32;
    let bottom = height - MARGIN - ROW * x_label.len() as i32 - (EM + 4) * tick_rows - 8;
    // The rows of faults depend on the left edge, and so on the ticks, which are chosen for a likely height.
    let (panels, lanes) = (chart.panels.len() as i32, ROW * chart.lanes.len().min(2) as i32);
    let name = if panels > 1 { ROW + 8 } else { 0 };
    let y = Axis::new(&chart.y, &y_keys, &y_values, ((bottom - top - lanes) / panels - name) / 44)?;
    let y_label = wrap(
        &y_keys.label(&chart.y)?,
        EM,
        (height - 2 * MARGIN).min(2 * (height - MARGIN) - top - bottom - 2 * lanes),
    );
    let widest = y.ticks.iter().map(|(_, text)| text_width(text, EM)).max().unwrap_or(0).min(width / 4);
    let left = MARGIN + ROW * y_label.len() as i32 + widest + 14;
    let last = x_ticks.last().and_then(|lines| lines.first()).filter(|_| chart.x.names.is_empty());
    let right = width - MARGIN - last.map_or(0, |text| text_width(text, tick_size) / 2);
    let area = |top, bottom| Area { x: &x, y: &y, rect: ((left, top), (right, bottom)) };
    let bars = chart.series.iter().any(|series| series.mark == Mark::Bar && !series.points.is_empty());
    top = draw_lanes(&mut canvas, &chart.lanes, &area(top, bottom)) + if bars { ROW } else { 6 };
    let each = (bottom - top) / panels;
    if each - name < EM || right - left < 4 * EM {
        return Err("there is no room for the data; increase size, reduce font_size, or remove the title or the legend".into());
    }

    for (place, formula) in formulas {
        let at = |piece: u32| x.at(f64::from(piece) / f64::from(PIECES));
        let value = |x: f64| Some(evaluate(formula, x).ok()? * y.unit).filter(|y| y.is_finite());
        let point = |at: f64| Point::new(at * x.unit, value(at).filter(|y| *y >= 0.0).unwrap_or(f64::NAN));
        chart.series[place].points = (0..=PIECES).map(at).filter(|at| *at >= 0.0).map(point).collect();
    }
    let mut spots = Vec::new();
    for (place, panel) in chart.panels.iter().enumerate() {
        let lower = bottom - (panels - 1 - place as i32) * each;
        let area = area(lower - each + name, lower);
        if panels > 1 && plot.legend != Some(Names::from([])) {
            let text = Shape::Text(
                shorten(&panel.name, EM, right - left),
                EM,
                (left + 8, area.rect.0.1 - 9),
                Anchor::Start,
            );
            canvas.draw(text, panel.colour.map(|part| part / 4 * 3));
        }
        draw_axes(&mut canvas, &area, chart, &panel.shaded, widest);
        let is_here = |series: &&Series| series.panel == place || series.panel == usize::MAX;
        area.draw(&mut canvas, &Vec::from_iter(chart.series.iter().filter(is_here)));
        spots.extend(area.spots(&chart.series, place, canvas.size));
    }
    warnings.extend(hidden(&chart.series, &area(top, bottom)));
    for ((value, _), lines) in x.ticks.iter().zip(&x_ticks) {
        let at = area(top, bottom).pixel((x.share(*value), 0.0)).0;
        for (row, line) in (0..).zip(lines) {
            canvas.write(line, tick_size, (at, bottom + EM + row * (EM + 4)), Anchor::Middle);
        }
    }
    for (row, line) in (0..).zip(x_label.iter().rev()) {
        canvas.write(line, EM, ((left + right) / 2, height - MARGIN - EM / 2 - row * ROW), Anchor::Middle);
    }
    for (row, line) in (0..).zip(&y_label) {
        canvas.write(line, EM, (MARGIN + EM / 2 + row * ROW, (top + bottom) / 2), Anchor::Upright);
    }
    if let Some(why) = chart.why_empty {
        canvas.write(why.text(), TITLE, ((left + right) / 2, (top + bottom) / 2), Anchor::Middle);
    }
    Ok((canvas, spots))
}

/// Applies the keys that change series. Returns each formula with the place of its series, which has no points yet.
fn apply<'p>(
    chart: &mut Chart,
    plot: &'p Plot,
    units: (f64, f64),
    warnings: &mut Vec<String>,
) -> Result<Vec<(usize, &'p str)>, String> {
    // A single line needs a name only beside other entries, or to be renamed.
    if (plot.reference.is_some() || plot.legend.is_some())
        && let ([Panel { name, .. }], Some(first)) = (&chart.panels[..], chart.series.first_mut())
        && name.is_empty()
        && first.name.is_empty()
        && matches!(first.mark, Mark::Line(..) | Mark::Joined(..))
    {
        first.name = "simulation".to_string();
    }
    let mut formulas = Vec::new();
    // With a curve for each line, each takes the colour of its line.
    let lines = Vec::from_iter(
        chart
            .series
            .iter()
            .filter(|it| matches!(it.mark, Mark::Joined(..) | Mark::Line(..)))
            .map(|it| it.colour),
    );
    let is_paired = lines.len() > 1 && plot.reference.as_ref().is_some_and(|all| all.len() == lines.len());
    for (index, reference) in plot.reference.iter().flatten().enumerate() {
        let (mark, colour) = match is_paired {
            true => (Mark::Line(LINE, 1), lines[index].map(|part| part / 3 * 2)),
            false => (Mark::Line(LINE, index % 3 + 1), if index < 3 { BLACK } else { GREY }),
        };
        let mut series =
            Series { panel: usize::MAX, ..Series::new(&reference.label, mark, colour, Vec::new()) };
        match &reference.source {
            Source::Formula(formula) => {
                formulas.push(evaluate(formula, 1.0).map(|_| (chart.series.len(), &**formula))?)
            }
            Source::Points(points) => {
                series.points = points.iter().map(|(x, y)| Point::new(x * units.0, y * units.1)).collect()
            }
            Source::Table(table) => {
                series.points =
                    table.points(&axes_of(chart, [&plot.x_label, &plot.y_label], units), warnings)?
            }
            Source::File(file) => {
                warnings.push(format!("the curve of {file} is left out: the file is not read here"));
                continue;
            }
        }
        chart.series.push(series);
    }
    let mut has_band = false;
    for series in chart.series.iter_mut().filter(|series| series.mark != Mark::Cell) {
        for point in &mut series.points {
            if plot.bands == Some(false) {
                point.y = point.y.middle.into();
                point.x = if series.mark == Mark::Bar { point.x } else { point.x.middle.into() };
            }
            has_band |=
                point.y.ends[0] < point.y.ends[1] && matches!(series.mark, Mark::Line(..) | Mark::Joined(..));
        }
    }
    chart.series.extend(has_band.then(|| Series::new("95 % confidence", Mark::Band, GREY, Vec::new())));
    Ok(formulas)
}

/// Applies the keys that replace names.
fn rename(chart: &mut Chart, plot: &Plot) -> Result<(), String> {
    for pair in plot.rename.iter().flat_map(|Names(pairs)| pairs) {
        let (old, new) =
            pair.split_once(':').ok_or_else(|| format!("rename has `{pair}`: expected \"OLD: NEW\""))?;
        let panels = chart.panels.iter_mut().map(|panel| &mut panel.name);
        let series = chart.series.iter_mut().map(|series| &mut series.name);
        let faults = chart.lanes.iter_mut().map(|lane| &mut lane.label);
        for name in panels.chain(series).chain(faults).chain(&mut chart.x.names) {
            *name = Vec::from_iter(
                name.split(", ").map(|part| if part == old.trim() { new.trim() } else { part }),
            )
            .join(", ");
        }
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

/// Draws the captions at the bottom, and returns the height that is left above them.
fn draw_captions(canvas: &mut Canvas, chart: &Chart, plot: &Plot) -> i32 {
    let mut points = chart.series.iter().flat_map(|series| &series.points);
    let is_open = points.any(|point| point.x.is_open() || point.y.is_open());
    let advice =
        is_open.then_some(("Open band: the data gives no upper bound; run longer, or more seeds.", GREY));
    let captions = chart.captions.iter().filter_map(|caption| match caption {
        Caption::Method(text) => plot.y_label.is_none().then_some((&**text, GREY)),
        Caption::Note(text) => Some((&**text, BLACK)),
        Caption::Warning(text) => Some((&**text, VERMILLION.map(|part| part / 4 * 3))),
    });

    let (width, mut height) = canvas.size;
    for (text, colour) in captions.chain(advice).rev() {
        for line in wrap(text, CAPTION, width - 4 * MARGIN).into_iter().rev() {
            canvas.draw(Shape::Text(line, CAPTION, (width / 2, height - MARGIN), Anchor::Middle), colour);
            height -= CAPTION + 6;
        }
    }
    height
}

/// Returns warnings about series that are outside the axes or covered by another, and about zeros on logarithmic ones.
fn hidden(all: &[Series], area: &Area) -> Vec<String> {
    let is_zero =
        |point: &&Point| area.x.is_log && point.x.middle <= 0.0 || area.y.is_log && point.y.middle <= 0.0;
    let zeros = all.iter().flat_map(|series| &series.points).filter(is_zero).count();
    let is_outside = |series: &&Series| {
        !series.points.is_empty() && series.points.iter().all(|it| area.place(it).is_none())
    };
    let outside = all
        .iter()
        .filter(is_outside)
        .map(|series| if series.name.is_empty() { "a series" } else { &series.name });
    let outside =
        outside.map(|name| format!("{name}: no point is inside the axes; x_range and y_range set them"));
    let lines =
        Vec::from_iter(all.iter().filter(|it| matches!(it.mark, Mark::Joined(..)) && it.points.len() > 1));
    let places = |series: &Series| Vec::from_iter(series.points.iter().map(|point| area.place(point)));
    let covered =
        lines.iter().enumerate().filter(|(_, series)| !is_outside(series)).filter_map(|(index, series)| {
            let above = lines[index + 1..].iter().find(|other| places(other) == places(series))?;
            Some(format!("{} is hidden behind {}, which has the same values", series.name, above.name))
        });
    outside
        .chain(covered)
        .chain((zeros > 0).then(|| format!("a logarithmic axis leaves out the points at 0 ({zeros})")))
        .collect()
}

/// Draws the legend in centred rows from `top` on, and returns where it ends.
fn draw_legend(canvas: &mut Canvas, all: &[Series], mut top: i32, warnings: &mut Vec<String>) -> i32 {
    let room = canvas.size.0 - 2 * MARGIN;
    let beside = |series: &Series| if series.mark == Mark::Text { 0 } else { SAMPLE };
    let name = |series: &Series| shorten(&series.name, EM, room - SAMPLE - EM);
    let width =
        |row: &[&Series]| row.iter().map(|it| beside(it) + text_width(&name(it), EM) + EM).sum::<i32>();
    let mut rows: Vec<Vec<&Series>> = Vec::new();
    for series in all.iter().filter(|it| !it.name.is_empty() && !matches!(it.mark, Mark::Named | Mark::Cell))
    {
        let has_two_rows = rows.len() >= 2;
        match rows.last_mut().filter(|row| width(row) + width(&[series]) <= room + EM) {
            Some(row) => row.push(series),
            // Bands are common enough to need no third row.
            None if series.mark == Mark::Band && has_two_rows => {}
            None => rows.push(vec![series]),
        }
    }
    let left_out: usize = rows.iter().skip(LEGEND_ROWS).map(Vec::len).sum();
    let more = Series::note(format!("… and {left_out} more"));
    if left_out > 0 {
        rows.splice(LEGEND_ROWS.., [vec![&more]]);
        warnings.push(format!("the legend has no room for {left_out} entries"));
    }
    for row in rows {
        let mut x = (canvas.size.0 - width(&row) + EM) / 2;
        for series in row {
            sample(canvas, series, (x + 15, top + ROW / 2));
            canvas.write(&name(series), EM, (x + beside(series), top + ROW / 2), Anchor::Start);
            x += width(&[series]);
        }
        top += ROW;
    }
    top
}

/// Returns the label and the horizontal pixels of each band inside the axis. Short faults get two pixels.
fn spans<'b>(bands: &'b [Band], area: &Area) -> Vec<(&'b str, Span)> {
    let span = |band: &'b Band| {
        let (from, to) =
            (area.x.share(band.from.as_seconds()), band.to.map_or(1.0, |to| area.x.share(to.as_seconds())));
        let left = area.pixel((from, 0.0)).0.min(area.rect.1.0 - 2);
        (from <= 1.0 && to >= 0.0).then(|| (&*band.label, (left, area.pixel((to, 0.0)).0.max(left + 2))))
    };
    bands.iter().filter_map(span).collect()
}

/// Draws the names of faults and leaders at the top of an area, and returns where they end.
fn draw_lanes(canvas: &mut Canvas, bands: &[Band], area: &Area) -> i32 {
    let ((left, top), (right, _)) = area.rect;
    let lanes = bands::by_label(&spans(bands, area), (left, right));
    for lane in &lanes {
        let bottom = top + ROW * (lane.row as i32 + 1);
        for &(from, to) in &lane.spans {
            canvas.draw(Shape::rectangle((from, bottom - 5), (to, bottom)), fault_colour(&lane.kind));
        }
        for &start in &lane.label_starts {
            canvas.write(&lane.label, LABEL_SIZE, (start, bottom - 16), Anchor::Start);
        }
    }
    top + ROW * lanes.iter().map(|lane| lane.row as i32 + 1).max().unwrap_or(0)
}

/// Draws the shades of faults, the grid, both axes, and the texts of the vertical one.
fn draw_axes(canvas: &mut Canvas, area: &Area, chart: &Chart, shaded: &[Band], widest: i32) {
    let ((left, top), (right, bottom)) = area.rect;
    for (lane, (from, to)) in bands::uncovered(&bands::by_kind(&spans(shaded, area), (left, right))) {
        canvas.shapes.push((Shape::rectangle((from, top), (to, bottom)), fault_colour(&lane.kind), 0.22));
    }
    for (value, _) in area.x.ticks.iter().filter(|_| chart.x.names.is_empty()) {
        let x = area.pixel((area.x.share(*value), 0.0)).0;
        canvas.draw(Shape::Line(vec![(x, top), (x, bottom)], 1), PALE);
        canvas.draw(Shape::Line(vec![(x, bottom), (x, bottom + 6)], 2), BLACK);
    }
    let mut below = i32::MAX;
    for (value, text) in &area.y.ticks {
        let y = area.pixel((0.0, area.y.share(*value))).1;
        if chart.y.names.is_empty() {
            canvas.draw(Shape::Line(vec![(left, y), (right, y)], 1), PALE);
            canvas.draw(Shape::Line(vec![(left - 6, y), (left, y)], 2), BLACK);
        }
        if y + EM <= below {
            canvas.write(&shorten(text, EM, widest), EM, (left - 10, y), Anchor::End);
            below = y;
        }
    }
    canvas.draw(Shape::Line(vec![(left, top), (left, bottom), (right, bottom)], 2), BLACK);
}

fn fault_colour(kind: &str) -> Colour {
    match kind {
        "crash" | "kill" | "terminate" | "wipe" => ORANGE,
        "partition" | "isolate" => PURPLE,
        "pause" => GREEN,
        "clock" => SKY,
        "slow" | "throttle" | "loss" | "duplication" => YELLOW,
        _ => GREY,
    }
}
