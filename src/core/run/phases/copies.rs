//! The liveness phases of a run with a fixed end. It is measured up to that end, so each phase runs on a copy.

use super::{Cut, IsOver, Purpose, Runner};
use crate::base::caught::{Panic, caught};
use crate::base::time::Time;
use crate::properties::judge::{EarlyVerdict, Judge};
use crate::properties::origin::Origin;
use crate::properties::property::liveness::Decision;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::run::start::Started;
use crate::simulation::Engine;

/// Decides liveness checks. Their violations have the time of the fixed end.
pub(super) fn watch(runner: &mut Runner<'_, '_>, checks: &[usize]) -> Result<(), Cut> {
    let Runner { experiment, trial, purpose, .. } = *runner;
    let end = runner.sim.now();
    let is_wanted = |index: &usize| match trial.stop {
        Stop::At(name) => runner.judge.property(*index).name == name,
        Stop::Never | Stop::AtFirst => true,
    };
    if !checks.iter().any(is_wanted) || trial.limit <= end && purpose != Purpose::Trace {
        return Ok(());
    }

    let mut copy = match trial.stop {
        _ if purpose == Purpose::Trace => None,
        // A run that stops at one check is not measured, and may have been set up by its caller.
        Stop::At(_) => runner.sim.fork_at_end(),
        // Neither is a walk, which no trial repeats.
        _ if runner.judge.early_verdict != EarlyVerdict::Never => runner.sim.fork_at_end(),
        Stop::Never | Stop::AtFirst => runner.sim.fork_at_end().or_else(|| repeat_to_end(experiment, trial)),
    };
    let sim = copy.as_mut().unwrap_or(runner.sim);

    // The other checks end with the measured run.
    let is_over: &mut IsOver<'_> = match purpose {
        Purpose::Trace => runner.is_over,
        Purpose::Verdicts | Purpose::Reference => &mut |_, _| trial.is_interrupted(),
    };
    let unlimited = Trial { limit: Time::MAX, ..*trial };
    let ran = caught(|| {
        let mut on_copy = Runner::new(experiment, &unlimited, sim, runner.judge, is_over, purpose);
        on_copy.watch(checks).map(|()| on_copy.end_watch())
    });
    if let Err(panic) = &ran {
        blame_panic(sim, runner.judge, checks, panic);
    }

    checks.iter().for_each(|index| runner.judge.backdate(*index, end));
    ran.unwrap_or(Ok(()))
}

/// The panic of a property violates only that, and the panic of a handler all that are undecided.
fn blame_panic(sim: &Engine, judge: &mut Judge<'_>, checks: &[usize], panic: &Panic) {
    let panics = |index: &&usize| caught(|| judge.property(**index).holds(sim.world())).is_err();
    let culprit = checks.iter().find(panics);

    let how = format!("a panic in the liveness phase, at {}: {panic}", sim.now());
    for index in culprit.map_or(checks, std::slice::from_ref) {
        judge.decide(*index, Decision::Violated(Origin::of_panic(panic), how.clone()), sim.now());
    }
}

/// Repeats a run that cannot be copied, such as one of async nodes.
fn repeat_to_end(experiment: &Experiment<'_>, trial: &Trial<'_>) -> Option<Engine> {
    let Started { mut sim, healed, .. } = Started::unobserved(experiment, trial).ok()?;
    let mut judge = Judge::new(&[], healed);
    let mut is_over = |_: &Engine, _: &mut Judge<'_>| trial.is_interrupted();

    let mut runner = Runner::new(experiment, trial, &mut sim, &mut judge, &mut is_over, Purpose::Verdicts);
    _ = caught(|| runner.run(healed)).ok()?;
    Some(sim)
}
