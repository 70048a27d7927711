//! The search for a linearization of the operations on one object; see [the overview](super#search).
//!
//! A configuration consists of the next response to explain, the state, which open operations have taken effect (a
//! bit for each slot of the [`Timeline`]), and how many operations of each kind of unknown outcome have.

use super::intern::Visited;
use super::object::{IMPOSSIBLE, Interval, Object};
use super::timeline::{Timeline, UnknownKind};
use super::transitions::Transitions;
use super::verdict::{Budget, Decision, Explained, Progress, Spent};

/// The steps per operation before the search starts again with look-ahead.
const QUICK_STEPS: u64 = 40;
const NONE: u32 = u32::MAX;
/// Marks a choice that is a kind of unknown outcome and not an entry.
const UNKNOWN: u32 = 1 << 31;
/// How many operations that are not yet invoked are checked for being impossible.
const LATER: usize = 8;

/// A configuration on the current path.
#[derive(Clone, Copy)]
struct Frame {
    /// The number of the next response to explain.
    place: usize,
    state: u32,
    /// The next choice to try.
    next: usize,
    /// The length of the linearization so far.
    order: usize,
    /// The previous state, if an operation of unknown outcome led here.
    without: u32,
    /// Where its choices start in `Search::choices`.
    choices: usize,
}

struct Search<'a, 'b> {
    transitions: Transitions<'a>,
    timeline: Timeline,
    visited: Visited,
    frames: Vec<Frame>,
    /// For each frame, which open entries have taken effect.
    bits: Vec<u64>,
    /// For each frame, how many operations of each kind of unknown outcome have taken effect.
    counts: Vec<u16>,
    key: Vec<u64>,
    order: Vec<u32>,
    furthest: usize,
    /// The last response for which the search turned back there, if states only grow.
    suspect: Option<u64>,
    /// For each frame, its choices in the order in which they are tried; only with look-ahead.
    choices: Option<Vec<u32>>,
    scores: Vec<(u64, u64)>,
    /// The linearization that explains the most responses, how many of its first entries `order` still has, and whether it is
    /// up to date.
    longest: Option<&'b mut Vec<u32>>,
    shared: usize,
    is_saved: bool,
}

/// Decides whether the operations are linearizable, without a search if the specification can. Returns the number of
/// steps, too.
pub(super) fn decide(object: &dyn Object, operations: &[Interval], budget: &Budget<'_>) -> (Decision, u64) {
    match object.judge(operations) {
        Some(Ok(())) => (Decision::Holds, 1),
        Some(Err(_)) => (Decision::Violated(Explained::default()), 1),
        None => run(object, operations, budget, None),
    }
}

/// Searches, and returns the result with the number of steps. `longest` receives the linearization that explains the
/// most responses.
///
/// Trying operations in the order of responses decides most histories. Where that takes long, the search starts again
/// with a look-ahead of one step: its steps cost more, but fewer are wrong.
pub(super) fn run(
    object: &dyn Object,
    operations: &[Interval],
    budget: &Budget<'_>,
    mut longest: Option<&mut Vec<u32>>,
) -> (Decision, u64) {
    let quick = Budget { steps: budget.steps.min(QUICK_STEPS * (operations.len() as u64 + 10)), ..*budget };
    match run_once(object, operations, &quick, longest.as_deref_mut(), false) {
        (Decision::Unknown(Progress { spent: Spent::Steps, .. }), steps) if steps < budget.steps => {
            let rest = Budget { steps: budget.steps - steps, ..*budget };
            let (decision, more) = run_once(object, operations, &rest, longest, true);
            (decision, steps + more)
        }
        decided => decided,
    }
}

