//! Draws series of points inside the axes, and their symbols in the legend.

use super::axis::{Axis, number};
use super::canvas::{Anchor, Canvas, Pixel, Position, Shape, position};
use super::chart::{LINE, Mark, Point, Series};
use super::colour::{BLACK, Colour, GREY, WHITE, is_light};
use super::labels::{self, Rect};
use super::spot::Spot;
use super::text::{EM, shorten, text_width};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::measure::counts::Bound;

/// The opacity of confidence bands.
const BAND: f32 = 0.2;
/// The length of a dash, and that with the gap after it, for each pattern but the solid line.
const DASHES: [(f32, f32); 3] = [(11.0, 18.0), (3.0, 8.0), (24.0, 30.0)];
/// The corners of the symbols after the disc: a square, a triangle and a diamond.
const SYMBOLS: [&[Pixel]; 3] = [
    &[(-6, -6), (6, -6), (6, 6), (-6, 6)],
    &[(0, -10), (8, 6), (-8, 6)],
    &[(0, -9), (9, 0), (0, 9), (-9, 0)],
];
/// The widths of a line below one, two and three others.
const COVERED: [i32; 3] = [7, 11, 14];
/// A scatter plot shows at most two points in a cell of this width and height.
const CELL: i32 = 4;

/// The corners of an arrow that points upwards from its place.
const ARROW: [Pixel; 7] = [(-3, 4), (-3, -8), (-9, -8), (0, -20), (9, -8), (3, -8), (3, 4)];
/// The smallest distance between two arrows of a line.
const ARROW_PITCH: i32 = 22;

/// A position on both axes, from 0 to 1 inside them.
type Shares = (f64, f64);

/// The area inside the axes.
pub(super) struct Area<'a> {
    pub x: &'a Axis,
    pub y: &'a Axis,
    pub rect: Rect,
}

