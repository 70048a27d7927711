//! The driver of all sweeps. It runs seeds and search strategies in turn, for Rust and for every command.
//!
//! Seeds run in parallel and are reported in order, so no result depends on the number of threads.

mod find;
mod time_limit;
mod turns;

pub use crate::sweep::search::Remark;
pub(crate) use find::Counted;
pub use find::Outcome;
pub use time_limit::TimeLimit;

use crate::run::experiment::{Experiment, Trial};
use crate::sweep::search::rounds::{FIRST_SEEDS, Found, Rounds};
use crate::sweep::tally::{Coverage, Tally};
use std::cell::RefCell;
use std::ops::Range;
use turns::Turns;

/// An experiment with its seeds, such as a row of a table.
#[derive(Clone)]
pub struct Job<'e> {
    pub experiment: &'e Experiment<'e>,
    pub seeds: Range<u64>,
    /// The lowest seed that is known to fail, for a sweep that continues.
    pub lowest_failing: Option<u64>,
}

/// The budgets of a sweep.
///
/// Jobs take turns: turn 0 is the first seed of the first job, turn 1 that of the second. So wherever a sweep stops, their numbers
/// of seeds differ by at most one.
#[derive(Clone)]
pub struct Driver<'d> {
    pub threads: usize,
    /// The turns to take. Earlier ones count as finished, and their search comes first.
    pub turns: Range<u64>,
    /// The max number of states of the first exhaustive search. Zero runs the seeds alone.
    pub search_states: usize,
    /// Leaves out the exhaustive search, which is the same for all seeds.
    pub skips_exhaustive: bool,
    pub fail_fast: FailFast,
    /// At this limit, all jobs get the same number of seeds, and at least one. Once it is overdue, runs are cut off.
    pub time: Option<TimeLimit>,
    /// Ends the sweep at once, and cuts off the runs in progress.
    pub is_cancelled: &'d (dyn Fn() -> bool + Sync),
    /// Called before each run.
    pub progress: &'d (dyn Fn(Phase) + Sync),
}

/// Which jobs a failure ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailFast {
    None,
    Own,
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Seeds,
    Search,
}

/// A result of a job.
pub enum Event<R> {
    Ran {
        seed: u64,
        run: R,
    },
    /// A seed has failed, but it or an earlier one was cut off. It must not count, so that the sweep can be resumed.
    FailedAhead {
        seed: u64,
        run: R,
    },
    /// The search of a job ends with its first finding.
    Found(Found),
    Remark(Remark),
    /// A search strategy does not suit the experiment.
    LeftOut(Remark),
    /// The coverage of the random walks since the last such event.
    Walked(Coverage),
}

/// Why a sweep has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    Finished,
    FailedFast,
    TimeIsUp,
    /// The time limit has cut off the first seed, or one that took much longer than any other.
    Stuck,
    Cancelled,
}

