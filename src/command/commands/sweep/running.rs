//! Runs the seeds of a sweep and its other search strategies in turn, and reports the progress.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "saving and reporting are in real time"
)]

use super::Options;
use super::part::Progress;
use super::results::ReportOptions;
use super::saved::Saved;
use super::tally::{Row, Tally};
use crate::system::interrupt;
use crate::system::terminal::{progress_bar, report, runs_bar, say_aside};
use anyhow::Result;
use netsplit::check::experiment::Trial;
use netsplit::check::opening::Rounds;
use netsplit::check::search::Remark;
use netsplit_scenario::runner::{Finished, Observe, Runner};
use netsplit_scenario::seeds::SeedLoop;
use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::ops::Range;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// How often a sweep saves its runs.
const SAVE_EVERY: Duration = Duration::from_secs(10);
/// How often a sweep prints its progress if stderr is no terminal.
const LOG_EVERY: Duration = Duration::from_secs(30);
/// A shorter sweep does not announce its first failure, since its summary follows.
const SHORT: Duration = Duration::from_secs(2);
/// With `--fail-fast`, the most seeds between two looks for a failure.
const MAX_BATCH: u64 = 1_024;
/// `netsplit merge` runs on one machine, and searches for at most as long as so many seeds take.
const MERGED_SEEDS: u64 = 10_000;

/// Why a sweep has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    /// It is finished or interrupted.
    Usual,
    Time,
    Failure,
}

/// The count of runs stands still during a search, which for programs can take minutes.
const SEARCHING: &str = "; searching beyond the seeds";

/// The progress log of a running sweep, on stderr.
struct Log {
    began: Instant,
    /// When the next line of progress is due.
    due: Duration,
    runs: u64,
    failing: u64,
    /// The first failure, until it is announced.
    first: Option<String>,
}

impl Log {
    fn fail(&mut self, row: &[(String, String)], what: &str) {
        let values: String = row.iter().map(|(key, value)| format!(", with {key}={value}")).collect();
        if self.failing == 0 {
            self.first = Some(format!("netsplit: first failure: {what}{values}"));
        }
        self.failing += 1;
    }