impl Area<'_> {
    /// Returns the place of a position on the canvas, or the nearest one inside the area.
    fn exact(&self, (x, y): Shares) -> Position {
        let ((left, top), (right, bottom)) = self.rect;
        let along = |share: f64, length: i32| (share.clamp(0.0, 1.0) * f64::from(length)) as f32;
        (left as f32 + along(x, right - left), bottom as f32 - along(y, bottom - top))
    }

    pub(super) fn pixel(&self, shares: Shares) -> Pixel {
        nearest(self.exact(shares))
    }

    fn shares(&self, x: f64, y: f64) -> Shares {
        (self.x.share(x), self.y.share(y))
    }

    /// Returns the pixel of a point, if the area includes it.
    pub(super) fn place(&self, point: &Point) -> Option<Pixel> {
        Some(self.shares(point.x.middle, point.y.middle)).filter(is_inside).map(|shares| self.pixel(shares))
    }

    /// Returns the visible links of the series in a panel, on a canvas of this size.
    pub(super) fn spots(&self, all: &[Series], panel: usize, (width, height): Pixel) -> Vec<Spot> {
        let mut spots = Vec::new();
        for (index, series) in all.iter().enumerate().filter(|(_, series)| series.panel == panel) {
            let is_visible = |point| series.mark == Mark::Bar || self.place(point).is_some();
            for (Point { x, y, .. }, datum) in series.links.iter().filter(|(point, _)| is_visible(point)) {
                let [(left, bottom), (right, top)] =
                    [0, 1].map(|end| self.pixel(self.shares(x.ends[end], y.ends[end])));
                let edges = [(left, width), (top, height), (right, width), (bottom, height)];
                let edges = edges.map(|(edge, side)| f64::from(edge) / f64::from(side));
                spots.push(Spot { edges, series: index, datum: datum.clone() });
            }
        }
        spots
    }

    /// Returns the path through the points at the heights `y`, with more points where it crosses an edge.
    fn path(&self, points: &[Point], y: impl Fn(&Point) -> f64) -> Vec<Shares> {
        let mut path: Vec<Shares> = Vec::new();
        let points = points.iter().filter(|point| !self.x.is_log || point.x.middle > 0.0);
        for b in points.map(|point| self.shares(point.x.middle, y(point))) {
            if let Some(&a) = path.last().filter(|a| !is_inside(a) || !is_inside(&b)) {
                let mut ways =
                    [0.0, 1.0].map(|edge| [(edge - a.0) / (b.0 - a.0), (edge - a.1) / (b.1 - a.1)]).concat();
                ways.retain(|way| *way > 0.0 && *way < 1.0);
                ways.cold_sort_by(f64::total_cmp);
                path.extend(ways.iter().map(|way| (a.0 + way * (b.0 - a.0), a.1 + way * (b.1 - a.1))));
            }
            path.push(b);
        }
        path
    }

    /// Reduces a path to the first, the lowest, the highest and the last point in each column of pixels (Jugel et al.,
    /// "M4: A Visualization-Oriented Time Series Data Aggregation", VLDB 2014).
    fn reduced(&self, path: &[Shares]) -> Vec<Position> {
        let positions: Vec<Position> = path.iter().map(|shares| self.exact(*shares)).collect();
        let mut kept = Vec::new();
        for column in positions.chunk_by(|a, b| nearest(*a).0 == nearest(*b).0) {
            let all = 0..column.len();
            let height = |index: &usize| nearest(column[*index]).1;
            let highest = all.clone().max_by_key(height);
            let lowest = all.clone().min_by_key(height);
            let indices = [Some(0), highest.min(lowest), highest.max(lowest), all.last()];
            kept.extend(indices.into_iter().flatten().map(|index| column[index]));
        }
        kept.dedup_by_key(|at| nearest(*at));
        kept
    }

    /// Returns NaN for a gap. A logarithmic axis has no place for zero, so no line leads towards it.
    fn height(&self, point: &Point) -> f64 {
        if self.y.is_log && point.y.middle <= 0.0 { f64::NAN } else { point.y.middle }
    }

    /// Returns the parts of a line between its gaps. Gaps narrower than a pixel are closed.
    fn lines(&self, points: &[Point]) -> Vec<Vec<Position>> {
        let mut lines: Vec<Vec<Shares>> = Vec::new();
        let path = self.path(points, |point| self.height(point));
        for part in path.split(|at| !is_inside(at)).filter(|it| !it.is_empty()) {
            let (start, _) = self.pixel(part[0]);
            match lines.last_mut().filter(|line| self.pixel(line[line.len() - 1]).0 == start) {
                Some(line) => line.extend(part),
                None => lines.push(part.to_vec()),
            }
        }
        lines.iter().map(|line| self.reduced(line)).collect()
    }

    /// Draws the confidence bands, then the series, and then the names of single points where they cover nothing.
    pub(super) fn draw(&self, canvas: &mut Canvas, all: &[&Series]) {
        for series in all.iter().filter(|series| series.mark.is_line()) {
            // A band with an open end would cover the plot.
            let lacks_band =
                |point: &Point| self.height(point).is_nan() || point.y.is_open() || point.bound().is_some();
            let parts = series.points.split(lacks_band);
            for part in parts.filter(|part| part.iter().any(|point| point.y.ends[0] != point.y.ends[1])) {
                let [low, high] = [0, 1].map(|end| self.reduced(&self.path(part, |point| point.y.ends[end])));
                let band = Shape::Polygon(high.into_iter().chain(low.into_iter().rev()).collect());
                canvas.shapes.push((band, series.colour, BAND));
            }
        }
        let mut taken: Vec<Rect> = Vec::new();
        for (place, series) in all.iter().enumerate() {
            self.draw_edges(canvas, series, &all[place + 1..]);
            if let Mark::Line(pattern) | Mark::Joined(_, pattern) = series.mark {
                for line in self.lines(&series.points) {
                    taken.extend(line.windows(2).map(|ends| around(nearest(ends[0]), nearest(ends[1]), 2)));
                    dashed(canvas, line, LINE, pattern, series.colour);
                }
            }
            for (at, point) in self.marked(series) {
                taken.extend(self.draw_point(canvas, series, point, at));
            }
            if series.mark != Mark::Bar {
                self.draw_arrows(canvas, series);
            }
        }
        for series in all.iter().filter(|series| series.mark == Mark::Named && !series.name.is_empty()) {
            let Some((x, y)) = series.points.first().and_then(|point| self.place(point)) else { continue };
            let name = shorten(&series.name, EM, (self.rect.1.0 - self.rect.0.0) * 2 / 3);
            let size = (text_width(&name, EM), EM + 4);
            let (left, top) = labels::place((x, y), size, self.rect, &taken);
            taken.push(((left, top), (left + size.0, top + size.1)));
            let middle = top + size.1 / 2;
            if (middle - y).abs() > size.1 {
                let end = if left > x { left - 2 } else { left + size.0 + 2 };
                canvas.draw(Shape::line(vec![(x, y), (end, middle)], 1), GREY);
            }
            canvas.write(&name, EM, (left, middle), Anchor::Start);
        }
    }

    /// Draws an arrow at each point that is only a bound, as far as there is room.
    fn draw_arrows(&self, canvas: &mut Canvas, series: &Series) {
        let mut previous: Option<Pixel> = None;
        for point in &series.points {
            let Some((bound, at)) = point.bound().zip(self.place(point)) else { continue };
            if previous.is_some_and(|(x, y)| (at.0 - x).abs().max((at.1 - y).abs()) < ARROW_PITCH) {
                continue;
            }
            previous = Some(at);

            let corners = arrow(bound).map(|(x, y)| if point.y.bound.is_some() { (x, y) } else { (-y, x) });
            canvas.draw(Shape::Polygon(moved(&corners, position(at))), series.colour);
        }
    }

    /// Widens a solid line where those `above` it have the same points, so that it shows at their edges.
    fn draw_edges(&self, canvas: &mut Canvas, series: &Series, above: &[&Series]) {
        let is_solid = |series: &Series| matches!(series.mark, Mark::Line(0) | Mark::Joined(_, 0));
        if !is_solid(series) {
            return;
        }
        let mut depths = vec![0; series.points.len()];
        for upper in above.iter().filter(|upper| is_solid(upper)) {
            let mut rest = &upper.points[..];
            for (point, depth) in series.points.iter().zip(&mut depths) {
                rest = &rest[rest.iter().take_while(|other| other.x.middle < point.x.middle).count()..];
                *depth += usize::from(self.begins_with(rest, point));
            }
        }

        for (lines, width) in (1..=depths.iter().copied().max().unwrap_or(0)).zip(COVERED) {
            let covered = |(point, depth): (&Point, &usize)| {
                if *depth >= lines { *point } else { Point::new(point.x, f64::NAN) }
            };
            let parts = self.lines(&Vec::from_iter(series.points.iter().zip(&depths).map(covered)));
            let is_long = |part: &Vec<Position>| (part[part.len() - 1].0 - part[0].0).abs() > EM as f32;
            for part in parts.into_iter().filter(is_long) {
                canvas.draw(Shape::Line(part, width), series.colour);
            }
        }
    }

    /// Returns whether one of the first `points` is at the same x, and within the width of a line.
    fn begins_with(&self, points: &[Point], point: &Point) -> bool {
        let mut others = points.iter().take_while(|other| other.x.middle == point.x.middle);
        let height = |point: &Point| {
            Some((0.0, self.y.share(point.y.middle))).filter(is_inside).map(|at| self.pixel(at).1)
        };
        others.any(|other| height(other).zip(height(point)).is_some_and(|(a, b)| (a - b).abs() < LINE))
    }

    /// Returns the points that get a mark: in each cell, the highest and the lowest.
    fn marked<'s>(&self, series: &'s Series) -> Vec<(Pixel, &'s Point)> {
        let mut cells: Map<Pixel, [(Pixel, &Point); 2]> = Map::new();
        for point in series.points.iter().filter(|_| !matches!(series.mark, Mark::Line(..))) {
            let top =
                (series.mark == Mark::Bar).then(|| self.pixel(self.shares(point.x.middle, point.y.middle)));
            let Some(at) = top.or(self.place(point)) else { continue };
            let [high, low] = cells.entry((at.0 / CELL, at.1 / CELL)).or_insert([(at, point); 2]);
            *high = if at.1 < high.0.1 { (at, point) } else { *high };
            *low = if at.1 > low.0.1 { (at, point) } else { *low };
        }
        let mut marked: Vec<_> = cells.into_values().flatten().collect();
        marked.dedup_by_key(|(at, _)| *at);
        marked
    }

    /// Draws a point at its pixel, and returns what names must not cover.
    fn draw_point(&self, canvas: &mut Canvas, series: &Series, point: &Point, (x, y): Pixel) -> Vec<Rect> {
        let [(left, low), (right, high)] =
            [0, 1].map(|end| self.pixel(self.shares(point.x.ends[end], point.y.ends[end])));
        let centre = self.exact(self.shares(point.x.middle, point.y.middle));
        let error_bar = |canvas: &mut Canvas, from: Pixel, to: Pixel, colour| {
            let (across, up) = if from.1 == to.1 { (0, 5) } else { (5, 0) };
            let stop = |(x, y): Pixel| vec![(x - across, y - up), (x + across, y + up)];
            let is_open = if from.1 == to.1 { point.x.is_open() } else { point.y.is_open() };
            let arrow = vec![
                (to.0 - across - 2 * up, to.1 + 2 * across - up),
                to,
                (to.0 + across - 2 * up, to.1 + 2 * across + up),
            ];
            if from != to {
                for line in [stop(from), if is_open { arrow } else { stop(to) }, vec![from, to]] {
                    canvas.draw(Shape::line(line, 2), colour);
                }
            }
            around(from, to, 8)
        };
        let fitting = |text: &str, width: i32, height: i32| {
            let fits = |size: &i32| text_width(text, *size) < width && *size < height;
            [EM + 4, EM, 16, 13, 10].into_iter().find(fits)
        };
        match series.mark {
            Mark::Bar => {
                let ground = self.pixel(self.shares(0.0, 0.0)).1;
                let top = y.min(ground - 2);
                canvas.draw(Shape::rectangle((left + 1, top), (right - 1, ground)), series.colour);
                if point.is_hollow && right - left > 8 && ground - top > 3 {
                    canvas.draw(Shape::rectangle((left + 4, top + 3), (right - 4, ground)), WHITE);
                }
                error_bar(canvas, (x, low), (x, high), BLACK);

                // An open error bar reaches the top of the plot, so the number stands beside it.
                let (at, anchor, room) = match point.y.is_open() {
                    true => ((x + 8, y - EM + 2), Anchor::Start, right - x - 8),
                    false => ((x, high.min(y) - EM + 2), Anchor::Middle, right - left),
                };
                let text = Bound::sign(point.y.bound).to_string() + &number(point.y.middle / self.y.unit);
                match fitting(&text, room, i32::MAX) {
                    Some(size) => canvas.write(&text, size, at, anchor),
                    None if point.y.bound.is_some() => {
                        canvas.write(Bound::sign(point.y.bound), 10, at, anchor)
                    }
                    None if point.y.is_open() => {}
                    None => canvas.write(&text, 10, at, anchor),
                }
            }
            Mark::Cell => {
                canvas.draw(Shape::rectangle((left + 1, high + 1), (right - 1, low - 1)), series.colour);
                if let Some(size) = fitting(&series.name, right - left, low - high) {
                    let text = Shape::Text(series.name.clone(), size, (x, y + size / 3), Anchor::Middle);
                    canvas.draw(text, if is_light(series.colour) { BLACK } else { WHITE });
                }
            }
            _ if point.bound().is_some() => {}
            Mark::Named => {
                canvas.draw(Shape::Disc(centre, 7), series.colour);
                let bars = [((left, y), (right, y)), ((x, low), (x, high))];
                return bars.map(|(from, to)| error_bar(canvas, from, to, series.colour)).into();
            }
            mark => {
                let lacks_band = mark.is_line() && (point.y.is_open() || series.points.len() == 1);
                if lacks_band || matches!(mark, Mark::Unjoined(_)) {
                    error_bar(canvas, (x, low), (x, high), series.colour);
                }
                symbol(canvas, mark, series.colour, centre, point.is_hollow);
            }
        }
        Vec::new()
    }
}