fn run_once(
    object: &dyn Object,
    operations: &[Interval],
    budget: &Budget<'_>,
    longest: Option<&mut Vec<u32>>,
    looks_ahead: bool,
) -> (Decision, u64) {
    let (transitions, kinds) = Transitions::new(object, operations);
    let timeline = Timeline::new(object, &transitions, operations, kinds);
    let mut search = Search {
        visited: Visited::new(1 + timeline.words, timeline.unknown.len()),
        frames: Vec::new(),
        bits: vec![0; timeline.words],
        counts: vec![0; timeline.unknown.len()],
        key: Vec::new(),
        order: Vec::new(),
        furthest: 0,
        suspect: None,
        choices: looks_ahead.then(Vec::new),
        scores: Vec::new(),
        longest,
        shared: 0,
        is_saved: true,
        transitions,
        timeline,
    };
    search.run(budget)
}

impl Search<'_, '_> {
    fn run(&mut self, budget: &Budget<'_>) -> (Decision, u64) {
        let (words, kinds) = (self.timeline.words, self.timeline.unknown.len());
        let (mut steps, responses) = (0, self.timeline.responses.len());
        if self.enter(Frame { place: 0, state: 0, next: 0, order: 0, without: NONE, choices: 0 }) {
            return (Decision::Holds, 1);
        }
        while let Some(frame) = self.frames.last().copied() {
            let Some((next, entry, state, unknown)) = self.successor(&frame) else {
                self.save();
                self.frames.pop();
                if let Some(choices) = &mut self.choices {
                    choices.truncate(frame.choices);
                }
                self.bits.truncate(self.frames.len() * words);
                self.counts.truncate(self.frames.len() * kinds);
                continue;
            };
            self.frames.last_mut().expect("a frame").next = next;
            steps += 1;
            if let Some(spent) = budget.limit(steps, || self.bytes()) {
                self.save();
                return (Decision::Unknown(Progress { explained: self.furthest, responses, spent }), steps);
            }
            if self.order.len() > frame.order {
                self.save();
                self.order.truncate(frame.order);
                self.shared = self.shared.min(frame.order);
            }
            self.order.push(entry);
            let depth = self.frames.len() - 1;
            self.bits.extend_from_within(depth * words..);
            self.counts.extend_from_within(depth * kinds..);
            let without = match unknown {
                Some(index) => {
                    self.counts[(depth + 1) * kinds + index] += 1;
                    frame.state
                }
                None => {
                    self.mark(entry);
                    NONE
                }
            };
            if self.enter(Frame { place: frame.place, state, next: 0, order: 0, without, choices: 0 }) {
                self.is_saved = false;
                self.save();
                return (Decision::Holds, steps);
            }
        }
        // If states only grow, the search may have turned back because of a later response.
        let is_last = !self.timeline.grows;
        let explained = Explained { responses: self.furthest, is_last, suspect: self.suspect };
        (Decision::Violated(explained), steps)
    }

    fn bytes(&self) -> usize {
        let stack = self.frames.len() * size_of::<Frame>() + self.bits.len() * 8 + self.counts.len() * 2;
        self.visited.bytes() + self.transitions.bytes() + self.timeline.bytes() + stack
    }

    /// Saves the linearization, if it explains more responses than any before.
    fn save(&mut self) {
        if let (false, Some(longest)) = (self.is_saved, &mut self.longest) {
            longest.truncate(self.shared);
            longest.extend_from_slice(&self.order[self.shared..]);
            self.shared = self.order.len();
        }
        self.is_saved = true;
    }

    /// Returns the word and the mask of an entry's bit in the last configuration.
    fn bit(&self, entry: u32) -> (usize, u64) {
        let slot = self.timeline.slots[entry as usize] as usize;
        (self.bits.len() - self.timeline.words + slot / 64, 1 << (slot % 64))
    }

    /// Returns whether an entry has taken effect in the last configuration.
    fn is_marked(&self, entry: u32) -> bool {
        let (word, mask) = self.bit(entry);
        self.bits[word] & mask != 0
    }

    fn mark(&mut self, entry: u32) {
        let (word, mask) = self.bit(entry);
        self.bits[word] |= mask;
    }

