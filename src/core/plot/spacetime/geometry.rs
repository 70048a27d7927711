//! Segments and rectangles at any angle.

use crate::plot::canvas::Pixel;

/// A straight line between two distinct points.
#[derive(Clone, Copy)]
pub(super) struct Segment(pub Pixel, pub Pixel);

/// The corners of a rectangle, in order around it.
#[derive(Clone, Copy)]
pub(super) struct Quad(pub [Pixel; 4]);

impl Segment {
    pub(super) fn direction(self) -> Pixel {
        (self.1.0 - self.0.0, self.1.1 - self.0.1)
    }

    pub(super) fn length(self) -> i32 {
        let (x, y) = self.direction();
        f64::from(x * x + y * y).sqrt() as i32
    }

    pub(super) fn reversed(self) -> Segment {
        Segment(self.1, self.0)
    }

    /// Returns the point at a distance along the segment and aside of it, which is below if it runs to the right.
    pub(super) fn at(self, along: i32, aside: i32) -> Pixel {
        let (x, y) = self.direction();
        let length = self.length().max(1);
        let scaled = |product: i32| (product + product.signum() * (length / 2)) / length;
        (self.0.0 + scaled(x * along - y * aside), self.0.1 + scaled(y * along + x * aside))
    }

    /// Returns the point at `x` of a segment that is not vertical.
    pub(super) fn at_x(self, x: i32) -> Pixel {
        let (width, height) = self.direction();
        (x, self.0.1 + (x - self.0.0) * height / width)
    }

    /// Returns the rectangle between two distances along the segment, and two aside of it.
    pub(super) fn strip(self, [from, to]: [i32; 2], [above, below]: [i32; 2]) -> Quad {
        Quad([self.at(from, above), self.at(to, above), self.at(to, below), self.at(from, below)])
    }

    pub(super) fn widened(self, radius: i32) -> Quad {
        self.strip([0, self.length()], [-radius, radius])
    }
}

impl Quad {
    /// Returns the upright rectangle that extends so far from its centre.
    pub(super) fn around((x, y): Pixel, (across, down): Pixel) -> Quad {
        Segment((x - across, y), (x + across, y)).widened(down)
    }

    /// Returns the lowest and the highest product of a corner with a direction.
    #[inline]
    pub(super) fn extent(&self, (x, y): Pixel) -> (i32, i32) {
        let [a, b, c, d] = self.0.map(|corner| corner.0 * x + corner.1 * y);
        (a.min(b).min(c).min(d), a.max(b).max(c).max(d))
    }

    /// Applies the separating axis theorem.
    pub(super) fn overlaps(&self, other: &Quad) -> bool {
        for Quad(corners) in [self, other] {
            for side in 0..3 {
                let (x, y) = Segment(corners[side], corners[side + 1]).direction();
                let ours = self.extent((-y, x));
                let theirs = other.extent((-y, x));
                if ours.1 < theirs.0 || theirs.1 < ours.0 {
                    return false;
                }
            }
        }
        true
    }
}
