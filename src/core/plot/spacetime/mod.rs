//! The space-time diagram of a run: a lane for each node, and an arrow for each message.
//!
//! Time runs downwards and is not to scale, because timeouts are often a hundred times as long as delays.

mod cause;
mod geometry;
mod labels;
mod lanes;
mod layout;
mod narration;
mod paint;
pub(crate) mod screen;
mod script;
mod slide;
mod words;

pub use script::Diagram;

use super::canvas::Canvas;
use super::drawing::Drawing;
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::viewer::Recording;
use crate::viewer::sequence::{Event, Note, Sequence, Topic, When};
use labels::Label;
use lanes::{Lanes, MAX_LANES};
use layout::Layout;
use std::iter::successors;
use std::ops::RangeInclusive;
use words::Wording;

/// The height of a page. On a whole sheet of A4, the labels then have about 6 points.
const MAX_HEIGHT: i32 = 2400;
/// More instants do not fit on a page.
const MAX_INSTANTS: usize = (MAX_HEIGHT / words::LINE) as usize;
const MAX_MESSAGES: usize = 80;
/// How often lanes and arrows are moved apart to make room for their labels.
const MAX_STRETCHES: i32 = 8;
/// The cost of a unit of width or height, against the costs of labels.
const SIZE: i32 = 20;

/// A run to draw as a space-time diagram.
#[derive(Debug)]
pub struct SpaceTime<'r> {
    recording: &'r Recording,
    violation: Option<(Time, &'r str)>,
    has_states: bool,
}

/// The reason why an interval has no diagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Undrawable {
    /// Nothing happens in it.
    Empty,
    /// Its nodes, events or labels do not fit on a page.
    Dense,
    /// The recording is full from this time on.
    Unrecorded(Time),
}

impl<'r> SpaceTime<'r> {
    /// Takes a run, with the time and the name of the check that it violates.
    pub fn new(recording: &'r Recording, violation: Option<(Time, &'r str)>) -> Self {
        SpaceTime { recording, violation, has_states: true }
    }

    /// Leaves out the states of the nodes, for an exam.
    #[must_use]
    pub fn without_states(self) -> Self {
        SpaceTime { has_states: false, ..self }
    }

    /// Draws all of an interval.
    ///
    /// # Errors
    /// If the diagram would be empty, illegible or incomplete.
    pub fn draw(&self, interval: &RangeInclusive<Time>) -> Result<Drawing, Undrawable> {
        if let Some(full) = self.recording.full_since().filter(|full| full <= interval.end()) {
            return Err(Undrawable::Unrecorded(full));
        }
        let canvas = match self.recording.times(interval).len() {
            0 => return Err(Undrawable::Empty),
            1..=MAX_INSTANTS => {
                self.canvas(self.recording.sequence(interval), interval).ok_or(Undrawable::Dense)?
            }
            _ => return Err(Undrawable::Dense),
        };
        Ok(drawing(canvas))
    }

    /// Draws the events and states that explain the violation, as its report has them. Returns `None` unless the recording is
    /// that of a failure from the command.
    pub fn draw_cause(&self) -> Option<Drawing> {
        self.recording.cause.as_ref().map(cause::draw).map(drawing)
    }

    /// Returns a part of an interval that can be drawn: one that ends with the violation, or else an early one.
    pub fn legible_part(&self, interval: &RangeInclusive<Time>) -> Option<RangeInclusive<Time>> {
        let violated = self.violation.map(|(time, _)| time).filter(|time| interval.contains(time));
        let mut times = self.recording.times(interval);
        times.extend(violated);
        times.cold_sort();
        times.dedup();

        let counts = || successors(Some(times.len().min(MAX_INSTANTS)), |count| Some(count * 4 / 5));
        let counts = || counts().take_while(|count| *count > 0);
        let last = violated.and_then(|time| times.binary_search(&time).ok());
        let before_violation = counts().filter_map(|count| Some(((last? + 1).checked_sub(count)?, last?)));
        // A burst at the start can be too dense, however short the interval.
        let firsts =
            successors(Some(0), |first| Some(first * 4 + 8)).take_while(|first| *first < times.len());
        let early = firsts.flat_map(|first| counts().map(move |count| (first, first + count - 1)));

        let parts = before_violation.chain(early).filter(|(_, last)| *last < times.len());
        parts.map(|(first, last)| around(&times, first, last, interval)).find(|part| self.draw(part).is_ok())
    }

    /// Returns `None` unless the diagram is legible on one page.
    fn canvas(&self, sequence: Sequence<'_>, interval: &RangeInclusive<Time>) -> Option<Canvas> {
        if sequence.messages.len() > MAX_MESSAGES {
            return None;
        }
        let sequence = self.annotated(sequence, interval);
        if lanes::shown(&sequence).len() > MAX_LANES {
            return None;
        }

        let lanes = |texts: &[Wording], extra| Lanes::new(&sequence, texts, extra);
        fit(&sequence, &lanes, MAX_HEIGHT, |layout, labels| {
            labels.iter().all(Label::is_legible).then(|| paint::on_paper(layout, labels))
        })?
    }

    fn canvas_of_any_size(&self, sequence: Sequence<'_>, interval: &RangeInclusive<Time>) -> Canvas {
        let sequence = self.annotated(sequence, interval);
        let lanes = |texts: &[Wording], extra| Lanes::new(&sequence, texts, extra);
        fit(&sequence, &lanes, i32::MAX, paint::on_paper).expect("no layout is too high")
    }

    fn annotated<'s>(&self, mut sequence: Sequence<'s>, interval: &RangeInclusive<Time>) -> Sequence<'s> {
        if !self.has_states {
            sequence.hide_statuses();
        }
        if let Some((time, check)) = self.violation.filter(|(time, _)| interval.contains(time)) {
            let text = format!("the check “{check}” is violated");
            let note = Note { node: None, topic: Topic::Fault, text, row: None };
            let place = sequence.events.partition_point(|(when, _)| *when <= When::At(time));
            sequence.events.insert(place, (When::At(time), Event::Note(note)));
        }
        sequence
    }
}

