//! The jobs that wait at a station. Each change takes at most logarithmic time, amortized.

use super::Demand;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;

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

/// A rank, and the order among the jobs of that rank.
type Place = (u64, i64);

/// A long queue that changes in the middle. Each change takes logarithmic time.
#[derive(Clone)]
struct Tree<J> {
    jobs: BTreeMap<Place, (J, Demand)>,
    arrivals: i64,
    /// Finds a job. Most queues never need that, so the first removal creates it.
    places: Option<BTreeSet<(J, Place)>>,
    /// The jobs as the public interface has them. It is computed on demand.
    list: OnceLock<VecDeque<J>>,
}

impl<J> Tree<J> {
    fn new() -> Self {
        Tree { jobs: BTreeMap::new(), arrivals: 0, places: None, list: OnceLock::new() }
    }

    fn len(&self) -> usize {
        self.jobs.len()
    }

    /// Returns the jobs in the order of service.
    fn entries(&self) -> impl Iterator<Item = (&J, &Demand)> {
        self.jobs.values().map(|(job, demand)| (job, demand))
    }
}

impl<J: Copy + Ord> Tree<J> {
    fn list(&self) -> &VecDeque<J> {
        self.list.get_or_init(|| self.entries().map(|(job, _)| *job).collect())
    }

    fn first(&self) -> Option<J> {
        self.jobs.first_key_value().map(|(_, (job, _))| *job)
    }

    /// Adds a job behind those of its rank, or before them if it `overtakes`.
    fn insert(&mut self, job: J, demand: Demand, overtakes: bool) {
        self.arrivals += 1;
        let place = (demand.rank, if overtakes { -self.arrivals } else { self.arrivals });
        self.jobs.insert(place, (job, demand));
        if let Some(places) = &mut self.places {
            places.insert((job, place));
        }
        self.list.take();
    }

    /// Removes the first job.
    fn pop(&mut self) -> Option<Demand> {
        let (place, (job, demand)) = self.jobs.pop_first()?;
        if let Some(places) = &mut self.places {
            places.remove(&(job, place));
        }
        self.list.take();
        Some(demand)
    }

    /// Removes the first copy of a job, and returns whether there was one.
    fn remove(&mut self, job: J) -> bool {
        let places = self
            .places
            .get_or_insert_with(|| self.jobs.iter().map(|(place, (job, _))| (*job, *place)).collect());
        let first = places.range((job, (0, i64::MIN))..).next().filter(|(found, _)| *found == job);
        let Some(&(_, place)) = first else { return false };

        places.remove(&(job, place));
        self.jobs.remove(&place);
        self.list.take();
        true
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