/// Returns the corners of the arrow at a vertical bound.
fn arrow(bound: Bound) -> [Pixel; 7] {
    ARROW.map(|(x, y)| if bound == Bound::Falling { (x, -y) } else { (x, y) })
}

fn nearest((x, y): Position) -> Pixel {
    (x.round() as i32, y.round() as i32)
}

fn is_inside(&(x, y): &Shares) -> bool {
    [x, y].iter().all(|share| (-1e-9..=1.0 + 1e-9).contains(share))
}

fn around(a: Pixel, b: Pixel, margin: i32) -> Rect {
    ((a.0.min(b.0) - margin, a.1.min(b.1) - margin), (a.0.max(b.0) + margin, a.1.max(b.1) + margin))
}

/// Draws a line with a pattern of dashes. A line of one pixel is widened to be visible.
fn dashed(canvas: &mut Canvas, line: Vec<Position>, width: i32, pattern: usize, colour: Colour) {
    let line = if let [(x, y)] = line[..] { vec![(x - 1.0, y), (x + 1.0, y)] } else { line };
    if pattern == 0 {
        return canvas.draw(Shape::Line(line, width), colour);
    }
    let (dash, period) = DASHES[(pattern - 1) % DASHES.len()];
    // How much of a dash and its gap the line has used when it turns.
    let mut used = 0.0;
    for ends in line.windows(2) {
        let (x, y) = (ends[1].0 - ends[0].0, ends[1].1 - ends[0].1);
        let length = (x * x + y * y).sqrt();
        let at = |way: f32| match way.max(0.0) / length {
            share if share < 1.0 => (ends[0].0 + x * share, ends[0].1 + y * share),
            _ => ends[1],
        };
        let mut begin = -used;
        while begin < length {
            match canvas.shapes.last_mut() {
                _ if at(begin) == at(begin + dash) => {}
                Some((Shape::Line(last, _), ..)) if begin < 0.0 && last.last() == Some(&ends[0]) => {
                    extend(last, at(begin + dash))
                }
                _ => canvas.draw(Shape::Line(vec![at(begin), at(begin + dash)], width), colour),
            }
            begin += period;
        }
        used = (length + period - begin) % period;
    }
}

