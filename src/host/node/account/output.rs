//! Chooses lines of output for an account: those that a node had never printed before the first fault, alarming ones first.

use super::Account;
use super::events::Line;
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
/// The most lines without any of them.
const MAX_PLAIN: usize = 4;
/// The most characters of a line.
const LONGEST: usize = 130;

impl Account<'_> {
    /// Returns at most `room` rows. Lines that differ only in their numbers share a row. The subject's line at `shown` has one
    /// already.
    pub(super) fn new_lines(&self, room: usize, shown: Option<Time>) -> Vec<Entry> {
        let printed = self.events.lines.iter().filter(|line| is_output(line)).map(|line| (line, true));
        let lines = printed.chain(self.events.harness.iter().map(|line| (line, false)));
        let mut lines: Vec<_> = lines.filter(|(line, _)| line.at <= self.end).collect();
        lines.sort_by_key(|(line, _)| line.at);

        let (old, new): (Vec<_>, Vec<_>) =
            lines.into_iter().partition(|(line, _)| line.at < self.first_fault());
        let known: LargeSet<_> = old.into_iter().map(|(line, _)| (line.node, shape(&line.text))).collect();
        let mut places = LargeMap::new();
        let mut groups = Vec::<Group<'_>>::new();
        for (line, is_printed) in new.into_iter().filter(|(line, _)| !self.how.contains(&line.text)) {
            let shape = shape(&line.text);
            if !known.contains(&(line.node, shape.clone())) {
                let place = *places.entry(shape.clone()).or_insert_with(|| {
                    let signs = SIGNS.iter().filter(|sign| shape.contains(**sign)).count().min(2);
                    groups.push(Group { place: groups.len(), first: line, is_printed, count: 0, signs });
                    groups.len() - 1
                });
                groups[place].count += 1;
            }
        }
        let mut chosen: Vec<Group<'_>> = Vec::new();
        while chosen.len() < room {
            let has_plain_room = chosen.iter().filter(|it| it.signs == 0).count() < MAX_PLAIN;
            // Each row of a node counts against its next one, so that neither one node nor one moment fills the account.
            let weight = |group: &Group<'_>| {
                let own = chosen.iter().filter(|it| it.first.node == group.first.node);
                let taken: usize = own.map(|it| if it.first.at == group.first.at { 3 } else { 1 }).sum();
                let weight = 3 * group.signs + 2 * usize::from(self.subject == Some(group.first.node));
                (weight as isize - taken as isize, Reverse(group.place))
            };
            let allowed = (0..groups.len()).filter(|index| has_plain_room || groups[*index].signs > 0);
            let Some(best) = allowed.max_by_key(|index| weight(&groups[*index])) else { break };
            chosen.push(groups.remove(best));
        }

        chosen.retain(|group| Some((group.first.node, group.first.at)) != self.subject.zip(shown));
        chosen.sort_by_key(|group| group.place);
        let entry = |Group { first, is_printed, count, .. }| {
            let times = if count > 1 { format!(" (first of {count})") } else { String::new() };
            let text = quote(&first.text);
            let text = if is_printed { format!("prints{times}: {text}") } else { format!("{text}{times}") };
            self.event(first.at, first.node, text)
        };
        chosen.into_iter().map(entry).collect()
    }
}

/// Lines of one shape.
struct Group<'l> {
    /// Its position among all groups, by their first lines.
    place: usize,
    first: &'l Line,
    /// False for the notes of a harness.
    is_printed: bool,
    count: usize,
    signs: usize,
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
    let time = words
        .iter()
        .take(5)
        .position(is_time)
        .filter(|time| time + 1 < words.len() && !line.starts_with('{'));
    let letters: Vec<char> = words[time.map_or(0, |time| time + 1)..].join(" ").trim().chars().collect();
    if letters.len() <= LONGEST {
        return String::from_iter(letters);
    }
    // The reason of an error is usually at the end.
    let (head, tail) = (&letters[..LONGEST * 3 / 5], &letters[letters.len() - LONGEST * 2 / 5..]);
    format!("{} ... {}", String::from_iter(head), String::from_iter(tail))
}

/// Returns the words of a line that have no digits, in lower case.
fn shape(line: &str) -> String {
    let words = line.split(|c: char| !c.is_alphanumeric());
    let words = words.filter(|word| word.len() > 1 && !word.contains(|c: char| c.is_ascii_digit()));
    words.collect::<Vec<_>>().join(" ").to_lowercase()
}
