//! The whole explanation of a run, as `netsplit explain` prints it.

use super::{Causes, Comparison, Decided, Effort, SingleFault, SingleFaults};
use crate::base::node::Names;
use crate::base::time::Time;
use crate::check::Sweep;
use crate::check::experiment::Experiment;
use crate::check::finding::headline;
use crate::check::shrink::{Case, Failure, Options, Shrunk};
use crate::judging::judge::Checked;
use crate::simulation::Engine;
use std::fmt;

/// The explanation of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Explanation {
    /// The run passes. These single faults would make it fail.
    Passes(SingleFaults),
    /// The run fails.
    Fails(Box<Explained>),
}

/// The explanation of a run that fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explained {
    /// The failure.
    pub failure: Failure,
    /// The smallest case that fails in the same way, if there is one.
    pub shrunk: Option<Shrunk>,
    /// What caused the failure of that case.
    pub causes: Causes,
    /// The difference of that case and one in which its strongest cause was drawn again.
    pub difference: Option<Comparison>,
    /// When the failure of the whole run was decided.
    pub decided: Decided,
}

/// The first parts of an [`Explained`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Partial<'p> {
    failure: &'p Failure,
    shrunk: Option<&'p Shrunk>,
    causes: Option<&'p Causes>,
}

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
        let run = run.unwrap_or_else(|check| panic!("{}: {}", check.name, Failure::of(&check).how));
        let case = Case::new(seed, &run.plan, &[]);
        let explained = match run.violated() {
            None => {
                let faults = self.experiment.single_faults(&case, &SingleFault::ALL, Time::MAX, &effort);
                faults.ok().map(Explanation::Passes)
            }
            Some(violated) => {
                let explained = self.experiment.explain(&case, violated, self.shrinking(), &effort);
                explained.map(|explained| Explanation::Fails(Box::new(explained)))
            }
        };
        explained.unwrap_or_else(|| panic!("explain: seed {seed} is not reproduced by its faults"))
    }

    /// Returns the text of a value, such as an explanation, with the names of the nodes of `seed` in place of their ids.
    pub fn with_names(&self, seed: u64, value: impl fmt::Display) -> String {
        Names::of((self.experiment.scenario)(seed).world()).show(value)
    }

    /// Runs a seed with the same faults and delays on another version of the system, and returns the difference. If the
    /// seed fails, compares its smallest failing case. The scenario of `other` must have the same nodes.
    ///
    /// # Panics
    /// Panics if one of the scenarios cannot be set up.
    #[track_caller]
    pub fn compare(&self, seed: u64, other: &Sweep<'_>) -> Comparison {
        let (run, failed) = (self.run_seed(seed, &mut Engine::detach_all), |check| Failure::of(&check).how);
        let run = run.unwrap_or_else(|check| panic!("compare: {}", failed(check)));
        let shrunk = run.violated().and_then(|_| self.shrink(seed));
        let case = shrunk.map_or_else(|| Case::new(seed, &run.plan, &[]), |small| small.shrunk.case);
        let difference = self.experiment.compare(&case, (&other.experiment, &case));
        difference.unwrap_or_else(|check| panic!("compare: {}", failed(check)))
    }
}

impl Explained {
    /// Like [`Experiment::explain`], and calls `on_step` after each step with the results so far.
    #[doc(hidden)]
    pub fn in_steps(
        experiment: &Experiment<'_>,
        case: &Case,
        violated: &Checked,
        shrinking: Options,
        effort: &Effort<'_>,
        on_step: &dyn Fn(Partial<'_>),
    ) -> Option<Explained> {
        let failure = Failure::of(violated);
        let interrupted = || !(effort.goes_on)();
        let shrunk = (shrinking.runs > 0)
            .then(|| experiment.shrink(case, violated, shrinking, &|_| {}, &interrupted))
            .flatten();
        let partial = Partial { failure: &failure, shrunk: shrunk.as_ref(), causes: None };
        on_step(partial);

        let small = shrunk.as_ref().map_or(case, |shrunk| &shrunk.case);
        let causes = experiment.causes(small, violated, effort)?;
        // After an early end, a suspect that was not tried would count as no cause.
        on_step(Partial { causes: Some(&causes).filter(|_| !interrupted()), ..partial });

        let without = causes.causes.first().map(|cause| &cause.passing);
        let difference = without.and_then(|passing| experiment.compare(small, (experiment, passing)).ok());
        let decided = experiment.decided(case, violated, effort)?;
        Some(Explained { failure, shrunk, causes, difference, decided })
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Explanation::Passes(faults) => faults.fmt(f),
            Explanation::Fails(explained) => explained.fmt(f),
        }
    }
}

impl fmt::Display for Explained {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Explained { failure, shrunk, causes, difference, decided } = self;
        Partial { failure, shrunk: shrunk.as_ref(), causes: Some(causes) }.fmt(f)?;
        if let (Some(difference), Some(cause)) = (difference, causes.causes.first()) {
            writeln!(f, "\nwith (-) and without (+) the first of them: {}\n{difference}", cause.what)?;
        }
        write!(f, "\n{decided}")
    }
}

impl fmt::Display for Partial<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Partial { failure, shrunk, causes } = self;
        writeln!(f, "{}", headline(failure).render(None))?;
        if let Some(Shrunk { case, .. }) = shrunk {
            writeln!(f, "\nthe smallest run found that fails in the same way")?;
            case.describe(&Names::current()).iter().try_for_each(|line| writeln!(f, "    {line}"))?;
        }
        causes.iter().try_for_each(|causes| writeln!(f, "\n{causes}"))
    }
}
