//! Tells whether a failure needs a fault that its protocol assumes away.

use super::Finding;
use crate::faults::fault::{Change, FaultKind};
use crate::faults::nemesis::{Assumption, Tolerance};
use crate::run::case::{Base, Case};

impl Finding {
    /// Returns a sentence for each assumption of the protocol that the smallest run breaks.
    pub fn broken_assumptions(&self) -> Vec<String> {
        let assumptions = self.tolerance.iter().flat_map(Tolerance::assumptions);
        let broken = assumptions.filter(|it| it.applies_to(self.check()) && self.breaks(it));
        broken.map(|it| format!("outside the model's assumptions, which allow {it}")).collect()
    }

    fn breaks(&self, assumption: &Assumption) -> bool {
        let has_fault = |case: &Case| case.faults.iter().any(|interval| assumption.excludes(&interval.fault));
        let smallest = self.smallest_case();

        // A shrunk case does not list the faults at events.
        if has_fault(smallest) || !self.event_triggers.is_empty() && has_fault(&self.case) {
            return true;
        }

        // A case lists the losses of the network only once it is shrunk.
        if self.has_lossy_network && smallest.base == Base::Drawn && assumption.excludes_kind(FaultKind::Loss)
        {
            return true;
        }

        // Shrinking also turns ordinary delays into edits.
        let was_slow = has_fault(&self.case) || !self.case.edits.is_empty();
        smallest.edits.iter().any(|edit| match edit.change {
            Change::Drop => assumption.excludes_kind(FaultKind::Loss),
            Change::Duplicate(_) => assumption.excludes_kind(FaultKind::Duplication),
            Change::Delay(_) => was_slow && assumption.excludes_kind(FaultKind::SlowLinks),
        })
    }
}
