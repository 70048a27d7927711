//! The jobs that wait at a station. Each change takes at most logarithmic time, amortized.

use super::Demand;
use super::tree::Tree;
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// A change of the list passes at most so many jobs.
const MAX_PASSED: usize = 64;

/// All jobs are in a list, until a change of it would be slow. They then move to the tree, until that is empty.
#[derive(Clone)]
pub(super) struct Waiting<J> {
    list: VecDeque<J>,
    /// One for each job of the list.
    demands: VecDeque<Demand>,
    tree: Tree<J>,
}

impl<J> Waiting<J> {
    pub(super) fn new() -> Self {
        Waiting { list: VecDeque::new(), demands: VecDeque::new(), tree: Tree::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.list.len() + self.tree.len()
    }

    /// Returns the jobs in the order of service.
    pub(super) fn entries(&self) -> impl Iterator<Item = (&J, &Demand)> {
        self.list.iter().zip(&self.demands).chain(self.tree.entries())
    }

    fn is_list(&self) -> bool {
        self.tree.len() == 0
    }
}

impl<J: Copy + Ord> Waiting<J> {
    pub(super) fn list(&self) -> &VecDeque<J> {
        if self.is_list() { &self.list } else { self.tree.list() }
    }

    #[inline]
    pub(super) fn first(&self) -> Option<J> {
        if self.is_list() { self.list.front().copied() } else { self.tree.first() }
    }

    /// Adds a job behind those of its rank, or before them if it `overtakes`.
    #[inline]
    pub(super) fn insert(&mut self, job: J, demand: Demand, overtakes: bool) {
        let is_ahead = |other: &Demand| other.rank < demand.rank || other.rank == demand.rank && !overtakes;
        if self.is_list() && self.demands.back().is_none_or(is_ahead) {
            self.list.push_back(job);
            return self.demands.push_back(demand);
        }

        let place = self.demands.partition_point(is_ahead);
        if self.is_list() && place <= MAX_PASSED {
            self.list.insert(place, job);
            return self.demands.insert(place, demand);
        }
        self.move_to_tree().insert(job, demand, overtakes);
    }

    /// Removes the first job.
    #[inline]
    pub(super) fn pop(&mut self) -> Option<Demand> {
        self.list.pop_front();
        self.demands.pop_front().or_else(|| self.tree.pop())
    }

    /// Removes the first copy of a job, and returns whether there was one.
    pub(super) fn remove(&mut self, job: J) -> bool {
        if let Some(place) = self.list.iter().take(MAX_PASSED).position(|other| *other == job) {
            self.list.remove(place);
            self.demands.remove(place);
            return true;
        }
        if self.is_list() && self.len() <= MAX_PASSED {
            return false;
        }
        self.move_to_tree().remove(job)
    }

    fn move_to_tree(&mut self) -> &mut Tree<J> {
        for (job, demand) in self.list.drain(..).zip(self.demands.drain(..)) {
            self.tree.insert(job, demand, false);
        }
        &mut self.tree
    }
}

/// Equal queues are one state of a search, however they are stored.
impl<J: Hash> Hash for Waiting<J> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        self.entries().for_each(|entry| entry.hash(state));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::fingerprint::fingerprint;

    #[test]
    fn it_agrees_with_a_plain_list_as_it_grows_and_empties() {
        let mut waiting = Waiting::new();
        let mut plain: Vec<(u64, u64)> = Vec::new();
        let mut forms = Vec::new();
        for step in 0..6_000u64 {
            let [action, job, rank] = [10, 200, 3].map(|bound| fingerprint(&(step, bound)) as u64 % bound);
            let is_growing = step % 2_000 < 800;
            if action < 7 && is_growing {
                let overtakes = action == 0;
                plain.insert(if overtakes { 0 } else { plain.len() }, (job, rank));
                plain.sort_by_key(|(_, rank)| *rank);
                waiting.insert(job, Demand { rank, work: None }, overtakes);
            } else if action < 8 {
                let first = (!plain.is_empty()).then(|| plain.remove(0));
                assert_eq!(waiting.first().zip(waiting.pop().map(|demand| demand.rank)), first);
            } else {
                let removed = plain.iter().position(|(other, _)| *other == job).map(|at| plain.remove(at));
                assert_eq!(waiting.remove(job), removed.is_some());
            }

            assert!(waiting.list().iter().eq(plain.iter().map(|(job, _)| job)), "step {step}");
            forms.push(waiting.is_list());
        }
        forms.dedup();
        assert_eq!(forms, [true, false, true, false, true, false, true]);
    }
}
