//! Looks for the known bugs as a user would: with whole sweeps, all faults and the usual network, instead of their own scenarios.

use super::times::{SEEDS_APART, STATES, measured};
use crate::Exit;
use crate::system::interrupt;
use crate::system::terminal::say;
use anyhow::Result;
use netsplit::check::Way;
use netsplit::check::shrink::Case;
use netsplit::internal::driver::Driver;
use netsplit::internal::experiment::Trial;
use netsplit::internal::seeds::in_parallel;
use netsplit::simulation::time::format_span;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_scenario::{KnownBug, Models};
use std::ops::Range;
use std::sync::Mutex;
use std::time::Duration;

const NETWORK: &str = r#"network={ delay = { uniform = ["1ms", "10ms"] }, loss_probability = 0.01 }"#;
/// The number of seeds of the sweep of a correct model.
const CORRECT_SEEDS: u64 = 200;
/// The parts of the nemesis "all".
const KINDS: [&str; 10] = [
    "partitions",
    "crashes",
    "kills",
    "slow_links",
    "losses",
    "duplicates",
    "pauses",
    "slow_disks",
    "clock_drifts",
    "clock_jumps",
];

const HEAD: &str = "\
| bug | CPU seconds | found | without |
|---|--:|---|---|";

/// Returns the runner of a bug with the usual network, and all faults but `without` for two thirds of its run.
fn runner(models: &Models, bug: &KnownBug, without: &[&str], is_correct: bool) -> Result<Runner> {
    let own = bug.parse(&[])?;
    let until = format_span(Duration::from_millis(own.content.duration.as_millis() as u64 * 2 / 3));
    let nemesis = format!(r#"nemesis={{ kinds = ["all"], without = {without:?}, until = "{until}" }}"#);
    let mut settings = vec![NETWORK.to_string(), nemesis];
    settings.extend(is_correct.then(|| bug.correct.to_string()));
    let mut scenario = bug.parse(&settings)?;
    scenario.content.faults.clear();
    Runner::new(models, scenario)
}

/// Runs a sweep on this thread. Returns a failing run, and how it was found.
fn sweep(runner: &Runner, seeds: Range<u64>, goes_on: &(dyn Fn() -> bool + Sync)) -> Option<(Case, Way)> {
    let is_cancelled = || !goes_on();
    let driver = Driver { search_states: STATES, ..Driver::new(1, &is_cancelled) };
    driver.find_in(&runner.experiment, seeds).found.map(|found| (found.case, found.way))
}

/// Returns the kinds of faults that the correct model does not tolerate. If these are all, the network alone violates its check.
fn intolerable(models: &Models, bug: &KnownBug) -> Result<Vec<&'static str>> {
    let holds = |without: &[&str]| -> Result<bool> {
        Ok(sweep(&runner(models, bug, without, true)?, 0..CORRECT_SEEDS, &interrupt::goes_on).is_none())
    };
    if holds(&[])? {
        return Ok(Vec::new());
    }
    let mut without = KINDS.to_vec();
    for kind in KINDS {
        // Leaving out partitions leaves out losses, too.
        if kind == "losses" && without.contains(&"partitions") {
            continue;
        }
        let fewer: Vec<&str> = without.iter().copied().filter(|other| *other != kind).collect();
        if holds(&fewer)? {
            without = fewer;
        }
    }
    Ok(without)
}

/// Returns the row of a bug, with the sweep of median time.
fn row(models: &Models, bug: &KnownBug, starts: u64, threads: usize) -> Result<String> {
    let without = intolerable(models, bug)?;
    if without == KINDS {
        return Ok(format!("| {} | | the correct model fails on this network | |", bug.name));
    }
    let (broken, correct) = (runner(models, bug, &without, false)?, runner(models, bug, &without, true)?);
    let sweeps = Mutex::new(Vec::new());
    let lock = || sweeps.lock().expect("a panic ends the command");
    let is_open = |_| lock().iter().filter(|(time, _)| *time == Duration::MAX).count() as u64 * 2 < starts;
    in_parallel(starts, threads, &is_open, &|start| {
        let (seeds, mut found) = (start * SEEDS_APART..(start + 1) * SEEDS_APART, None);
        let time = measured(|is_over| {
            found = sweep(&broken, seeds, &|| !is_over());
            found.is_some()
        });
        // A run that the correct model fails, too, does not show the bug.
        let holds =
            |case: &Case| correct.run(&Trial::case(case), &Observe::METRICS).is_ok_and(|run| run.all_hold());
        let way = found.filter(|(case, _)| holds(case)).map(|(_, way)| way);
        lock().push((time.filter(|_| way.is_some()).unwrap_or(Duration::MAX), way));
    });
    let mut sweeps = lock().clone();
    sweeps.sort_by_key(|(time, _)| *time);
    let found = match sweeps.get(starts as usize / 2) {
        Some((time, Some(way))) => format!("{:.2} | {way}", time.as_secs_f64()),
        _ => " | not found".to_string(),
    };
    Ok(format!("| {} | {found} | {} |", bug.name, without.join(", ")))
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
