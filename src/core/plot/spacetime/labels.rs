//! Places the labels of messages along their arrows, clear of all other text. Equal messages that fan out or in share a label.

use super::geometry::{Quad, Segment};
use super::lanes::LOOP;
use super::layout::{Card, Layout, TOP};
use super::words::{LINE, Wording};
use crate::base::sort::ColdSort;
use crate::plot::canvas::Pixel;
use crate::plot::text::EM;
use crate::viewer::sequence::{Fate, Mark, Message, Sequence};

/// The distance between the positions that are tried.
const STRIDE: usize = 12;

// The costs of a position, in the unit of its distance from the middle of the arrow.
const HIDES_TEXT: i32 = 50_000;
const SHORTENED: i32 = 12_000;
const HIDES_ARROW: i32 = 2000;
const OVERHANGS: i32 = 1500;
const NEAR_ARROW: i32 = 400;
const BELOW_ARROW: i32 = 700;
const HIDES_LANE: i32 = 300;

pub(super) struct Label<'t> {
    pub text: &'t str,
    /// The message on whose arrow it stands.
    pub message: usize,
    pub quad: Quad,
    /// The middle of the baseline.
    pub at: Pixel,
    pub direction: Pixel,
    pub cost: i32,
}

impl Label<'_> {
    pub(super) fn is_crowded(&self) -> bool {
        self.cost >= HIDES_ARROW
    }

    pub(super) fn is_legible(&self) -> bool {
        self.cost < HIDES_TEXT
    }
}

/// A place for a label. Most are never tried, so their corners are not computed yet.
struct Position<'t> {
    text: &'t str,
    message: usize,
    line: Segment,
    along: i32,
    width: i32,
    top: i32,
    cost: i32,
}

impl<'t> Position<'t> {
    fn label(self, layout: &Layout<'_>) -> Label<'t> {
        let Position { text, message, line, along, width, top, cost } = self;
        let quad = line.strip([along, along + width], [top, top + LINE - 2]);
        let is_outside =
            quad.0.iter().any(|(x, _)| !(layout.lanes.left - EM / 2..=layout.lanes.right).contains(x));
        let at = line.at(along + width / 2, top + LINE - 7);
        let cost = if is_outside { cost + HIDES_TEXT } else { cost };
        Label { text, message, quad, at, direction: line.direction(), cost }
    }
}

/// Groups the messages that are equal, also in their times, and have one sender or one receiver.
pub(super) fn fans(sequence: &Sequence<'_>) -> Vec<Vec<usize>> {
    let mut fans: Vec<Vec<usize>> = Vec::new();
    for (index, message) in sequence.messages.iter().enumerate() {
        let is_equal = |other: &Message<'_>| {
            (other.text, other.is_copy, other.times) == (message.text, message.is_copy, message.times)
        };
        let fits = |fan: &&mut Vec<usize>| {
            let others = || fan.iter().map(|other| &sequence.messages[*other]);
            let fans_out = others().all(|other| other.from == message.from && other.to != message.to);
            let fans_in = others().all(|other| other.to == message.to && other.from != message.from);
            others().all(is_equal) && (fans_out || fans_in)
        };
        match fans.iter_mut().rfind(fits) {
            Some(fan) => fan.push(index),
            None => fans.push(vec![index]),
        }
    }
    fans
}

/// Returns the label of each fan.
pub(super) fn place<'t>(layout: &Layout<'_>, fans: &[Vec<usize>], texts: &'t [Wording]) -> Vec<Label<'t>> {
    let mut taken = Vec::from_iter(layout.cards.iter().map(Card::quad));
    let tips = (0..texts.len()).filter_map(|message| layout.path(message).pop());
    let marks = layout.marks.iter().filter(|(mark, ..)| !matches!(mark, Mark::Invoked | Mark::Responded));
    let marks = marks.map(|(_, at, _)| *at);
    taken.extend(tips.chain(marks).map(|mark| Quad::around(mark, (7, 7))));

    // Short arrows have the fewest positions, so they choose first.
    let mut order = Vec::from_iter(0..fans.len());
    let room = |message: &usize| layout.arrows[*message].length() - texts[*message].widths[0];
    order.cold_sort_by_key(|fan| fans[*fan].iter().map(room).max());

    let arrows = Vec::from_iter(layout.arrows.iter().map(|arrow| [arrow.widened(1), arrow.widened(9)]));
    let mut labels = Vec::new();
    for fan in order {
        let obstacles = obstacles(layout, &fans[fan], &taken, &arrows);
        let label = cheapest(layout, &fans[fan], &texts[fans[fan][0]], &obstacles);
        taken.push(label.quad);
        labels.push((fan, label));
    }
    labels.cold_sort_by_key(|(fan, _)| *fan);
    labels.into_iter().map(|(_, label)| label).collect()
}

