//! The checks that a search serves, and how they share its effort.

use crate::check::experiment::Experiment;
use crate::judging::property::{Property, When};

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
        let is_eventual = |property: &&Property<'_>| property.when == When::EventuallyAfterHeal;
        let mut eventual = experiment.properties.iter().filter(is_eventual);
        let has_liveness = eventual.clone().next().is_some();

        // Without any check of the user's, the assertions in handlers are the test.
        let has_safety = experiment.properties.iter().any(|property| property.when == When::Always)
            || !experiment.promises.is_empty()
            || eventual.all(|property| property.is_default);

        let lesser = effort.div_ceil(LESSER);
        match (self, has_safety) {
            (Goal::Safety, true) => effort,
            (Goal::Safety, false) => lesser,
            (Goal::Liveness, true) if has_liveness => lesser,
            (Goal::Liveness, true) => 0,
            (Goal::Liveness, false) => effort - lesser,
        }
    }
}
