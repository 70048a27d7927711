//! Divides a canvas among the title, the faults, the axes, the data, the legend and the captions, and paints them.

use super::axis::{Axis, Keys};
use super::bands::{self, Bar, LABEL_SIZE};
use super::canvas::{Anchor, Canvas, Shape};
use super::chart::{Caption, Chart, Mark, Point, Series};
use super::colour::{BLACK, Colour, GREEN, GREY, ORANGE, PALE, PURPLE, SKY, VERMILLION, YELLOW};
use super::free_space::FreeSpace;
use super::labels::Rect;
use super::legend::{Block, Legend};
use super::marks::Area;
use super::spot::Spot;
use super::text::{EM, shorten, text_width, wrap};
use crate::faults::fault::FaultKind;
use crate::observe::metrics::{Band, BandKind};

const MARGIN: i32 = 10;
const TITLE: i32 = 24;
const CAPTION: i32 = 14;
/// The height of a line of text.
const ROW: i32 = 26;

/// A chart with everything that does not depend on the size of the type.
pub(super) struct Layout<'c> {
    pub chart: &'c Chart,
    pub title: &'c str,
    pub x: Axis,
    pub x_label: String,
    pub y_keys: Keys<'c>,
    pub y_values: Vec<f64>,
    pub legend: Option<Legend<'c>>,
    /// Whether panels and bands are named.
    pub has_names: bool,
}

pub(super) struct Painted {
    pub canvas: Canvas,
    pub spots: Vec<Spot>,
    pub warnings: Vec<String>,
}

/// The room for all panels, and the vertical axis of each.
struct Frame {
    rect: Rect,
    y: Axis,
    /// The width of the texts of its ticks.
    tick_width: i32,
}

/// The area of a panel, and its shapes with whether they hide what is behind them. A legend covers shades only if it must.
struct Contents {
    rect: Rect,
    data: Vec<(Shape, bool)>,
    shades: Vec<(Shape, bool)>,
}