/// Extends a dash. Leaves out its last corner if that is less than a tenth of a pixel off the straight line.
fn extend(dash: &mut Vec<Position>, end: Position) {
    if let [.., start, corner] = dash[..] {
        let (x, y) = (end.0 - start.0, end.1 - start.1);
        let twice_the_area = x * (corner.1 - start.1) - y * (corner.0 - start.0);
        dash.truncate(dash.len() - usize::from(10.0 * twice_the_area.abs() <= x.abs().max(y.abs())));
    }
    dash.push(end);
}

/// Draws the sample of a series in the legend, 30 wide.
pub(super) fn sample(canvas: &mut Canvas, series: &Series, centre: Pixel) {
    let (x, y) = position(centre);
    if let Mark::Line(pattern) | Mark::Joined(_, pattern) = series.mark {
        dashed(canvas, vec![(x - 15.0, y), (x + 15.0, y)], LINE + 1, pattern, series.colour);
        // A symbol would cover the gap between the dashes.
        if pattern > 0 {
            return;
        }
    }
    symbol(canvas, series.mark, series.colour, (x, y), series.mark == Mark::Ring);
}

fn moved(corners: &[Pixel], (x, y): Position) -> Vec<Position> {
    corners.iter().map(|corner| (x + corner.0 as f32, y + corner.1 as f32)).collect()
}

