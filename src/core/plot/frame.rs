//! The parts that all figures share: title, legend, fault bands and axes, and methods to draw data on the plot.
//! It works with plain values and pixels, and knows nothing about operations.

use super::axis::Axis;
use super::bands::{self, LABEL_SIZE, Lane, Span};
use super::colour::{GREEN, GREY, ORANGE, PURPLE, SKY, YELLOW, is_light};
use super::figure::{Drawing, EMPTY, PlotError};
use super::labels::{self, Rect};
use super::page::{BOTTOM, FONT_SCALE, LEFT, Page, RIGHT, SIZE};
use super::raster::Raster;
use super::text::{shorten, text_width};
use crate::observe::metrics::Band;
use plotters::chart::ChartBuilder;
use plotters::coord::Shift;
use plotters::drawing::{DrawingArea, DrawingAreaErrorKind, IntoDrawingArea};
use plotters::element::{Circle, Cross, PathElement, Polygon, Rectangle, TriangleMarker};
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters::style::{BLACK, Color, IntoFont, RGBColor, ShapeStyle, TextStyle, WHITE};

/// The width of a line.
pub(super) const LINE: u32 = 3;
/// The width of secondary lines in the same colour.
pub(super) const THIN: u32 = 1;
/// The height of a row of fault labels above the plot.
const ROW_HEIGHT: i32 = 26;
const MARGIN: i32 = 10;
/// The vertical position of the first line of the legend.
const LEGEND: i32 = 60;
const LEGEND_HEIGHT: i32 = 24;
const LEGEND_LINES: i32 = 5;
const LEGEND_SIZE: f64 = 16.0;

/// The length of a dash with the gap after it, in pixels.
const DASH: f64 = 14.0;
/// The opacity of shaded areas.
const PALE: f64 = 0.2;

/// The height of the line above a panel that has its name.
const PANEL_NAME: i32 = 28;
const PANEL_SIZE: f64 = 19.0;
/// The smallest distance between the ticks of a panel, in pixels.
const TICK_DISTANCE: i32 = 32;

type Area<'a> = DrawingArea<Page<'a>, Shift>;
/// Drawing to memory fails only if plotters has a bug.
pub(super) type DrawResult = Result<(), DrawingAreaErrorKind<std::io::Error>>;

/// A symbol in the plot or the legend.
#[derive(Clone, Copy, Debug)]
pub(super) enum Mark {
    /// No symbol: a line of text in the legend.
    TextOnly,
    Line(RGBColor),
    Thin(RGBColor),
    Dashes(RGBColor),
    /// A pale area, such as a confidence band.
    Area(RGBColor),
    Square(RGBColor),
    Disc(RGBColor),
    /// A hollow disc.
    Ring(RGBColor),
    Point(RGBColor),
    Cross(RGBColor),
    Stroke(RGBColor),
    Triangle(RGBColor),
}

/// Everything in a figure except its data.
pub(super) struct Frame<'a> {
    pub title: &'a str,
    /// A line below the title: the parameters that a sweep varies.
    pub subtitle: Option<String>,
    pub legend: Vec<(Mark, String)>,
    /// The names and colours of the panels, which are plots above each other with the same axes. Without any, there is one
    /// plot without a name.
    pub panels: Vec<(Mark, String)>,
    /// The left edge of the plot, in pixels.
    pub left: i32,
    /// The faults to show; the horizontal axis must be time.
    pub bands: &'a [Band],
    /// When which node led, shown above the plot like the faults.
    pub leaders: &'a [Band],
    /// Whether the faults are shaded in the plot, and not only shown above it.
    pub shades_bands: bool,
    pub x: Axis,
    pub y: Axis,
    /// The text shown instead of data.
    pub placeholder: Option<&'static str>,
}

/// The area inside the axes, on which a figure draws its data.
pub(super) struct Plot<'a, 'b> {
    area: &'b Area<'a>,
    x: &'b Axis,
    y: &'b Axis,
    left: i32,
    top: i32,
    bottom: i32,
    /// The upper and the lower edge of each panel.
    panels: &'b [(i32, i32)],
}

