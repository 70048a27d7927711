//! The orders that a search has chosen for pairs of chains, and the combinations that it has ruled out.
//!
//! This is conflict-driven clause learning (Eén and Sörensson, "An Extensible SAT-solver", 2003), with variables made on demand.

use crate::consistency::checker::intern::Interner;
use std::collections::BTreeSet;
use std::ops::Not;

/// One of the two orders of a pair of chains.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Choice(u32);

impl Not for Choice {
    type Output = Choice;

    fn not(self) -> Choice {
        Choice(self.0 ^ 1)
    }
}

#[derive(Clone, Copy)]
struct Made {
    choice: Choice,
    /// The number of guesses so far.
    depth: u32,
    /// The conflict that rules out the opposite. `None` for a guess.
    reason: Option<u32>,
}

#[derive(Default)]
pub(super) struct Choices {
    pairs: Interner<(u32, u32)>,
    trail: Vec<Made>,
    /// For each choice that is made, its index in the trail.
    indices: Vec<Option<u32>>,
    /// So many choices of the trail were handed to the search.
    applied: usize,
    /// Sets of choices that cannot all be made. The first two of each are watched.
    conflicts: Vec<Vec<Choice>>,
    /// For each choice, the conflicts that watch it.
    watches: Vec<Vec<u32>>,
    learned_bytes: usize,
}

impl Choices {
    pub(super) fn bytes(&self) -> usize {
        self.pairs.bytes()
            + size_of_val(&self.watches[..])
            + size_of_val(&self.conflicts[..])
            + self.learned_bytes
    }

    pub(super) fn is_made(&self, choice: Choice) -> bool {
        self.indices[choice.0 as usize].is_some()
    }

    /// Returns the earlier and the later chain.
    pub(super) fn chains(&self, choice: Choice) -> (u32, u32) {
        let (low, high) = *self.pairs.get(choice.0 / 2);
        if choice.0.is_multiple_of(2) { (low, high) } else { (high, low) }
    }

    /// Chooses an order for two chains that have none.
    pub(super) fn guess(&mut self, earlier: u32, later: u32) {
        let (pair, is_new) = self.pairs.number((earlier.min(later), earlier.max(later)));
        if is_new {
            self.indices.extend([None, None]);
            self.watches.extend([Vec::new(), Vec::new()]);
        }
        self.make(Choice(2 * pair + u32::from(earlier > later)), None);
    }

    fn make(&mut self, choice: Choice, reason: Option<u32>) {
        debug_assert!(!self.is_made(choice) && !self.is_made(!choice));
        let depth = self.trail.last().map_or(0, |last| last.depth) + u32::from(reason.is_none());
        self.indices[choice.0 as usize] = Some(self.trail.len() as u32);
        self.trail.push(Made { choice, depth, reason });
    }

    /// Returns the next choice that the search has not applied.
    pub(super) fn next_to_apply(&mut self) -> Option<Choice> {
        let choice = self.trail.get(self.applied)?.choice;
        self.applied += 1;
        Some(choice)
    }

    /// Makes the choices that follow from this one and the known conflicts.
    ///
    /// # Errors
    /// Returns a conflict whose choices are all made.
    pub(super) fn propagate(&mut self, choice: Choice) -> Result<(), Vec<Choice>> {
        for watch in (0..self.watches[choice.0 as usize].len()).rev() {
            let number = self.watches[choice.0 as usize][watch];
            let conflict = &mut self.conflicts[number as usize];
            let is_made = |choice: Choice| self.indices[choice.0 as usize].is_some();
            if conflict[0] == choice {
                conflict.swap(0, 1);
            }

            let other = conflict[0];
            if is_made(!other) {
                continue;
            }
            if let Some(open) = (2..conflict.len()).find(|index| !is_made(conflict[*index])) {
                conflict.swap(1, open);
                self.watches[choice.0 as usize].swap_remove(watch);
                self.watches[conflict[1].0 as usize].push(number);
            } else if is_made(other) {
                return Err(conflict.clone());
            } else {
                self.make(!other, Some(number));
            }
        }
        Ok(())
    }

    /// Learns from a conflict, undoes guesses, and reverses one choice. Returns false if the conflict depends on no guess.
    pub(super) fn resolve(&mut self, conflict: &[Choice]) -> bool {
        let causes = self.causes(conflict);
        let Some(culprit) = causes.first() else { return false };

        let depth = causes.get(1).map_or(0, |cause| cause.depth);
        while let Some(undone) = self.trail.pop_if(|made| made.depth > depth) {
            self.indices[undone.choice.0 as usize] = None;
        }
        self.applied = self.trail.len();

        let number = self.conflicts.len() as u32;
        if let [one, other, ..] = causes[..] {
            self.watches[one.choice.0 as usize].push(number);
            self.watches[other.choice.0 as usize].push(number);
        }
        self.conflicts.push(causes.iter().map(|cause| cause.choice).collect());
        self.learned_bytes += (causes.len() + 2) * size_of::<Choice>();
        self.make(!culprit.choice, Some(number));
        true
    }

    /// Replaces choices of a conflict by their reasons, until only one is as recent as the last guess. The latest comes first.
    fn causes(&self, conflict: &[Choice]) -> Vec<Made> {
        let made = |index: u32| self.trail[index as usize];
        let uncertain =
            |choice: &Choice| self.indices[choice.0 as usize].filter(|index| made(*index).depth > 0);

        let mut causes: BTreeSet<u32> = conflict.iter().filter_map(uncertain).collect();
        while let Some(latest) = causes.pop_last().map(made) {
            match (latest.reason, causes.last()) {
                (Some(reason), Some(before)) if made(*before).depth == latest.depth => {
                    causes.extend(self.conflicts[reason as usize].iter().filter_map(uncertain));
                }
                _ => return [latest].into_iter().chain(causes.into_iter().rev().map(made)).collect(),
            }
        }
        Vec::new()
    }
}