fn symbol(canvas: &mut Canvas, mark: Mark, colour: Colour, (x, y): Position, is_hollow: bool) {
    let moved = |corners: &[Pixel]| moved(corners, (x, y));
    let shape = match mark {
        Mark::Text | Mark::Line(..) | Mark::Named | Mark::Cell | Mark::Band => return,
        Mark::Bar => Shape::Polygon(moved(&[(-10, -9), (10, -9), (10, 9), (-10, 9)])),
        Mark::Joined(symbol, _) | Mark::Unjoined(symbol) if symbol % 4 > 0 => {
            Shape::Polygon(moved(SYMBOLS[symbol % 4 - 1]))
        }
        Mark::Joined(..) | Mark::Unjoined(_) | Mark::Ring => Shape::Disc((x, y), 7),
        Mark::Dot => Shape::Disc((x, y), 3),
        Mark::Cross => Shape::Line(moved(&[(-5, -5), (5, 5), (0, 0), (-5, 5), (5, -5)]), 2),
        Mark::Stroke => Shape::Line(moved(&[(0, -6), (0, 6)]), 2),
        Mark::Triangle => Shape::Polygon(moved(&[(0, -6), (5, 4), (-5, 4)])),
        Mark::Arrow(bound) => {
            let middle = if bound == Bound::Falling { 8 } else { -8 };
            Shape::Polygon(moved(&arrow(bound).map(|(x, y)| (x, y - middle))))
        }
    };
    canvas.draw(shape, colour);
    if is_hollow {
        canvas.draw(Shape::Disc((x, y), 4), WHITE);
    }
}
