//! The phase for [`at_end`](crate::properties::programs::ending::at_end).
//!
//! Programs cannot be copied, and their events are too expensive for the limits of liveness. So the run itself goes on, with its
//! observers and its other checks, and each property sets its own limit.

use super::{Cut, Runner};
use crate::base::time::{Duration, Time};
use crate::properties::inconclusive::Lack;
use crate::properties::judge::Judge;
use crate::properties::programs::ending::Quiet;
use crate::properties::property::Property;
use crate::properties::property::liveness::{Decision, Kind, Liveness};
use crate::simulation::Engine;

/// The time between two evaluations. They do not follow events, since a system that hangs has none.
const STEP: Duration = Duration::from_millis(100);

/// Runs on until no property is pending.
pub(super) fn run(runner: &mut Runner<'_, '_>) -> Result<(), Cut> {
    if runner.judge.undecided_among(|it| it.is_at_end()).is_empty() {
        return Ok(());
    }
    runner.sim.close_event_triggers();
    runner.await_repairs()?;

    let end = runner.sim.now();
    loop {
        let is_decided = evaluate(runner.sim, runner.judge, end);
        runner.ask()?;
        if is_decided {
            return Ok(());
        }

        let next = runner.sim.now() + STEP;
        if next > runner.trial.limit {
            return Err(Cut);
        }
        while runner.step(next)? {}
        runner.sim.run_for(next - runner.sim.now());
    }
}

/// Returns whether all properties are decided. One that holds stays open while another is pending, since it may cease to hold.
fn evaluate(sim: &Engine, judge: &mut Judge<'_>, end: Time) -> bool {
    let world = sim.world();
    let since = sim.faults.last_change.max(world.ready_at().unwrap_or(Time::ZERO));
    let (mut holding, mut is_pending) = (Vec::new(), false);

    for index in judge.undecided_among(|it| it.is_at_end()) {
        let Property { liveness, .. } = judge.property(index);
        let Some(Liveness { kind: Kind::AtEnd(decide), within, .. }) = liveness else { continue };
        let decision = match world.lasting_faults() {
            Some(faults) => Some(Decision::Inconclusive(Lack::Repair.because(faults))),
            None => judge.with_memory(index, |it| decide(it, world, Quiet { since, end, within: *within })),
        };
        match decision {
            None => is_pending = true,
            Some(Decision::Holds) => holding.push(index),
            Some(decision) => judge.decide(index, decision, sim.now()),
        }
    }

    if !is_pending {
        holding.into_iter().for_each(|index| judge.decide(index, Decision::Holds, sim.now()));
    }
    !is_pending
}
