//! The stage for [`Property::at_end`].
//!
//! Programs cannot be copied, and their events are too expensive for the limits in `patience.rs`. So the run itself goes on, with its
//! observers and its other checks, and each property sets its own limit.

use super::IsOver;
use super::stage::await_repairs;
use super::view::inconclusive;
use crate::base::time::{Duration, Time};
use crate::judging::inconclusive::Lack;
use crate::judging::judge::Judge;
use crate::judging::property::Property;
use crate::judging::property::ending::Quiet;
use crate::judging::property::liveness::{Decision, Kind, Liveness};
use crate::simulation::Engine;

/// The time between two evaluations. They do not follow events, since a system that hangs has none.
const STEP: Duration = Duration::from_millis(100);

/// Runs on until no property is pending, or to `limit`. Returns `false` if the run ends early.
pub(crate) fn run(sim: &mut Engine, judge: &mut Judge<'_>, limit: Time, is_over: &mut IsOver<'_>) -> bool {
    if judge.undecided_among(|it| it.is_at_end()).is_empty() {
        return true;
    }
    sim.close_cues();
    if !await_repairs(sim, judge, &mut |sim, judge| is_over(sim, judge) || sim.now() > limit) {
        return false;
    }

    let end = sim.now();
    loop {
        let is_decided = evaluate(sim, judge, end);
        if is_over(sim, judge) {
            return false;
        }
        let next = sim.now() + STEP;
        if is_decided || next > limit {
            return is_decided;
        }

        while sim.step_before(next) {
            if is_over(sim, judge) {
                return false;
            }
        }
        sim.run_for(next - sim.now());
    }
}

/// Returns whether all properties are decided. One that holds stays open while another is pending, since it may cease to hold.
fn evaluate(sim: &Engine, judge: &mut Judge<'_>, end: Time) -> bool {
    let world = sim.world();
    let since = sim.last_fault_change.max(world.ready_at().unwrap_or(Time::ZERO));
    let (mut holding, mut is_pending) = (Vec::new(), false);

    for index in judge.undecided_among(|it| it.is_at_end()) {
        let Property { liveness, .. } = judge.property(index);
        let Some(Liveness { kind: Kind::AtEnd(decide), within, .. }) = liveness else { continue };
        let decision = match world.lasting_faults() {
            Some(faults) => Some(inconclusive(Lack::Repair, faults)),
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
