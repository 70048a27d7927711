//! Looks for the known bugs as a user would: with whole sweeps, all faults and the usual network, instead of their own scenarios.

use super::times::{SEEDS_APART, STATES, measured};
use crate::Exit;
use crate::system::interrupt;
use crate::system::terminal::say;
use anyhow::Result;
use netsplit::check::Way;
use netsplit::check::opening::Rounds;
use netsplit::check::seeds::in_parallel;
use netsplit::time::format_span;
use netsplit_scenario::models::{KnownBug, Models};
use netsplit_scenario::runner::Runner;
use netsplit_scenario::seeds::SeedLoop;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

const NETWORK: &str = r#"network={ delay = { uniform = ["1ms", "10ms"] }, loss_probability = 0.01 }"#;
/// The number of seeds of the sweep of a correct model.
const CORRECT_SEEDS: u64 = 100;

const HEAD: &str = "\
| bug | CPU seconds | found | the correct model |
|---|--:|---|---|";

/// Returns the runner of a bug with the usual network, and all faults for two thirds of its run.
fn runner(models: &Models, bug: &KnownBug, is_correct: bool) -> Result<Runner> {
    let own = bug.parse(&[])?;
    let until = format_span(Duration::from_millis(own.content.duration.as_millis() as u64 * 2 / 3));
    let mut settings =
        vec![NETWORK.to_string(), format!(r#"nemesis={{ kinds = ["all"], until = "{until}" }}"#)];
    settings.extend(is_correct.then(|| bug.correct.to_string()));
    let mut scenario = bug.parse(&settings)?;
    scenario.content.faults.clear();
    Runner::new(models, scenario)
}

/// Runs a sweep on this thread, and returns how it has found a violation.
fn sweep(runner: &Runner, first: u64, count: u64, goes_on: &(dyn Fn() -> bool + Sync)) -> Option<Way> {
    let mut rounds = Rounds::new(&runner.experiment, STATES, first..first + count, 1);
    while let Some(seeds) = rounds.seeds().filter(|_| goes_on()) {
        if !SeedLoop::new(vec![(runner, seeds)], 1, goes_on).run().is_ok_and(|swept| swept.failing == [None])
        {
            return Some(Way::Seed);
        }
        if let Some(found) = rounds.search(goes_on, &|_| {}) {
            return Some(found.way);
        }
    }
    None
}

/// Returns the row of a bug, with the sweep of median time.
fn row(models: &Models, bug: &KnownBug, starts: u64, threads: usize) -> Result<String> {
    let (broken, correct) = (runner(models, bug, false)?, runner(models, bug, true)?);
    let sweeps = Mutex::new(Vec::new());
    let lock = || sweeps.lock().expect("a panic ends the command");
    let is_open = |_| lock().iter().filter(|(time, _)| *time == Duration::MAX).count() as u64 * 2 < starts;
    in_parallel(starts, threads, &is_open, &|start| {
        let way = OnceLock::new();
        let time = measured(|is_over| {
            way.get_or_init(|| sweep(&broken, start * SEEDS_APART, SEEDS_APART, &|| !is_over())).is_some()
        });
        lock().push((time.unwrap_or(Duration::MAX), way.into_inner().flatten()));
    });
    let mut sweeps = lock().clone();
    sweeps.sort_by_key(|(time, _)| *time);
    let found = match sweeps.get(starts as usize / 2) {
        Some((time, Some(way))) => format!("{:.2} | {way}", time.as_secs_f64()),
        _ => " | not found".to_string(),
    };
    // If it fails as well, a finding may be due to faults that the protocol does not claim to tolerate.
    let verdict = sweep(&correct, 0, CORRECT_SEEDS, &|| !interrupt::happened());
    Ok(format!("| {} | {found} | {} |", bug.name, if verdict.is_some() { "fails, too" } else { "holds" }))
}

/// Prints a table with a row for each bug.
pub(super) fn print(models: &Models, bugs: &[KnownBug], starts: u64, threads: usize) -> Result<Exit> {
    say(HEAD);
    for bug in bugs {
        let row = row(models, bug, starts, threads)?;
        if interrupt::happened() {
            return Ok(Exit::Interrupted);
        }
        say(&row);
    }
    Ok(Exit::Success)
}
