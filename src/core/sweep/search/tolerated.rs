//! Repeats the seeds of a sweep that has no faults, under those that its protocol tolerates.

use super::profile::fitted;
use super::runs::{GoesOn, Sampler, Seen, Watchdog, violated_by};
use crate::base::caught::caught;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::simulation::Engine;

/// The runs that the seeds would be if the nemesis of the search were theirs.
pub(super) struct Tolerated<'e> {
    experiment: &'e Experiment<'e>,
}

impl<'e> Tolerated<'e> {
    /// Fits the nemesis of the search, for all strategies. Returns `None` if the search has none of its own.
    pub(super) fn new(experiment: &'e Experiment<'e>, goes_on: GoesOn<'_>) -> Option<Self> {
        let own = experiment.faults.of_search.as_ref()?;
        let declared = experiment.faults.searched()?;
        own.fitted.get_or_init(|| fitted(experiment, declared.clone(), goes_on));
        Some(Tolerated { experiment })
    }

    /// Runs a seed under its faults. Returns its first violation.
    pub(super) fn run(&self, seed: u64, watchdog: &Watchdog<'_>) -> Option<Seen> {
        let experiment = self.experiment;
        let sim = caught(|| (experiment.scenario)(seed)).ok()?;
        let drawn = experiment.faults.generate(&sim, seed, experiment.has_lasting_faults(seed));
        let case = Case::new(seed, &drawn.plan, &[]);

        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&case) };
        let run = watchdog.run(experiment, &trial, &mut Engine::detach_all)?;
        let violated = run.violated()?.clone();
        Some((case, violated))
    }
}

impl Sampler for Tolerated<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        self.run(seed, &Watchdog::new(goes_on))
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), violated_by(self.experiment, case, &violated.name, goes_on)?))
    }
}
