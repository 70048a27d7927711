//! The loop over seeds: takes turns in parallel, and reports them in order.

use super::time_limit::Pace;
use super::{Driver, Ending, Event, FailFast, Job, Phase, Report, RunTrial};
use crate::base::sorted::Map;
use crate::properties::property::When;
use crate::run::experiment::Trial;
use crate::sweep::search::Watchdog;
use crate::sweep::seeds::in_parallel;
use crate::sweep::tally::Tally;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The max number of runs of each thread that wait for a slow one. Each can have megabytes of measures.
const MAX_WAITING: usize = 256;
/// Stands for no turn.
const NEVER: u64 = u64::MAX;

/// The progress of a sweep through its seeds.
pub(super) struct Turns<'t> {
    driver: &'t Driver<'t>,
    jobs: &'t [Job<'t>],
    /// The turns before this one are reported.
    next: u64,
    end: u64,
    /// For each job, the lowest turn that has failed. A finding of the search counts for the last turn before it.
    failed: Vec<AtomicU64>,
    pace: Mutex<Pace>,
}

/// The result of a turn.
enum Taken<R, E> {
    Skipped,
    Finished(Result<R, E>),
    /// Has the run if it violated a check before the cut.
    Cut(Option<R>),
}

impl<'t> Turns<'t> {
    pub(super) fn new(driver: &'t Driver<'t>, jobs: &'t [Job<'t>]) -> Self {
        let count = jobs.len() as u64;
        let longest = jobs.iter().map(|job| job.seeds.end.saturating_sub(job.seeds.start)).max().unwrap_or(0);
        let end = longest.saturating_mul(count).min(driver.turns.end);

        let failed = |(job, index): (&Job<'_>, u64)| {
            let turn =
                |seed: u64| seed.saturating_sub(job.seeds.start).saturating_mul(count).saturating_add(index);
            AtomicU64::new(job.lowest_failing.map_or(NEVER, turn))
        };
        Turns {
            driver,
            jobs,
            next: driver.turns.start.min(end),
            end,
            failed: jobs.iter().zip(0..).map(failed).collect(),
            pace: Mutex::default(),
        }
    }

    /// Returns the first seed of a job that is not reported.
    pub(super) fn next_seed(&self, index: usize) -> u64 {
        let reported = self.next.saturating_sub(index as u64).div_ceil(self.count());
        self.jobs[index].seeds.start.saturating_add(reported)
    }

    pub(super) fn fails_below(&self, index: usize, seed: u64) -> bool {
        let failed = self.failed[index].load(SeqCst);
        failed != NEVER && failed / self.count() < seed - self.jobs[index].seeds.start
    }

    pub(super) fn add_finding(&self, index: usize) {
        self.failed[index].fetch_min(self.next.saturating_sub(1), SeqCst);
    }

    /// Returns whether a failure has ended a job.
    pub(super) fn has_ended(&self, index: usize) -> bool {
        self.last_needed(index) != NEVER
    }

    pub(super) fn is_late(&self) -> bool {
        self.driver.time.is_some_and(|time| time.ends_search(self.first_failed() != NEVER))
    }

    /// Returns why no further turn is taken, if that is so.
    pub(super) fn ending(&self) -> Option<Ending> {
        self.ending_before(self.next)
    }

    /// Takes turns until the first round ends, at the latest. `ends` has the numbers of seeds after which jobs search.
    pub(super) fn take<R: AsRef<Tally> + Send, E: Send>(
        &mut self,
        ends: impl Iterator<Item = u64>,
        run: RunTrial<'_, R, E>,
        report: &mut Report<'_, R>,
    ) -> Result<(), E> {
        let first = self.next;
        let ends = ends.map(|seeds| seeds.saturating_mul(self.count()));
        let end = ends.filter(|end| *end > first).fold(self.end, u64::min);

        // Runs that finish before an earlier one wait in the map. A run that was cut off ends the reports.
        let queue = Mutex::new((Ok(first), Map::new(), report));
        let is_over = AtomicBool::new(false);
        let goes_on = |task: u64| !is_over.load(SeqCst) && self.ending_before(first + task).is_none();
        in_parallel(end - first, self.driver.threads, &goes_on, &|task| {
            let taken = self.run(first + task, run);
            is_over.fetch_or(matches!(taken, Taken::Finished(Err(_))), SeqCst);

            let (next, waiting, report) = &mut *queue.lock().unwrap_or_else(PoisonError::into_inner);
            waiting.insert(first + task, taken);
            is_over.fetch_or(waiting.len() / MAX_WAITING >= self.driver.threads.max(1), SeqCst);
            while let Ok(turn) = *next
                && !matches!(waiting.get(&turn), Some(Taken::Cut(_)))
                && let Some(taken) = waiting.remove(&turn)
            {
                *next = Ok(turn + 1);
                match (taken, self.needed_seed(turn)) {
                    (Taken::Finished(Ok(run)), Some(seed)) => {
                        report(self.index(turn), Event::Ran { seed, run })
                    }
                    (Taken::Finished(Err(error)), Some(_)) => *next = Err(error),
                    _ => {}
                }
            }
        });

        let (next, waiting, report) = queue.into_inner().unwrap_or_else(PoisonError::into_inner);
        self.next = next?;
        for (turn, taken) in waiting {
            if let Taken::Finished(Ok(run)) | Taken::Cut(Some(run)) = taken
                && let Some(seed) = self.needed_seed(turn)
                && run.as_ref().failing > 0
            {
                report(self.index(turn), Event::FailedAhead { seed, run });
            }
        }
        Ok(())
    }

    /// Runs a turn, unless it is not needed.
    fn run<R: AsRef<Tally>, E>(&self, turn: u64, run: RunTrial<'_, R, E>) -> Taken<R, E> {
        let Some(seed) = self.needed_seed(turn) else { return Taken::Skipped };
        let &Driver { time, is_cancelled, progress, .. } = self.driver;
        progress(Phase::Seeds);

        let began = time.map(|time| time.elapsed());
        let goes_on = || !is_cancelled() && !self.is_overdue() && self.needed_seed(turn).is_some();
        let watchdog = Watchdog::new(&goes_on);
        let tick = watchdog.ticker();
        let result = run(self.index(turn), &Trial { interrupted: Some(&*tick), ..Trial::of(seed) });
        if self.needed_seed(turn).is_none() {
            return Taken::Skipped;
        }

        let is_cut = watchdog.has_fired() || is_cancelled();
        if let Some((time, began)) = time.zip(began) {
            self.pace().add(time.elapsed() - began, is_cut);
        }
        if is_cut {
            return Taken::Cut(result.ok().filter(|run| has_violated_state(run.as_ref())));
        }

        if result.as_ref().is_ok_and(|run| run.as_ref().failing > 0) {
            self.failed[self.index(turn)].fetch_min(turn, SeqCst);
        }
        Taken::Finished(result)
    }

    fn is_overdue(&self) -> bool {
        self.driver.time.is_some_and(|time| time.is_overdue())
    }

    fn pace(&self) -> MutexGuard<'_, Pace> {
        self.pace.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn ending_before(&self, turn: u64) -> Option<Ending> {
        // The command enforces its time limit by a cancellation.
        if (self.driver.is_cancelled)() && !self.is_overdue() {
            Some(Ending::Cancelled)
        } else if (0..self.jobs.len()).all(|index| self.last_needed(index) < turn) {
            Some(Ending::FailedFast)
        } else if turn >= self.end {
            Some(Ending::Finished)
        } else if self.is_overdue() {
            Some(if turn < self.count() || self.pace().is_stuck() { Ending::Stuck } else { Ending::TimeIsUp })
        } else {
            (turn > 0 && turn.is_multiple_of(self.count()) && self.is_late()).then_some(Ending::TimeIsUp)
        }
    }

    /// Returns the seed of a turn, unless its job has fewer seeds or has ended before it.
    fn needed_seed(&self, turn: u64) -> Option<u64> {
        let index = self.index(turn);
        let seeds = &self.jobs[index].seeds;
        let seed = seeds.start.checked_add(turn / self.count())?;
        (seed < seeds.end && turn <= self.last_needed(index)).then_some(seed)
    }

    fn last_needed(&self, index: usize) -> u64 {
        match self.driver.fail_fast {
            FailFast::None => NEVER,
            FailFast::Own => self.failed[index].load(SeqCst),
            FailFast::All => self.first_failed(),
        }
    }

    fn first_failed(&self) -> u64 {
        self.failed.iter().map(|turn| turn.load(SeqCst)).min().unwrap_or(NEVER)
    }

    fn index(&self, turn: u64) -> usize {
        (turn % self.count()) as usize
    }

    fn count(&self) -> u64 {
        self.jobs.len() as u64
    }
}

/// Unlike a violation in a history, one in a state cannot be due to an early end of its run.
fn has_violated_state(tally: &Tally) -> bool {
    tally.checks.iter().any(|check| check.violated > 0 && check.when == When::Always.into())
}
