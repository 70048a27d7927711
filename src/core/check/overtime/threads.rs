//! The overtime of real programs whose threads were stalled, or spin.

use super::IsOver;
use crate::base::time::{Duration, Time};
use crate::judging::judge::Judge;
use crate::simulation::Engine;
use crate::simulation::programs::Programs;

/// A thread that spins at the end gets this long to finish.
const PATIENCE: Duration = Duration::from_secs(20);

/// Gives eventual checks the time back that stalls have taken, and waits for a thread that spins.
pub(crate) fn run(sim: &mut Engine, judge: &mut Judge<'_>, limit: Time, is_over: &mut IsOver<'_>) {
    let Some(programs) = Programs::of(sim.world()).filter(|_| sim.world().is_whole()) else { return };
    let (end, stalled) = (sim.now(), (programs.stalled)(sim.world()));
    let spinner = (programs.spinner)(sim.world());

    loop {
        let still_spins = spinner.is_some() && (programs.spinner)(sim.world()) == spinner;
        let for_stalls = if judge.is_settled() { Duration::ZERO } else { stalled };
        let until = end + for_stalls.max(if still_spins { PATIENCE } else { Duration::ZERO });
        if until == end || until > limit || is_over(sim, judge) {
            return;
        }

        if !sim.step_before(until) {
            judge.spinner = spinner.filter(|_| still_spins);
            judge.expect_end();
            is_over(sim, judge);
            return;
        }
    }
}
