//! The one way from a violated run to its finding, its failure file and its page.

pub mod file;
mod redaction;
mod saved;
mod secret_files;

pub use saved::{Saved, check};

use crate::page::of_case;
use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use file::FailureFile;
use netsplit::check::Way;
use netsplit::check::shrink::{Case, Failure};
use netsplit::internal::experiment::Trial;
use netsplit::internal::finding::Finding;
use netsplit::internal::judge::{Breach, CheckKind, Checked};
use netsplit::internal::shrink::Shrinking;
use netsplit::plot::{Runs, Warning};
use netsplit::simulation::page::Run;
use netsplit::simulation::time::Time;

/// Stands for the digest of a case if there was no time to run it.
const NO_DIGEST: &str = "unknown";

/// An overload needs all its requests, so shrinking would take long and find nothing.
const OVERLOAD: &str = "the system is overloaded: without any fault, its backlog keeps growing";

/// A finding with its failure file.
#[derive(Clone)]
pub struct Counterexample {
    pub finding: Finding,
    /// With the values of secrets. `None` if no run with a digest has shown the violation.
    file: Option<FailureFile>,
    /// Whether its run has no faults, and violates a liveness check because its backlog keeps growing.
    is_overload: bool,
}

impl Counterexample {
    /// Describes a violation in the run of a seed, which was observed with its digest.
    pub fn of_seed(runner: &Runner, seed: u64, finished: &Finished, violated: &Checked) -> Counterexample {
        let finding =
            Finding::new(&runner.experiment, Some(Way::Seed), finished.case(seed), violated.clone());
        Counterexample {
            is_overload: finding.seed_stuck_without_faults().is_some() && is_overloaded(finished),
            finding,
            file: Some(FailureFile::of_seed(runner, seed, finished, violated)),
        }
    }

    /// Describes a failure file whose run still fails.
    pub fn of_saved(saved: &Saved, violated: &Checked) -> Counterexample {
        Counterexample {
            finding: Finding::new(&saved.runner.experiment, None, saved.case(), violated.clone()),
            file: Some(saved.file.clone()),
            is_overload: false,
        }
    }

    /// Describes a violation without running it again. It has a file once it is [confirmed](Self::confirm).
    pub fn new(runner: &Runner, way: Way, case: Case, violated: Checked) -> Counterexample {
        let finding = Finding::new(&runner.experiment, Some(way), case, violated);
        Counterexample { finding, file: None, is_overload: false }
    }

    /// Runs it again as it was found.
    pub fn rerun(&self, runner: &Runner, has_page: bool) -> Result<Finished> {
        let observe = if has_page { Observe::PAGE } else { Observe::STORY };
        self.finding.memo.confirm(|| runner.run(&self.finding.original(), &observe))
    }

    /// Takes the file from a [second run](Self::rerun), or records that this run lacks the violation.
    pub fn confirm(&mut self, runner: &Runner, again: &Finished) {
        match (again.violation_of(self.finding.check()), self.finding.seed()) {
            (Some(violated), Some(seed)) => {
                let memo = self.finding.memo.clone();
                *self = Counterexample::of_seed(runner, seed, again, violated);
                self.finding.memo = memo;
            }
            (Some(violated), None) => {
                self.finding.violated = violated.clone();
                self.file = Some(FailureFile::of_case(runner, &self.finding.case, &again.digest, violated));
            }
            (None, _) => self.finding.set_unrepeatable(&runner.experiment, 1, 0),
        }
    }

    /// Gives the finding of a search a file without any run, if it still needs one. Returns whether it did.
    pub fn rescue(&mut self, runner: &Runner) -> bool {
        let Finding { case, violated, nondeterminism, .. } = &self.finding;
        let is_needed = self.file.is_none() && self.finding.seed().is_none() && nondeterminism.is_none();
        if is_needed {
            self.file = Some(FailureFile::of_case(runner, case, NO_DIGEST, violated));
        }
        is_needed
    }

    /// Shrinks the finding, and adds the result to the file.
    pub fn shrink(&mut self, runner: &Runner, shrinking: &Shrinking<'_>) -> Result<()> {
        let finding = &mut self.finding;
        if shrinking.options.runs == 0 || finding.violated.when == CheckKind::Faults {
            return Ok(());
        }
        // `netsplit shrink` asks for it explicitly, so the model cannot refuse.
        finding.not_shrunk = finding.way.and(runner.model.why_not_shrink(finding.check()));
        if self.is_overload {
            finding.not_shrunk = Some(OVERLOAD);
        }
        if finding.not_shrunk.is_none() {
            finding.shrink(&runner.experiment, shrinking);
        }

        let (Some(shrunk), Some(file), None) = (&mut finding.shrunk, &mut self.file, &finding.nondeterminism)
        else {
            return Ok(());
        };

        // The file needs the digest of the whole run, in which real programs run again.
        let check = &finding.violated.name;
        let trial = Trial { interrupted: Some(shrinking.is_cancelled), ..Trial::case(&shrunk.case) };
        let again = finding.memo.confirm(|| runner.run(&trial, &Observe::STORY))?;
        let is_cancelled = (shrinking.is_cancelled)();
        let violated = if is_cancelled { None } else { again.violation_of(check) };
        match violated {
            Some(violated) => {
                shrunk.failure = Failure::from(violated);
                file.set_shrunk(&shrunk.case, &again.digest, violated);
            }
            // The case is worth more than its digest.
            None if is_cancelled => {
                let Failure { origin, how, time, .. } = shrunk.failure.clone();
                let violated =
                    Checked::violated(check, finding.violated.when, Breach::new(origin, how, time));
                file.set_shrunk(&shrunk.case, NO_DIGEST, &violated);
            }
            None => finding.set_unrepeatable(&runner.experiment, 1, 0),
        }
        Ok(())
    }

    /// Returns the file, without the values of secrets.
    pub fn file(&self, runner: &Runner) -> Result<Option<FailureFile>> {
        self.file.clone().map(|file| file.without_secrets(runner)).transpose()
    }

    /// Returns the smallest run for a page, unless that is the whole run of a seed. This can take long and can fail, so save the
    /// file first.
    pub fn page_run(&self, runner: &Runner) -> Result<Option<Run>> {
        let Some(case) = self.finding.trial().as_case() else { return Ok(None) };
        let run = self.finding.memo.reuse(|| of_case(runner, case, &self.finding.failure()))?;
        Ok(Some(match self.finding.shrunk {
            Some(_) => run,
            None => Run { name: "Found by the search".to_string(), ..run },
        }))
    }
}

fn is_overloaded(finished: &Finished) -> bool {
    let mut runs = Runs::new(&[], finished.end - Time::ZERO, None);
    runs.add(&finished.metrics, None);
    runs.warnings().contains(&Warning::Overload)
}
