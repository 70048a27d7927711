//! The work of one thread of a breadth-first search.

use super::catalogue::Missing;
use super::checker::{Checker, NewStates, StateViolation};
use super::level::DepthLevel;
use super::reduction::{NodeSet, bit_of, persistent_sets};
use super::successors::{StateSpace, Successor};
use super::symmetry::Orbits;
use super::table::{SHARDS, Shard, Table, shard_of};
use std::hint::black_box;

/// Steps whose states may be new, for the thread that owns their shards.
#[derive(Default)]
pub(super) struct Candidates {
    /// The keys of the states in the table: their fingerprints, or those of their orbits.
    keys: Vec<u128>,
    /// The indices of the steps.
    steps: Vec<u32>,
}

/// The data of one thread. Its buffers are reused.
pub(super) struct Worker<'s> {
    pub(super) checker: Checker<'s>,
    pub(super) orbits: Option<Orbits<'s>>,
    pub(super) new: NewStates,
    steps: Vec<Successor>,
    /// The places of the expanded states, and where the steps of each end.
    ends: Vec<(u32, u32)>,
    /// For each thread, the candidates in its shards.
    pub(super) candidates: Vec<Candidates>,
    pub(super) generated: usize,
    /// The places of the states that lack catalogue entries, and these entries.
    pub(super) incomplete: Vec<u32>,
    pub(super) missing: Vec<Missing>,
    pub(super) violation: Option<StateViolation>,
    /// Recent candidates, by the lowest bits of their keys. A state is often reached from several neighbours, and
    /// looking here is cheaper than in the table.
    pub(super) recent: Vec<u128>,
}

/// The size of [`Worker::recent`], which should fit into the L2 cache.
const RECENT: usize = 1 << 14;

/// Returns how many shards each thread owns. The last may own fewer.
pub(super) fn shards_per_thread(threads: usize) -> usize {
    SHARDS.div_ceil(threads)
}

impl<'s> Worker<'s> {
    pub(super) fn new(checker: Checker<'s>, orbits: Option<Orbits<'s>>) -> Self {
        Worker {
            checker,
            orbits,
            new: NewStates::default(),
            steps: Vec::new(),
            ends: Vec::new(),
            candidates: Vec::new(),
            generated: 0,
            incomplete: Vec::new(),
            missing: Vec::new(),
            violation: None,
            recent: Vec::new(),
        }
    }

    /// Finds the steps from the states at `places` for which the catalogue is complete. With `receivers`, leaves out
    /// those that a partial-order reduction makes unnecessary.
    pub(super) fn expand(
        &mut self,
        space: &StateSpace<'_>,
        level: &DepthLevel,
        places: &[u32],
        (table, threads): (&Table, usize),
        receivers: Option<&[NodeSet]>,
    ) {
        (self.generated, self.violation) = (0, None);
        self.steps.clear();
        self.ends.clear();
        self.recent.resize(RECENT, 0);
        self.candidates.resize_with(self.candidates.len().max(threads), Candidates::default);
        for Candidates { keys, steps } in &mut self.candidates {
            keys.clear();
            steps.clear();
        }
        let mut key = |step: &Successor, state: &[u32]| match &mut self.orbits {
            None => step.fingerprint,
            Some(orbits) => orbits.after(space, state, step),
        };
        for &place in places {
            let (state, fingerprint) = level.get(place as usize);
            let (first, known) = (self.steps.len(), self.missing.len());
            let result = space.successors(state, fingerprint, &mut self.steps, &mut self.missing);
            if self.missing.len() > known {
                self.incomplete.push(place);
                self.steps.truncate(first);
                continue;
            }
            self.checker.remember(space, state, &mut self.steps[first..]);
            let steps = &self.steps[first..];
            if let Err((action, panic)) = result {
                let (origin, violated) = ((place, steps.len() as u32), *panic);
                self.violation.get_or_insert(StateViolation { origin, panicked: Some(action), violated });
            }
            let is_in = |step: &Successor, set: NodeSet| bit_of(&space.catalogue, step) & set != 0;
            let chosen = receivers.and_then(|receivers| {
                let sets = persistent_sets(receivers, &space.catalogue, steps);
                // No thread changes the table in this phase, so the result does not depend on their number.
                let mut is_new = |step: &Successor| !table.contains(key(step, state));
                sets.into_iter().find(|set| steps.iter().any(|step| is_in(step, *set) && is_new(step)))
            });
            for (index, step) in steps.iter().enumerate() {
                if chosen.is_some_and(|set| !is_in(step, set)) {
                    continue;
                }
                self.generated += 1;
                let key = key(step, state).max(1);
                if std::mem::replace(&mut self.recent[key as usize % RECENT], key) != key {
                    let candidates = &mut self.candidates[shard_of(key) / shards_per_thread(threads)];
                    candidates.keys.push(key);
                    candidates.steps.push((first + index) as u32);
                }
            }
            self.ends.push((place, self.steps.len() as u32));
        }
    }

    /// Writes the states that the `new` steps lead to, in the order of the steps.
    pub(super) fn write<'n>(
        &mut self,
        space: &StateSpace<'_>,
        level: &DepthLevel,
        new: impl Iterator<Item = &'n Vec<u32>>,
    ) {
        let mut is_new = vec![false; self.steps.len()];
        new.flatten().for_each(|step| is_new[*step as usize] = true);
        let mut first = 0;
        for &(place, end) in &self.ends {
            let steps = first..end as usize;
            first = steps.end;
            let mut state = None;
            for at in steps.clone().filter(|at| is_new[*at]) {
                let state = *state.get_or_insert_with(|| level.get(place as usize).0);
                self.new.push(space, state, &self.steps[at], (place, (at - steps.start) as u32));
            }
        }
    }
}

/// The number of keys that are looked up together, to overlap their cache misses.
const LOOKUPS: usize = 64;

/// Inserts the candidates of each thread into `shards`, of which the first has the number `first`. Returns for each
/// thread the steps that lead to new states.
pub(super) fn insert_all<'c>(
    (first, shards): (usize, &mut [Shard]),
    candidates: impl Iterator<Item = &'c Candidates>,
) -> Vec<Vec<u32>> {
    let insert = |Candidates { keys, steps }: &Candidates| {
        let mut new = Vec::new();
        for (keys, steps) in keys.chunks(LOOKUPS).zip(steps.chunks(LOOKUPS)) {
            let prefetch = |key: &u128| shards[shard_of(*key) - first].prefetch(*key);
            black_box(keys.iter().map(prefetch).fold(0, u128::wrapping_add));
            let mut is_new = |key: &u128| shards[shard_of(*key) - first].insert(*key);
            new.extend(keys.iter().zip(steps).filter(|(key, _)| is_new(key)).map(|(_, step)| *step));
        }
        new
    };
    candidates.map(insert).collect()
}
