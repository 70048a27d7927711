//! The checks that delay perturbation serves, and how they share its effort.

use crate::properties::property::When;
use crate::run::experiment::Experiment;

/// The lesser goal gets this fraction of the effort. Beside safety, that is liveness: its runs are long, and every seed checks it in
/// full. Without a check of safety, it is the search for panics.
const LESSER: u64 = 6;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Goal {
    /// Runs are cut short.
    Safety,
    /// Runs go through all phases, and so check safety, too.
    Liveness,
}

impl Goal {
    /// Returns the part of a strategy's effort that goes to this goal.
    pub(super) fn share(self, effort: u64, experiment: &Experiment<'_>) -> u64 {
        let has_liveness = experiment.properties.iter().any(|it| it.when == When::EventuallyAfterHeal);

        let lesser = effort.div_ceil(LESSER);
        match (self, has_safety(experiment)) {
            (Goal::Safety, true) => effort,
            (Goal::Safety, false) => lesser,
            (Goal::Liveness, true) if has_liveness => lesser,
            (Goal::Liveness, true) => 0,
            (Goal::Liveness, false) => effort - lesser,
        }
    }
}

/// Returns whether a sweep is about safety. Without any check of the user's, the assertions in handlers are the test.
pub(super) fn has_safety(experiment: &Experiment<'_>) -> bool {
    let properties = || experiment.properties.iter();
    properties().any(|it| it.when == When::Always)
        || !experiment.promises.is_empty()
        || properties().all(|it| it.is_default || it.when != When::EventuallyAfterHeal)
}
