//! Gives the rows of a sweep to the driver, shows its progress, and saves its runs from time to time.

use super::checkpoint::Checkpoint;
use super::row::{Row, known_runs};
use super::row_run::RowRun;
use super::settling;
use super::state::{Shared, SweepResults};
use crate::system::interrupt;
use crate::system::terminal::{program, progress_bar, report, runs_bar, say_aside, warn};
use anyhow::Result;
use netsplit::internal::driver::{Driver, Ending, Event, Job, Phase};
use netsplit::internal::experiment::{Reporting, Trial};
use netsplit::internal::report::ProgressLog;
use netsplit_scenario::internal::runner::Observe;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The least seconds between two checkpoints.
const SAVE_EVERY: u64 = 10;
/// A larger checkpoint delays the next one, so that their fraction of the time is bounded.
const SAVED_BYTES_PER_SECOND: u64 = 250_000;
/// A sweep of fewer seconds does not announce its first failure, since its summary follows.
const SHORT: u64 = 2;
/// The count of runs stands still during a search, which for programs can take minutes.
const SEARCHING: &str = "; searching beyond the seeds";

/// Sweeps these seeds of all rows.
pub(crate) fn run(shared: &Shared, driver: &Driver<'_>, seeds: &Range<u64>) -> Result<()> {
    shared
        .lock()
        .search_flags
        .insert(0, format!("--seeds {seeds:?} --search-states {}", driver.search_states));

    let is_known = driver.time.is_none() && !driver.turns.is_empty();
    let runs = is_known.then(|| driver.turns.end - driver.turns.start);
    watch(shared, driver, runs, &|driver, count| run_round(shared, driver, &|_| seeds.clone(), count))
}

/// Runs the rounds that the rows plan, until all have settled.
pub(super) fn settle(shared: &Shared, driver: &Driver<'_>) -> Result<()> {
    let plan = shared.lock().plan.clone();
    let left = |row: &Row| plan.seeds.start + row.tally.seeds..plan.seeds.start + row.planned_seeds(&plan);

    let rounds = |driver: &Driver<'_>, count: &Count<'_>| loop {
        let ending = run_round(shared, &Driver { turns: 0..u64::MAX, ..driver.clone() }, &left, count)?;
        if ending != Ending::Finished || !settling::advance(&mut shared.lock())? {
            return Ok(ending);
        }
        #[cfg(target_family = "wasm")]
        super::preview::show(&mut shared.lock());
    };
    let all = known_runs(&plan, &shared.lock().rows);
    let saved = shared.lock().runs();
    watch(shared, driver, all.map(|all| all.saturating_sub(saved)), &rounds)
}

/// Counts a finished run.
type Count<'c> = dyn Fn() + Sync + 'c;

/// Shows the progress of `work`, and records its end. `runs` is their number, if that is known.
fn watch(
    shared: &Shared,
    driver: &Driver<'_>,
    runs: Option<u64>,
    work: &dyn Fn(&Driver<'_>, &Count<'_>) -> Result<Ending>,
) -> Result<()> {
    let bar = runs.map_or_else(|| progress_bar(None, "{spinner} {pos} runs, {elapsed}{msg}"), runs_bar);
    let is_searching = AtomicBool::new(false);
    let progress = &|phase| is_searching.store(phase == Phase::Search, Relaxed);
    let saved_runs = shared.lock().runs();
    let log = ProgressLog::of_command();
    let mut watcher = Watcher { log, has_announced: false, save_at: SAVE_EVERY, saved_runs };
    let tick = || {
        let mut results = shared.lock();
        results.is_searching = is_searching.load(Relaxed);
        let doing = doing(&results);
        watcher.tick(&mut results, &doing);
        bar.set_message(doing);
    };

    let ending = interrupt::ticking(tick, || work(&Driver { progress, ..driver.clone() }, &|| bar.inc(1)));
    bar.finish_and_clear();

    end(&mut shared.lock(), ending?);
    Ok(())
}

