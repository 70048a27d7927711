//! Measures each search strategy alone.

use crate::STATES;
use crate::timing::{Timed, median, timed};
use anyhow::Result;
use netsplit::internal::driver::Driver;
use netsplit::internal::experiment::Experiment;
use netsplit_scenario::internal::models::BugScenario;
use netsplit_scenario::internal::runner::Runner;
use netsplit_scenario::{KnownBug, Models};
use std::time::Duration;

/// Prints a table of CPU seconds. A cell is empty if its strategy does not find the bug.
pub fn print(models: &Models, bugs: &[KnownBug]) -> Result<()> {
    println!("| bug | exhaustive search | random walks | delay perturbation | seeds |");
    println!("|---|--:|--:|--:|--:|");

    for bug in bugs {
        let runner = Runner::new(models, bug.parse(&[])?)?;
        let strategies = [exhaustive_search, random_walks, delay_perturbation, seeds];
        let cells = strategies.map(|strategy| cell(strategy(&runner.experiment)));
        println!("| {} | {} |", bug.name, cells.join(" | "));
    }
    Ok(())
}

fn cell(time: Option<Duration>) -> String {
    time.map(|time| format!("{:.3}", time.as_secs_f64())).unwrap_or_default()
}

fn exhaustive_search(experiment: &Experiment<'_>) -> Option<Duration> {
    let Timed { time, .. } = timed(|_| experiment.opening(STATES, 1))?;
    Some(time)
}

fn random_walks(experiment: &Experiment<'_>) -> Option<Duration> {
    let Timed { time, .. } = median(|walks| timed(|clock| experiment.walk(walks, 1, &|| !clock.is_up())))?;
    Some(time)
}

fn delay_perturbation(experiment: &Experiment<'_>) -> Option<Duration> {
    let spread = experiment.spread(0)?;
    let Timed { time, .. } = median(|seeds| {
        timed(|clock| {
            let mut seeds = seeds.take_while(|_| !clock.is_up());
            seeds.find_map(|seed| spread.search(seed..seed + 1, 1, &|| true))
        })
    })?;
    Some(time)
}

fn seeds(experiment: &Experiment<'_>) -> Option<Duration> {
    let Timed { time, .. } =
        median(|seeds| timed(|clock| Driver::new(1, &|| clock.is_up()).find_in(experiment, seeds).found))?;
    Some(time)
}
