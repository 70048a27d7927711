//! A text that several people edit at the same time, without a server.
//!
//! A replica has a copy of the text. Each character has a place that never changes, so that all replicas order the same characters in
//! the same way. Two people can write at the same point at the same time. All replicas then get both texts, but in which order?
//!
//! Kleppmann, Gomes, Mulligan and Beresford ("Interleaving Anomalies in Collaborative Text Editors", PaPoC 2019) showed that Logoot and
//! LSEQ, which had been known for ten and for six years, can mix them letter by letter. In both, a place is a fraction between those
//! of the neighbours, as in the sequences of [`crdt`].
//!
//! Weidner and Kleppmann ("The Art of the Fugue: Minimizing Interleaving in Collaborative Text Editing", 2023) put the characters into
//! a tree instead. A character is the right child of the one before it. If that has right children already, it is a left child of
//! the one after it. What somebody writes in one go is then a branch of its own.
//!
//! Here everybody writes words, letter by letter, at the beginning or after another word.

pub mod parameters;

pub use parameters::{Editing, Mistake, Parameters};

use crate::crdt;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::time::Duration;

/// A character: who wrote it, the number of the word there, and the number of the letter in the word.
pub type Letter = (NodeId, u32, u32);

/// The place of a character.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// On the left of another character, as its child.
    LeftOf(Letter),
    /// On the right of another character, as its child, or of the beginning.
    RightOf(Option<Letter>),
    /// A fraction: characters are in the order of their fractions.
    At(crdt::Position),
}

/// A text: all characters with their places, and in order.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Text {
    places: Map<Letter, Place>,
    order: Vec<Letter>,
}

impl Text {
    /// Returns the characters in order.
    pub fn letters(&self) -> &[Letter] {
        &self.order
    }

    /// Adds characters. The order does not matter, nor does it matter how often.
    fn merge(&mut self, letters: impl IntoIterator<Item = (Letter, Place)>) {
        let count = self.places.len();
        for (letter, place) in letters {
            self.places.insert(letter, place);
        }
        if self.places.len() > count {
            let mut children: Map<&Place, Vec<Letter>> = Map::new();
            for (letter, place) in &self.places {
                children.entry(place).or_default().push(*letter);
            }
            let mut order = Vec::new();
            visit(&children, &Place::RightOf(None), &mut order);
            // Fractions are sorted.
            let fractions = children.iter().filter(|(place, _)| matches!(place, Place::At(_)));
            order.extend(fractions.flat_map(|(_, letters)| letters));
            self.order = order;
        }
    }

    /// Returns the place for a new letter, which comes after `index` others.
    fn place(&self, letter: Letter, index: usize, mistake: Mistake) -> Place {
        let left = index.checked_sub(1).map(|left| self.order[left]);
        let right = self.order.get(index).copied();
        if mistake == Mistake::UsesFractions {
            let fraction = |letter: Letter| match self.places.get(&letter) {
                Some(Place::At(position)) => Some(&**position),
                _ => None,
            };
            let mut position =
                crdt::between(left.and_then(fraction).unwrap_or(&[]), right.and_then(fraction));
            // Two people may choose the same fraction at the same time.
            position.extend([letter.0.index() as u64, u64::from(letter.1), u64::from(letter.2) + 1]);
            return Place::At(position);
        }
        let is_taken = self.places.values().any(|place| *place == Place::RightOf(left));
        match right.filter(|_| is_taken) {
            Some(right) => Place::LeftOf(right),
            None => Place::RightOf(left),
        }
    }
}

/// Adds the children at a place to the order: each after those on its left, and before those on its right.
fn visit(children: &Map<&Place, Vec<Letter>>, place: &Place, order: &mut Vec<Letter>) {
    for letter in children.get(place).into_iter().flatten() {
        visit(children, &Place::LeftOf(*letter), order);
        order.push(*letter);
        visit(children, &Place::RightOf(Some(*letter)), order);
    }
}

/// The timers of a writer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Writes the next letter.
    Write,
    /// Sends the text to another writer.
    Send,
}

/// Somebody who writes, with a copy of the text.
#[derive(Clone, Debug, Hash)]
pub struct Writer {
    words: u32,
    letters: u32,
    write_interval: Duration,
    send_interval: Duration,
    mistake: Mistake,
    everybody: Vec<NodeId>,
    text: Text,
    /// The word and the letter that it writes next.
    next: (u32, u32),
}

impl Writer {
    /// Returns its copy of the text.
    pub fn text(&self) -> &Text {
        &self.text
    }

    /// Goes on with its word, or begins one at the beginning or after a word.
    fn write(&mut self, ctx: &mut Context<Self>) {
        let (own, (word, number)) = (ctx.id(), self.next);
        let index = match number {
            0 => {
                let is_last = |(_, letter): &(usize, &Letter)| letter.2 + 1 == self.letters;
                let ends = self.text.order.iter().enumerate().filter(is_last).map(|(index, _)| index + 1);
                let points: Vec<usize> = [0].into_iter().chain(ends).collect();
                points[ctx.choose(points.len() as u32) as usize]
            }
            _ => {
                let last = (own, word, number - 1);
                self.text.order.iter().position(|letter| *letter == last).map_or(0, |index| index + 1)
            }
        };
        let letter = (own, word, number);
        let place = self.text.place(letter, index, self.mistake);
        self.text.merge([(letter, place)]);
        self.next = if number + 1 == self.letters { (word + 1, 0) } else { (word, number + 1) };
        if self.next.0 < self.words {
            ctx.set_timer(Timer::Write, self.write_interval);
        }
    }
}

impl Process for Writer {
    type Message = Vec<(Letter, Place)>;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let first = ctx.span_between(Duration::ZERO, self.write_interval);
        ctx.set_timer(Timer::Write, first);
        ctx.set_timer(Timer::Send, self.send_interval);
    }

    fn on_message(&mut self, _: NodeId, letters: Vec<(Letter, Place)>, _: &mut Context<Self>) {
        self.text.merge(letters);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Write if ctx.is_draining() => {}
            Timer::Write => self.write(ctx),
            Timer::Send => {
                let letters: Vec<_> =
                    self.text.places.iter().map(|(letter, place)| (*letter, place.clone())).collect();
                let own = ctx.id();
                let others: Vec<NodeId> =
                    self.everybody.iter().copied().filter(|other| *other != own).collect();
                ctx.broadcast(others, letters);
                ctx.set_timer(Timer::Send, self.send_interval);
            }
        }
    }
}