/// Runs the seeds that each row is given.
fn run_round(
    shared: &Shared,
    driver: &Driver<'_>,
    seeds: &dyn Fn(&Row) -> Range<u64>,
    count: &Count<'_>,
) -> Result<Ending> {
    let runners = shared.runners();
    let job = |row: &Row| Job {
        lowest_failing: row.tally.lowest_failing(),
        ..Job::new(&row.runner.experiment, seeds(row))
    };
    let jobs = Vec::from_iter(shared.lock().rows.iter().map(job));

    let needs = Vec::from_iter(shared.lock().rows.iter().map(Row::needs));
    let run = |row: usize, trial: &Trial<'_>| {
        let reporting = Reporting {
            is_wanted: &|check| shared.lock().rows[row].lacks_seed_for(check),
            at_once: Some(&|violated| {
                shared.lock().rows[row].pending.entry(trial.seed).or_default().push(violated)
            }),
            ..Reporting::AT_END
        };
        let observe = Observe { fold: Some(needs[row].wanted), ..Observe::MEASURES };
        let finished = runners[row].run_with(trial, &observe, reporting, &|_| {});
        finished.map(|finished| RowRun::new(finished, trial.seed, &needs[row]))
    };
    let mut add = |row: usize, event: Event<RowRun>| {
        if matches!(event, Event::Ran { .. }) {
            count();
        }
        shared.lock().rows[row].add(event);
    };
    driver.run(&jobs, &run, &mut add)
}

/// Returns the end of a line of progress.
fn doing(results: &SweepResults) -> String {
    if results.is_searching {
        return SEARCHING.to_string();
    }

    let rows = results.rows.iter().filter(|row| row.is_settling()).count();
    let settling =
        if rows == 0 { String::new() } else { format!("; {rows} of {} rows need more", results.rows.len()) };

    // Once each row has a run, their count shows the pace.
    let row = results.rows.iter().find(|row| row.tally.seeds == 0);
    let reached = row.and_then(|row| row.runner.progress()).map(|reached| format!("; a run is {reached}"));
    reached.unwrap_or(settling)
}

/// Records the end of the driver. A time limit decides how many seeds the sweep has.
fn end(results: &mut SweepResults, ending: Ending) {
    results.ending = Some(ending);
    for row in &mut results.rows {
        // How far the seeds after the first failure got depends on the threads.
        if ending == Ending::FailedFast { row.pending.clear() } else { row.keep_pending() }
    }
    if ending == Ending::TimeIsUp {
        let seeds = results.rows.iter().map(|row| row.tally.seeds).min().unwrap_or(0);
        results.plan.seeds.end = results.plan.seeds.start + seeds;
    }

    let absent_types = BTreeSet::from_iter(results.rows.iter().flat_map(|row| &row.absent_types));
    absent_types.into_iter().for_each(|warning| warn(warning));

    // Shrinking can take long, and may be killed.
    let has_failures = results.rows.iter().any(|row| !row.failures.is_empty());
    if has_failures && results.checkpoint.as_ref().is_some_and(|it| it.path().is_some()) {
        report(results.save());
    }
}

/// Looks at a running sweep from another thread, so that a slow run delays nothing.
struct Watcher {
    log: ProgressLog,
    has_announced: bool,
    /// The second from which the next checkpoint is due, and the number of runs in the last one.
    save_at: u64,
    saved_runs: u64,
}

impl Watcher {
    /// `doing` ends a line of progress.
    fn tick(&mut self, results: &mut SweepResults, doing: &str) {
        let runs = results.runs();
        self.log.tick(|seconds| format!("{runs} runs in {seconds}s{}{doing}", results.and_failing()));

        if !self.has_announced
            && self.log.seconds() >= SHORT
            && let Some(failure) = results.rows.iter().find_map(first_failure)
        {
            say_aside(&format!("netsplit: first failure: {failure}"));
            self.has_announced = true;
        }

        if self.log.seconds() >= self.save_at && runs != self.saved_runs {
            report(results.save());
            let bytes = results.checkpoint.as_ref().map_or(0, Checkpoint::bytes);
            self.save_at = self.log.seconds() + SAVE_EVERY.max(bytes / SAVED_BYTES_PER_SECOND);
            self.saved_runs = runs;
        }
    }
}

/// Describes a failure of a row in one line, even if its run has not ended.
fn first_failure(row: &Row) -> Option<String> {
    let of_seed = |check: &str, seed| {
        format!("`{check}`, found under seed {seed}: {}", row.input.run_line(&program(), seed))
    };
    let Some(finding) = row.failures.first().map(|failure| &failure.found.finding) else {
        let (seed, violations) = row.pending.first_key_value()?;
        return Some(of_seed(&violations.first()?.name, *seed));
    };

    Some(match finding.seed() {
        Some(seed) => of_seed(finding.check(), seed),
        None => format!("`{}`, found {}", finding.check(), finding.origin()),
    })
}