/// Runs a trial of the job with this index.
type RunTrial<'r, R, E> = &'r (dyn Fn(usize, &Trial<'_>) -> Result<R, E> + Sync);
/// Receives an event of the job with this index.
type Report<'r, R> = dyn FnMut(usize, Event<R>) + Send + 'r;

impl<'e> Job<'e> {
    pub fn new(experiment: &'e Experiment<'e>, seeds: Range<u64>) -> Self {
        Job { experiment, seeds, lowest_failing: None }
    }
}

impl<'d> Driver<'d> {
    /// The value of [`turns`](Self::turns) that only searches.
    pub const NO_TURNS: Range<u64> = u64::MAX..u64::MAX;

    /// Returns a driver that runs the seeds of each job up to the first that fails.
    pub fn new(threads: usize, is_cancelled: &'d (dyn Fn() -> bool + Sync)) -> Self {
        Driver {
            threads,
            turns: 0..u64::MAX,
            search_states: 0,
            skips_exhaustive: false,
            fail_fast: FailFast::Own,
            time: None,
            is_cancelled,
            progress: &|_| {},
        }
    }

    /// Sweeps the jobs.
    ///
    /// # Errors
    /// Returns the first error of `run`.
    pub fn run<R: AsRef<Tally> + Send, E: Send>(
        &self,
        jobs: &[Job<'_>],
        run: RunTrial<'_, R, E>,
        report: &mut Report<'_, R>,
    ) -> Result<Ending, E> {
        let mut turns = Turns::new(self, jobs);
        // The runs that plan the search report nothing, and may take all the time.
        let plans =
            self.search_states > 0 && jobs.iter().any(|job| job.experiment.faults.searched().is_some());
        if plans && self.turns.start == 0 {
            let seeds = self.threads.div_ceil(jobs.len()) as u64;
            turns.take([seeds.clamp(1, FIRST_SEEDS)].into_iter(), run, report)?;
        }

        let mut searches: Vec<Option<Rounds<'_>>> = jobs.iter().map(|job| self.rounds(job, &turns)).collect();
        for (index, rounds) in searches.iter().enumerate() {
            if let Some(remark) = rounds.as_ref().and_then(Rounds::left_out) {
                report(index, Event::LeftOut(remark));
            }
        }

        loop {
            for (index, search) in searches.iter_mut().enumerate() {
                let Some(rounds) = search else { continue };
                let (found, remarks) = self.search(rounds, &turns, index);
                remarks.into_iter().for_each(|remark| report(index, Event::Remark(remark)));
                report(index, Event::Walked(rounds.take_coverage()));
                if let Some(found) = found {
                    let others = rounds.beside(&found, &|| self.searches_on(&turns));
                    turns.add_finding(index);
                    [found].into_iter().chain(others).for_each(|found| report(index, Event::Found(found)));
                    *search = None;
                }
            }
            if let Some(ending) = turns.ending() {
                return Ok(ending);
            }

            let rounds = searches.iter().zip(jobs);
            let ends =
                rounds.filter_map(|(rounds, job)| Some(rounds.as_ref()?.seeds()?.end - job.seeds.start));
            turns.take(ends, run, report)?;
        }
    }

    /// Runs all seeds of the jobs on all cores, also after a failure and without any search. `add` gets the runs in order.
    ///
    /// # Errors
    /// Returns the first error of `run`.
    pub fn run_all<R: AsRef<Tally> + Send, E: Send>(
        jobs: &[Job<'_>],
        run: RunTrial<'_, R, E>,
        add: &mut (dyn FnMut(usize, R) + Send),
    ) -> Result<(), E> {
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let driver = Driver { fail_fast: FailFast::None, ..Driver::new(threads, &|| false) };
        let mut report = |index, event| {
            if let Event::Ran { run, .. } = event {
                add(index, run);
            }
        };
        driver.run(jobs, run, &mut report).map(drop)
    }

    fn rounds<'e>(&self, job: &Job<'e>, turns: &Turns<'_>) -> Option<Rounds<'e>> {
        let goes_on = || self.searches_on(turns);
        if self.search_states == 0 || !goes_on() || turns.ending() == Some(Ending::FailedFast) {
            return None;
        }

        let mut rounds =
            Rounds::new(job.experiment, self.search_states, job.seeds.clone(), self.threads, &goes_on);
        if self.time.is_some() {
            rounds.begin_small();
        }
        if self.skips_exhaustive {
            rounds.skip_exhaustive();
        }
        goes_on().then_some(rounds)
    }

    fn searches_on(&self, turns: &Turns<'_>) -> bool {
        (self.progress)(Phase::Search);
        !(self.is_cancelled)() && !turns.is_late()
    }

    /// Searches for all rounds of a job whose seeds are finished, up to the first finding.
    fn search(
        &self,
        rounds: &mut Rounds<'_>,
        turns: &Turns<'_>,
        index: usize,
    ) -> (Option<Found>, Vec<Remark>) {
        let goes_on = || self.searches_on(turns);
        let is_due =
            |seeds: &Range<u64>| seeds.end <= turns.next_seed(index) && !turns.has_ended(index) && goes_on();

        let remarks = RefCell::new(Vec::new());
        let mut found = None;
        while found.is_none()
            && let Some(seeds) = rounds.seeds().filter(is_due)
        {
            if turns.fails_below(index, seeds.end) {
                rounds.curtail();
            }
            found = rounds.search(&goes_on, &|remark| remarks.borrow_mut().push(remark));
        }
        (found, remarks.into_inner())
    }
}
