//! Makes a finding report the run that its replay has: that of the text of its case, without the edits that have no effect.

use super::Finding;
use crate::properties::judge::Checked;
use crate::run::case::{Case, Failure};
use crate::run::experiment::{Experiment, Run, Stop, Trial};
use crate::simulation::Engine;

/// Returns a case as it is read from its text. One that cannot be read is still worth a report.
pub(super) fn as_read(case: Case) -> Case {
    case.to_string().parse().unwrap_or(case)
}

impl Finding {
    /// Takes the violation from a run of the smallest case, unless that is the whole run of a seed.
    pub(crate) fn adopt(&mut self, experiment: &Experiment<'_>) {
        if self.is_adopted || self.nondeterminism.is_some() {
            return;
        }
        let Some(mut case) = self.trial().as_case().cloned() else { return };
        self.is_adopted = true;

        let Some((run, violated)) = self.violation_of(experiment, &case) else {
            return self.set_unrepeatable(experiment, 1, 0);
        };
        self.is_preceded = run.violated().is_some_and(|first| !self.is_same(first));

        // An edit that seems unused may have acted on a copy of the run, in a liveness phase.
        let stale = run.stale();
        let mut effective = case.clone();
        effective.edits.retain(|edit| !stale.contains(edit));
        if effective != case
            && self.violation_of(experiment, &effective).is_some_and(|(_, it)| it == violated)
        {
            case = effective;
        }

        if let Some(shrunk) = &mut self.shrunk {
            shrunk.after.edits = case.edits.len();
            shrunk.failure = Failure::from(&violated);
            shrunk.case = case;
        } else {
            self.violated = violated;
            self.case = case;
        }
    }

    fn violation_of(&self, experiment: &Experiment<'_>, case: &Case) -> Option<(Run, Checked)> {
        let trial = Trial { stop: Stop::At(self.check()), ..Trial::case(case) };
        let run = self.memo.reuse(|| experiment.run(&trial, &mut Engine::detach_all)).ok()?;
        let violated = run.checks.iter().find(|check| self.is_same(check))?.clone();
        Some((run, violated))
    }
}
