//! One stage of overtime: the loop that shows each state to the undecided properties.

use super::IsOver;
use super::clients::Clients;
use super::converges::Converging;
use super::leads_to::Following;
use super::patience::{Moment, Patience, USUAL_WAIT};
use super::progress::{Growing, Serving};
use super::view::{View, Watcher, inconclusive};
use crate::base::time::Time;
use crate::judging::inconclusive::Lack;
use crate::judging::judge::Judge;
use crate::judging::property::Property;
use crate::judging::property::liveness::{Decision, Kind, Phase};
use crate::simulation::Engine;

/// Decides the properties with these indices. Either all of them are of [`Phase::Drain`], or none. Returns `false` if the run ends
/// early.
pub(crate) fn run(
    sim: &mut Engine,
    judge: &mut Judge<'_>,
    wanted: &[usize],
    is_over: &mut IsOver<'_>,
) -> bool {
    sim.end_random_faults();
    if !await_repairs(sim, judge, is_over) {
        return false;
    }

    let core = if sim.world().is_whole() { Some(Vec::new()) } else { sim.world().core(&sim.quorums) };
    let mut clients = Clients::new(sim, core.as_deref().unwrap_or_default());
    let mut patience = Patience::new(sim, judge.events());
    let mut watchers = Vec::new();
    for &index in wanted {
        let property = judge.property(index);
        match obstacle(property, sim, core.is_some()) {
            Some(inconclusive) => judge.decide(index, inconclusive, sim.now()),
            None => watchers.push((index, watcher(property, sim, &clients, patience.now))),
        }
    }
    if watchers.iter().any(|(index, _)| judge.property(*index).phase() == Some(Phase::Drain)) {
        sim.stop_clients();
    }

    let last_fault = sim.world().last_fault();
    loop {
        let before = watchers.len();
        watchers.retain_mut(|(index, watcher)| {
            let view = View { sim, patience: &patience, clients: &clients, property: judge.property(*index) };
            let decision = match sim.world().last_fault() == last_fault {
                true => judge.with_memory(*index, |memory| watcher.watch(&view, memory)),
                false => Some(inconclusive(Lack::Repair, "a fault begins after the end of the run")),
            };
            let Some(decision) = decision.or_else(|| patience.is_spent().then(|| view.out_of_time())) else {
                return true;
            };
            judge.decide(*index, decision, sim.now());
            false
        });
        if watchers.len() < before && is_over(sim, judge) {
            return false;
        }
        if watchers.is_empty() {
            return true;
        }

        sim.step_before(patience.next);
        patience.advance(sim);
        clients.advance(sim);
        if is_over(sim, judge) {
            return false;
        }
    }
}

/// Runs up to the last planned repair, unless that is far away. Returns `false` if the run ends early.
pub(super) fn await_repairs(sim: &mut Engine, judge: &mut Judge<'_>, is_over: &mut IsOver<'_>) -> bool {
    let latest = sim.now() + USUAL_WAIT.max(sim.now() - Time::ZERO);
    let last_repair = sim.last_planned().filter(|last| *last <= latest);
    while last_repair.is_some_and(|last| sim.step_before(last)) {
        if is_over(sim, judge) {
            return false;
        }
    }
    true
}

/// Returns why a property cannot be decided from this state on.
fn obstacle(property: &Property<'_>, sim: &Engine, has_core: bool) -> Option<Decision> {
    let tolerates_faults = property.phase() == Some(Phase::Faults) && !sim.quorums.is_empty();
    match sim.world().lasting_faults() {
        Some(faults) if !tolerates_faults => Some(inconclusive(Lack::Repair, faults)),
        Some(faults) if !has_core => {
            let why = sim.world().why_no_core(&sim.quorums);
            Some(inconclusive(Lack::Repair, format!("{faults}, and {why}")))
        }
        _ => property.unmet_precondition(sim.world()).map(|why| inconclusive(Lack::Precondition, why)),
    }
}

fn watcher<'p>(
    property: &'p Property<'p>,
    sim: &Engine,
    clients: &Clients,
    start: Moment,
) -> Box<dyn Watcher + 'p> {
    match &property.liveness.as_ref().expect("only liveness properties have a phase").kind {
        Kind::Converges => Box::new(Converging::default()),
        Kind::LeadsTo(leads_to) => Box::new(Following::new(leads_to, start)),
        Kind::Progress => Box::new(Serving::new(clients.open(sim), start)),
        Kind::Grows(count) => Box::new(Growing::new(count, start)),
        Kind::AtEnd(_) => unreachable!("these have a stage of their own"),
    }
}
