//! Sweeps that must find a violation.

use super::place::Place;
use crate::base::names::quoted;
use crate::replay::finding::headline;
use crate::replay::report::terminal;
use crate::sweep::driver::Driver;
use crate::testing::Sweep;
use std::panic::Location;

/// Fails a test that is dropped before it has run.
#[derive(Debug)]
pub struct MustRun(&'static Location<'static>);

impl MustRun {
    /// Creates the guard of the test at the caller's line.
    #[track_caller]
    pub fn here() -> MustRun {
        MustRun(Location::caller())
    }

    /// Records that the test runs.
    pub fn disarm(self) {
        std::mem::forget(self);
    }
}

impl Drop for MustRun {
    fn drop(&mut self) {
        assert!(
            std::thread::panicking(),
            "netsplit: the scenario at {} never runs; end it with `.run()` or `.script(..)`",
            self.0
        );
    }
}

impl Sweep<'_> {
    /// Makes the sweep pass only if some run violates the check with this name. One violation often entails others, so if another check
    /// fails first, the sweep is repeated without the others. A script must still pass to its end.
    #[must_use]
    #[track_caller]
    pub fn expect_violation(mut self, check: &str) -> Self {
        assert!(self.expected.is_none(), "a sweep can expect only one violation");
        self.expected = Some((check.to_string(), MustRun::here()));
        self
    }

    /// Returns the check that must be violated.
    #[track_caller]
    pub(super) fn take_expected(&mut self) -> Option<String> {
        let (check, must_run) = self.expected.take()?;
        must_run.disarm();

        let experiment = &self.experiment;
        let mut known = Vec::from_iter(experiment.properties.iter().map(|it| &*it.name));
        known.extend(experiment.promises.iter().map(|it| it.name()));
        assert!(known.contains(&&*check), "no check is named `{check}`; the checks are {}", quoted(known));
        Some(check)
    }

    /// Returns the seed of a run that violates the check.
    #[track_caller]
    pub(super) fn find_expected(&mut self, check: &str, place: &Place) -> u64 {
        // The violation would fail kept cases, and end the script before its last assertions.
        let properties = std::mem::take(&mut self.experiment.properties);
        let promises = std::mem::take(&mut self.experiment.promises);
        self.run_regressions(place);
        if self.has_script
            && let Some(finding) = self.sweep(&Driver { search_states: 0, ..self.driver() }).finding
        {
            self.fail(finding, place, None);
        }
        self.experiment.properties = properties;
        self.experiment.promises = promises;

        let mut finding = self.sweep(&self.driver()).finding;
        let mut instead = String::new();
        if let Some(other) = finding.take_if(|finding| finding.check() != check) {
            instead = format!("; `{}` is violated {}", other.check(), other.origin());
            self.experiment.properties.retain(|it| it.name == check);
            self.experiment.promises.retain(|it| it.name() == check);
            finding = self.sweep(&self.driver()).finding;
        }

        let Some(finding) = finding else {
            let seeds = &self.seeds;
            panic!("netsplit: expected a violation of `{check}`, but no seed of {seeds:?} has one{instead}");
        };
        if finding.check() != check {
            self.fail(finding, place, None);
        }
        let start = format!("netsplit: as expected {}: ", finding.origin());
        terminal::say(&headline(&finding.failure()).after(&start));
        finding.case.seed
    }
}
