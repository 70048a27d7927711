//! The failures of a row: for each check, at most one from a seed and one from the search.

use super::Row;
use crate::system::terminal::quoted_path;
use netsplit::check::Way;
use netsplit::check::shrink::Case;
use netsplit::internal::finding::Memo;
use netsplit::internal::judge::Checked;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::runner::Runner;

/// A violation of a check, with the case that repeats it.
#[derive(Clone)]
pub(crate) struct FailedRun {
    pub(crate) found: Counterexample,
    /// The path of the failure file, once it is saved.
    pub(crate) file: Option<String>,
}

/// The order in which a report presents failures. Smaller ones come first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// Nondeterminism puts all other results in doubt.
    is_deterministic: bool,
    size: Size,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Size {
    /// It is shrunk to so many faults and edits.
    Shrunk(usize),
    Unshrunk,
}

impl FailedRun {
    pub(super) fn new(runner: &'static Runner, way: Way, case: Case, violated: Checked) -> FailedRun {
        FailedRun { found: Counterexample::new(runner, way, case, violated), file: None }
    }

    /// Returns the command that shows it again: from its file, or else from its seed.
    pub(crate) fn replay(&self, program: &str, row: &Row) -> Option<String> {
        if let Some(file) = &self.file {
            return Some(format!("{program} replay {}", quoted_path(file)));
        }

        // The same seed may give another run in this engine.
        if row.has_other_engine {
            return None;
        }
        Some(row.input.run_line(program, self.seed()?))
    }

    fn check(&self) -> &str {
        self.found.finding.check()
    }

    /// Returns its seed, or `None` if the search has found it.
    fn seed(&self) -> Option<u64> {
        self.found.finding.seed()
    }

    fn rank(&self) -> Rank {
        let finding = &self.found.finding;
        let size = match &finding.shrunk {
            Some(shrunk) => Size::Shrunk(shrunk.after.items()),
            None => Size::Unshrunk,
        };
        Rank { is_deterministic: finding.nondeterminism.is_none(), size }
    }

    /// Returns whether there is more to report than its reason.
    fn has_details(&self) -> bool {
        let finding = &self.found.finding;
        finding.shrunk.is_some() || finding.not_shrunk.is_some() || finding.nondeterminism.is_some()
    }
}

impl Row {
    /// Keeps the violation of a seed, unless a lower seed has it.
    pub(super) fn add_failure(&mut self, case: Case, violated: Checked) {
        let mut checks = self.tally.checks.iter();
        if checks.any(|check| check.name == violated.name && check.lowest_failing == Some(case.seed)) {
            self.update(FailedRun::new(self.runner, Way::Seed, case, violated));
        }
    }

    /// Adds a failure, in place of one that has the same check and was found in the same way.
    pub(crate) fn update(&mut self, failure: FailedRun) {
        let key = self.key_of(&failure);
        match self.failures.binary_search_by_key(&key, |known| self.key_of(known)) {
            Ok(index) => self.failures[index] = failure,
            Err(index) => self.failures.insert(index, failure),
        }
    }

    /// Returns the sort key of `failures`: the index of the check, and then seeds before the search.
    fn key_of(&self, failure: &FailedRun) -> (Option<usize>, bool) {
        let check = self.tally.checks.iter().position(|check| check.name == failure.check());
        (check, failure.seed().is_none())
    }

    /// Returns the failures, with the most informative one first.
    pub(crate) fn ranked(&self) -> impl Iterator<Item = &FailedRun> {
        let mut failures = Vec::from_iter(&self.failures);
        failures.sort_by_key(|failure| failure.rank());
        failures.into_iter()
    }

    /// Returns the failures that a report shows at length: the first one that has details, or `all` of those.
    pub(crate) fn told(&self, all: bool) -> impl Iterator<Item = &FailedRun> {
        let count = if all { self.failures.len() } else { 1 };
        self.ranked().filter(|failure| failure.has_details()).take(count)
    }

    /// Returns the most informative failure of a check.
    pub(crate) fn failure_of(&self, check: &str) -> Option<&FailedRun> {
        self.ranked().find(|failure| failure.check() == check)
    }

    /// Returns the finding of the search.
    pub(crate) fn searched(&self) -> Option<&FailedRun> {
        self.failures.iter().find(|failure| failure.seed().is_none())
    }

    /// Returns the memo that has the turns of a failing seed.
    pub(crate) fn memo_of(&self, seed: u64) -> Option<Memo> {
        let failure = self.failures.iter().find(|failure| failure.seed() == Some(seed))?;
        Some(failure.found.finding.memo.clone())
    }
}
