//! The loop over seeds that all commands share.

use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::in_parallel;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

/// Receives a run, with the index of its runner and its seed.
pub type Each<'a> = &'a (dyn Fn(usize, u64, Finished) + Sync);

/// Runs scenarios under many seeds, in parallel. The outcome does not depend on the number of threads.
///
/// Runners take turns: turn 0 is the first seed of the first runner, turn 1 that of the second. So after an interrupt, their numbers
/// of seeds differ by at most one.
pub struct SeedLoop<'a> {
    pub runners: Vec<(&'a Runner, Range<u64>)>,
    /// The turns to take, for a part of a sweep.
    pub turns: Range<u64>,
    pub threads: usize,
    /// Whether a runner skips the seeds above one that fails.
    pub fail_fast: bool,
    /// The trial of each run, except for the seed.
    pub trial: Trial<'a>,
    pub observe: Observe,
    /// Without it, runs have no observers and end at their first violation.
    pub each: Option<Each<'a>>,
    /// Called after each turn, for progress bars.
    pub tick: &'a (dyn Fn() + Sync),
    /// Asked before each turn. Runs that have begun always finish.
    pub goes_on: &'a (dyn Fn() -> bool + Sync),
}

/// The outcome of a [`SeedLoop`].
pub struct Swept {
    /// The number of turns that were taken. They are the first ones.
    pub turns: u64,
    /// The lowest failing seed of each runner.
    pub failing: Vec<Option<u64>>,
}

impl<'a> SeedLoop<'a> {
    /// Returns a loop that looks for the lowest failing seed of each runner.
    pub fn new(
        runners: Vec<(&'a Runner, Range<u64>)>,
        threads: usize,
        goes_on: &'a (dyn Fn() -> bool + Sync),
    ) -> Self {
        let longest = runners.iter().map(|(_, seeds)| seeds.end - seeds.start).max().unwrap_or(0);
        let turns = 0..longest.saturating_mul(runners.len() as u64);
        let (trial, observe) = (Trial::of(0), Observe::METRICS);
        SeedLoop {
            runners,
            turns,
            threads,
            fail_fast: true,
            trial,
            observe,
            each: None,
            tick: &|| {},
            goes_on,
        }
    }

    /// Takes the turns. Fails if a run cannot be set up.
    pub fn run(&self) -> Result<Swept> {
        let count = self.runners.len() as u64;
        let lowest: Vec<AtomicU64> = self.runners.iter().map(|_| AtomicU64::new(u64::MAX)).collect();
        let has_failed = |lowest: &AtomicU64| lowest.load(Ordering::SeqCst) != u64::MAX;
        let error = OnceLock::new();
        let is_decided = || error.get().is_some() || self.fail_fast && lowest.iter().all(has_failed);
        let goes_on = |_| !is_decided() && (self.goes_on)();
        let turns = in_parallel(self.turns.end - self.turns.start, self.threads, &goes_on, &|task| {
            let turn = self.turns.start + task;
            let index = (turn % count) as usize;
            let seeds = &self.runners[index].1;
            let Some(seed) = seeds.start.checked_add(turn / count).filter(|seed| *seed < seeds.end) else {
                return;
            };
            if !self.fail_fast || seed < lowest[index].load(Ordering::SeqCst) {
                match self.fails(index, seed) {
                    Ok(false) => {}
                    Ok(true) => drop(lowest[index].fetch_min(seed, Ordering::SeqCst)),
                    Err(problem) => drop(error.set(problem)),
                }
            }
            (self.tick)();
        });
        let failing = lowest.into_iter().map(|lowest| has_failed(&lowest).then(|| lowest.into_inner()));
        error.into_inner().map_or(Ok(Swept { turns, failing: failing.collect() }), Err)
    }

    fn fails(&self, index: usize, seed: u64) -> Result<bool> {
        let (runner, trial) = (self.runners[index].0, Trial { seed, ..self.trial });
        let Some(each) = self.each else { return Ok(runner.breaks(&trial)) };
        let finished = runner.run(&trial, &self.observe)?;
        let fails = !finished.all_hold();
        each(index, seed, finished);
        Ok(fails)
    }
}