impl<'a> Frame<'a> {
    /// Creates a frame with a title and axes and nothing else.
    pub fn new(title: &'a str, x: Axis, y: Axis) -> Frame<'a> {
        Frame {
            title,
            subtitle: None,
            legend: Vec::new(),
            panels: Vec::new(),
            left: LEFT,
            bands: &[],
            leaders: &[],
            shades_bands: true,
            x,
            y,
            placeholder: None,
        }
    }

    /// Draws the frame, and then the data with `draw_data`.
    pub fn draw(&self, draw_data: &dyn Fn(&Plot) -> DrawResult) -> Result<Drawing, PlotError> {
        let (mut svg, mut raster) = (String::new(), Raster::new(SIZE));
        let area = Page::new(&mut svg, &mut raster).into_drawing_area();
        self.draw_on(&area, draw_data).map_err(|error| PlotError::Drawing(error.to_string()))?;
        drop(area);
        if let Some(why) = self.placeholder {
            svg = svg.replace("</svg>", &format!("{EMPTY}{why}</desc>\n</svg>"));
        }
        Ok(Drawing { svg, png: raster.encode()? })
    }

    fn draw_on(&self, area: &Area, draw_data: &dyn Fn(&Plot) -> DrawResult) -> DrawResult {
        area.fill(&WHITE)?;
        let width = RIGHT - LEFT;
        let size = if text_width(self.title, 23.0) <= width { 23.0 } else { 17.0 };
        let title = shorten(self.title, size, width);
        area.draw_text(&title, &text(size, HPos::Left, VPos::Top), (LEFT, 16))?;
        let mut below = LEGEND;
        if let Some(subtitle) = &self.subtitle {
            let subtitle = shorten(subtitle, LEGEND_SIZE, width);
            area.draw_text(&subtitle, &text(LEGEND_SIZE, HPos::Left, VPos::Center), (LEFT, LEGEND - 6))?;
            below += LEGEND_HEIGHT - 6;
        }
        let below_legend = self.draw_legend(area, below)?;
        let spans = |bands: &'a [Band]| {
            bands.iter().filter_map(|band| Some((band.label.as_str(), self.span(band)?))).collect::<Vec<_>>()
        };
        let bands = spans(self.bands);
        let rows = bands::by_label(&[spans(self.leaders), bands.clone()].concat());
        let count = rows.iter().map(|lane| lane.row + 1).max().unwrap_or(0) as i32;
        let top = below_legend + count * ROW_HEIGHT;
        let lanes = if self.shades_bands { bands::by_kind(&bands) } else { Vec::new() };
        for (lane, (from, to)) in bands::uncovered(&lanes) {
            let shade = fault_colour(&lane.kind).mix(0.22).filled();
            area.draw(&Rectangle::new([(from, top), (to, BOTTOM)], shade))?;
        }
        let panels = self.draw_panels(area, top)?;
        for lane in &rows {
            draw_labels(area, lane, top - (count - lane.row as i32) * ROW_HEIGHT)?;
        }
        if let Some(placeholder) = self.placeholder {
            let middle = ((LEFT + RIGHT) / 2, (top + BOTTOM) / 2);
            area.draw_text(placeholder, &text(24.0, HPos::Center, VPos::Center), middle)?;
        }
        draw_data(&Plot {
            area,
            x: &self.x,
            y: &self.y,
            left: self.left,
            top,
            bottom: BOTTOM,
            panels: &panels,
        })
    }

    /// Draws the axes, and returns the upper and the lower edge of each panel.
    fn draw_panels(
        &self,
        area: &Area,
        top: i32,
    ) -> Result<Vec<(i32, i32)>, DrawingAreaErrorKind<std::io::Error>> {
        if self.panels.is_empty() {
            self.draw_axes(area, top, true)?;
            return Ok(vec![(top, BOTTOM)]);
        }
        self.draw_axes(area, top, false)?;
        let height = (BOTTOM - top) / self.panels.len() as i32;
        let mut edges = Vec::new();
        for (place, (mark, name)) in self.panels.iter().enumerate() {
            let bottom = BOTTOM - (self.panels.len() - 1 - place) as i32 * height;
            let panel = (bottom - height + PANEL_NAME, bottom);
            self.draw_vertical_axis(area, panel)?;
            let middle = panel.0 - PANEL_NAME / 2;
            draw_mark(area, *mark, (self.left + 14, middle))?;
            let name = shorten(name, PANEL_SIZE, RIGHT - self.left - 30);
            area.draw_text(&name, &text(PANEL_SIZE, HPos::Left, VPos::Center), (self.left + 30, middle))?;
            edges.push(panel);
        }
        Ok(edges)
    }

