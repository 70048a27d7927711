//! The transition table of an object.

use super::intern::PairMap;
use super::object::{IMPOSSIBLE, Interval, Machine, Object};

/// Remembers the transitions of a [`Machine`].
pub(super) struct Transitions<'a> {
    machine: Box<dyn Machine + 'a>,
    steps: PairMap,
    past: PairMap,
    /// For each kind of operation, whether it never changes the state.
    reads: Vec<bool>,
    /// For each kind, whether it was impossible in some state so far.
    pub was_impossible: Vec<bool>,
}

impl<'a> Transitions<'a> {
    /// Returns the table and the kind of each operation.
    pub(super) fn new(object: &'a dyn Object, operations: &[Interval]) -> (Self, Vec<u32>) {
        let (machine, kinds) = object.machine(operations);
        let count = kinds.iter().max().map_or(0, |last| last + 1);
        let reads = (0..count).map(|kind| machine.reads(kind)).collect();
        let was_impossible = vec![false; count as usize];
        (Transitions { machine, steps: PairMap::new(), past: PairMap::new(), reads, was_impossible }, kinds)
    }

    /// Returns the number of kinds.
    pub(super) fn kinds(&self) -> usize {
        self.reads.len()
    }

    pub(super) fn reads(&self, kind: u32) -> bool {
        self.reads[kind as usize]
    }

    /// Returns the state after an operation of `kind` in `state`, or [`IMPOSSIBLE`].
    pub(super) fn step(&mut self, state: u32, kind: u32) -> u32 {
        if let Some(known) = self.steps.get(state, kind) {
            return known;
        }
        let next = self.machine.step(state, kind);
        self.steps.insert(state, kind, next);
        self.was_impossible[kind as usize] |= next == IMPOSSIBLE;
        next
    }

    /// Returns whether operations of `kind` are impossible in `state` and in all later ones.
    pub(super) fn is_past(&mut self, state: u32, kind: u32) -> bool {
        if let Some(known) = self.past.get(state, kind) {
            return known == 1;
        }
        let past = self.machine.is_past(state, kind);
        self.past.insert(state, kind, u32::from(past));
        past
    }

    pub(super) fn bytes(&self) -> usize {
        self.machine.bytes() + self.steps.bytes() + self.past.bytes()
    }
}
