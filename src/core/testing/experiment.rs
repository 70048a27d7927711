//! Searching, shrinking and explaining an experiment. Each method calls the part that does the work.

use crate::base::time::Time;
#[cfg(feature = "explorer")]
use crate::explorer::Counterexample;
use crate::properties::judge::Checked;
use crate::replay::explain::{Effort, Explainer, SingleFault, SingleFaults};
use crate::replay::programs::memo::Memo;
use crate::replay::reproduce::Reproduction;
use crate::replay::shrink::{Options, Progress, Shrinking, Shrunk};
use crate::run::case::{Case, Failure};
use crate::run::experiment::Experiment;
#[cfg(feature = "explorer")]
use crate::sweep::search::exhaustive;
use crate::sweep::search::perturbation::Spread;
use crate::sweep::search::{Caller, GoesOn, Habits, Phases, Sampler, Walks};
#[cfg(feature = "explorer")]
use crate::sweep::timed::Obstacle;
use std::ops::Range;

impl Experiment<'_> {
    /// Takes the random walks with these numbers, while `goes_on` returns true. Returns a run that violates a property and that could
    /// have been one of the sweep.
    pub fn walk(&self, walks: Range<u64>, threads: usize, goes_on: GoesOn<'_>) -> Option<(Case, Checked)> {
        let habits = Habits::of_seed(self, walks.start, goes_on)?;
        Walks::new(self, &habits, Phases::IfStuck)?.first_violation(walks, Caller::printing(threads, goes_on))
    }

    /// Runs a seed to see how far its delays can be spread. Returns `None` unless the nemesis makes links slow.
    pub fn spread(&self, seed: u64) -> Option<Spread<'_>> {
        Spread::new(self, Habits::of_seed(self, seed, &|| true)?)
    }

    /// Searches at most `states` states, and returns a run that violates a property and that could have been one of the sweep.
    /// Returns `None` if there is none, or if the scenario cannot be searched: because it has scheduled faults, or because a
    /// process reads its clock.
    #[cfg(feature = "explorer")]
    pub fn opening(&self, states: usize, threads: usize) -> Option<(Case, Checked)> {
        if states == 0 {
            return None;
        }
        exhaustive::Exhaustive::new(self, states)
            .search(0, Caller { threads, goes_on: &|| true, say: &|_| {} })
    }

    /// Returns a timed run that takes the steps of `path` and violates the same property.
    ///
    /// # Errors
    /// Returns the last obstacle if there is no such run.
    #[cfg(feature = "explorer")]
    pub fn timed_run(&self, path: &Counterexample) -> Result<(Case, Checked), Obstacle> {
        exhaustive::timed_run(self, path, &|| true)
    }

    /// Shrinks a case that violates `violated`. Returns `None` if the violation does not occur again.
    pub fn shrink(
        &self,
        case: &Case,
        violated: &Checked,
        options: Options,
        progress: &(dyn Fn(Progress) + Sync),
        interrupted: &(dyn Fn() -> bool + Sync),
    ) -> Option<Shrunk> {
        let progress = &|so_far, _: &Case| progress(so_far);
        let shrinking = Shrinking { progress, is_stopped: interrupted, ..Shrinking::new(options) };
        Reproduction::new(self, violated).shrink(case, &shrinking, &Memo::default())
    }

    /// Returns the single faults of messages before `end` that a case does not survive.
    ///
    /// # Errors
    /// Returns the failure if the case fails without them.
    pub fn single_faults(
        &self,
        case: &Case,
        faults: &[SingleFault],
        end: Time,
        effort: &Effort<'_>,
    ) -> Result<SingleFaults, Failure> {
        Explainer { experiment: self, effort: *effort }.single_faults(case, faults, end)
    }
}