    /// Prints the lines that are due. `doing` ends a line of progress.
    fn tick(&mut self, doing: &str) {
        let (elapsed, runs, failing) = (self.began.elapsed(), self.runs, self.failing);
        if let Some(first) = self.first.take_if(|_| elapsed > SHORT) {
            say_aside(&first);
        }
        if elapsed > self.due && !std::io::stderr().is_terminal() {
            self.due = elapsed + LOG_EVERY;
            say_aside(&format!("netsplit: {runs} runs in {}s, {failing} failing{doing}", elapsed.as_secs()));
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs the rest of a part, and saves it from time to time. Rows take turns, so after an interrupt their numbers of seeds
/// differ by at most one. A whole sweep searches after the seeds of each round.
pub(super) fn run(
    progress: &mut Progress,
    rows: &mut [Row],
    options: &Options,
    mut saved: Option<&mut Saved>,
) -> Result<Ending> {
    let (seeds, threads, began) = (&options.plan.seeds, options.report.jobs.threads(), Instant::now());
    let log = Mutex::new(Log { began, due: LOG_EVERY, runs: progress.finished, failing: 0, first: None });
    let time = options.time;
    let is_late = || time.is_some_and(|limit| began.elapsed() > limit);
    let bar = match time {
        Some(_) => progress_bar(None, "{spinner} {pos} runs, {elapsed}{msg}"),
        None => runs_bar(progress.left().end - progress.left().start),
    };
    let runners: Vec<Rc<Runner>> = rows.iter().map(|row| row.runner.clone()).collect();
    let states = if options.part.is_some() { 0 } else { options.report.search_states };
    let mut rounds: Vec<Rounds<'_>> = runners
        .iter()
        .map(|runner| {
            Rounds::new(&runner.experiment, states, seeds.clone(), threads, &|| !interrupt::happened())
        })
        .collect();
    let (count, mut last_save) = (rows.len() as u64, began);
    let ending = loop {
        let goes_on = || {
            bar.set_message(SEARCHING.to_string());
            lock(&log).tick(SEARCHING);
            !interrupt::happened() && !is_late()
        };
        for (row, rounds) in rows.iter_mut().zip(&mut rounds).filter(|(row, _)| row.found.is_none()) {
            search(row, rounds, seeds.start + row.tally.seeds, &goes_on);
            if let Some(found) = &row.found {
                lock(&log).fail(&row.values, &format!("`{}`, found {}", found.violated.name, found.way));
            }
        }
        bar.set_message(String::new());
        let (left, done) = (progress.left(), progress.left().start / count);
        if left.is_empty() || interrupt::happened() {
            break Ending::Usual;
        }
        // Where a sweep fails fast does not depend on the number of threads.
        let batch = |done: u64| (done + 1).next_power_of_two().min((done / MAX_BATCH + 1) * MAX_BATCH);
        let searching = rows.iter().zip(&rounds).filter(|(row, _)| row.found.is_none());
        let ends = searching.filter_map(|(_, rounds)| Some(rounds.seeds()?.end - seeds.start));
        let end = ends.chain(options.fail_fast.then(|| batch(done))).filter(|end| *end > done).min();
        let has_failed =
            rows.iter().any(|row| row.found.is_some() || row.tally.failing > 0 && batch(done - 1) == done);
        if left.start.is_multiple_of(count) && done > 0 && (is_late() || options.fail_fast && has_failed) {
            break if is_late() { Ending::Time } else { Ending::Failure };
        }
        // At the time limit, all rows get the same seeds, and at least one.
        let is_last = is_late();
        let end = if is_last { Some(done + 1) } else { end };
        let turns = left.start..end.map_or(left.end, |end| (end * count).min(left.end));
        let is_due = || is_late() || last_save.elapsed() >= SAVE_EVERY;
        let goes_on = || {
            lock(&log).tick("");
            !interrupt::happened() && (is_last || !is_due())
        };
        progress.finished += run_seeds(rows, seeds, turns, threads, &goes_on, &log, &|| bar.inc(1))?;
        if last_save.elapsed() >= SAVE_EVERY || progress.is_finished() || interrupt::happened() {
            let is_needed = |saved: &&mut &mut Saved| saved.path().is_some() || !progress.is_finished();
            report(saved.as_mut().filter(is_needed).map(|saved| saved.save(progress, rows)).transpose());
            last_save = Instant::now();
        }
    };
    bar.finish_and_clear();
    if ending == Ending::Failure {
        report(saved.map(|saved| saved.save(progress, rows)).transpose());
    }
    Ok(ending)
}

/// Takes these turns, and returns how many were added to the rows: the first ones. An interrupt ends and discards the runs in
/// progress.
fn run_seeds(
    rows: &mut [Row],
    seeds: &Range<u64>,
    turns: Range<u64>,
    threads: usize,
    goes_on: &(dyn Fn() -> bool + Sync),
    log: &Mutex<Log>,
    tick: &(dyn Fn() + Sync),
) -> Result<u64> {
    let (first, count) = (turns.start, rows.len() as u64);
    let values: Vec<_> = rows.iter().map(|row| row.values.clone()).collect();
    let types: Vec<_> = rows.iter().map(|row| row.runner.scenario.shown_types().to_vec()).collect();
    let (runners, tallies): (_, Vec<&mut Tally>) =
        rows.iter_mut().map(|row| ((&*row.runner, seeds.clone()), &mut row.tally)).unzip();
    // Runs that have finished before an earlier one wait in the map.
    let added = Mutex::new((first, BTreeMap::new(), tallies));
    let add = |row: usize, seed: u64, finished: Finished| {
        if interrupt::happened() {
            return;
        }
        lock(log).runs += 1;
        if let Some(violated) = finished.violated() {
            lock(log).fail(&values[row], &format!("`{}`, under seed {seed}", violated.name));
        }
        let (next, waiting, tallies) = &mut *lock(&added);
        waiting.insert((seed - seeds.start) * count + row as u64, (row, seed, finished));
        while let Some((row, seed, finished)) = waiting.remove(&*next) {
            tallies[row].add(seed, &finished, &types[row]);
            *next += 1;
        }
    };
    let trial = Trial { interrupted: Some(&interrupt::happened), ..Trial::of(0) };
    let all = SeedLoop::new(runners, threads, goes_on);
    let observe = Observe { drain: true, ..Observe::METRICS };
    SeedLoop { turns, trial, observe, fail_fast: false, each: Some(&add), tick, ..all }.run()?;
    Ok(lock(&added).0 - first)
}

/// Searches for all rounds whose seeds are below `end`, up to the first finding.
fn search(row: &mut Row, rounds: &mut Rounds<'_>, end: u64, goes_on: &(dyn Fn() -> bool + Sync)) {
    let is_timed_only = AtomicBool::new(false);
    let say = |remark: Remark| match remark {
        // Every program reads its clock, and nobody expects an exhaustive search of one.
        _ if row.runner.model.runs_programs() => {}
        Remark::ReadsClock => is_timed_only.store(true, Ordering::SeqCst),
        _ => say_aside(&format!("netsplit: {remark}")),
    };
    while let Some(seeds) =
        rounds.seeds().filter(|seeds| row.found.is_none() && seeds.end <= end && goes_on())
    {
        if row.tally.checks.iter().filter_map(|check| check.lowest_failing).any(|seed| seed < seeds.end) {
            rounds.curtail();
        }
        row.found = rounds.search(goes_on, &say);
    }
    row.is_timed_only |= is_timed_only.into_inner();
}

/// Searches beside the seeds that the parts of a sweep have run.
pub(crate) fn search_merged(rows: &mut [Row], seeds: &Range<u64>, options: &ReportOptions) {
    let end = seeds.end.min(seeds.start.saturating_add(MERGED_SEEDS));
    if end < seeds.end && options.search_states > 0 {
        say_aside(&format!(
            "netsplit: the other search strategies run for as long as {MERGED_SEEDS} of the seeds take"
        ));
    }
    let bar = progress_bar(None, "{spinner} searching beyond the seeds, {elapsed}");
    let goes_on = || {
        bar.tick();
        !interrupt::happened()
    };
    for row in rows {
        let (runner, threads) = (row.runner.clone(), options.jobs.threads());
        let mut rounds =
            Rounds::new(&runner.experiment, options.search_states, seeds.start..end, threads, &goes_on);
        search(row, &mut rounds, end, &goes_on);
    }
    bar.finish_and_clear();
}