    /// Draws the legend from `top` on, in at most `LEGEND_LINES` lines, and returns where it ends.
    fn draw_legend(&self, area: &Area, top: i32) -> Result<i32, DrawingAreaErrorKind<std::io::Error>> {
        let (mut x, mut y) = (LEFT, top);
        for (place, (mark, caption)) in self.legend.iter().enumerate() {
            let beside = if matches!(mark, Mark::TextOnly) { 0 } else { 22 };
            let caption = shorten(caption, LEGEND_SIZE, RIGHT - LEFT - beside);
            let width = beside + text_width(&caption, LEGEND_SIZE);
            if x > LEFT && x + width > RIGHT {
                (x, y) = (LEFT, y + LEGEND_HEIGHT);
            }
            let style = text(LEGEND_SIZE, HPos::Left, VPos::Center);
            if y >= top + LEGEND_LINES * LEGEND_HEIGHT {
                let more = format!("… and {} more", self.legend.len() - place);
                area.draw_text(&more, &style, (x, y))?;
                break;
            }
            draw_mark(area, *mark, (x + 8, y))?;
            area.draw_text(&caption, &style, (x + beside, y))?;
            x += width + 2 * MARGIN;
        }
        Ok(y + 26)
    }

    /// Draws both axes with their titles, or only the title of the vertical one.
    fn draw_axes(&self, area: &Area, top: i32, has_vertical: bool) -> DrawResult {
        // The title of the vertical axis is centred beside it, and may be longer than the axis.
        let room = 2 * (SIZE.1 - MARGIN) - (top + BOTTOM);
        let mut chart = ChartBuilder::on(area)
            .margin_left(MARGIN)
            .margin_right(SIZE.0 - RIGHT)
            .margin_top(top)
            .margin_bottom(MARGIN)
            .x_label_area_size(SIZE.1 - BOTTOM - MARGIN)
            .y_label_area_size(self.left - MARGIN)
            .build_cartesian_2d(self.x.clone(), self.y.clone())?;
        let mut mesh = chart.configure_mesh();
        if !has_vertical {
            mesh.disable_y_mesh().disable_y_axis();
        }
        mesh.light_line_style(BLACK.mix(0.0))
            .bold_line_style(BLACK.mix(0.2))
            .axis_style(BLACK.stroke_width(2))
            .label_style(text(16.0, HPos::Left, VPos::Top))
            .axis_desc_style(text(18.0, HPos::Left, VPos::Top))
            .x_desc(&self.x.title)
            .y_desc(shorten(&self.y.title, 18.0, room))
            .draw()
    }

    /// Draws the vertical axis of a panel, with as many ticks as there is room for.
    fn draw_vertical_axis(&self, area: &Area, (top, bottom): (i32, i32)) -> DrawResult {
        let ticks = (bottom - top) / TICK_DISTANCE;
        let mut chart = ChartBuilder::on(area)
            .margin_left(MARGIN)
            .margin_right(SIZE.0 - RIGHT)
            .margin_top(top)
            .margin_bottom(SIZE.1 - bottom)
            .y_label_area_size(self.left - MARGIN)
            .build_cartesian_2d(self.x.clone(), self.y.clone().with_ticks(ticks.max(1) as u64))?;
        chart
            .configure_mesh()
            .disable_x_mesh()
            .light_line_style(BLACK.mix(0.0))
            .bold_line_style(BLACK.mix(0.2))
            .axis_style(BLACK.stroke_width(2))
            .label_style(text(16.0, HPos::Left, VPos::Top))
            .draw()
    }

