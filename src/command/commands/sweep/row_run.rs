//! The results of one run that a row adds up. A run can wait long for an earlier one, so it drops its metrics first.

use super::measured::Measured;
use netsplit::check::shrink::Case;
use netsplit::internal::figures::{Examples, Wanted};
use netsplit::internal::judge::Checked;
use netsplit::internal::tally::Tally;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::Finished;
use std::mem::take;

pub(super) struct RowRun {
    pub(super) tally: Tally,
    /// It is large, and the driver moves a run many times.
    pub(super) measured: Box<Measured>,
    pub(super) examples: Examples,
    pub(super) events: u64,
    /// A warning for each type of operation that figures select, and this run lacks.
    pub(super) absent_types: Vec<String>,
    pub(super) violations: Vec<(Case, Checked)>,
    /// See [`Finished::violated`].
    pub(super) first_violated: Option<Checked>,
}

/// The settings with which a row measures its runs. Threads read them without a lock.
pub(super) struct Needs {
    pub(super) scenario: &'static Scenario,
    pub(super) wanted: Wanted,
    /// See [`Measured::selected`].
    pub(super) has_selection: bool,
}

impl RowRun {
    pub(super) fn new(mut run: Finished, seed: u64, needs: &Needs) -> RowRun {
        let selection = needs.has_selection.then(|| needs.scenario.shown_types());
        let violated = run.checks.iter().filter(|check| !check.holds());
        RowRun {
            violations: violated.map(|check| (run.case(seed), check.clone())).collect(),
            first_violated: run.violated().cloned(),
            absent_types: needs.scenario.absent_types(&run.metrics),
            events: run.folded.events,
            tally: take(&mut run.tally),
            examples: take(&mut run.folded.examples),
            measured: Box::new(Measured::of_run(run, needs.wanted, selection)),
        }
    }
}

impl AsRef<Tally> for RowRun {
    fn as_ref(&self) -> &Tally {
        &self.tally
    }
}