    /// Enters the configuration whose bits and counts are last: applies the reads that are possible and goes on to
    /// the next response to explain. Returns true if there is none. Drops the configuration if it is a dead end.
    fn enter(&mut self, mut frame: Frame) -> bool {
        loop {
            if frame.place == self.timeline.responses.len() {
                self.furthest = frame.place;
                return true;
            }
            for at in 0..self.timeline.open(frame.place).len() {
                let entry = self.timeline.open(frame.place)[at];
                if self.timeline.reads[entry as usize]
                    && !self.is_marked(entry)
                    && self.transitions.step(frame.state, self.timeline.kinds[entry as usize]) == frame.state
                {
                    self.mark(entry);
                    self.order.push(entry);
                    // The read needed the operation of unknown outcome before it.
                    frame.without = NONE;
                }
            }
            let start = frame.place;
            while let Some(&response) = self.timeline.responses.get(frame.place) {
                let (word, mask) = self.bit(response);
                if self.bits[word] & mask == 0 {
                    break;
                }
                self.bits[word] &= !mask;
                frame.place += 1;
            }
            if frame.place == start {
                break;
            }
        }
        if frame.place > self.furthest {
            (self.furthest, self.suspect) = (frame.place, None);
            self.is_saved = false;
        }
        let (bits, counts) =
            (self.bits.len() - self.timeline.words, self.counts.len() - self.timeline.unknown.len());
        self.key.clear();
        self.key.push((frame.place as u64) << 32 | u64::from(frame.state));
        self.key.extend_from_slice(&self.bits[bits..]);
        if self.visited.insert(&self.key, &self.counts[counts..]) {
            frame.order = self.order.len();
            if !self.is_dead_end(&frame) {
                if self.choices.is_some() {
                    self.look_ahead(&mut frame);
                }
                self.frames.push(frame);
                return false;
            }
        }
        self.bits.truncate(bits);
        self.counts.truncate(counts);
        false
    }

    /// Returns whether states only grow and some operation cannot return its response any more.
    fn is_dead_end(&mut self, frame: &Frame) -> bool {
        if !self.timeline.grows {
            return false;
        }
        let later = self.timeline.later[frame.place];
        let open = self.timeline.open(frame.place).len();
        for at in 0..open + LATER {
            let entry = match at.checked_sub(open) {
                None => self.timeline.open(frame.place)[at],
                Some(at) if later + at < self.timeline.by_invocation.len() => {
                    self.timeline.by_invocation[later + at]
                }
                Some(_) => break,
            };
            let kind = self.timeline.kinds[entry as usize];
            if (at >= open || !self.is_marked(entry)) && self.transitions.is_past(frame.state, kind) {
                if frame.place == self.furthest {
                    self.suspect = self.suspect.max(Some(self.timeline.responded[entry as usize]));
                }
                return true;
            }
        }
        false
    }

    /// Sorts the choices of a frame: first the operations that are possible now and were impossible in some other
    /// state, and among equals those that make the most waiting operations possible.
    fn look_ahead(&mut self, frame: &mut Frame) {
        let (mut possible, mut waiting) = (Vec::new(), Vec::new());
        for at in 0..self.timeline.open(frame.place).len() {
            let entry = self.timeline.open(frame.place)[at];
            let kind = self.timeline.kinds[entry as usize];
            if self.is_marked(entry) {
                continue;
            }
            match self.transitions.step(frame.state, kind) {
                IMPOSSIBLE => waiting.push(kind),
                next if !self.timeline.reads[entry as usize] => possible.push((entry, kind, next)),
                _ => {}
            }
        }
        for index in 0..self.timeline.unknown_ends[frame.place] {
            let kind = self.timeline.unknown[index].kind;
            let next = self.transitions.step(frame.state, kind);
            if next != IMPOSSIBLE {
                possible.push((index as u32 | UNKNOWN, kind, next));
            }
        }
        self.scores.clear();
        for (at, &(choice, kind, next)) in possible.iter().enumerate() {
            // The first waiting operation counts for more than all others.
            let mut score = 0;
            for (place, &other) in waiting.iter().enumerate() {
                if self.transitions.step(next, other) != IMPOSSIBLE {
                    score += if place == 0 { 1 << 20 } else { 1 << 8 };
                }
            }
            let is_known = choice & UNKNOWN == 0;
            let class = if is_known { u64::from(!self.transitions.was_impossible[kind as usize]) } else { 2 };
            self.scores.push((class << 60 | ((1 << 40) - score) << 12 | at as u64, u64::from(choice)));
        }
        self.scores.sort_unstable();
        let Some(choices) = &mut self.choices else { return };
        frame.choices = choices.len();
        choices.extend(self.scores.iter().map(|(_, choice)| *choice as u32));
    }

