//! Ranks the changes of state in a long run by how likely they are to explain its violation.
//!
//! The last events show the symptom, and the cause is often much earlier. No single rule finds it in all protocols, so several
//! rankings take turns.

use super::subject::{Topic, mentions};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::observe::state::{Change, Trend};
use std::cmp::Reverse;

/// A value that occurs in more events tells nothing about one of them.
const MOST_MENTIONS: usize = 16;
/// A kind of change is rare if at most one of so many events has it.
const RARE: usize = 12;
/// The most events with the same rare change.
const MOST_ALIKE: usize = 4;
/// A slice is longer than any drawing with so many lines.
const LONGEST_SLICE: usize = 64;
/// A change with a longer text comes last in its row, where it would be cut off.
const LONG_CHANGE: usize = 80;

/// The changes of some lines of a trace.
pub(super) struct Decisive<'c> {
    topic: &'c Topic<'c>,
    changes: Map<usize, &'c [Change]>,
    /// The lines that change each field of each node, in order.
    writes: Map<(&'c str, NodeId), Vec<usize>>,
    /// The values that the violation names, each with the lines that change it, the latest first.
    mentions: Vec<(&'c str, Vec<usize>)>,
    /// The lines with each kind of change, in order. A change that repeats that of another node is not among them.
    kinds: Map<(&'c str, Trend), Vec<usize>>,
}

impl<'c> Decisive<'c> {
    /// `lines` has each line with its node and its changes, in order.
    pub(super) fn new(lines: &[(usize, NodeId, &'c [Change])], topic: &'c Topic<'c>) -> Self {
        let (mut writes, mut kinds) = (Map::<_, Vec<usize>>::new(), Map::<_, Vec<usize>>::new());
        let mut first: Map<&str, NodeId> = Map::new();
        for &(line, node, changes) in lines {
            for Change { field, trend, text, .. } in changes {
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
        let mut mentions: Vec<_> = topic.values().map(changing).collect();
        mentions.retain(|(_, lines)| lines.len() <= MOST_MENTIONS);
        let changes = lines.iter().map(|&(line, _, changes)| (line, changes)).collect();
        Decisive { topic, changes, writes, mentions, kinds }
    }

    /// Returns the lines that change a value that the violation names.
    pub(super) fn named(&self) -> Vec<usize> {
        in_turns(self.mentions.iter().map(|(_, lines)| lines.clone()).collect())
    }

    /// Returns the lines with the rarest kinds of change first, such as a log that gets shorter.
    pub(super) fn rare(&self) -> Vec<usize> {
        let mut kinds: Vec<_> = self.kinds.iter().filter(|((field, _), _)| self.varies(field)).collect();
        kinds.retain(|(_, lines)| lines.len() * RARE <= self.changes.len());
        kinds.cold_sort_by_key(|(_, lines)| (lines.len(), Reverse(lines.last())));
        kinds.into_iter().flat_map(|(_, lines)| lines.iter().rev().take(MOST_ALIKE)).copied().collect()
    }

    /// Returns the last change of each field of these nodes. Fields that seldom change come first.
    pub(super) fn last_writes(&self, is_involved: impl Fn(&NodeId) -> bool) -> Vec<usize> {
        let writes = self.writes.iter().filter(|((field, node), _)| is_involved(node) && self.varies(field));
        let count = |field| self.writes_of(field).map(Vec::len).sum::<usize>();
        let mut last: Vec<_> =
            writes.map(|((field, _), lines)| (count(field), lines[lines.len() - 1])).collect();
        last.cold_sort_by_key(|&(count, line)| (count, Reverse(line)));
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

    /// Describes changes: those of named values and fields first, and then the rare ones.
    pub(super) fn describe(&self, mut changes: Vec<Change>) -> Vec<String> {
        changes.cold_sort_by_key(|change| {
            let is_named = self.mentions.iter().any(|(value, _)| mentions(&change.text, value));
            (
                change.text.len() > LONG_CHANGE,
                !is_named,
                !self.topic.has_field(&change.field),
                self.kinds.get(&(&*change.field, change.trend)).map_or(usize::MAX, Vec::len),
            )
        });
        changes.into_iter().map(|change| change.text).collect()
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
    let (mut taken, mut merged) = (Set::new(), Vec::new());
    while !rankings.is_empty() {
        rankings.retain_mut(|ranking| {
            let next = ranking.find(|line| taken.insert(*line));
            merged.extend(next);
            next.is_some()
        });
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rankings_take_turns_and_repeat_no_line() {
        assert_eq!(in_turns(vec![vec![1, 2, 3], vec![1, 4], vec![]]), [1, 4, 2, 3]);
    }
}
