//! Runs the case that a test gives, in place of its seeds.

use super::{stale, violation};
use crate::base::warning::warn;
use crate::check::Sweep;
use crate::check::experiment::{Stop, Trial};
use crate::check::shrink::Failure;
use crate::check::sweep::place::Place;
use crate::check::sweep::replay::Reported;
use crate::check::tally::{Extent, Tally};
use crate::simulation::Engine;

impl Sweep<'_> {
    /// Runs only this case, in place of the seeds and their faults. The text is that of `NETSPLIT_CASE` in a replay line.
    ///
    /// # Panics
    /// Panics if the text is malformed.
    #[must_use]
    #[track_caller]
    pub fn case(mut self, case: &str) -> Self {
        match Reported::parse(case) {
            Ok(reported) => self.case = Some(Box::new(reported)),
            Err(problem) => panic!("netsplit: case: {problem}"),
        }
        self
    }

    #[track_caller]
    pub(in crate::check::sweep) fn run_given(mut self, reported: &Reported, place: &Place) {
        assert!(self.expected.is_none(), "a case cannot expect a violation; use `#[should_panic]`");
        self.shrinking.runs = 0;
        self = self.adapted_to(reported);

        let check = reported.check.as_deref().map(|check| self.full_name(check));
        let trial =
            Trial { stop: check.as_deref().map_or(Stop::AtFirst, Stop::At), ..Trial::case(&reported.case) };
        let (run, tally) = match Tally::of_trial(&self.experiment, &trial, &mut Engine::detach_all) {
            Ok(counted) => counted,
            Err(check) => panic!("netsplit: the case cannot begin: {}", Failure::of(&check).how),
        };
        let finding = violation(&run, &trial).map(|violated| self.finding(&trial, &run, violated));
        let stale = stale(&run);
        drop(run);

        if let Some(finding) = finding {
            self.fail(finding, place, None);
        }
        self.assert_evidence(&tally, Extent::Sample, false);
        for warning in stale.into_iter().chain(self.warnings(&tally, Extent::Sample)) {
            warn(&warning);
        }
    }
}
