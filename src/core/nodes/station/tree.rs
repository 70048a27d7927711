//! A long queue that changes in the middle. Each change takes logarithmic time.

use super::Demand;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::OnceLock;

/// A rank, and the order among the jobs of that rank.
type Place = (u64, i64);

#[derive(Clone)]
pub(super) struct Tree<J> {
    jobs: BTreeMap<Place, (J, Demand)>,
    arrivals: i64,
    /// Finds a job. Most queues never need that, so the first removal creates it.
    places: Option<BTreeSet<(J, Place)>>,
    /// The jobs as the public interface has them. It is computed on demand.
    list: OnceLock<VecDeque<J>>,
}

impl<J> Tree<J> {
    pub(super) fn new() -> Self {
        Tree { jobs: BTreeMap::new(), arrivals: 0, places: None, list: OnceLock::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.jobs.len()
    }

    /// Returns the jobs in the order of service.
    pub(super) fn entries(&self) -> impl Iterator<Item = (&J, &Demand)> {
        self.jobs.values().map(|(job, demand)| (job, demand))
    }
}

impl<J: Copy + Ord> Tree<J> {
    pub(super) fn list(&self) -> &VecDeque<J> {
        self.list.get_or_init(|| self.entries().map(|(job, _)| *job).collect())
    }

    pub(super) fn first(&self) -> Option<J> {
        self.jobs.first_key_value().map(|(_, (job, _))| *job)
    }

    /// Adds a job behind those of its rank, or before them if it `overtakes`.
    pub(super) fn insert(&mut self, job: J, demand: Demand, overtakes: bool) {
        self.arrivals += 1;
        let place = (demand.rank, if overtakes { -self.arrivals } else { self.arrivals });
        self.jobs.insert(place, (job, demand));
        if let Some(places) = &mut self.places {
            places.insert((job, place));
        }
        self.list.take();
    }

    /// Removes the first job.
    pub(super) fn pop(&mut self) -> Option<Demand> {
        let (place, (job, demand)) = self.jobs.pop_first()?;
        if let Some(places) = &mut self.places {
            places.remove(&(job, place));
        }
        self.list.take();
        Some(demand)
    }

    /// Removes the first copy of a job, and returns whether there was one.
    pub(super) fn remove(&mut self, job: J) -> bool {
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
