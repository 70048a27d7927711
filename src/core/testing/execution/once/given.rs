//! Runs the case that a test gives, in place of its seeds.

use super::stale;
use crate::base::names::quoted;
use crate::base::warning::warn;
use crate::properties::judge::{Checked, first_violated, violation_of};
use crate::properties::property::When;
use crate::run::case::{Case, Failure};
use crate::run::experiment::{Run, Stop, Trial, is_built_in};
use crate::simulation::Engine;
use crate::sweep::tally::{Allowed, Extent, Tally};
use crate::testing::Sweep;
use crate::testing::execution::place::Place;
use crate::testing::execution::replay::Reported;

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
    pub(in crate::testing::execution) fn run_given(mut self, reported: &Reported, place: &Place) {
        assert!(self.expected.is_none(), "a case cannot expect a violation; use `#[should_panic]`");
        self.budgets.shrink_runs = 0;
        self = self.adapted_to(reported);

        let check = reported.check.as_deref().map(|check| self.full_name(check));
        let trial =
            Trial { stop: check.as_deref().map_or(Stop::AtFirst, Stop::At), ..Trial::case(&reported.case) };
        let (run, mut tally) = match Tally::of_trial(&self.experiment, &trial, &mut Engine::detach_all) {
            Ok(counted) => counted,
            Err(check) => panic!("netsplit: the case cannot begin: {}", Failure::from(&check).how),
        };
        // Other eventual checks may never hold without the nodes and operations that a shrunk case leaves out.
        let counts = |it: &&Checked| {
            check.as_ref().is_none_or(|check| *check == it.name) || !it.must_hold(When::EventuallyAfterHeal)
        };
        let meant = check.as_ref().and_then(|check| violation_of(&run.checks, check));
        let violated = meant.or(first_violated(run.checks.iter().filter(counts)));
        let finding = violated.map(|violated| self.finding(&trial, &run, violated.clone()));
        let flaw = self.why_vacuous(&reported.case, check.as_deref(), &run);
        let stale = stale(&run);
        drop(run);

        if let Some(finding) = finding {
            self.fail(finding, place, None);
        }
        if let Some(why) = flaw {
            panic!("netsplit: the case tests nothing: {why}");
        }
        // The run has ended with the verdict of its check.
        if let Some(check) = &check {
            tally.checks.retain(|it| it.name == *check);
        }
        self.assert_evidence(&tally, Extent::Sample, false);
        for warning in stale.into_iter().chain(self.warnings(&tally, Extent::Sample)) {
            warn(&warning);
        }
    }

    fn why_vacuous(&self, case: &Case, check: Option<&str>, run: &Run) -> Option<String> {
        if self.has_script
            && let Some(ready) = run.sim.world().ready_at()
            && let Some(early) = case.faults.iter().find(|interval| interval.at < ready)
        {
            return Some(format!("it has `{early}`, but the script now runs until {}", ready.brief()));
        }

        let name = check?;
        if is_built_in(name) {
            return None;
        }

        let Some(check) = run.checks.iter().find(|it| it.name == name) else {
            let known = quoted(run.checks.iter().map(|it| &*it.name));
            return Some(format!("no check is named `{name}`; the checks are {known}"));
        };
        if check.is_judged() || self.policy.allowed.contains(&Allowed::Inconclusive) {
            return None;
        }
        Some(format!("`{name}` is inconclusive: {}", run.unjudged()?))
    }
}
