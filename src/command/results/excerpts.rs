//! Runs a seed again, and records only parts of it.

use netsplit::internal::experiment::{Experiment, Trial};
use netsplit::internal::viewer::Excerpts;
use netsplit::simulation::page::Recording;
use netsplit::simulation::time::Time;
use netsplit_scenario::internal::runner::Runner;
use std::sync::atomic::Ordering::Relaxed;

/// Returns the `count` excerpts of an observer, or none if the run fails. It stops once they are complete, or at the `limit`.
pub(crate) fn record(
    runner: &Runner,
    seed: u64,
    limit: Time,
    observer: Excerpts,
    count: usize,
) -> Vec<Option<Recording>> {
    let is_complete = observer.completion();
    let is_over = || is_complete.load(Relaxed);
    let trial = Trial { limit, interrupted: Some(&is_over), ..Trial::of(seed) };

    // Checks take time. They matter only to a nemesis, whose faults depend on them, and to the start-up of programs.
    let checked = &runner.experiment;
    let unchecked = Experiment {
        scenario: Box::new(|seed| (checked.scenario)(seed)),
        faults: checked.faults.clone(),
        properties: Vec::new(),
        promises: Vec::new(),
        end: checked.end,
    };
    let needs_checks = checked.faults.nemesis.is_some() || runner.model.runs_programs();

    let mut observer = Some(observer);
    let mut observed = None;
    let run = if needs_checks { checked } else { &unchecked }.run(&trial, &mut |sim| {
        sim.detach_all();
        observed = observer.take().map(|observer| sim.observe(observer));
    });
    let Some((run, observed)) = run.ok().zip(observed) else { return Vec::new() };

    let recorded = |index: usize| {
        let mut recording = run.sim.observer(observed).get(index, run.sim.now())?;
        if runner.model.runs_programs() {
            recording.hide_ids();
        }
        Some(recording)
    };
    (0..count).map(recorded).collect()
}
