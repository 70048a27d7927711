//! Measures the CPU time that each search strategy needs to find the known bugs.

use crate::Exit;
use crate::system::interrupt;
use crate::system::terminal::say;
use anyhow::Result;
use netsplit::internal::driver::Driver;
use netsplit::internal::seeds::in_parallel;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::{KnownBug, Models};
use std::fmt::Write;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The number of independent starts. The median counts.
const STARTS: u64 = 10;
/// The distance between the first seeds of two starts.
pub(super) const SEEDS_APART: u64 = 1_000_000_000;
/// A search gives up after this time.
const MOST: Duration = Duration::from_secs(10);
/// The number of states of the exhaustive search before a sweep.
pub(super) const STATES: usize = 10_000;

const HEAD: &str = "\
| bug | exhaustive search | random walks | delay perturbation | seeds |
|---|--:|--:|--:|--:|";

/// Returns a row of the table: the CPU seconds of each way, or nothing if it does not find the bug.
fn row(models: &Models, bug: &KnownBug, threads: usize) -> Result<String> {
    let runner = Runner::new(models, bug.parse(&[])?)?;
    let searched = measured(|_| runner.experiment.opening(STATES, 1).is_some());
    let walked = median(threads, &|start| {
        measured(|is_over| runner.experiment.walk(start..u64::MAX, 1, &|| !is_over()).is_some())
    });
    let spread = runner.experiment.spread(0).and_then(|spread| {
        median(threads, &|start| {
            let finds = |seed: u64| spread.search(seed..seed + 1, 1, &|| true).is_some();
            measured(|is_over| (start..).take_while(|_| !is_over()).any(finds))
        })
    });
    let run = median(threads, &|start| {
        measured(|is_over| {
            Driver::new(1, is_over).find_in(&runner.experiment, start..u64::MAX).found.is_some()
        })
    });
    let mut row = format!("| {}", bug.name);
    for time in [searched, walked, spread, run] {
        let _ = match time {
            Some(time) => write!(row, " | {:.3}", time.as_secs_f64()),
            None => write!(row, " | "),
        };
    }
    Ok(row + " |")
}

/// Returns the median of the times of all starts. A search without success counts as the longest.
fn median(threads: usize, time: &(dyn Fn(u64) -> Option<Duration> + Sync)) -> Option<Duration> {
    let times = Mutex::new(Vec::new());
    in_parallel(STARTS, threads, &|_| !interrupt::happened(), &|start| {
        let time = time(start * SEEDS_APART).unwrap_or(Duration::MAX);
        times.lock().expect("a panic ends the command").push(time);
    });
    let mut times = times.into_inner().expect("a panic ends the command");
    times.sort_unstable();
    times.get(times.len() / 2).copied().filter(|time| *time < Duration::MAX)
}

/// Returns the CPU time until a search succeeds. It is told when to give up.
pub(super) fn measured(search: impl FnOnce(&(dyn Fn() -> bool + Sync)) -> bool) -> Option<Duration> {
    let begin = Stopwatch::start();
    // Reading the CPU time takes as long as a short run.
    let is_over = || begin.begin.elapsed() > MOST && begin.elapsed() > MOST;
    let is_found = search(&|| is_over() || interrupt::happened());
    is_found.then(|| begin.elapsed())
}

/// Measures the CPU time of this thread, or the time that passes if the system does not tell.
struct Stopwatch {
    begin: Instant,
    used: Option<Duration>,
}

impl Stopwatch {
    fn start() -> Self {
        Stopwatch { begin: Instant::now(), used: used() }
    }

    fn elapsed(&self) -> Duration {
        let used = || used()?.checked_sub(self.used?);
        used().unwrap_or_else(|| self.begin.elapsed())
    }
}

/// Returns the CPU time that this thread has used, on Linux.
fn used() -> Option<Duration> {
    let status = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    Some(Duration::from_nanos(status.split_whitespace().next()?.parse().ok()?))
}

/// Prints a table with the times for each bug.
pub(super) fn print(models: &Models, bugs: &[KnownBug], threads: usize) -> Result<Exit> {
    say(HEAD);
    for bug in bugs {
        let row = row(models, bug, threads)?;
        if interrupt::happened() {
            return Ok(Exit::Interrupted);
        }
        say(&row);
    }
    Ok(Exit::Success)
}
