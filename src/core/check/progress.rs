//! Runs the rounds of a sweep in real time: reports its progress, and ends it at its time limit.

#![allow(clippy::disallowed_types, reason = "the time limit and the reports are in real time")]

use super::experiment::Trial;
use super::opening::{Found, Rounds};
use super::seeds::first_failing;
use super::{Sweep, Violation};
use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// The seconds between two reports of progress.
const PAUSE: u64 = 30;

impl Sweep<'_> {
    /// Ends the sweep after this much real time, or at its first failure as always. Without [`seeds`](Self::seeds), it runs until then.
    ///
    /// How far the sweep gets depends on the machine, but a failure replays anywhere.
    #[must_use]
    pub fn time(mut self, limit: Duration) -> Self {
        self.time_limit = Some(limit);
        if !self.has_seeds {
            self.seeds = 0..u64::MAX;
        }
        self
    }

    /// Runs seeds and other strategies in turn, up to the first violation. `fails` runs a seed. Also returns the number of seeds.
    #[track_caller]
    pub(super) fn rounds(&self, fails: &(dyn Fn(u64) -> bool + Sync)) -> (u64, Option<Violation>) {
        let (began, reports, ran) = (Instant::now(), AtomicU64::new(0), AtomicU64::new(0));
        let test = std::thread::current().name().unwrap_or("a sweep").to_string();
        let goes_on = || {
            let elapsed = began.elapsed();
            let (seconds, ran) = (elapsed.as_secs(), ran.load(Relaxed));
            if seconds / PAUSE > reports.load(Relaxed)
                && seconds / PAUSE > reports.swap(seconds / PAUSE, Relaxed)
            {
                // Unlike `eprintln!`, this is not captured by the test harness.
                let _ = writeln!(std::io::stderr(), "netsplit: {test}: {ran} seeds in {seconds}s");
            }
            // A sweep without a run would pass by accident.
            ran == 0 || self.time_limit.is_none_or(|limit| elapsed < limit)
        };
        let all = self.seeds.end - self.seeds.start;
        // One seed with a plan is one given run, as under proptest.
        let is_given = all == 1 && !self.experiment.faults.plan.is_empty();
        let states = if is_given { 0 } else { self.search_states };
        let mut rounds = Rounds::new(&self.experiment, states, self.seeds.clone(), self.threads, &goes_on);
        if self.part.number > 1 {
            rounds.skip_exhaustive();
        }
        rounds
            .left_out()
            .filter(|_| states > 0)
            .into_iter()
            .for_each(|why| self.coverage.note(&why.to_string()));
        let mut violation = None;
        while let Some(seeds) = rounds.seeds().filter(|_| violation.is_none() && goes_on()) {
            let fails = |task| {
                ran.fetch_add(1, Relaxed);
                fails(seeds.start + task)
            };
            if let Some(task) = first_failing(seeds.end - seeds.start, self.threads, &goes_on, &fails) {
                violation = Some(self.violation(&Trial::of(seeds.start + task)));
            } else if let Some(Found { case, way, .. }) =
                rounds.search(&goes_on, &|why| self.coverage.say(&why.to_string()))
            {
                violation = Some(Violation { way, ..self.violation(&Trial::case(&case)) });
            }
        }
        (if self.time_limit.is_some() { ran.into_inner() } else { all }, violation)
    }
}
