//! Faults of `--fault` that have touched nothing.
//!
//! In a file, such a fault is a flaw of the test and fails the run. On the command line, it is a guess at the right time.

use crate::arguments::ScenarioArguments;
use crate::system::terminal::say_aside;
use netsplit::check::experiment::Trial;
use netsplit_scenario::Models;
use netsplit_scenario::file::FaultLine;
use netsplit_scenario::file::overrides::ADD_FAULT;
use netsplit_scenario::runner::{Finished, Observe, Runner};

/// Returns the labels of the faults of the file, and of those of `--fault`, which follow them.
fn labels(input: &ScenarioArguments, runner: &Runner) -> (Vec<String>, Vec<String>) {
    let count = input.set.0.iter().filter(|setting| setting.starts_with(ADD_FAULT)).count();
    let mut own = Vec::from_iter(runner.scenario.content.faults.iter().map(|entry| entry.get_ref().label()));
    let typed = own.split_off(own.len().saturating_sub(count));
    (own, typed)
}

/// Fails a run if a fault of its file has had no effect.
pub(crate) fn check(input: &ScenarioArguments, runner: &Runner, finished: Finished) -> Finished {
    let (own, _) = labels(input, runner);
    // A run that fails anyway is saved, and its replay takes all faults from the file.
    let passes = finished.all_hold() && !own.iter().any(|label| finished.inert.contains(label));
    if passes { finished } else { finished.with_inert_faults() }
}

/// Prints the command with these faults at the start of the run, if they have an effect there.
pub(crate) fn advise(
    models: &Models,
    input: &ScenarioArguments,
    runner: &Runner,
    finished: &Finished,
    seed: u64,
) {
    // Programs take too long for a second run, and a pipe can be read only once.
    let is_pipe = runner.scenario.inputs.iter().any(|file| file.exists() && !file.is_file());
    if finished.inert.is_empty() || !finished.all_hold() || runner.model.runs_programs() || is_pipe {
        return;
    }

    let mut earlier = input.clone();
    let settings = earlier.set.0.iter_mut().filter(|setting| setting.starts_with(ADD_FAULT));
    for (setting, label) in settings.zip(labels(input, runner).1) {
        let moved = FaultLine::parse(&setting[ADD_FAULT.len()..]).ok().and_then(|it| it.moved_to_start());
        if let Some(moved) = moved.filter(|_| finished.inert.contains(&label)) {
            *setting = format!("{ADD_FAULT}{moved}");
        }
    }

    let run = || Runner::new(models, earlier.read(models, &[])?)?.run(&Trial::of(seed), &Observe::METRICS);
    if run().is_ok_and(|finished| finished.inert.is_empty()) {
        let line = earlier.run_line(seed, &[]);
        say_aside(&format!("note: the fault has an effect at the start of the run\n\nTry:\n  {line}"));
    }
}
