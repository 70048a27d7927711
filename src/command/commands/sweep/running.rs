//! Gives the rows of a sweep to the driver, shows its progress, and saves its runs from time to time.

use super::state::{Shared, SweepResults};
use crate::system::interrupt;
use crate::system::progress::ProgressLog;
use crate::system::terminal::{progress_bar, report, runs_bar, say_aside};
use anyhow::Result;
use netsplit::check::driver::{Driver, Ending, Event, Job, Phase};
use netsplit::check::experiment::Trial;
use netsplit_scenario::runner::{Finished, Observe};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The seconds between two checkpoints.
const SAVE_EVERY: u64 = 10;
/// A sweep of fewer seconds does not announce its first failure, since its summary follows.
const SHORT: u64 = 2;
/// The count of runs stands still during a search, which for programs can take minutes.
const SEARCHING: &str = "; searching beyond the seeds";

/// Sweeps these seeds of all rows.
pub(crate) fn run(shared: &Shared, driver: &Driver<'_>, seeds: &Range<u64>) -> Result<()> {
    let runners = shared.runners();
    let lowest: Vec<_> = shared.lock().rows.iter().map(|row| row.tally.lowest_failing()).collect();
    let jobs = runners.iter().zip(lowest).map(|(runner, lowest_failing)| Job {
        lowest_failing,
        ..Job::new(&runner.experiment, seeds.clone())
    });
    let jobs: Vec<Job<'_>> = jobs.collect();

    let bar = match driver.time {
        None if !driver.turns.is_empty() => runs_bar(driver.turns.end - driver.turns.start),
        _ => progress_bar(None, "{spinner} {pos} runs, {elapsed}{msg}"),
    };
    let is_searching = AtomicBool::new(false);
    let progress = &|phase| is_searching.store(phase == Phase::Search, Relaxed);
    let mut watcher = Watcher::new(shared.lock().runs());
    let tick = || {
        let mut results = shared.lock();
        results.is_searching = is_searching.load(Relaxed);
        let doing = if results.is_searching { SEARCHING } else { "" };
        bar.set_message(doing.to_string());
        watcher.tick(&mut results, doing);
    };

    let observe = Observe { drain: true, ..Observe::METRICS };
    let run = |row: usize, trial: &Trial<'_>| runners[row].run(trial, &observe);
    let mut add = |row: usize, event: Event<Finished>| {
        bar.inc(matches!(event, Event::Ran { .. }).into());
        shared.lock().rows[row].add(event);
    };
    let ending =
        interrupt::ticking(tick, || Driver { progress, ..driver.clone() }.run(&jobs, &run, &mut add));
    bar.finish_and_clear();

    end(&mut shared.lock(), ending?, watcher.is_stuck());
    Ok(())
}

/// Records the end of the driver. A time limit decides how many seeds the sweep has.
fn end(results: &mut SweepResults, ending: Ending, is_stuck: bool) {
    results.ending = Some(ending);
    if ending == Ending::Cancelled && !interrupt::happened() && !is_stuck {
        results.ending = Some(Ending::TimeIsUp);
    }
    if results.ending == Some(Ending::TimeIsUp) {
        let seeds = results.rows.iter().map(|row| row.tally.seeds).min().unwrap_or(0);
        results.plan.seeds.end = results.plan.seeds.start + seeds.max(1);
    }

    // Shrinking can take long, and may be killed.
    if results.checkpoint.as_ref().is_some_and(|(saved, _)| saved.path().is_some()) {
        report(results.save());
    }
}

/// Looks at a running sweep from another thread, so that a slow run delays nothing.
struct Watcher {
    log: ProgressLog,
    has_announced: bool,
    /// The second of the last checkpoint, and its number of runs.
    saved_at: u64,
    saved_runs: u64,
    /// The runs at the last tick, the ticks since one has finished, and the max of those before.
    runs: u64,
    wait: u64,
    longest_wait: u64,
}

impl Watcher {
    fn new(runs: u64) -> Watcher {
        Watcher {
            log: ProgressLog::start(),
            has_announced: false,
            saved_at: 0,
            saved_runs: runs,
            runs,
            wait: 0,
            longest_wait: 0,
        }
    }

    /// Returns whether the next seed takes much longer than any before. A time limit also cuts off ordinary seeds, if they are slow.
    fn is_stuck(&self) -> bool {
        self.wait > 3 * (self.longest_wait + 1)
    }

    /// `doing` ends a line of progress.
    fn tick(&mut self, results: &mut SweepResults, doing: &str) {
        let runs = results.runs();
        if runs > self.runs || results.is_searching {
            self.longest_wait = self.longest_wait.max(self.wait);
            (self.runs, self.wait) = (runs, 0);
        } else {
            self.wait += 1;
        }
        self.log.tick(|seconds| format!("{runs} runs in {seconds}s, {} failing{doing}", results.failing()));

        let first = results.rows.iter().find_map(|row| Some((row, &row.failures.first()?.found.finding)));
        if let Some((row, finding)) = first.filter(|_| !self.has_announced && self.log.seconds() >= SHORT) {
            let replay = finding.seed().map(|seed| format!(": {}", results.plan.run_line(seed, &row.values)));
            let (check, origin) = (finding.check(), finding.origin());
            say_aside(&format!(
                "netsplit: first failure: `{check}`, found {origin}{}",
                replay.unwrap_or_default()
            ));
            self.has_announced = true;
        }

        if self.log.seconds() >= self.saved_at + SAVE_EVERY && runs > self.saved_runs {
            report(results.save());
            (self.saved_at, self.saved_runs) = (self.log.seconds(), runs);
        }
    }
}
