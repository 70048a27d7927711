//! Looks for the known bugs as a user would: with whole sweeps, all faults and the usual network.

use crate::STATES;
use crate::timing::{Timed, median, timed};
use anyhow::Result;
use netsplit::internal::driver::Driver;
use netsplit::internal::experiment::Trial;
use netsplit::internal::search::Found;
use netsplit::simulation::time::format_span;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_scenario::{KnownBug, Models};
use std::ops::Range;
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

/// Prints a table with the sweep of median time for each bug.
pub fn print(models: &Models, bugs: &[KnownBug]) -> Result<()> {
    println!("| bug | CPU seconds | found | without |");
    println!("|---|--:|---|---|");

    for bug in bugs {
        println!("| {} | {} |", bug.name, cells(models, bug)?);
    }
    Ok(())
}

fn cells(models: &Models, bug: &KnownBug) -> Result<String> {
    let without = intolerable_kinds(models, bug)?;
    if without == KINDS {
        return Ok(" | the correct model fails on this network |".to_string());
    }

    let broken = runner(models, bug, &without, None)?;
    let correct = runner(models, bug, &without, Some(bug.correct))?;
    let success = median(|seeds| {
        let success = timed(|clock| sweep(&broken, seeds, &|| clock.is_up()))?;

        // A run that the correct model fails, too, does not show the bug.
        let run = correct.run(&Trial::case(&success.found.case), &Observe::METRICS).ok()?;
        if !run.all_hold() {
            return None;
        }
        Some(success)
    });

    let without = without.join(", ");
    Ok(match success {
        Some(Timed { time, found }) => format!("{:.2} | {} | {without}", time.as_secs_f64(), found.way),
        None => format!(" | not found | {without}"),
    })
}

/// Returns the kinds of faults that the correct model does not tolerate.
///
/// If these are all, the network alone violates its check.
fn intolerable_kinds(models: &Models, bug: &KnownBug) -> Result<Vec<&'static str>> {
    if correct_model_holds(models, bug, &[])? {
        return Ok(Vec::new());
    }

    let mut without = KINDS.to_vec();
    for kind in KINDS {
        // Leaving out partitions leaves out losses, too.
        if kind == "losses" && without.contains(&"partitions") {
            continue;
        }

        let fewer = Vec::from_iter(without.iter().copied().filter(|other| *other != kind));
        if correct_model_holds(models, bug, &fewer)? {
            without = fewer;
        }
    }
    Ok(without)
}

fn correct_model_holds(models: &Models, bug: &KnownBug, without: &[&str]) -> Result<bool> {
    let runner = runner(models, bug, without, Some(bug.correct))?;
    Ok(sweep(&runner, 0..CORRECT_SEEDS, &|| false).is_none())
}

/// Returns the runner of a bug on the usual network, with all faults but `without` for two thirds of its run.
///
/// `fix` is the setting that removes the bug.
fn runner(models: &Models, bug: &KnownBug, without: &[&str], fix: Option<&str>) -> Result<Runner> {
    let duration = bug.parse(&[])?.content.duration;
    let until = format_span(Duration::from_millis(duration.as_millis() as u64 * 2 / 3));
    let nemesis = format!(r#"nemesis={{ kinds = ["all"], without = {without:?}, until = "{until}" }}"#);

    let mut settings = vec![NETWORK.to_string(), nemesis];
    settings.extend(fix.map(String::from));

    let mut scenario = bug.parse(&settings)?;
    scenario.content.faults.clear();
    Runner::new(models, scenario)
}

/// Runs a sweep on this thread, and returns its violation.
fn sweep(runner: &Runner, seeds: Range<u64>, is_cancelled: &(dyn Fn() -> bool + Sync)) -> Option<Found> {
    let driver = Driver { search_states: STATES, ..Driver::new(1, is_cancelled) };
    driver.find_in(&runner.experiment, seeds).found
}