fn drawing(mut canvas: Canvas) -> Drawing {
    Drawing {
        table: Default::default(),
        name: "space-time".to_string(),
        csv: String::new(),
        why_empty: None,
        warnings: canvas.borrow_glyphs(None),
        tables: Vec::new(),
        missing: None,
        spots: Vec::new(),
        canvas,
    }
}

/// Gives crowded labels more and more room, and paints the best layout. Returns `None` if it is too high.
fn fit<T>(
    sequence: &Sequence<'_>,
    lanes: &dyn Fn(&[Wording], i32) -> Lanes,
    max_height: i32,
    paint: impl Fn(&Layout<'_>, &[Label<'_>]) -> T,
) -> Option<T> {
    let texts = Vec::from_iter(sequence.messages.iter().map(words::wording));
    let fans = labels::fans(sequence);
    let (mut room, mut best) = (vec![0; texts.len()], None::<(i32, T)>);
    for stretch in 0..=MAX_STRETCHES {
        let lanes = lanes(&texts, stretch * words::LINE / 2);
        let layout = Layout::new(sequence, &lanes, &room);
        if layout.bottom > max_height {
            break;
        }

        let labels = labels::place(&layout, &fans, &texts);
        let cost = labels.iter().map(|label| label.cost).sum::<i32>() + SIZE * (lanes.right + layout.bottom);
        if best.as_ref().is_none_or(|(least, _)| cost < *least) {
            best = Some((cost, paint(&layout, &labels)));
        }

        let crowded = fans.iter().zip(&labels).filter(|(_, label)| label.is_crowded());
        let crowded = Vec::from_iter(crowded.flat_map(|(fan, _)| fan));
        if crowded.is_empty() {
            break;
        }
        crowded.into_iter().for_each(|message| room[*message] += words::LINE / 2);
    }
    best.map(|(_, painted)| painted)
}

/// Returns an interval with round ends that has only the times from `first` to `last`.
fn around(times: &[Time], first: usize, last: usize, within: &RangeInclusive<Time>) -> RangeInclusive<Time> {
    let units = || (0..=9).rev().map(|digits| 10_u64.pow(digits));
    let down = |unit| Time::from_nanoseconds(times[first].as_nanoseconds() / unit * unit);
    let up = |unit| Time::from_nanoseconds(times[last].as_nanoseconds().div_ceil(unit).saturating_mul(unit));

    let start = units().map(down).find(|it| within.contains(it) && times[..first].last() < Some(it));
    let end =
        units().map(up).find(|it| within.contains(it) && times.get(last + 1).is_none_or(|next| it < next));
    start.unwrap_or(times[first])..=end.unwrap_or(times[last])
}
