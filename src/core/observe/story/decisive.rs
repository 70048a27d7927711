//! Ranks the changes of state in a long run by how likely they are to explain its violation.
//!
//! The last events show the symptom, and the cause is often much earlier. No single rule finds it in all protocols, so several
//! rankings take turns.

use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::state::{Change, Trend};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// A value that occurs in more events tells nothing about one of them.
const MOST_MENTIONS: usize = 16;
/// A kind of change is rare if at most one of so many events has it.
const RARE: usize = 12;
/// The most events with the same rare change.
const MOST_ALIKE: usize = 4;
/// A slice is longer than any drawing with so many lines.
const LONGEST_SLICE: usize = 64;

/// The changes of some lines of a story.
pub(super) struct Decisive<'c> {
    changes: Map<usize, &'c [Change]>,
    /// The lines that change each field of each node, in order.
    writes: BTreeMap<(&'c str, NodeId), Vec<usize>>,
    /// The values that the violation names, each with the lines that change it, the latest first.
    mentions: Vec<(&'c str, Vec<usize>)>,
    /// The lines with each kind of change, in order. A change that repeats that of another node is not among them.
    kinds: BTreeMap<(&'c str, Trend), Vec<usize>>,
}

impl<'c> Decisive<'c> {
    /// `lines` has each line with its node and its changes, in order. `how` describes the violation.
    pub(super) fn new(lines: &[(usize, NodeId, &'c [Change])], how: &'c str) -> Self {
        let (mut writes, mut kinds) = (BTreeMap::<_, Vec<usize>>::new(), BTreeMap::<_, Vec<usize>>::new());
        let mut first: BTreeMap<&str, NodeId> = BTreeMap::new();
        for &(line, node, changes) in lines {
            for Change { field, trend, text } in changes {
                writes.entry((&**field, node)).or_default().push(line);
                let is_own = *first.entry(text).or_insert(node) == node;
                kinds.entry((&**field, *trend)).or_default().extend(is_own.then_some(line));
            }
        }
        let changing = |value| {
            let lines = lines.iter().rev();
            let lines = lines.filter(|(_, _, changes)| changes.iter().any(|it| mentions(&it.text, value)));
            (value, lines.map(|(line, ..)| *line).collect::<Vec<usize>>())
        };
        let mut mentions: Vec<_> = values(how).into_iter().map(changing).collect();
        mentions.retain(|(_, lines)| lines.len() <= MOST_MENTIONS);
        let changes = lines.iter().map(|&(line, _, changes)| (line, changes)).collect();
        Decisive { changes, writes, mentions, kinds }
    }

    /// Returns the lines that change a value that the violation names.
    pub(super) fn named(&self) -> Vec<usize> {
        in_turns(self.mentions.iter().map(|(_, lines)| lines.clone()).collect())
    }

    /// Returns the lines with the rarest kinds of change first, such as a log that gets shorter.
    pub(super) fn rare(&self) -> Vec<usize> {
        let mut kinds: Vec<_> = self.kinds.iter().filter(|((field, _), _)| self.varies(field)).collect();
        kinds.retain(|(_, lines)| lines.len() * RARE <= self.changes.len());
        kinds.sort_by_key(|(_, lines)| (lines.len(), Reverse(lines.last())));
        kinds.into_iter().flat_map(|(_, lines)| lines.iter().rev().take(MOST_ALIKE)).copied().collect()
    }

    /// Returns the last change of each field of these nodes. Fields that seldom change come first.
    pub(super) fn last_writes(&self, is_involved: impl Fn(&NodeId) -> bool) -> Vec<usize> {
        let writes = self.writes.iter().filter(|((field, node), _)| is_involved(node) && self.varies(field));
        let count = |field| self.writes_of(field).map(Vec::len).sum::<usize>();
        let mut last: Vec<_> =
            writes.map(|((field, _), lines)| (count(field), lines[lines.len() - 1])).collect();
        last.sort_by_key(|&(count, line)| (count, Reverse(line)));
        last.into_iter().map(|(_, line)| line).collect()
    }

    /// Returns the lines on which `lines` depend, the nearest first. A line depends on its `cause`, and on the previous change of
    /// each field that it changes.
    pub(super) fn slice(&self, mut lines: Vec<usize>, cause: impl Fn(usize) -> Option<usize>) -> Vec<usize> {
        let mut next = 0;
        while next < lines.len() && lines.len() < LONGEST_SLICE {
            let line = lines[next];
            let previous =
                |writes: &Vec<usize>| Some(writes[writes.binary_search(&line).ok()?.checked_sub(1)?]);
            for earlier in cause(line).into_iter().chain(self.writes.values().filter_map(previous)) {
                if self.changes.contains_key(&earlier) && !lines.contains(&earlier) {
                    lines.push(earlier);
                }
            }
            next += 1;
        }
        lines
    }

    /// Describes the changes of a line: those of named values first, and then the rare ones.
    pub(super) fn describe(&self, line: usize) -> Vec<String> {
        let mut changes: Vec<&Change> = self.changes.get(&line).copied().unwrap_or_default().iter().collect();
        changes.sort_by_key(|change| {
            let is_named = self.mentions.iter().any(|(value, _)| mentions(&change.text, value));
            (!is_named, self.kinds[&(&*change.field, change.trend)].len())
        });
        changes.iter().map(|change| change.text.clone()).collect()
    }

    /// Returns the lines that change a field, for each node.
    fn writes_of(&self, field: &'c str) -> impl Iterator<Item = &Vec<usize>> {
        let from = self.writes.range((field, NodeId::new(0))..);
        from.take_while(move |((other, _), _)| *other == field).map(|(_, lines)| lines)
    }

    /// Returns whether a node changes this field twice. Other fields are only set up.
    fn varies(&self, field: &'c str) -> bool {
        self.writes_of(field).any(|lines| lines.len() > 1)
    }
}

/// Merges rankings: each in turn adds its best line that is not yet taken.
pub(super) fn in_turns(rankings: Vec<Vec<usize>>) -> Vec<usize> {
    let mut rankings: Vec<_> = rankings.into_iter().map(Vec::into_iter).collect();
    let (mut taken, mut merged) = (BTreeSet::new(), Vec::new());
    while !rankings.is_empty() {
        rankings.retain_mut(|ranking| {
            let next = ranking.find(|line| taken.insert(*line));
            merged.extend(next);
            next.is_some()
        });
    }
    merged
}

/// Returns the values in a sentence: words, bracketed groups and entries of maps that have a digit. Names of nodes and bare numbers
/// are left out, because they are often equal by chance.
pub(super) fn values(text: &str) -> Set<&str> {
    let (mut depth, mut last) = (0i32, [' '; 2]);
    let words = text.split(|letter| {
        depth += i32::from("([{".contains(letter)) - i32::from(")]}".contains(letter));
        let follows_key = last[0].is_ascii_digit() && last[1] == ':';
        last = [last[1], letter];
        letter == ' ' && depth <= 0 && !follows_key
    });
    let words = words.map(|word| word.trim_end_matches([',', '.', ':', ';']));
    let is_value = |word: &&str| word.parse::<NodeId>().is_err() && word.parse::<u64>().is_err();
    words.filter(|word| word.contains(|letter: char| letter.is_ascii_digit())).filter(is_value).collect()
}

/// Returns whether `text` has this value, and not only as a part of a longer word.
fn mentions(text: &str, value: &str) -> bool {
    places(text, value).next().is_some()
}

/// Returns where `text` [`mentions`] a value.
pub(super) fn places(text: &str, value: &str) -> impl Iterator<Item = usize> {
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '.';
    let places = text.match_indices(value).map(|(at, _)| at);
    places.filter(move |&at| !text[..at].ends_with(is_word) && !text[at + value.len()..].starts_with(is_word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_words_and_groups_with_digits_but_not_nodes_or_bare_numbers() {
        let found = values("n1 has committed (7, 12) as operation 13, in ballot 2.n4, and has 3: (5, true).");
        assert_eq!(found.into_iter().collect::<Vec<_>>(), ["(7, 12)", "2.n4", "3: (5, true)"]);
    }

    #[test]
    fn a_value_is_not_mentioned_by_a_longer_one() {
        assert!(
            mentions("log: removed (4, 12), now 3 entries", "(4, 12)") && mentions("vote: n3@1.n5", "1.n5")
        );
        assert!(!mentions("committed: b41", "b4") && !mentions("vote: n3@11.n5", "1.n5"));
    }

    #[test]
    fn rankings_take_turns_and_repeat_no_line() {
        assert_eq!(in_turns(vec![vec![1, 2, 3], vec![1, 4], vec![]]), [1, 4, 2, 3]);
    }
}