    /// Returns the horizontal pixels of a fault band, or `None` if it starts after the end of the axis.
    fn span(&self, band: &Band) -> Option<Span> {
        let pixel = |time: f64| self.x.pixel(time, (self.left, RIGHT));
        let from = band.from.as_nanoseconds() as f64;
        let to = band.to.map_or(self.x.end(), |to| to.as_nanoseconds() as f64).min(self.x.end());
        // At least two pixels, so that short faults are visible.
        (from <= self.x.end())
            .then(|| (pixel(from).min(RIGHT - 2), pixel(to).max(pixel(from) + 2).min(RIGHT)))
    }
}

impl<'a, 'b> Plot<'a, 'b> {
    /// Returns the panel at `place`.
    pub fn panel(&self, place: usize) -> Plot<'a, 'b> {
        let (top, bottom) = self.panels[place];
        Plot { top, bottom, ..*self }
    }

    pub fn pixel(&self, (x, y): (f64, f64)) -> (i32, i32) {
        (self.x.pixel(x, (self.left, RIGHT)), self.y.pixel(y, (self.bottom, self.top)))
    }

    /// Draws a line through points in the order of x. A line that covers only one pixel is widened to be visible.
    pub fn line(&self, colour: RGBColor, width: u32, points: &[(f64, f64)]) -> DrawResult {
        let mut kept = self.visible_pixels(points);
        if let [(x, y)] = kept[..] {
            kept = vec![(x - 1, y), (x + 1, y)];
        }
        self.area.draw(&PathElement::new(kept, colour.stroke_width(width)))
    }

    /// Draws a dashed line through points in the order of x.
    pub fn dashed_line(&self, colour: RGBColor, points: &[(f64, f64)]) -> DrawResult {
        // How much of a dash and its gap the line has used when it turns.
        let mut used = 0.0;
        for ends in self.visible_pixels(points).windows(2) {
            let (from, to) = (ends[0], ends[1]);
            let (x, y) = (f64::from(to.0 - from.0), f64::from(to.1 - from.1));
            let length = (x * x + y * y).sqrt();
            let at = |way: f64| {
                let share = way.clamp(0.0, length) / length;
                (from.0 + (x * share).round() as i32, from.1 + (y * share).round() as i32)
            };
            let mut begin = -used;
            while begin < length {
                let dash = vec![at(begin), at(begin + 0.6 * DASH)];
                if dash[0] != dash[1] {
                    self.area.draw(&PathElement::new(dash, colour.stroke_width(LINE)))?;
                }
                begin += DASH;
            }
            used = length + DASH - begin;
        }
        Ok(())
    }

    /// Shades the area between two lines, each in the order of x.
    pub fn fill_between(&self, colour: RGBColor, low: &[(f64, f64)], high: &[(f64, f64)]) -> DrawResult {
        let back = self.visible_pixels(low).into_iter().rev();
        let outline: Vec<(i32, i32)> = self.visible_pixels(high).into_iter().chain(back).collect();
        self.area.draw(&Polygon::new(outline, colour.mix(PALE)))
    }

    /// Reduces a line to the points that determine its pixels.
    ///
    /// In each column of pixels, these are the first, the lowest, the highest and the last point (Jugel et al.,
    /// "M4: A Visualization-Oriented Time Series Data Aggregation", VLDB 2014).
    fn visible_pixels(&self, points: &[(f64, f64)]) -> Vec<(i32, i32)> {
        let pixels: Vec<(i32, i32)> = points.iter().map(|point| self.pixel(*point)).collect();
        let mut kept = Vec::new();
        for column in pixels.chunk_by(|a, b| a.0 == b.0) {
            let by_height = |index: &usize| column[*index].1;
            let lowest = (0..column.len()).max_by_key(by_height).unwrap_or(0);
            let highest = (0..column.len()).min_by_key(by_height).unwrap_or(0);
            let mut indices = [0, lowest, highest, column.len() - 1];
            indices.sort_unstable();
            kept.extend(indices.map(|index| column[index]));
        }
        kept.dedup();
        kept
    }

    /// Draws a horizontal or vertical error bar between two points.
    pub fn error_bar(&self, colour: RGBColor, from: (f64, f64), to: (f64, f64)) -> DrawResult {
        let (from, to) = (self.pixel(from), self.pixel(to));
        let end = if from.1 == to.1 { (0, 5) } else { (5, 0) };
        for (x, y) in [from, to] {
            let stop = vec![(x - end.0, y - end.1), (x + end.0, y + end.1)];
            self.area.draw(&PathElement::new(stop, colour.stroke_width(2)))?;
        }
        self.area.draw(&PathElement::new(vec![from, to], colour.stroke_width(2)))
    }

