//! Shrinks the faults that a scenario triggers by itself, as with `schedule_when`.
//!
//! Triggers stay active while the rest shrinks, so their faults happen only when their conditions hold. Then the case lists the
//! faults that it needs, and cancels the triggers.

use super::experiment::{Experiment, Stop, Trial};
use super::shrink::{Case, Redraw, Shrunk, Spell};
use crate::judging::judge::Checked;
use crate::simulation::Engine;

impl Experiment<'_> {
    /// Calls `shrink` without the triggered faults of a case, and adds those to its result that the violation needs.
    pub(super) fn shrink_with_triggers(
        &self,
        case: &Case,
        violated: &Checked,
        shrink: &dyn Fn(&Case) -> Option<Shrunk>,
    ) -> Option<Shrunk> {
        let triggered = self.triggered(case, violated).unwrap_or_default();
        let mut rest = case.clone();
        rest.faults.retain(|spell| !triggered.contains(spell));

        let mut shrunk = shrink(&rest)?;
        shrunk.before.faults += triggered.len();
        Some(self.list_triggered(shrunk.clone(), violated).unwrap_or(shrunk))
    }

    /// Returns a case with active triggers in place of their faults, for a regression test. After a fix, the conditions may hold at
    /// other times, and a fault at the old time could fail a correct system.
    pub(super) fn with_triggers(&self, listed: &Case, check: &str) -> Case {
        let mut case = listed.clone();
        case.redraws.retain(|redraw| *redraw != Redraw::NO_TRIGGERS);
        if case == *listed {
            return case;
        }

        let fails = |case: &Case| {
            let run = self
                .run_with_ids(&Trial { stop: Stop::At(check), ..Trial::case(case) }, &mut Engine::detach_all);
            run.is_ok_and(|(_, checks)| checks.iter().any(|it| it.name == check && !it.holds()))
        };
        // The triggered faults are listed last.
        let prefix = |count: usize| Case { faults: case.faults[..count].to_vec(), ..case.clone() };
        (0..=case.faults.len()).map(prefix).find(fails).unwrap_or_else(|| listed.clone())
    }

    /// Returns `None` if there is nothing to list, or if the violation needs the triggers themselves.
    fn list_triggered(&self, mut shrunk: Shrunk, violated: &Checked) -> Option<Shrunk> {
        let triggered = self.triggered(&shrunk.case, violated).filter(|all| !all.is_empty())?;
        let target = shrunk.failure;
        let mut failure_of = |case: &Case| {
            shrunk.runs += 1;
            self.repeat(case, violated, false).0.filter(|failure| failure.is_like(&target))
        };

        let first = shrunk.case.faults.len();
        shrunk.case.faults.extend(triggered);
        shrunk.case.redraws.push(Redraw::NO_TRIGGERS);
        shrunk.failure = failure_of(&shrunk.case)?;

        for index in (first..shrunk.case.faults.len()).rev() {
            let mut fewer = shrunk.case.clone();
            fewer.faults.remove(index);
            match failure_of(&fewer) {
                Some(failure) => (shrunk.case, shrunk.failure) = (fewer, failure),
                None => shrunk.after.faults += 1,
            }
        }
        Some(shrunk)
    }

    /// Returns the faults that the run of a case triggers, or `None` if a trigger repairs another fault: no case can say that.
    fn triggered(&self, case: &Case, violated: &Checked) -> Option<Vec<Spell>> {
        let (sim, _) = self.run_with_ids(&self.trial_of(case, violated), &mut Engine::detach_all).ok()?;
        let plan = sim.into_triggered();
        let listed = Case::new(case.seed, &plan, &[]);
        (listed.plan().iter().count() == plan.iter().count()).then_some(listed.faults)
    }
}
