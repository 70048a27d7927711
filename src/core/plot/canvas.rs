//! The shapes that a figure consists of, in any format.

use super::colour::{BLACK, Colour};
use super::text::{Borrowed, outline};
use ab_glyph::{OutlineCurve, Point, point};

/// A position from the upper left corner. The unit is a twentieth of the type size, so lines and marks grow with the type.
pub(super) type Pixel = (i32, i32);

/// A position between pixels. Data is not rounded, so that straight lines are straight.
pub(super) type Position = (f32, f32);

pub(super) fn position((x, y): Pixel) -> Position {
    (x as f32, y as f32)
}

/// The distance of the control points from the ends of a quarter circle, in radii.
const CIRCLE: f32 = 0.552_284_8;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Shape {
    /// A line with its width.
    Line(Vec<Position>, i32),
    Polygon(Vec<Position>),
    /// A disc with its radius.
    Disc(Position, i32),
    /// A text with its size, at a point of its baseline.
    Text(String, i32, Pixel, Anchor),
    /// A text with its size, the middle of its baseline, and the direction of that.
    Slanted(String, i32, Pixel, Pixel),
}

/// The part of a text that is at its position.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Anchor {
    Start,
    Middle,
    End,
    /// The middle of a text that runs upwards.
    Upright,
}

/// A white page.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Canvas {
    pub size: Pixel,
    /// The size on paper, in points.
    pub points: (f64, f64),
    /// Each shape with its colour and its opacity, from the bottom up.
    pub shapes: Vec<(Shape, Colour, f32)>,
    pub borrowed: Borrowed,
}

impl Canvas {
    pub(super) fn new(size: Pixel, points: (f64, f64)) -> Canvas {
        Canvas { size, points, shapes: Vec::new(), borrowed: Borrowed::default() }
    }

    pub(super) fn draw(&mut self, shape: Shape, colour: Colour) {
        self.shapes.push((shape, colour, 1.0));
    }

    /// Writes black text whose small letters are centred on `y`.
    pub(super) fn write(&mut self, text: &str, size: i32, (x, y): Pixel, anchor: Anchor) {
        let at = if anchor == Anchor::Upright { (x + size / 3, y) } else { (x, y + size / 3) };
        self.draw(Shape::Text(text.to_string(), size, at, anchor), BLACK);
    }
}

impl Shape {
    pub(super) fn line(path: Vec<Pixel>, width: i32) -> Shape {
        Shape::Line(path.into_iter().map(position).collect(), width)
    }

    pub(super) fn polygon(corners: Vec<Pixel>) -> Shape {
        Shape::Polygon(corners.into_iter().map(position).collect())
    }

    pub(super) fn disc(centre: Pixel, radius: i32) -> Shape {
        Shape::Disc(position(centre), radius)
    }

    pub(super) fn rectangle((left, top): Pixel, (right, bottom): Pixel) -> Shape {
        Shape::polygon(vec![(left, top), (right, top), (right, bottom), (left, bottom)])
    }

    /// Returns the closed curves around the shape, enlarged by `scale`.
    pub(super) fn outline(&self, scale: f32, borrowed: &Borrowed) -> Vec<OutlineCurve> {
        let scaled = |&(x, y): &Position| point(x * scale, y * scale);
        match self {
            Shape::Line(path, width) => {
                stroke(&Vec::from_iter(path.iter().map(scaled)), *width as f32 * scale / 2.0)
            }
            Shape::Polygon(corners) => polygon(&Vec::from_iter(corners.iter().map(scaled))),
            Shape::Disc(centre, radius) => circle(scaled(centre), *radius as f32 * scale).into(),
            Shape::Text(text, size, at, anchor) => {
                let (at, size) = (scaled(&position(*at)), *size as f32 * scale);
                outline(text, borrowed, [0.0, 0.5, 1.0, 0.5][*anchor as usize], |x, y| match anchor {
                    Anchor::Upright => at + point(-y * size, -x * size),
                    _ => at + point(x * size, -y * size),
                })
            }
            Shape::Slanted(text, size, at, direction) => {
                let [cos, sin] = unit(*direction).map(|part| part * *size as f32 * scale);
                outline(text, borrowed, 0.5, |x, y| {
                    scaled(&position(*at)) + point(x * cos + y * sin, x * sin - y * cos)
                })
            }
        }
    }
}

/// Returns the cosine and the sine of a direction.
pub(super) fn unit((x, y): Pixel) -> [f32; 2] {
    let length = ((x * x + y * y) as f32).sqrt();
    [x as f32 / length, y as f32 / length]
}

/// Returns the outline of a line with round joins.
fn stroke(path: &[Point], radius: f32) -> Vec<OutlineCurve> {
    let mut outline = Vec::new();
    for ends in path.windows(2).filter(|ends| ends[0] != ends[1]) {
        let along = ends[1] - ends[0];
        let length = (along.x * along.x + along.y * along.y).sqrt();
        let aside = point(-along.y * radius / length, along.x * radius / length);
        outline.extend(polygon(&[ends[0] + aside, ends[1] + aside, ends[1] - aside, ends[0] - aside]));
    }
    outline.extend(path.windows(3).flat_map(|corner| circle(corner[1], radius)));
    outline
}

fn polygon(corners: &[Point]) -> Vec<OutlineCurve> {
    let next = corners.iter().cycle().skip(1);
    corners.iter().zip(next).map(|(from, to)| OutlineCurve::Line(*from, *to)).collect()
}

/// Returns a circle with the same orientation as the segments of a stroke, so that overlaps add up.
fn circle(centre: Point, radius: f32) -> [OutlineCurve; 4] {
    [(1.0, 0.0), (0.0, -1.0), (-1.0, 0.0), (0.0, 1.0)].map(|(x, y)| {
        let (from, to) = (point(x, y), point(y, -x));
        let at = |p: Point| centre + point(p.x * radius, p.y * radius);
        let towards = |p: Point, q: Point| at(point(p.x + q.x * CIRCLE, p.y + q.y * CIRCLE));
        OutlineCurve::Cubic(at(from), towards(from, to), towards(to, from), at(to))
    })
}
