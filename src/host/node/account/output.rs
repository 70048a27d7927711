//! Chooses lines of output for an account: those that a node had never printed before the first fault, alarming ones first.

use super::Account;
use super::events::Line;
use crate::notes::Note;
use netsplit::internal::viewer::Entry;
use netsplit::process::sorted::{LargeMap, LargeSet};
use netsplit::simulation::time::Time;
use std::cmp::Reverse;

/// Parts of the words with which programs report trouble, and changes of their role.
#[rustfmt::skip]
const SIGNS: [&str; 26] = [
    "err", "warn", "wrn", "fail", "fatal", "panic", "exception", "lost", "corrupt",
    "truncat", "missing", "invalid", "expire", "timeout", "timed out", "refused", "cannot", "could not",
    "down", "leader", "elect", "promot", "switch", "master", "primary", "recover",
];
/// Further signs in a line add no weight.
const MAX_SIGNS: usize = 2;
/// The most lines without any sign.
const MAX_PLAIN: usize = 4;
/// The most characters of a line.
const LONGEST: usize = 130;

impl Account<'_> {
    /// Returns at most `room` rows. Lines that differ only in their numbers share a row. The subject's line
    /// at `shown` has one already.
    pub(super) fn new_lines(&self, room: usize, shown: Option<Time>) -> Vec<Entry> {
        let mut chosen = self.choose(self.new_groups(), room);
        chosen.retain(|group| Some((group.first.node, group.first.at)) != self.subject.zip(shown));
        chosen.sort_by_key(|group| group.place);
        chosen.iter().map(|group| self.event(group.first.at, group.first.node, group.describe())).collect()
    }

    /// Groups the lines of a shape that their node had not had before the first fault.
    fn new_groups(&self) -> Vec<Group<'_>> {
        let printed = self.events.lines.iter().filter(|line| is_output(line));
        let printed = printed.map(|line| (line, Shape::new(LineKind::Printed, &line.text)));
        let noted = self.events.harness.iter().map(|(note, line)| (line, Shape::of_note(note)));
        let mut lines = Vec::from_iter(printed.chain(noted).filter(|(line, _)| line.at <= self.end));
        lines.sort_by_key(|(line, _)| line.at);

        let mut known = LargeSet::new();
        let mut places = LargeMap::new();
        let mut groups = Vec::<Group<'_>>::new();
        for (line, shape) in lines {
            if line.at < self.first_fault() {
                known.insert((line.node, shape));
                continue;
            }
            // The last row has the violation, which may already quote the line.
            if known.contains(&(line.node, shape.clone())) || self.how.contains(&line.text) {
                continue;
            }

            let place = *places.entry(shape.clone()).or_insert(groups.len());
            if place == groups.len() {
                groups.push(Group { place, first: line, kind: shape.kind, count: 0, signs: shape.signs() });
            }
            groups[place].count += 1;
        }
        groups
    }

    /// Returns the `room` groups with the most weight.
    fn choose<'l>(&self, mut groups: Vec<Group<'l>>, room: usize) -> Vec<Group<'l>> {
        let mut chosen = Vec::<Group<'_>>::new();
        while chosen.len() < room {
            if chosen.iter().filter(|group| group.signs == 0).count() == MAX_PLAIN {
                groups.retain(|group| group.signs > 0);
            }

            let best =
                groups.iter().enumerate().min_by_key(|(_, group)| Reverse(self.weight(group, &chosen)));
            let Some((index, _)) = best else { break };
            chosen.push(groups.remove(index));
        }
        chosen
    }

    fn weight(&self, group: &Group<'_>, chosen: &[Group<'_>]) -> isize {
        let is_of_subject = self.subject == Some(group.first.node);
        let weight = 3 * group.signs as isize + 2 * isize::from(is_of_subject);

        // Each row of a node counts against its next one, so that no node or moment fills the account.
        let own = chosen.iter().filter(|row| row.first.node == group.first.node);
        let taken: isize = own.map(|row| if row.first.at == group.first.at { 3 } else { 1 }).sum();
        weight - taken
    }
}

/// How a program has reported a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LineKind {
    Printed,
    Event,
    Command,
    FailedAssertion,
}

/// The part of a line that stays the same when it is repeated.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Shape {
    kind: LineKind,
    /// The program's own words that have no digits, in lower case.
    words: String,
}

impl Shape {
    fn new(kind: LineKind, text: &str) -> Shape {
        let words = text.split(|c: char| !c.is_alphanumeric());
        let words = words.filter(|word| word.len() > 1 && !word.contains(|c: char| c.is_ascii_digit()));
        Shape { kind, words: Vec::from_iter(words).join(" ").to_lowercase() }
    }

    fn of_note(note: &Note) -> Shape {
        match note {
            Note::Event(event) => Shape::new(LineKind::Event, event),
            Note::StartsCommand(path) => Shape::new(LineKind::Command, path),
            Note::AssertionFails { message, circumstances, .. } => {
                Shape::new(LineKind::FailedAssertion, &format!("{message} {circumstances}"))
            }
            _ => unreachable!("a harness has no other notes"),
        }
    }

    /// Returns the number of [`SIGNS`] that count for it. A failed assertion need not say that it fails.
    fn signs(&self) -> usize {
        let has_failed = self.kind == LineKind::FailedAssertion;
        let is_present = |sign: &str| self.words.contains(sign) || (has_failed && sign == "fail");
        SIGNS.iter().filter(|sign| is_present(sign)).count().min(MAX_SIGNS)
    }
}

/// Lines of one shape.
struct Group<'l> {
    /// Its position among all groups, by their first lines.
    place: usize,
    first: &'l Line,
    kind: LineKind,
    count: usize,
    signs: usize,
}

impl Group<'_> {
    fn describe(&self) -> String {
        let text = quote(&self.first.text);
        let times = if self.count > 1 { format!(" (first of {})", self.count) } else { String::new() };
        if self.kind == LineKind::Printed {
            format!("prints{times}: {text}")
        } else {
            format!("{text}{times}")
        }
    }
}

/// Returns whether a line has words, and is not a part of a stack trace.
pub(super) fn is_output(Line { text, .. }: &Line) -> bool {
    !text.starts_with(char::is_whitespace)
        && text.contains(char::is_alphabetic)
        && !text.starts_with("Traceback")
}

/// Returns a line without the date, time and pid before it.
pub(super) fn quote(line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let is_time = |word: &&str| {
        word.matches(':').count() >= 2 && word.chars().filter(char::is_ascii_digit).count() >= 6
    };
    let time = words.iter().take(5).position(is_time);
    let time = time.filter(|time| time + 1 < words.len() && !line.starts_with('{'));
    let letters: Vec<char> = words[time.map_or(0, |time| time + 1)..].join(" ").trim().chars().collect();
    if letters.len() <= LONGEST {
        return String::from_iter(letters);
    }
    // The reason of an error is usually at the end.
    let (head, tail) = (&letters[..LONGEST * 3 / 5], &letters[letters.len() - LONGEST * 2 / 5..]);
    format!("{} ... {}", String::from_iter(head), String::from_iter(tail))
}