impl Layout<'_> {
    /// Returns `None` if the plot would get less than the fraction `min_plot` of the height, or no room at all.
    pub(super) fn paint(&self, mut canvas: Canvas, min_plot: f64) -> Result<Option<Painted>, String> {
        let frame = self.draw_surroundings(&mut canvas)?;
        let ((left, top), (right, bottom)) = frame.rect;
        let panels = self.chart.panels.len() as i32;
        let min_height =
            ((f64::from(canvas.size.1) * min_plot).ceil() as i32).max(panels * (EM + self.panel_name()));
        if bottom - top < min_height || right - left < 4 * EM {
            return Ok(None);
        }

        let (mut painted, first) = self.draw_panels(canvas.clone(), &frame, top);
        let Some(legend) = &self.legend else { return Ok(Some(painted)) };
        let place =
            |taken: &[(Shape, bool)]| legend.inside(first.rect, &FreeSpace::around(taken, canvas.size));
        if let Some((block, corner)) =
            place(&[&first.data[..], &first.shades].concat()).or_else(|| place(&first.data))
        {
            block.draw(&mut painted.canvas, corner);
            return Ok(Some(painted));
        }

        // Without free space, the data makes room at the top.
        let block = legend.above(right - left - MARGIN, (bottom - top) / 4);
        let lower = top + block.size.1 + 4;
        if bottom - lower < min_height {
            return Ok(None);
        }
        let (mut painted, _) = self.draw_panels(canvas, &frame, lower);
        self.draw_above(&mut painted.canvas, &block, frame.rect);
        Ok(Some(painted))
    }

    fn draw_above(&self, canvas: &mut Canvas, block: &Block, ((left, top), (right, _)): Rect) {
        block.draw(canvas, ((left + right - block.size.0) / 2, top + 6 - self.headroom()));
        if self.chart.panels.len() == 1 && self.chart.y.names.is_empty() {
            canvas.draw(Shape::line(vec![(left, top), (left, top + block.size.1 + 4)], 2), BLACK);
        }
    }

    /// Returns the free height above the plot. The number on a bar can reach into it.
    fn headroom(&self) -> i32 {
        if self.has_bars() { ROW } else { 6 }
    }

    fn has_bars(&self) -> bool {
        self.chart.series.iter().any(|series| series.mark == Mark::Bar && !series.points.is_empty())
    }

    /// Returns the height of the name above each panel.
    fn panel_name(&self) -> i32 {
        if self.chart.panels.len() > 1 { ROW + 6 } else { 0 }
    }

    /// Draws all that is outside of the panels.
    fn draw_surroundings(&self, canvas: &mut Canvas) -> Result<Frame, String> {
        let Layout { chart, x, .. } = self;
        let width = canvas.size.0;
        let height = self.draw_captions(canvas);
        let mut top = MARGIN;
        for line in wrap(self.title, TITLE, width - 2 * MARGIN) {
            canvas.write(&line, TITLE, (width / 2, top + TITLE / 2), Anchor::Middle);
            top += TITLE + 6;
        }

        let x_label = wrap(&self.x_label, EM, width * 4 / 5);
        let (tick_size, x_ticks) = self.x_ticks(width);
        let tick_rows = x_ticks.iter().map(Vec::len).max().unwrap_or(0) as i32;
        let bottom = height - MARGIN - ROW * x_label.len() as i32 - (tick_size + 3) * tick_rows - 6;

        // The rows of faults depend on the left edge, and so on the ticks, which are chosen for a likely height.
        let lanes = ROW * chart.lanes.len().min(2) as i32;
        let likely = (bottom - top - lanes) / chart.panels.len() as i32 - self.panel_name();
        let y = Axis::new(&chart.y, &self.y_keys, &self.y_values, (likely / 44).max(2))?;
        let y = if self.has_bars() { y.grounded() } else { y };
        let room = (height - 2 * MARGIN).min(2 * (height - MARGIN) - top - bottom - 2 * lanes);
        let y_label = wrap(&self.y_keys.label(&chart.y)?, EM, room);
        let tick_width =
            y.ticks.iter().map(|(_, text)| text_width(text, EM)).max().unwrap_or(0).min(width / 4);

        let left = MARGIN + ROW * y_label.len() as i32 + tick_width + 16;
        let last = x_ticks.last().and_then(|lines| lines.first()).filter(|_| chart.x.names.is_empty());
        let right = width - MARGIN - last.map_or(0, |text| text_width(text, tick_size) / 2);
        let area = Area { x, y: &y, rect: ((left, top), (right, bottom)) };
        top = draw_lanes(canvas, chart, &area) + self.headroom();

        for ((value, _), lines) in x.ticks.iter().zip(&x_ticks) {
            let at = area.pixel((x.share(*value), 0.0)).0;
            for (row, line) in (0..).zip(lines) {
                canvas.write(
                    line,
                    tick_size,
                    (at, bottom + tick_size / 2 + 9 + row * (tick_size + 3)),
                    Anchor::Middle,
                );
            }
        }
        for (row, line) in (0..).zip(x_label.iter().rev()) {
            canvas.write(
                line,
                EM,
                ((left + right) / 2, height - MARGIN - EM / 2 - row * ROW),
                Anchor::Middle,
            );
        }
        for (row, line) in (0..).zip(&y_label) {
            canvas.write(line, EM, (MARGIN + EM / 2 + row * ROW, (top + bottom) / 2), Anchor::Upright);
        }
        Ok(Frame { rect: ((left, top), (right, bottom)), y, tick_width })
    }

    /// Returns the type size of the horizontal ticks, and the lines of each.
    fn x_ticks(&self, width: i32) -> (i32, Vec<Vec<String>>) {
        let room = (width - 8 * EM) / self.x.ticks.len().max(1) as i32;
        let wrapped =
            |size: i32| (size, Vec::from_iter(self.x.ticks.iter().map(|(_, text)| wrap(text, size, room))));
        let fits = |lines: &Vec<String>| lines.len() <= 2 && !lines.concat().contains('…');
        [EM, 16]
            .into_iter()
            .map(wrapped)
            .find(|(_, ticks)| ticks.iter().all(fits))
            .unwrap_or_else(|| wrapped(13))
    }

    /// Draws the panels from `top` on. Also returns the contents of the first, where readers look for a legend.
    fn draw_panels(&self, mut canvas: Canvas, frame: &Frame, top: i32) -> (Painted, Contents) {
        let chart = self.chart;
        let ((left, _), (right, bottom)) = frame.rect;
        let area = |top, bottom| Area { x: &self.x, y: &frame.y, rect: ((left, top), (right, bottom)) };
        let each = (bottom - top) / chart.panels.len() as i32;

        let mut spots = Vec::new();
        let mut first = None;
        for (place, panel) in chart.panels.iter().enumerate() {
            let lower = bottom - (chart.panels.len() - 1 - place) as i32 * each;
            let area = area(lower - each + self.panel_name(), lower);
            if chart.panels.len() > 1 && self.has_names {
                let name = shorten(&panel.name, EM, right - left);
                let text = Shape::Text(name, EM, (left + 8, area.rect.0.1 - 7), Anchor::Start);
                canvas.draw(text, panel.colour.map(|part| part / 4 * 3));
            }
            let shades = draw_shades(&mut canvas, &area, &panel.shaded);
            draw_axes(&mut canvas, &area, chart, frame.tick_width);

            let start = canvas.shapes.len();
            let is_here = |series: &&Series| series.panel == place || series.panel == usize::MAX;
            area.draw(&mut canvas, &Vec::from_iter(chart.series.iter().filter(is_here)));
            if let Some(why) = chart.why_empty.filter(|_| place == chart.panels.len() / 2) {
                canvas.write(why.text(), TITLE, area.pixel((0.5, 0.5)), Anchor::Middle);
            }
            spots.extend(area.spots(&chart.series, place, canvas.size));

            let data =
                canvas.shapes[start..].iter().map(|(shape, _, opacity)| (shape.clone(), *opacity == 1.0));
            first.get_or_insert_with(|| Contents { rect: area.rect, data: data.collect(), shades });
        }
        let warnings = hidden(&chart.series, &area(top, bottom));
        (Painted { canvas, spots, warnings }, first.expect("a chart has a panel"))
    }

    /// Draws the captions at the bottom, and returns the height that is left above them.
    fn draw_captions(&self, canvas: &mut Canvas) -> i32 {
        let chart = self.chart;
        let (mut method, mut others) = (Vec::new(), Vec::new());
        for caption in &chart.captions {
            match caption {
                Caption::Method(text) => method.extend(self.y_keys.1.is_none().then(|| text.clone())),
                Caption::Definition(text) => method.push(text.clone()),
                Caption::Note(text) => others.push((text.clone(), BLACK)),
                Caption::Warning(text) => others.push((text.clone(), VERMILLION.map(|part| part / 4 * 3))),
            }
        }

        let band = chart.series.iter().find(|series| series.mark == Mark::Band && !series.name.is_empty());
        method.extend(band.filter(|_| self.has_names).map(|band| format!("Bands: {}.", band.name)));
        let is_open = |point: &Point| point.x.is_open() || point.y.is_open();
        if let Some(open) = chart.series.iter().find(|series| series.points.iter().any(is_open)) {
            let sign = if matches!(open.mark, Mark::Line(_)) { "No band" } else { "Arrows" };
            method.push(format!("{sign}: the data gives no upper bound."));
        }

        let (width, mut height) = canvas.size;
        for (text, colour) in [(method.join(" "), GREY)].into_iter().chain(others).rev() {
            for line in wrap(&text, CAPTION, width - 2 * MARGIN).into_iter().rev() {
                canvas.draw(Shape::Text(line, CAPTION, (width / 2, height - MARGIN), Anchor::Middle), colour);
                height -= CAPTION + 5;
            }
        }
        height
    }
}

