//! Faults of `--fault` that have touched nothing.
//!
//! In a file, such a fault is a flaw of the test and fails the run. On the command line, it gets a warning.

use crate::arguments::ScenarioArguments;
use netsplit_scenario::file::overrides::ADD_FAULT;
use netsplit_scenario::runner::{Finished, Runner};

/// Returns the labels of the faults of the file. Those of `--fault` follow them.
fn own_labels(input: &ScenarioArguments, runner: &Runner) -> Vec<String> {
    let typed = input.set.0.iter().filter(|setting| setting.starts_with(ADD_FAULT)).count();
    let all = &runner.scenario.content.faults;
    all[..all.len().saturating_sub(typed)].iter().map(|entry| entry.get_ref().label()).collect()
}

/// Fails a run if a fault of its file has had no effect.
pub(crate) fn check(input: &ScenarioArguments, runner: &Runner, finished: Finished) -> Finished {
    let own = own_labels(input, runner);
    // A run that fails anyway is saved, and its replay takes all faults from the file.
    let passes = finished.all_hold() && !own.iter().any(|label| finished.inert.contains(label));
    if passes { finished } else { finished.with_inert_faults() }
}
