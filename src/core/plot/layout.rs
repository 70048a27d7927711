//! Divides a canvas among the title, the faults, the axes, the data, the legend and the captions, and paints them.

use super::axis::{Axis, Keys};
use super::canvas::{Anchor, Canvas, Shape};
use super::chart::{Caption, Chart, Mark, Point, Series};
use super::colour::{BLACK, GREY, PALE, VERMILLION};
use super::faults::{draw_lanes, draw_shades};
use super::free_space::FreeSpace;
use super::hidden;
use super::labels::Rect;
use super::legend::{Block, Legend};
use super::marks::Area;
use super::spot::Spot;
use super::text::{EM, ROW, shorten, text_width, wrap};

const MARGIN: i32 = 10;
// Sizes of type, in pixels.
const TITLE: i32 = 24;
const CAPTION: i32 = 14;
const SMALL_TICK: i32 = 16;
const SMALLEST_TICK: i32 = 13;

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
        let fraction = (f64::from(canvas.size.1) * min_plot).ceil() as i32;
        let min_height = fraction.max(panels * (EM + self.panel_name()));
        if bottom - top < min_height || right - left < 4 * EM {
            return Ok(None);
        }

        let (mut painted, first) = self.draw_panels(canvas.clone(), &frame, top);
        let Some(legend) = &self.legend else { return Ok(Some(painted)) };
        for taken in [[&first.data[..], &first.shades].concat(), first.data] {
            if let Some((block, corner)) = legend.inside(first.rect, &FreeSpace::around(&taken, canvas.size))
            {
                block.draw(&mut painted.canvas, corner);
                return Ok(Some(painted));
            }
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
        let mut right = width - MARGIN;
        if chart.x.names.is_empty()
            && let Some(last) = x_ticks.last().and_then(|lines| lines.first())
        {
            // The last number is centred on the end of the axis.
            right -= text_width(last, tick_size) / 2;
        }
        let area = Area { x, y: &y, rect: ((left, top), (right, bottom)) };
        top = draw_lanes(canvas, chart, &area) + self.headroom();

        for ((value, _), lines) in x.ticks.iter().zip(&x_ticks) {
            let at = area.pixel((x.share(*value), 0.0)).0;
            for (row, line) in (0..).zip(lines) {
                let middle = bottom + tick_size / 2 + 9 + row * (tick_size + 3);
                canvas.write(line, tick_size, (at, middle), Anchor::Middle);
            }
        }
        for (row, line) in (0..).zip(x_label.iter().rev()) {
            let middle = height - MARGIN - EM / 2 - row * ROW;
            canvas.write(line, EM, ((left + right) / 2, middle), Anchor::Middle);
        }
        for (row, line) in (0..).zip(&y_label) {
            canvas.write(line, EM, (MARGIN + EM / 2 + row * ROW, (top + bottom) / 2), Anchor::Upright);
        }
        Ok(Frame { rect: ((left, top), (right, bottom)), y, tick_width })
    }

    /// Returns the type size of the horizontal ticks, and the lines of each.
    fn x_ticks(&self, width: i32) -> (i32, Vec<Vec<String>>) {
        let room = (width - 8 * EM) / self.x.ticks.len().max(1) as i32;
        let wrapped = |size| Vec::from_iter(self.x.ticks.iter().map(|(_, text)| wrap(text, size, room)));
        for size in [EM, SMALL_TICK] {
            let ticks = wrapped(size);
            if ticks.iter().all(|lines| lines.len() <= 2 && !lines.concat().contains('…')) {
                return (size, ticks);
            }
        }
        (SMALLEST_TICK, wrapped(SMALLEST_TICK))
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
            let is_here = |series: &&Series| series.panel == place || series.is_in_all_panels;
            area.draw(&mut canvas, &Vec::from_iter(chart.series.iter().filter(is_here)));
            if place == chart.panels.len() / 2
                && let Some(why) = chart.why_empty
            {
                canvas.write(why.text(), TITLE, area.pixel((0.5, 0.5)), Anchor::Middle);
            }
            spots.extend(area.spots(&chart.series, place, canvas.size));

            let data =
                canvas.shapes[start..].iter().map(|(shape, _, opacity)| (shape.clone(), *opacity == 1.0));
            first.get_or_insert_with(|| Contents { rect: area.rect, data: data.collect(), shades });
        }
        let warnings = hidden::warnings(&chart.series, &area(top, bottom));
        (Painted { canvas, spots, warnings }, first.expect("a chart has a panel"))
    }

    /// Draws the captions at the bottom, and returns the height that is left above them.
    fn draw_captions(&self, canvas: &mut Canvas) -> i32 {
        let chart = self.chart;
        let mut method = Vec::new();
        let mut others = Vec::new();
        for caption in &chart.captions {
            match caption {
                Caption::Method(_) if self.y_keys.1.is_some() => {}
                Caption::Method(text) | Caption::Definition(text) => method.push(text.clone()),
                Caption::Note(text) => others.push((text.clone(), BLACK)),
                Caption::Warning(text) => others.push((text.clone(), VERMILLION.map(|part| part / 4 * 3))),
            }
        }

        let band = chart.series.iter().find(|series| series.mark == Mark::Band && !series.name.is_empty());
        if self.has_names
            && let Some(band) = band
        {
            method.push(format!("Bands: {}.", band.name));
        }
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

/// Draws the grid, both axes, and the texts of the vertical one.
fn draw_axes(canvas: &mut Canvas, area: &Area, chart: &Chart, widest: i32) {
    let ((left, top), (right, bottom)) = area.rect;
    if chart.x.names.is_empty() {
        for (value, _) in &area.x.ticks {
            let (x, _) = area.pixel((area.x.share(*value), 0.0));
            canvas.draw(Shape::line(vec![(x, top), (x, bottom)], 1), PALE);
            canvas.draw(Shape::line(vec![(x, bottom), (x, bottom + 6)], 2), BLACK);
        }
    }

    // A text is left out if it would overlap the one below.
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