/// Returns warnings about series that are outside the axes or covered by another, and about zeros on logarithmic ones.
fn hidden(all: &[Series], area: &Area) -> Vec<String> {
    let is_zero =
        |point: &Point| area.x.is_log && point.x.middle <= 0.0 || area.y.is_log && point.y.middle <= 0.0;
    let has_zeros = all.iter().flat_map(|series| &series.points).any(is_zero);
    let is_outside = |series: &&Series| {
        !series.points.is_empty() && series.points.iter().all(|it| area.place(it).is_none())
    };
    let outside = all
        .iter()
        .filter(is_outside)
        .filter(|series| !series.points.iter().all(is_zero))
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

    let mut warnings = Vec::from_iter(outside.chain(covered));
    if has_zeros {
        warnings.push("a logarithmic axis leaves out the points at 0".to_string());
    }
    warnings
}

/// Places a band, if it is inside the axis. Short faults get two pixels.
fn bar(band: &Band, area: &Area) -> Option<Bar> {
    let from = area.x.share(band.from.as_seconds());
    let to = band.to.map_or(1.0, |to| area.x.share(to.as_seconds()));
    if !(from <= 1.0 && to >= 0.0) {
        return None;
    }

    let left = area.pixel((from, 0.0)).0.min(area.rect.1.0 - 2);
    let right = area.pixel((to, 0.0)).0.max(left + 2);
    let Band { label, kind, target, .. } = band.clone();
    Some(Bar { label, span: (left, right), kind, target, short_label: kind.to_string() })
}

