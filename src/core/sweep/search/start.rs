//! The moment at which a search strategy takes over a run: its beginning, or the end of its script.

use super::runs::{GoesOn, Watchdog};
use crate::base::caught::caught;
use crate::base::time::Time;
use crate::faults::fault::FaultPlan;
use crate::properties::judge::Judge;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Trial};
use crate::run::{Purpose, Runner, Started};
use crate::simulation::Engine;

/// A simulation before the first fault of a strategy.
pub(super) struct Start {
    pub(super) sim: Engine,
    /// The times of faults count from here.
    pub(super) time: Time,
}

impl Start {
    /// Sets up a seed, and runs its script. Returns `None` if that fails, which the seed itself reports.
    pub(super) fn of(experiment: &Experiment<'_>, seed: u64, goes_on: GoesOn<'_>) -> Option<Start> {
        let mut sim = set_up(experiment, seed)?;
        let mut judge = Judge::new(&[], Time::ZERO);
        let time = play_script(experiment, &mut sim, &mut judge, &Watchdog::new(goes_on))?;
        Some(Start { sim, time })
    }

    /// Returns the case of its seed with a plan whose times count from here.
    pub(super) fn case(&self, plan: &FaultPlan) -> Case {
        Case::new(self.sim.seed(), &from(self.time, plan), &[])
    }
}

/// Returns the faults that are in force where the script of a seed ends, in words.
pub(crate) fn faults_after_script(experiment: &Experiment<'_>, seed: u64) -> Option<String> {
    Start::of(experiment, seed, &|| true)?.sim.world().lasting_faults()
}

/// Returns the simulation of a seed, without observers and without the faults of the experiment.
pub(super) fn set_up(experiment: &Experiment<'_>, seed: u64) -> Option<Engine> {
    let case = Case { seed, ..Case::default() };
    let started = Started::unobserved(experiment, &Trial::case(&case)).ok()?;
    Some(started.sim)
}

/// Runs the script of a simulation, if it has one. Returns the time from which faults count, or `None` if the script or a check fails.
pub(super) fn play_script(
    experiment: &Experiment<'_>,
    sim: &mut Engine,
    judge: &mut Judge<'_>,
    watchdog: &Watchdog<'_>,
) -> Option<Time> {
    if sim.stage.is_none() {
        return Some(Time::ZERO);
    }

    let trial = Trial::of(sim.seed());
    let mut is_over =
        |sim: &Engine, judge: &mut Judge<'_>| watchdog.tick() || judge.ask(sim.world(), sim.now());
    let start_up =
        || Runner::new(experiment, &trial, sim, judge, &mut is_over, Purpose::Verdicts).start_up(Time::ZERO);
    caught(start_up).ok()?.ok()?;
    sim.world().ready_at()
}

/// Returns a plan whose times count from `start`.
pub(super) fn from(start: Time, plan: &FaultPlan) -> FaultPlan {
    plan.moved(|at| start + (at - Time::ZERO))
}