    /// Fills a rectangle between two corners, with a label in its centre, in the largest font that fits.
    pub fn cell(&self, colour: RGBColor, from: (f64, f64), to: (f64, f64), label: &str) -> DrawResult {
        let ((left, bottom), (right, top)) = (self.pixel(from), self.pixel(to));
        self.area.draw(&Rectangle::new([(left, top), (right, bottom)], colour.filled()))?;
        self.area.draw(&Rectangle::new([(left, top), (right, bottom)], WHITE.stroke_width(2)))?;
        let fits = |size: &f64| text_width(label, *size) < right - left && *size < f64::from(bottom - top);
        let Some(size) = [22.0, 18.0, 15.0, 12.0, 9.0].into_iter().find(fits) else { return Ok(()) };
        let ink = if is_light(colour) { BLACK } else { WHITE };
        let style = text(size, HPos::Center, VPos::Center).color(&ink);
        self.area.draw_text(label, &style, ((left + right) / 2, (top + bottom) / 2))
    }

    /// Draws a bar from the horizontal axis up to `height`, with a label above it.
    pub fn bar(&self, colour: RGBColor, (from, to): (f64, f64), height: f64, label: &str) -> DrawResult {
        let ((left, bottom), (right, top)) = (self.pixel((from, 0.0)), self.pixel((to, height)));
        self.area
            .draw(&Rectangle::new([(left + 2, top.min(bottom - 3)), (right - 2, bottom)], colour.filled()))?;
        let size = [32.0, 22.0, 15.0].into_iter().find(|size| text_width(label, *size) < right - left);
        let style = text(size.unwrap_or(9.0), HPos::Center, VPos::Bottom);
        self.area.draw_text(label, &style, ((left + right) / 2, top - 8))
    }

    /// Writes a label beside each point, where it covers neither another label nor the rectangles in `drawn`. A thin
    /// line connects labels that are not right beside their point.
    pub fn label_points(&self, points: &[((f64, f64), String)], drawn: &[[(f64, f64); 2]]) -> DrawResult {
        let around = |[one, other]: &[(f64, f64); 2]| {
            let ((left, bottom), (right, top)) = (self.pixel(*one), self.pixel(*other));
            ((left - 8, top - 8), (right + 8, bottom + 8))
        };
        let mut taken: Vec<Rect> = drawn.iter().map(around).collect();
        for (point, label) in points {
            let (x, y) = self.pixel(*point);
            let size = (text_width(label, LEGEND_SIZE), 20);
            let inside = ((self.left + 2, self.top + 2), (RIGHT, BOTTOM - 2));
            let corner = labels::place((x, y), size, inside, &taken);
            taken.push((corner, (corner.0 + size.0, corner.1 + size.1)));
            let middle = corner.1 + size.1 / 2;
            if (middle - y).abs() > size.1 {
                let end = if corner.0 > x { corner.0 - 2 } else { corner.0 + size.0 + 2 };
                self.area.draw(&PathElement::new(vec![(x, y), (end, middle)], GREY.stroke_width(1)))?;
            }
            let style = text(LEGEND_SIZE, HPos::Left, VPos::Center);
            self.area.draw_text(label, &style, (corner.0, middle))?;
        }
        Ok(())
    }

    pub fn mark(&self, mark: Mark, pixel: (i32, i32)) -> DrawResult {
        draw_mark(self.area, mark, pixel)
    }

    /// Draws a vertical line from a point down to the axis.
    pub fn guide(&self, point: (f64, f64)) -> DrawResult {
        let (x, y) = self.pixel(point);
        self.area.draw(&PathElement::new(vec![(x, y), (x, BOTTOM)], GREY.stroke_width(2)))
    }

