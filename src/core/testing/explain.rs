//! The methods of [`Sweep`] that explain a run.

use super::Sweep;
use crate::base::names::Names;
use crate::base::time::Time;
use crate::replay::explain::explanation::explain_in_steps;
use crate::replay::explain::{Effort, Explanation, SingleFault, SingleFaults};
use crate::run::case::{Case, Failure};
use crate::simulation::Engine;
use std::fmt;

impl Sweep<'_> {
    /// Explains the run of a seed. Its `Display` output says which single faults a run that passes would not survive; or what
    /// caused a failure, how a run without the cause differs, and when the failure was decided.
    ///
    /// # Panics
    /// Panics if the scenario cannot be set up, or if it is not a function of its seed.
    #[track_caller]
    pub fn explain(&self, seed: u64) -> Explanation {
        let effort = Effort { threads: self.threads, goes_on: &|| true };
        let run = self.run_seed(seed, &mut Engine::detach_all);
        let run = run.unwrap_or_else(|check| panic!("{}: {}", check.name, Failure::from(&check).how));
        let case = Case::new(seed, &run.plan, &[]);
        let explained = match run.violated() {
            None => {
                let faults = self.experiment.single_faults(&case, &SingleFault::ALL, Time::MAX, &effort);
                faults.ok().map(Explanation::Passes)
            }
            Some(violated) => {
                let explained =
                    explain_in_steps(&self.experiment, &case, violated, self.shrinking(), &effort, &|_| {});
                explained.map(|explained| Explanation::Fails(Box::new(explained)))
            }
        };
        explained.unwrap_or_else(|| panic!("explain: seed {seed} is not reproduced by its faults"))
    }

    /// Returns the text of a value, such as an explanation, with the names of the nodes of `seed` in place of their ids.
    pub fn with_names(&self, seed: u64, value: impl fmt::Display) -> String {
        Names::of((self.experiment.scenario)(seed).world()).show(value)
    }

    /// Runs a seed that passes once more for each message and each of `faults`, and returns those that the system does not
    /// survive. Everything that the fault does not cause stays as it is.
    ///
    /// # Errors
    /// Returns the failure if the seed fails without any further fault.
    pub fn single_faults(&self, seed: u64, faults: &[SingleFault]) -> Result<SingleFaults, Failure> {
        let effort = Effort { threads: self.threads, goes_on: &|| true };
        let run = self.run_seed(seed, &mut Engine::detach_all).map_err(|check| Failure::from(&check))?;
        self.experiment.single_faults(&Case::new(seed, &run.plan, &[]), faults, Time::MAX, &effort)
    }
}
