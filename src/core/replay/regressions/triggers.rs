//! Gives a shrunk case its triggers back, such as those of `schedule_when`.

use crate::properties::judge::violation_of;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::simulation::Engine;

/// Returns a case with active triggers in place of their faults, for a regression test. After a fix, the conditions may hold at
/// other times, and a fault at the old time could fail a correct system.
pub(crate) fn with_triggers(experiment: &Experiment<'_>, listed: &Case, check: &str) -> Case {
    if !listed.cancels_triggers {
        return listed.clone();
    }

    let case = Case { cancels_triggers: false, ..listed.clone() };
    let fails = |case: &Case| {
        let run = experiment
            .run_with_ids(&Trial { stop: Stop::At(check), ..Trial::case(case) }, &mut Engine::detach_all);
        run.is_ok_and(|(_, checks)| violation_of(&checks, check).is_some())
    };
    // The triggered faults are listed last.
    let prefix = |count: usize| Case { faults: case.faults[..count].to_vec(), ..case.clone() };
    (0..=case.faults.len()).map(prefix).find(fails).unwrap_or_else(|| listed.clone())
}
