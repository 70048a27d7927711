//! The random walks with which a sweep begins, after the exhaustive search. (Feature `explorer`.)
//!
//! They reach further than the search, and cost less than seeds, because they leave out time. What they find counts only if a timed
//! run shows it.

use super::experiment::{Experiment, NO_PANIC, Trial};
use super::seeds::first_failing;
use super::shrink::Case;
use super::timed::{STEPS, case_of_walk, shorten, wander};
use crate::base::caught::caught;
use crate::judging::judge::Checked;
use crate::simulation::Engine;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// A step of a walk takes about as long as two events of a timed run. The walks take about a thirtieth of the time of the seeds.
const EVENTS_PER_STEP: u64 = 64;
/// Long sweeps do not need more walks. This many take up to a minute of CPU time.
const MOST_WALKS: u64 = 100_000;
/// Walks of more nodes would mostly choose what happens next.
const MOST_NODES: usize = 64;
/// A condition is left out after so many violations that no timed run shows: it depends on time.
const MOST_UNTIMED: usize = 3;

/// Returns the numbers of the random walks that suit seeds with so many events.
pub(super) fn walks_beside(first: u64, events: u64) -> Range<u64> {
    first..first.saturating_add((events / EVENTS_PER_STEP / STEPS).min(MOST_WALKS))
}

impl Experiment<'_> {
    /// Estimates how many events the runs of `seeds` have. Runs the first one.
    pub(super) fn events_of(&self, seeds: &Range<u64>) -> u64 {
        if seeds.is_empty() {
            return 0;
        }
        let events = AtomicU64::new(0);
        let count = || {
            events.fetch_add(1, Ordering::Relaxed);
            false
        };
        let trial = Trial { interrupted: Some(&count), ..Trial::of(seeds.start) };
        let _ = self.run(&trial, &mut Engine::detach_all);
        events.into_inner().saturating_mul(seeds.end - seeds.start)
    }

    /// Takes the random walks with these numbers, while `goes_on` returns true. Returns a run that violates a property and that could
    /// have been one of the sweep.
    pub fn walk(
        &self,
        mut walks: Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<(Case, Checked)> {
        let kinds = self.faults.kinds();
        let sim = caught(|| (self.scenario)(0)).ok()?;
        let can_walk = caught(|| sim.search_start().in_flight.is_empty()).unwrap_or(false);
        if !can_walk || sim.world().count() > MOST_NODES {
            return None;
        }
        let mut untimed: Vec<String> = Vec::new();
        loop {
            let is_asked = |name: &str| untimed.iter().filter(|other| *other == name).count() < MOST_UNTIMED;
            let mut conditions = self.conditions(&sim);
            conditions.properties.retain(|property| is_asked(&property.name));
            conditions.promises.retain(|promise| is_asked(promise.name()));
            if conditions.names().next().is_none() || !is_asked(NO_PANIC) {
                return None;
            }
            let take = |number: u64| wander((self.scenario)(number), &conditions, number);
            // A property that panics has no verdict.
            let strays = |task: u64| caught(|| take(walks.start + task)).is_ok_and(|stray| stray.is_some());
            let number = walks.start + first_failing(walks.end - walks.start, threads, goes_on, &strays)?;
            // A scenario that is not a function of its seed takes another walk. The seeds report it.
            let (walk, violated) = shorten(&|| (self.scenario)(number), &conditions, take(number)?)?;
            let mut found = None;
            case_of_walk(&walk, number, |case| {
                let possible = self.violated_by(case, &violated);
                found = possible.and_then(|check| self.possible(case.clone(), &check, &sim, &kinds));
                found.is_some()
            });
            if found.is_some() {
                return found;
            }
            untimed.push(violated);
            walks.start = number + 1;
        }
    }
}