fn cheapest<'t>(
    layout: &Layout<'_>,
    fan: &[usize],
    text: &'t Wording,
    obstacles: &[(Quad, i32)],
) -> Label<'t> {
    let mut free = Vec::new();
    for message in fan {
        free.extend(positions(layout, *message, &text.long, text.widths[0], 0));
        free.extend(positions(layout, *message, &text.short, text.widths[1], SHORTENED));
    }
    free.cold_sort_by_key(|position| position.cost);

    let mut best: Option<Label<'t>> = None;
    for position in free {
        let limit = best.as_ref().map_or(i32::MAX, |best| best.cost);
        if position.cost >= limit {
            break;
        }

        let mut label = position.label(layout);
        for (quad, cost) in obstacles {
            if label.cost < limit && quad.overlaps(&label.quad) {
                label.cost += cost;
            }
        }
        if label.cost < limit {
            best = Some(label);
        }
    }
    best.expect("each arrow has a position")
}

/// Returns what the label of a fan should avoid, with the costs. Each of the `arrows` is its line, and the area near it.
fn obstacles(layout: &Layout<'_>, fan: &[usize], taken: &[Quad], arrows: &[[Quad; 2]]) -> Vec<(Quad, i32)> {
    let mut obstacles = Vec::from_iter(taken.iter().map(|quad| (*quad, HIDES_TEXT)));
    for (message, [line, near]) in arrows.iter().enumerate() {
        obstacles.push((*line, HIDES_ARROW));
        if !fan.contains(&message) {
            obstacles.push((*near, NEAR_ARROW));
        }
    }
    let lanes = layout.lanes.all.iter().map(|lane| Segment((lane.x, TOP), (lane.x, layout.bottom)));
    obstacles.extend(lanes.map(|lane| (lane.widened(8), HIDES_LANE)));

    let (first, last) = (layout.arrows[fan[0]], layout.arrows[fan[fan.len() - 1]]);
    let (top, bottom) = (first.0.1.min(last.0.1) - 4 * LINE, first.1.1.max(last.1.1) + 4 * LINE);
    obstacles.retain(|(quad, _)| {
        let (highest, lowest) = quad.extent((0, 1));
        lowest > top && highest < bottom
    });
    obstacles
}

/// Returns the positions of a label, with at least the cost `base`.
fn positions<'t>(
    layout: &Layout<'_>,
    message: usize,
    text: &'t str,
    width: i32,
    base: i32,
) -> Vec<Position<'t>> {
    let arrow @ Segment(start, end) = layout.arrows[message];
    let width = width + 4;
    let position =
        |line, along, top, cost: i32| Position { text, message, line, along, width, top, cost: base + cost };

    if start.0 == end.0 {
        let level = Segment(start, (start.0 + LOOP, start.1));
        let tops = (-LINE / 2..end.1 - start.1 - LINE / 2).step_by(STRIDE / 2);
        return tops.map(|top| position(level, LOOP + 8, top, (top - 8).abs())).collect();
    }

    let line = if start.0 < end.0 { arrow } else { arrow.reversed() };
    let slack = line.length() - width;
    // The cross of a blocked message is in the middle of its line.
    let distance = if layout.sequence.messages[message].fate == Fate::Blocked { 12 } else { 3 };
    let mut positions = Vec::new();
    for along in (EM..=slack - EM).step_by(STRIDE) {
        let cost = (along - slack / 2).abs() / 2;
        positions.push(position(line, along, 2 - LINE - distance, cost));
        positions.push(position(line, along, distance, cost + BELOW_ARROW));
    }

    // A label that is longer than its arrow stands level, beside the middle of the arrow.
    let (x, y) = arrow.at(arrow.length() / 2, 0);
    for shift in (-width - EM..=EM).step_by(STRIDE).filter(|_| slack < 3 * EM) {
        let cost = OVERHANGS + (shift + width / 2).abs() / 2;
        positions.push(position(Segment((x, y), (x + EM, y)), shift, -LINE / 2, cost));
    }
    positions
}
