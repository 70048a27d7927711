//! The vertical layout of a space-time diagram. Each instant is below the one before, and as high as its events need.

use super::geometry::{Quad, Segment};
use super::lanes::{LOOP, Lane, Lanes};
use super::words::{self, LINE, SMALL};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::plot::canvas::Pixel;
use crate::plot::text::{EM, text_width};
use crate::viewer::sequence::{Condition, Event, Fate, Mark, Message, Note, Sequence, When};

/// The upper end of the lanes.
pub(super) const TOP: i32 = 52;
/// The distance between two events of a lane.
const STEP: i32 = 12;
/// The least height of an arrow.
const SLOPE: i32 = 42;

pub(super) struct Layout<'s> {
    pub sequence: &'s Sequence<'s>,
    pub lanes: &'s Lanes,
    /// The height at which each instant begins.
    pub ticks: Vec<i32>,
    /// One for each message.
    pub arrows: Vec<Segment>,
    pub cards: Vec<Card<'s>>,
    /// Each with its row.
    pub marks: Vec<(Mark, Pixel, usize)>,
    /// For each row with an event, how far the lanes are taken after it.
    pub depths: Vec<(usize, i32)>,
    pub bottom: i32,
    /// The height from which the lane at each `x` is free.
    free: Map<i32, i32>,
    /// For each message, the additional room around its end.
    room: &'s [i32],
}

/// A note in its box.
pub(super) struct Card<'s> {
    pub note: &'s Note,
    pub lines: Vec<String>,
    pub centre: Pixel,
    /// Half of its width and height.
    pub extent: Pixel,
}

impl<'s> Card<'s> {
    /// Centres a note at `x`, below `top`.
    fn new(note: &'s Note, width: i32, (x, top): Pixel) -> Self {
        let lines = words::lines(&note.text, width - EM);
        let widest = lines.iter().map(|line| text_width(line, SMALL)).max().unwrap_or_default();
        let extent = (widest / 2 + 7, lines.len() as i32 * LINE / 2 + 2);
        Card { note, lines, centre: (x, top + extent.1), extent }
    }

    fn below(&self) -> i32 {
        self.centre.1 + self.extent.1 + STEP / 2
    }

    pub(super) fn quad(&self) -> Quad {
        Quad::around(self.centre, self.extent)
    }
}

impl<'s> Layout<'s> {
    pub(super) fn new(sequence: &'s Sequence<'s>, lanes: &'s Lanes, room: &'s [i32]) -> Self {
        let mut layout = Layout {
            sequence,
            lanes,
            ticks: Vec::new(),
            arrows: Vec::new(),
            cards: Vec::new(),
            marks: Vec::new(),
            depths: Vec::new(),
            bottom: TOP + STEP,
            free: lanes.all.iter().map(|lane| (lane.x, TOP)).collect(),
            room,
        };
        for instant in sequence.events.chunk_by(|a, b| a.0 == b.0) {
            layout.begin(instant);
            for (_, event) in instant {
                match event {
                    Event::Send(message) => layout.send(*message),
                    Event::End(message) => layout.end(*message),
                    Event::Mark(node, mark, row) => layout.mark(*node, *mark, *row),
                    Event::Note(note) => layout.note(note),
                }
                layout.depths.extend(sequence.row_of(event).map(|row| (row, layout.bottom)));
            }
        }
        layout.bottom = layout.lowest() + STEP;
        layout
    }

    /// Returns the lower end of all events so far. A note in a margin can reach into the next instants.
    fn lowest(&self) -> i32 {
        self.cards.iter().map(Card::below).fold(self.bottom, i32::max)
    }

    /// Begins an instant so low that its messages can arrive side by side.
    fn begin(&mut self, instant: &[(When, Event)]) {
        let arrivals = instant.iter().filter_map(|(_, event)| match event {
            Event::End(message) if *message < self.arrows.len() => Some(self.earliest_end(*message)),
            _ => None,
        });
        let below_label = self.ticks.last().map(|tick| tick + LINE);
        let tick = arrivals.chain(below_label).fold(self.bottom + STEP / 3, i32::max);
        self.ticks.push(tick);
        self.take_all(tick);
    }

