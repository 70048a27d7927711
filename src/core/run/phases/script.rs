//! The phase in which a [`Script`] decides what happens.

use super::{Cut, Runner};
use crate::base::time::Time;
use crate::run::experiment::End;
use crate::run::script::{Script, Stepper};
use crate::simulation::Engine;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// Runs the script of the simulation, if it has one.
pub(super) fn run(runner: &mut Runner<'_, '_>, healed: Time) -> Result<(), Cut> {
    if runner.sim.stage.is_none() {
        return Ok(());
    }
    if let End::Settled { .. } = runner.experiment.end {
        runner.sim.expect_faults_for(healed - Time::ZERO);
    }

    match catch_unwind(AssertUnwindSafe(|| Script::play(runner))) {
        Ok(()) => Ok(()),
        Err(payload) if payload.is::<Cut>() => Err(Cut),
        Err(payload) => resume_unwind(payload),
    }
}

/// The steps of a script return no `Result`, so a run that is cut leaves the user's closure by unwinding.
fn unwind<T>(cut: Cut) -> T {
    resume_unwind(Box::new(cut))
}

impl Stepper for Runner<'_, '_> {
    fn engine(&self) -> &Engine {
        self.sim
    }

    fn engine_mut(&mut self) -> &mut Engine {
        self.sim
    }

    fn step_before(&mut self, end: Time) -> bool {
        self.step(end).unwrap_or_else(unwind)
    }
}
