//! Places the labels of points so that they do not overlap.

/// The upper left and the lower right corner of a rectangle, in pixels.
pub(super) type Rect = ((i32, i32), (i32, i32));

/// The horizontal distance of a label from its point.
const GAP: i32 = 12;
/// The vertical distance between the positions to try.
const STEP: i32 = 10;

/// Returns the upper left corner of a label of `size` for the point at `(x, y)`: the nearest position to the right
/// or left of the point that is `inside` and does not overlap `taken`. If there is none, the label is placed right
/// beside the point.
pub(super) fn place((x, y): (i32, i32), size: (i32, i32), inside: Rect, taken: &[Rect]) -> (i32, i32) {
    let beside = |step: i32| {
        let height = y - size.1 / 2 + step * STEP;
        [(x + GAP, height), (x - GAP - size.0, height)]
    };
    let away = (0..40).flat_map(|step| [-step, step]);
    let free = |corner: &(i32, i32)| {
        let label = (*corner, (corner.0 + size.0, corner.1 + size.1));
        let ((left, top), (right, bottom)) = label;
        let ((first, highest), (last, lowest)) = inside;
        let within = left >= first && right <= last && top >= highest && bottom <= lowest;
        within && !taken.iter().any(|other| overlap(label, *other))
    };
    away.flat_map(beside).find(free).unwrap_or(beside(0)[0])
}

fn overlap(one: Rect, other: Rect) -> bool {
    let apart = |from: i32, to: i32, other_from: i32, other_to: i32| to <= other_from || other_to <= from;
    !apart(one.0.0, one.1.0, other.0.0, other.1.0) && !apart(one.0.1, one.1.1, other.0.1, other.1.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: Rect = ((0, 0), (400, 300));

    #[test]
    fn a_label_is_right_of_its_point_and_left_of_it_at_the_edge() {
        assert_eq!(place((100, 100), (50, 20), PAGE, &[]), (112, 90));
        assert_eq!(place((390, 100), (50, 20), PAGE, &[]), (328, 90));
    }

    #[test]
    fn labels_of_points_that_lie_together_do_not_overlap() {
        let mut taken: Vec<Rect> = Vec::new();
        for _ in 0..20 {
            let corner = place((200, 150), (60, 20), PAGE, &taken);
            let label = (corner, (corner.0 + 60, corner.1 + 20));
            assert!(!taken.iter().any(|other| overlap(label, *other)), "{label:?}");
            taken.push(label);
        }
    }
}