    /// Returns the time and the height of each instant.
    pub(super) fn instants(&self) -> impl Iterator<Item = (Time, i32)> {
        let instants = self.sequence.events.chunk_by(|a, b| a.0 == b.0).zip(&self.ticks);
        instants.filter_map(|(instant, tick)| match instant[0].0 {
            When::At(time) => Some((time, *tick)),
            _ => None,
        })
    }

    pub(super) fn x(&self, node: NodeId) -> i32 {
        self.lanes.of(node).expect("active nodes have lanes").x
    }

    fn take(&mut self, x: i32, until: i32) {
        self.free.insert(x, until);
        self.bottom = self.bottom.max(until);
    }

    fn take_all(&mut self, until: i32) {
        self.free.values_mut().for_each(|free| *free = until);
        self.bottom = until;
    }

    /// Returns the arrows between the same lanes, in the same direction.
    fn parallels(&self, from: i32, to: i32) -> impl Iterator<Item = &Segment> {
        self.arrows.iter().filter(move |arrow| (arrow.0.0, arrow.1.0) == (from, to))
    }

    fn send(&mut self, message: usize) {
        let Message { from, to, .. } = self.sequence.messages[message];
        let (from, to) = (self.x(from), self.x(to));
        let apart = self.parallels(from, to).map(|arrow| arrow.0.1 + LINE + STEP + self.room[message] / 2);
        let y = apart.fold(self.free[&from], i32::max);
        self.arrows.push(Segment((from, y), (to, y)));
        self.take(from, y);
        // Just above the next tick, it would seem to be sent then.
        self.bottom = self.bottom.max(y + STEP);
    }

    fn earliest_end(&self, message: usize) -> i32 {
        self.arrows[message].0.1 + SLOPE + self.room[message]
    }

    fn end(&mut self, message: usize) {
        let Segment(start, (to, _)) = self.arrows[message];
        let ended = self.parallels(start.0, to).filter(|arrow| arrow.1.1 > arrow.0.1);
        let apart = ended.map(|arrow| arrow.1.1 + LINE + STEP);
        let departures = self.arrows.iter().filter(|arrow| arrow.0.0 == to).map(|arrow| arrow.0.1 + STEP);
        let least = apart.chain(departures).fold(self.free[&to].max(self.earliest_end(message)), i32::max);

        // An arrow that passes behind a note of its receiver seems to end there.
        let card = self.cards.iter().rfind(|card| card.centre.0 == to).map(Card::quad);
        let is_clear = |y: &i32| card.is_none_or(|card| !card.overlaps(&Segment(start, (to, *y)).widened(3)));
        let y = (least..least + 2 * LINE).find(is_clear).unwrap_or(least + STEP);
        self.arrows[message].1.1 = y;
        self.take(to, y + STEP + self.room[message] / 2);
    }

    fn mark(&mut self, node: NodeId, mark: Mark, row: usize) {
        // An earlier operation of a node without events.
        let Some(&Lane { x, .. }) = self.lanes.of(node) else { return };
        let free = self.free[&x];

        // A sync stands beside the state that it makes durable.
        let state = self.cards.iter().rfind(|card| card.centre.0 == x && card.below() == free);
        let at = match (mark, state) {
            (Mark::Invoked | Mark::Responded, _) => (x, free),
            (Mark::Synced, Some(card)) => (x - card.extent.0 - 2, card.centre.1),
            _ => {
                self.take(x, free + STEP * 3 / 2);
                (x, free + STEP / 2)
            }
        };
        self.marks.push((mark, at, row));
    }

