//! Repeats a failing run, to tell a bug of the protocol from a scenario that is not a function of its seed, and to make a finding
//! report the run that its replay has: that of the text of its case, without the edits that have no effect.

use super::Finding;
use crate::observe::digest::Digest;
use crate::properties::judge::Checked;
use crate::run::case::{Case, Failure};
use crate::run::experiment::{Experiment, Run, Stop, Trial};
use crate::run::twice::Difference;
use crate::simulation::{Engine, Observed};
use crate::sweep::search::Watchdog;

/// Repetitions of a failing run differ.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Nondeterminism {
    pub repeats: u32,
    /// How many of the repetitions have the violation.
    pub violating: u32,
    /// Where two runs differ first, if further runs have shown that.
    pub difference: Option<Difference>,
}

/// The events and the final states of a run.
#[derive(PartialEq, Eq)]
pub(crate) struct Signature {
    digest: String,
    states: Vec<Option<String>>,
}

impl Signature {
    pub(crate) fn of(sim: &Engine, digest: Observed<Digest>) -> Signature {
        let states = sim.world().ids().map(|node| sim.world().state(node)).collect();
        Signature { digest: sim.observer(digest).to_string(), states }
    }
}

impl Finding {
    /// Repeats the smallest run, and records it if the runs differ or lack the violation. Concludes nothing once it `is_stopped`.
    pub(crate) fn repeat(
        &mut self,
        experiment: &Experiment<'_>,
        repeats: u32,
        is_stopped: &dyn Fn() -> bool,
    ) {
        let mut signatures = Vec::new();
        let mut violating = 0;
        for _ in 0..repeats {
            let mut digest = None;
            let watchdog = Watchdog::new(&|| true);
            let count = || watchdog.tick();
            let trial = Trial { interrupted: Some(&count), ..self.up_to_violation() };
            let run = experiment.run(&trial, &mut |sim| {
                sim.detach_all();
                digest = Some(sim.observe_digest());
            });
            if is_stopped() {
                return;
            }

            self.events = watchdog.events();
            let checks = run.as_ref().map_or_else(std::slice::from_ref, |run| &run.checks);
            violating += u32::from(checks.iter().any(|check| self.is_same(check)));
            if let (Ok(run), Some(digest)) = (run, digest) {
                signatures.push(Signature::of(&run.sim, digest));
                signatures.dedup();
                self.is_preceded = run.violated().is_some_and(|first| !self.is_same(first));
                self.caveats = run.sim.caveats().clone();
            }
        }

        if violating < repeats || signatures.len() > 1 {
            self.set_unrepeatable(experiment, repeats, violating);
        }
        self.digest = signatures.pop().map(|signature| signature.digest);
    }

    /// Records that repetitions differ, of which `violating` have the violation, and looks for the first difference.
    pub fn set_unrepeatable(&mut self, experiment: &Experiment<'_>, repeats: u32, violating: u32) {
        // Two runs may agree by chance.
        let attempts = if self.programs.are_costly { 1 } else { super::REPEATS };
        let difference = (0..attempts).find_map(|_| Difference::find(experiment, &self.trial()).ok()?);
        self.nondeterminism = Some(Nondeterminism { repeats, violating, difference });
    }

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

/// Returns a case as it is read from its text. One that cannot be read is still worth a report.
pub(super) fn as_read(case: Case) -> Case {
    case.to_string().parse().unwrap_or(case)
}
