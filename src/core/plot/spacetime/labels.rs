//! Places the labels of messages along their arrows, clear of all other text.

use super::geometry::{Quad, Segment};
use super::lanes::LOOP;
use super::layout::{Card, Layout, TOP};
use super::words::{LINE, Wording};
use crate::base::sort::ColdSort;
use crate::page::sequence::Fate;
use crate::plot::canvas::Pixel;
use crate::plot::text::{EM, text_width};

/// The distance between the positions that are tried.
const STRIDE: usize = 12;

// The costs of a position, in the unit of its distance from the middle of the arrow.
const SHORTENED: i32 = 5000;
const HIDES_ARROW: i32 = 2000;
const NEAR_ARROW: i32 = 400;
const BELOW_ARROW: i32 = 700;
const HIDES_LANE: i32 = 300;

pub(super) struct Label<'t> {
    pub text: &'t str,
    pub quad: Quad,
    /// The middle of the baseline.
    pub at: Pixel,
    pub direction: Pixel,
    pub cost: i32,
}

impl Label<'_> {
    pub fn is_crowded(&self) -> bool {
        self.cost >= HIDES_ARROW
    }
}

/// Returns the label of each message, if there is a place for it.
pub(super) fn place<'t>(layout: &Layout<'_>, texts: &'t [Wording]) -> Vec<Option<Label<'t>>> {
    let mut taken = Vec::from_iter(layout.cards.iter().map(Card::quad));
    let tips = (0..texts.len()).filter_map(|message| layout.path(message).pop());
    taken.extend(tips.chain(layout.syncs.iter().copied()).map(|mark| Quad::around(mark, (7, 7))));

    // Short arrows have the fewest positions, so they choose first.
    let mut order = Vec::from_iter(0..texts.len());
    let room = |message: &usize| layout.arrows[*message].length() - text_width(&texts[*message].long, EM);
    order.cold_sort_by_key(room);

    let mut labels: Vec<Option<Label<'t>>> = Vec::from_iter(texts.iter().map(|_| None));
    for message in order {
        let mut free = positions(layout, message, &texts[message].long, 0);
        free.extend(positions(layout, message, &texts[message].short, SHORTENED));
        free.cold_sort_by_key(|label| label.cost);

        let obstacles = obstacles(layout, message);
        let mut limit = SHORTENED + 2 * HIDES_ARROW;
        for mut label in free {
            if label.cost >= limit || taken.iter().any(|quad| quad.overlaps(&label.quad)) {
                continue;
            }
            let hit = obstacles.iter().filter(|(quad, _)| quad.overlaps(&label.quad));
            label.cost += hit.map(|(_, cost)| cost).sum::<i32>();
            if label.cost < limit {
                limit = label.cost;
                labels[message] = Some(label);
            }
        }
        taken.extend(labels[message].as_ref().map(|label| label.quad));
    }
    labels
}

/// Returns the lines that the label of a message should avoid, with their costs.
fn obstacles(layout: &Layout<'_>, message: usize) -> Vec<(Quad, i32)> {
    let others = layout.arrows.iter().enumerate().filter(|(other, _)| *other != message);
    let Segment((_, top), (_, bottom)) = layout.arrows[message];
    let near = others.filter(|(_, it)| it.0.1 < bottom + 2 * LINE && top - 2 * LINE < it.1.1);
    let arrows = near.flat_map(|(_, it)| [(it.widened(1), HIDES_ARROW), (it.widened(9), NEAR_ARROW)]);
    let lanes = layout.lanes.all.iter().map(|lane| Segment((lane.x, TOP), (lane.x, layout.bottom)));
    arrows.chain(lanes.map(|lane| (lane.widened(8), HIDES_LANE))).collect()
}

/// Returns the positions of a label, with at least the cost `base`.
fn positions<'t>(layout: &Layout<'_>, message: usize, text: &'t str, base: i32) -> Vec<Label<'t>> {
    let arrow @ Segment(start, end) = layout.arrows[message];
    let width = text_width(text, EM) + 4;
    let label = |line: Segment, along: i32, top: i32, cost: i32| Label {
        text,
        quad: line.strip([along, along + width], [top, top + LINE - 2]),
        at: line.at(along + width / 2, top + LINE - 7),
        direction: line.direction(),
        cost: base + cost,
    };

    if start.0 == end.0 {
        let level = Segment(start, (start.0 + LOOP, start.1));
        let tops = (-LINE / 2..end.1 - start.1 - LINE / 2).step_by(STRIDE / 2);
        return tops.map(|top| label(level, LOOP + 8, top, (top - 8).abs())).collect();
    }

    let line = if start.0 < end.0 { arrow } else { arrow.reversed() };
    let slack = line.length() - width;
    // The cross of a blocked message is in the middle of its line.
    let distance = if layout.sequence.messages[message].fate == Fate::Blocked { 12 } else { 3 };
    let mut positions = Vec::new();
    for along in (EM..=slack - EM).step_by(STRIDE) {
        let cost = (along - slack / 2).abs() / 2;
        positions.push(label(line, along, 2 - LINE - distance, cost));
        positions.push(label(line, along, distance, cost + BELOW_ARROW));
    }
    positions
}