    /// Returns the next successor of the last frame: the choice to go on with, the entry, the state, and the index of
    /// its kind if its outcome is unknown.
    fn successor(&mut self, frame: &Frame) -> Option<(usize, u32, u32, Option<usize>)> {
        let count = self.timeline.open(frame.place).len();
        let end = match &self.choices {
            Some(choices) => choices.len() - frame.choices,
            None => count + self.timeline.unknown_ends[frame.place],
        };
        for at in frame.next..end {
            let choice = match &self.choices {
                Some(choices) => choices[frame.choices + at],
                None if at < count => self.timeline.open(frame.place)[at],
                None => (at - count) as u32 | UNKNOWN,
            };
            let index = (choice & UNKNOWN != 0).then_some((choice & !UNKNOWN) as usize);
            let successor = match index {
                None => self.try_known(frame, choice).map(|state| (choice, state)),
                Some(index) => self.try_unknown(frame, index),
            };
            if let Some((entry, state)) = successor {
                return Some((at + 1, entry, state, index));
            }
        }
        None
    }

    /// Returns the state after an open operation, unless trying it is useless.
    fn try_known(&mut self, frame: &Frame, entry: u32) -> Option<u32> {
        if self.timeline.reads[entry as usize] || self.is_marked(entry) {
            return None;
        }
        let kind = self.timeline.kinds[entry as usize];
        let state = self.transitions.step(frame.state, kind);
        let is_useless = state == IMPOSSIBLE
            || self.has_earlier_equal(frame.place, entry)
            || self.is_same_without(frame, kind, state);
        (!is_useless).then_some(state)
    }

    /// Returns the next operation of a kind of unknown outcome and the state after it, unless trying it is useless.
    fn try_unknown(&mut self, frame: &Frame, index: usize) -> Option<(u32, u32)> {
        let UnknownKind { kind, from } = &self.timeline.unknown[index];
        let used = self.counts[self.counts.len() - self.timeline.unknown.len() + index];
        let &(_, entry) = from.get(used as usize).filter(|(from, _)| *from <= frame.place)?;
        let kind = *kind;
        let state = self.transitions.step(frame.state, kind);
        let is_useless =
            state == IMPOSSIBLE || state == frame.state || self.is_same_without(frame, kind, state);
        (!is_useless).then_some((entry, state))
    }

    /// Returns whether `kind` leads to the same `state` without the operation of unknown outcome before it.
    fn is_same_without(&mut self, frame: &Frame, kind: u32, state: u32) -> bool {
        frame.without != NONE && self.transitions.step(frame.without, kind) == state
    }

    /// Returns whether an equal operation that is open has an earlier response.
    fn has_earlier_equal(&self, place: usize, entry: u32) -> bool {
        let of = |entry: u32| (self.timeline.kinds[entry as usize], self.timeline.responded[entry as usize]);
        let (kind, responded) = of(entry);
        self.timeline.has_equals[entry as usize]
            && self.timeline.open(place).iter().any(|&other| {
                let (other_kind, other_responded) = of(other);
                other_kind == kind && other_responded < responded && !self.is_marked(other)
            })
    }
}
