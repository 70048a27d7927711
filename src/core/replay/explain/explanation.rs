//! The whole explanation of a run, as `netsplit explain` prints it.

use super::{Causes, Comparison, Decided, Effort, Explainer, SingleFaults};
use crate::base::names::Names;
use crate::properties::judge::Checked;
use crate::replay::finding::headline;
use crate::replay::shrink::{Options, Shrunk};
use crate::run::case::{Case, Failure};
use crate::run::experiment::Experiment;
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

/// Explains a case that violates `violated`, and calls `on_step` after each step with the results so far.
/// Returns `None` if the case has no such violation.
///
/// `shrinking` limits the search for a smaller case, whose causes are easier to see.
pub fn explain_in_steps(
    experiment: &Experiment<'_>,
    case: &Case,
    violated: &Checked,
    shrinking: Options,
    effort: &Effort<'_>,
    on_step: &dyn Fn(Partial<'_>),
) -> Option<Explained> {
    let failure = Failure::from(violated);
    let interrupted = || !(effort.goes_on)();
    let shrunk = (shrinking.runs > 0)
        .then(|| experiment.shrink(case, violated, shrinking, &|_| {}, &interrupted))
        .flatten();
    let partial = Partial { failure: &failure, shrunk: shrunk.as_ref(), causes: None };
    on_step(partial);

    let small = shrunk.as_ref().map_or(case, |shrunk| &shrunk.case);
    let explainer = Explainer { experiment, effort: *effort };
    let causes = explainer.causes(small, violated)?;
    // After an early end, a suspect that was not tried would count as no cause.
    on_step(Partial { causes: (!interrupted()).then_some(&causes), ..partial });

    let without = causes.causes.first().map(|cause| &cause.passing);
    let difference = without.and_then(|passing| experiment.compare(small, (experiment, passing)).ok());
    let decided = explainer.decided(case, violated)?;
    Some(Explained { failure, shrunk, causes, difference, decided })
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
