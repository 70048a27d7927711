//! The one way from a violated run to its shrunk case, its failure file and its page.

pub mod file;

use crate::page::{of_case, whole};
use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use file::{FailureFile, Saved};
use netsplit::check::shrink::{Case, Failure, Options, Progress, Shrunk};
use netsplit::judge::Checked;
use netsplit::page::Run;

/// A run that violates a check.
pub enum Violation<'a> {
    /// The run of a seed, observed as [`Reduction::observe`] says, and the command that runs it again.
    Seed { seed: u64, finished: &'a Finished, command: String },
    /// A case that a search has found.
    Case(&'a Case, &'a Checked),
    /// A failure file whose run still fails.
    Saved(&'a Saved, &'a Checked),
}

/// How a violation is reduced, and how the caller follows that.
pub struct Reduction<'a> {
    /// No runs turn shrinking off.
    pub shrink: Options,
    pub has_page: bool,
    pub progress: &'a (dyn Fn(Progress) + Sync),
    pub interrupted: &'a (dyn Fn() -> bool + Sync),
    pub warn: &'a dyn Fn(&str),
}

/// A reduced violation.
pub struct Counterexample {
    pub shrunk: Option<Shrunk>,
    /// Why it is not shrunk although that was asked for.
    pub not_shrunk: Option<&'static str>,
    pub file: FailureFile,
    /// The runs of its page, the smallest first. An error here does not cost the file.
    pub runs: Result<Vec<Run>>,
}

impl Reduction<'_> {
    /// Returns the observers that the run of a [`Violation::Seed`] needs.
    pub fn observe(has_page: bool) -> Observe {
        if has_page { Observe::PAGE } else { Observe::STORY }
    }

    /// Shrinks a violation, and describes it as a failure file and as the runs of a page.
    pub fn reduce(&self, runner: &Runner, violation: &Violation<'_>) -> Result<Counterexample> {
        let (case, check) = match violation {
            Violation::Seed { seed, finished, .. } => (finished.case(*seed), finished.violated()),
            Violation::Case(case, check) => ((*case).clone(), Some(*check)),
            Violation::Saved(saved, check) => (saved.case(), Some(*check)),
        };
        let shrunk = check.filter(|_| self.shrink.runs > 0).map(|check| self.shrink(runner, &case, check));
        let not_shrunk = shrunk.as_ref().and_then(|shrunk| shrunk.as_ref().err().copied());
        let shrunk = shrunk.and_then(Result::ok);
        let mut smallest = shrunk.as_ref().map(|shrunk| (&shrunk.case, shrunk.failure.clone()));
        let file = match violation {
            Violation::Seed { seed, finished, .. } => {
                FailureFile::new(runner, *seed, finished).with_shrunk(runner, shrunk.as_ref(), self.warn)
            }
            Violation::Case(_, check) => {
                let (case, _) = smallest.get_or_insert((&case, Failure::of(check)));
                FailureFile::of_case(runner, case, &check.name)?
            }
            Violation::Saved(saved, _) => saved.file.clone().with_shrunk(runner, shrunk.as_ref(), self.warn),
        };
        let smallest = smallest.as_ref().map(|(case, failure)| (*case, failure));
        let runs = if self.has_page { runs(runner, violation, smallest, self.warn) } else { Ok(Vec::new()) };
        Ok(Counterexample { shrunk, not_shrunk, file, runs })
    }

    fn shrink(&self, runner: &Runner, case: &Case, check: &Checked) -> Result<Shrunk, &'static str> {
        if let Some(why) = runner.model.why_not_shrink(&check.name) {
            return Err(why);
        }
        let shrunk = runner.experiment.shrink(case, check, self.shrink, self.progress, self.interrupted);
        match (self.interrupted)() {
            // A case as large as before is not worth the runs that explain it.
            true => shrunk.filter(|shrunk| shrunk.after != shrunk.before).ok_or("interrupted"),
            false => shrunk.ok_or("the failure does not occur again when its faults are replayed"),
        }
    }
}

/// Returns the runs for the page of a violation: its smallest case, and the whole run if a seed led to it.
fn runs(
    runner: &Runner,
    violation: &Violation<'_>,
    smallest: Option<(&Case, &Failure)>,
    warn: &dyn Fn(&str),
) -> Result<Vec<Run>> {
    let whole = match violation {
        Violation::Seed { seed, finished, command } => {
            Some(whole(runner, finished, *seed, command.clone(), warn)?)
        }
        Violation::Case(..) => None,
        Violation::Saved(saved, _) => return saved.runs(smallest, warn),
    };
    let smallest = smallest.map(|(case, failure)| of_case(runner, case, failure)).transpose()?;
    Ok(smallest.into_iter().chain(whole).collect())
}
