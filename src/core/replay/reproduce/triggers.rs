//! Shrinks the faults that a scenario triggers by itself, as with `schedule_when`.
//!
//! Triggers stay active while the rest shrinks, so their faults happen only when their conditions hold. Then the case lists the
//! faults that it needs, and cancels the triggers.

use super::Reproduction;
use crate::replay::shrink::Shrunk;
use crate::run::case::{Case, FaultInterval};
use crate::simulation::Engine;

/// Calls `shrink` without the triggered faults of a case, and adds those to its result that the violation needs.
pub(in crate::replay) fn shrink(
    reproduction: Reproduction<'_>,
    case: &Case,
    shrink: &dyn Fn(&Case) -> Option<Shrunk>,
) -> Option<Shrunk> {
    let triggered = triggered(reproduction, case).unwrap_or_default();
    let mut rest = case.clone();
    rest.faults.retain(|interval| !triggered.contains(interval));

    let mut shrunk = shrink(&rest)?;
    shrunk.before.faults += triggered.len();
    Some(list_triggered(reproduction, shrunk.clone()).unwrap_or(shrunk))
}

/// Returns `None` if there is nothing to list, or if the violation needs the triggers themselves.
fn list_triggered(reproduction: Reproduction<'_>, mut shrunk: Shrunk) -> Option<Shrunk> {
    let triggered = triggered(reproduction, &shrunk.case).filter(|all| !all.is_empty())?;
    let target = shrunk.failure;
    let mut failure_of = |case: &Case| {
        shrunk.runs += 1;
        reproduction.repeat(case, false).0.filter(|failure| failure.is_like(&target))
    };

    let first = shrunk.case.faults.len();
    shrunk.case.faults.extend(triggered);
    shrunk.case.cancels_triggers = true;
    shrunk.failure = failure_of(&shrunk.case)?;

    for index in (first..shrunk.case.faults.len()).rev() {
        let mut fewer = shrunk.case.clone();
        fewer.faults.remove(index);
        match failure_of(&fewer) {
            Some(failure) => (shrunk.case, shrunk.failure) = (fewer, failure),
            None => shrunk.after.faults += 1,
        }
    }
    Some(shrunk)
}

/// Returns the faults that the run of a case triggers, or `None` if a trigger repairs another fault: no case can say that.
fn triggered(reproduction: Reproduction<'_>, case: &Case) -> Option<Vec<FaultInterval>> {
    let (sim, _) =
        reproduction.experiment.run_with_ids(&reproduction.trial(case), &mut Engine::detach_all).ok()?;
    let plan = sim.into_triggered();
    let listed = Case::new(case.seed, &plan, &[]);
    (listed.plan().iter().count() == plan.iter().count()).then_some(listed.faults)
}
