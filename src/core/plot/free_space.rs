//! Finds room in a plot where nothing is drawn.

use super::canvas::{Anchor, Pixel, Position, Shape};
use super::labels::Rect;
use super::text::text_width;

/// The width and the height of a cell of the grid.
const CELL: i32 = 4;
/// The distance that is kept from data and from the axes.
const CLEARANCE: i32 = 10;

/// The cells of a canvas that shapes cover.
pub(super) struct FreeSpace {
    columns: usize,
    /// For each corner of a cell, the number of covered cells above it and to its left.
    sums: Vec<u32>,
}

impl FreeSpace {
    /// Covers what these shapes touch. Of a translucent one, that is only its edge.
    pub(super) fn around(shapes: &[(Shape, bool)], (width, height): Pixel) -> FreeSpace {
        let [columns, rows] = [width, height].map(|side| (side / CELL + 2) as usize);
        let mut sums = vec![0; columns * rows];
        let mut cover = |from: Position, to: Position| {
            let cells = |a: f32, b: f32, count: usize| {
                let cell = |at: f32| ((at / CELL as f32) as usize + 1).min(count - 1);
                cell(a.min(b))..=cell(a.max(b))
            };
            for row in cells(from.1, to.1, rows) {
                sums[row * columns..][cells(from.0, to.0, columns)].fill(1);
            }
        };

        for (shape, is_opaque) in shapes {
            match shape {
                Shape::Polygon(corners) if *is_opaque => {
                    corners.iter().for_each(|corner| cover(corners[0], *corner))
                }
                Shape::Line(path, _) | Shape::Polygon(path) => {
                    path.windows(2).flat_map(|ends| along(ends[0], ends[1])).for_each(|at| cover(at, at));
                }
                Shape::Disc((x, y), radius) => {
                    let radius = *radius as f32;
                    cover((x - radius, y - radius), (x + radius, y + radius));
                }
                Shape::Text(text, size, (x, y), anchor) => {
                    let width = text_width(text, *size);
                    let left = if *anchor == Anchor::Start { *x } else { x - width / 2 };
                    cover((left as f32, (y - size) as f32), ((left + width) as f32, *y as f32));
                }
                Shape::Slanted(..) => {}
            }
        }

        for cell in (columns..sums.len()).filter(|cell| cell % columns > 0) {
            sums[cell] += sums[cell - 1] + sums[cell - columns] - sums[cell - columns - 1];
        }
        FreeSpace { columns, sums }
    }

    /// Returns the upper left corner of a free rectangle of this size in `plot`, as near as possible to one of its corners.
    pub(super) fn find(&self, (width, height): Pixel, ((left, top), (right, bottom)): Rect) -> Option<Pixel> {
        let first = (left + CLEARANCE + 4, top + 2);
        let last = (right - CLEARANCE - width, bottom - CLEARANCE - height);
        let rows = (first.1..=last.1).step_by(CELL as usize);
        let places = rows.flat_map(|y| (first.0..=last.0).step_by(CELL as usize).map(move |x| (x, y)));

        // Readers look for a legend at the top first.
        let distance =
            |(x, y): &Pixel| (x - first.0).min(last.0 - x) + (y - first.1).min(last.1 - y + 4 * CELL);
        places.filter(|(x, y)| self.is_free((*x, *y), (x + width, y + height))).min_by_key(distance)
    }

    fn is_free(&self, (left, top): Pixel, (right, bottom): Pixel) -> bool {
        let rows = self.sums.len() / self.columns;
        let edge = |at: i32, count: usize| ((at.max(0) / CELL) as usize).min(count - 1);
        let [left, right] = [left - CLEARANCE, right + CLEARANCE + CELL].map(|x| edge(x, self.columns));
        let [top, bottom] = [top - CELL, bottom + 2 * CELL].map(|y| edge(y, rows) * self.columns);
        self.sums[bottom + right] + self.sums[top + left] == self.sums[top + right] + self.sums[bottom + left]
    }
}

/// Returns points of a segment that are at most a cell apart.
fn along(from: Position, to: Position) -> impl Iterator<Item = Position> {
    let steps = ((to.0 - from.0).abs().max((to.1 - from.1).abs()) / CELL as f32) as u32 + 1;
    (0..=steps).map(move |step| {
        let share = step as f32 / steps as f32;
        (from.0 + share * (to.0 - from.0), from.1 + share * (to.1 - from.1))
    })
}