    fn note(&mut self, note: &'s Note) {
        let Lanes { left, right, .. } = *self.lanes;
        let card = match note.node.map(|node| self.lanes.of(node)) {
            None => {
                let card = Card::new(note, right - left, (left.midpoint(right), self.lowest()));
                self.take_all(card.below());
                card
            }
            Some(Some(&Lane { x, side: 0, .. })) => {
                let departures = self.arrows.iter().filter(|arrow| arrow.0.0 == x);
                let top = departures.map(|arrow| arrow.0.1 + 3 * STEP).fold(self.free[&x], i32::max);
                let mut card = Card::new(note, self.lanes.gap, (x, top));
                // On a phone, notes can be wider than the distance between their lanes.
                while let Some(other) = self.cards.iter().rfind(|other| other.quad().overlaps(&card.quad())) {
                    card.centre.1 = other.below() + card.extent.1;
                }
                self.take(x, card.below());
                card
            }
            Some(Some(&Lane { x, side, .. })) => {
                let above = self.cards.iter().filter(|card| card.note.node == note.node);
                let top = above.map(Card::below).fold(self.free[&x], i32::max);
                let mut card = Card::new(note, self.lanes.margin, (x, top));
                card.centre.0 += side * (card.extent.0 + STEP);
                self.take(x, self.free[&x].max(top - LINE) + STEP / 2);
                // The next instant may begin beside the lower lines of the note.
                self.bottom = self.bottom.max(card.centre.1).max(top + LINE);
                card
            }
            // The earlier state of a node without events.
            Some(None) => return,
        };
        self.cards.push(card);
    }

    /// Returns the conditions, each with its upper and lower end.
    pub(super) fn periods(&self) -> impl Iterator<Item = (Condition<'s>, i32, i32)> {
        let cards = || self.cards.iter().filter_map(|card| Some((card.note.row?, card.centre.1)));
        let marks = || self.marks.iter().map(|(_, (_, y), row)| (*row, *y));
        let y = move |row| Some(cards().chain(marks()).find(|(own, _)| *own == row)?.1);
        self.sequence.periods.iter().filter_map(move |(row, period)| {
            let top = y(*row)?;
            let end = match (period.condition, period.end.and_then(y)) {
                (Condition::Operation(node), Some(note)) => self.event_above((self.x(node), note)),
                (_, end) => end.unwrap_or(self.bottom),
            };
            Some((period.condition, top, end))
        })
    }

    /// Returns the height of the arrival or the timer that has led to a note, or else that of its instant.
    fn event_above(&self, (x, note): Pixel) -> i32 {
        let events = self.arrows.iter().map(|arrow| arrow.1).chain(self.marks.iter().map(|(_, at, _)| *at));
        let heights = events.filter(|at| at.0 == x).map(|at| at.1).chain(self.ticks.iter().copied());
        heights.filter(|y| *y <= note).max().unwrap_or(note)
    }

    /// Returns the corners of the line of a message, up to its head or its cross.
    pub(super) fn path(&self, message: usize) -> Vec<Pixel> {
        let arrow @ Segment(start, end) = self.arrows[message];
        let fate = self.sequence.messages[message].fate;
        if start.0 == end.0 {
            let mut corners = vec![start, (start.0 + LOOP, start.1), (end.0 + LOOP, end.1)];
            corners.extend((fate == Fate::Delivered).then_some(end));
            return corners;
        }

        let short = arrow.at_x(end.0 - LINE * arrow.direction().0.signum());
        let tip = match fate {
            Fate::Delivered => end,
            Fate::Blocked => self.first_wall(arrow).unwrap_or(short),
            Fate::Lost | Fate::InFlight => short,
        };
        // The cross of a steep arrow must not hide a note of its receiver.
        let cross = Quad::around(tip, (4, 4));
        let hides_note = self.cards.iter().any(|card| card.centre.0 == end.0 && card.quad().overlaps(&cross));
        vec![start, if hides_note { end } else { tip }]
    }

    fn first_wall(&self, arrow: Segment) -> Option<Pixel> {
        let Segment((from, _), (to, _)) = arrow;
        let mut hits = Vec::new();
        for (condition, top, bottom) in self.periods() {
            let Condition::Partition(links) = condition else { continue };
            let walls = self.lanes.walls(links).into_iter().filter(|x| (from < *x) != (to < *x));
            let crossings = walls.map(|x| arrow.at_x(x));
            hits.extend(crossings.filter(|(_, y)| (top + LINE..bottom - LINE).contains(y)));
        }
        hits.into_iter().min_by_key(|(x, _)| x.abs_diff(from))
    }
}
