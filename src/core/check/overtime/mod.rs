//! Overtime: a run goes on after its end, until each liveness property is decided. The rules are in `docs/liveness.md`.

mod async_clients;
mod clients;
mod converges;
pub(super) mod ending;
mod leads_to;
mod patience;
mod progress;
pub(super) mod stage;
pub(super) mod threads;
mod view;

pub(super) use async_clients::{CLIENTS_FINISH, finish_clients};

use crate::judging::judge::Judge;
use crate::judging::property::liveness::Phase;
use crate::simulation::Engine;

/// Asks the judge after an event, and returns whether the run ends early.
pub(super) type IsOver<'o> = dyn FnMut(&Engine, &mut Judge<'_>) -> bool + 'o;

/// The phases whose properties are decided side by side, in order.
pub(super) const STAGES: [&[Phase]; 2] = [&[Phase::Faults, Phase::Load], &[Phase::Drain]];

/// Runs a simulation on until the properties of these phases are decided. Returns `false` if it ends early.
pub(super) fn run_on(
    sim: &mut Engine,
    judge: &mut Judge<'_>,
    phases: &[Phase],
    is_over: &mut IsOver<'_>,
) -> bool {
    let wanted = judge.undecided(phases);
    wanted.is_empty() || stage::run(sim, judge, &wanted, is_over)
}