    /// Marks the steepest point of a rising curve, with a large label at its upper left, where the curve is not.
    pub fn callout(&self, label: &str, point: (f64, f64)) -> DrawResult {
        const SIZE: f64 = 28.0;
        let (x, y) = self.pixel(point);
        self.area.draw(&PathElement::new(vec![(x, self.top), (x, BOTTOM)], BLACK.stroke_width(2)))?;
        self.area.draw(&Circle::new((x, y), 10, BLACK.filled()))?;
        let left = x - 20 - text_width(label, SIZE);
        let left = if left > self.left { left } else { x + 20 };
        self.area.draw_text(label, &text(SIZE, HPos::Left, VPos::Center), (left, y))
    }

    /// Marks a point of a rising curve, with a label at its lower right, where the curve never is. The background of
    /// the label is white, to hide grid lines.
    pub fn annotate(&self, label: &str, point: (f64, f64)) -> DrawResult {
        let (x, y) = self.pixel(point);
        self.area.draw(&Circle::new((x, y), 6, BLACK.filled()))?;
        let paper = [(x + 7, y + 6), (x + 12 + text_width(label, 16.0), y + 26)];
        self.area.draw(&Rectangle::new(paper, WHITE.filled()))?;
        self.area.draw_text(label, &text(16.0, HPos::Left, VPos::Top), (x + 10, y + 8))
    }
}

/// Draws the bars and labels of a lane in the row that starts at `top`.
fn draw_labels(area: &Area, lane: &Lane, top: i32) -> DrawResult {
    for &(from, to) in &lane.spans {
        let bar = [(from, top + ROW_HEIGHT - 7), (to, top + ROW_HEIGHT - 2)];
        area.draw(&Rectangle::new(bar, fault_colour(&lane.kind).filled()))?;
    }
    for &begin in &lane.label_starts {
        area.draw_text(&lane.label, &text(LABEL_SIZE, HPos::Left, VPos::Top), (begin, top + 3))?;
    }
    Ok(())
}

fn draw_mark(area: &Area, mark: Mark, (x, y): (i32, i32)) -> DrawResult {
    match mark {
        Mark::TextOnly => Ok(()),
        Mark::Line(colour) => {
            area.draw(&PathElement::new(vec![(x - 8, y), (x + 8, y)], colour.stroke_width(LINE)))
        }
        Mark::Thin(colour) => {
            area.draw(&PathElement::new(vec![(x - 8, y), (x + 8, y)], colour.stroke_width(THIN)))
        }
        Mark::Dashes(colour) => [x - 10, x + 1].into_iter().try_for_each(|x| {
            area.draw(&PathElement::new(vec![(x, y), (x + 8, y)], colour.stroke_width(LINE)))
        }),
        Mark::Area(colour) => area.draw(&square((x, y), colour.mix(PALE).filled())),
        Mark::Square(colour) => area.draw(&square((x, y), colour.filled())),
        Mark::Disc(colour) => area.draw(&Circle::new((x, y), 7, colour.filled())),
        Mark::Ring(colour) => {
            area.draw(&Circle::new((x, y), 7, colour.filled()))?;
            area.draw(&Circle::new((x, y), 4, WHITE.filled()))
        }
        Mark::Point(colour) => area.draw(&Circle::new((x, y), 3, colour.filled())),
        Mark::Cross(colour) => area.draw(&Cross::new((x, y), 5, colour.stroke_width(2))),
        Mark::Stroke(colour) => {
            area.draw(&PathElement::new(vec![(x, y - 6), (x, y + 6)], colour.stroke_width(2)))
        }
        Mark::Triangle(colour) => area.draw(&TriangleMarker::new((x, y), 6, ShapeStyle::from(&colour))),
    }
}

fn square((x, y): (i32, i32), style: ShapeStyle) -> Rectangle<(i32, i32)> {
    Rectangle::new([(x - 8, y - 8), (x + 8, y + 8)], style)
}

fn fault_colour(kind: &str) -> RGBColor {
    match kind {
        "crash" | "kill" => ORANGE,
        "partition" | "isolate" => PURPLE,
        "pause" => GREEN,
        "clock" => SKY,
        "slow" => YELLOW,
        _ => GREY,
    }
}

fn text(size: f64, horizontal: HPos, vertical: VPos) -> TextStyle<'static> {
    let font = ("sans-serif", size * FONT_SCALE).into_font();
    TextStyle::from(font).color(&BLACK).pos(Pos::new(horizontal, vertical))
}
