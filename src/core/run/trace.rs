//! Repeats a run up to its violation, for a report.

use super::phases::{Purpose, Runner};
use crate::base::caught::caught;
use crate::base::time::Time;
use crate::properties::judge::{Checked, Judge};
use crate::properties::property::{Memory, When};
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::simulation::Engine;

/// Runs a simulation up to a known violation, or until `is_over` after an event. Returns the memory with which the property is
/// violated.
pub(crate) fn run_to_violation(
    experiment: &Experiment<'_>,
    sim: &mut Engine,
    healed: Time,
    violated: &Checked,
    is_over: &mut dyn FnMut(&Engine) -> bool,
) -> Memory {
    let name = &violated.name;
    let at = violated.breach.as_ref().map_or(Time::ZERO, |breach| breach.at);
    let mut judge = Judge::new(&experiment.properties, healed);
    let mut before = judge.memory(name);

    let mut watch = |sim: &Engine, judge: &mut Judge<'_>| {
        // A copy for each event would take long: the memory may grow.
        if sim.now() >= at && violated.must_hold(When::Always) {
            before = judge.memory(name);
        }
        judge.ask(sim.world(), sim.now());
        is_over(sim) || judge.is_violated(name)
    };
    let trial = Trial { stop: Stop::At(name), limit: at, ..Trial::of(sim.seed()) };
    _ = caught(|| Runner::new(experiment, &trial, sim, &mut judge, &mut watch, Purpose::Trace).run(healed));

    if violated.must_hold(When::Always) { before } else { judge.memory(name) }
}