/// Draws the names of faults and leaders at the top of an area, and returns where they end.
fn draw_lanes(canvas: &mut Canvas, chart: &Chart, area: &Area) -> i32 {
    let ((left, top), (right, _)) = area.rect;
    let mut bars = Vec::from_iter(chart.lanes.iter().filter_map(|band| bar(band, area)));
    for bar in &mut bars {
        if let Some(name) = chart.kind_names.get(&bar.kind) {
            bar.short_label.clone_from(name);
        }
    }

    let lanes = bands::by_label(&bars, (left, right));
    for lane in &lanes {
        let bottom = top + ROW * (lane.row as i32 + 1);
        for &(from, to) in &lane.spans {
            canvas.draw(Shape::rectangle((from, bottom - 5), (to, bottom)), fault_colour(lane.kind));
        }
        for &start in &lane.label_starts {
            canvas.write(&lane.label, LABEL_SIZE, (start, bottom - 16), Anchor::Start);
        }
    }
    top + ROW * lanes.iter().map(|lane| lane.row as i32 + 1).max().unwrap_or(0)
}

/// Draws the shades of faults, and returns them.
fn draw_shades(canvas: &mut Canvas, area: &Area, shaded: &[Band]) -> Vec<(Shape, bool)> {
    let ((left, top), (right, bottom)) = area.rect;
    let bars = Vec::from_iter(shaded.iter().filter_map(|band| bar(band, area)));
    let mut shades = Vec::new();
    for (lane, (from, to)) in bands::uncovered(&bands::by_kind(&bars, (left, right))) {
        let shade = Shape::rectangle((from, top), (to, bottom));
        canvas.shapes.push((shade.clone(), fault_colour(lane.kind), 0.22));
        shades.push((shade, true));
    }
    shades
}

/// Draws the grid, both axes, and the texts of the vertical one.
fn draw_axes(canvas: &mut Canvas, area: &Area, chart: &Chart, widest: i32) {
    let ((left, top), (right, bottom)) = area.rect;
    for (value, _) in area.x.ticks.iter().filter(|_| chart.x.names.is_empty()) {
        let x = area.pixel((area.x.share(*value), 0.0)).0;
        canvas.draw(Shape::line(vec![(x, top), (x, bottom)], 1), PALE);
        canvas.draw(Shape::line(vec![(x, bottom), (x, bottom + 6)], 2), BLACK);
    }
    let mut below = i32::MAX;
    for (value, text) in &area.y.ticks {
        let y = area.pixel((0.0, area.y.share(*value))).1;
        if chart.y.names.is_empty() {
            canvas.draw(Shape::line(vec![(left, y), (right, y)], 1), PALE);
            canvas.draw(Shape::line(vec![(left - 6, y), (left, y)], 2), BLACK);
        }
        if y + EM <= below {
            canvas.write(&shorten(text, EM, widest), EM, (left - 10, y), Anchor::End);
            below = y;
        }
    }
    canvas.draw(Shape::line(vec![(left, top), (left, bottom), (right, bottom)], 2), BLACK);
}

fn fault_colour(kind: BandKind) -> Colour {
    use FaultKind::{
        Clock, Crash, Duplication, Kill, Loss, Partition, Pause, SlowLinks, Terminate, Throttle, Wipe,
    };
    match kind {
        BandKind::Fault(Crash | Kill | Terminate | Wipe) => ORANGE,
        BandKind::Fault(Partition) | BandKind::Isolate => PURPLE,
        BandKind::Fault(Pause) => GREEN,
        BandKind::Fault(Clock) => SKY,
        BandKind::Fault(SlowLinks | Throttle | Loss | Duplication) => YELLOW,
        _ => GREY,
    }
}
