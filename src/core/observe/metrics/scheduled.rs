//! Tells the faults that a scenario has scheduled from random ones, and finds those that the warm-up hides.

use super::{Band, BandKind, Metrics};
use crate::base::time::Time;
use crate::faults::fault::FaultKind;

impl Metrics {
    /// Returns `None` if the schedule is not known.
    fn is_scheduled(&self, fault: &Band) -> Option<bool> {
        Some(self.scheduled.as_ref()?.binary_search(&fault.from).is_ok())
    }

    pub(crate) fn has_unscheduled_faults(&self) -> bool {
        self.can_fail || self.bands.iter().any(|fault| self.is_scheduled(fault) == Some(false))
    }

    /// Returns whether parts of the measured time are meant to differ. Faults that are known to be random do not count.
    pub(crate) fn has_timeline(&self) -> bool {
        let is_measured = |fault: &&Band| fault.to.unwrap_or(fault.from) > self.start;
        let mut faults = self.bands.iter().filter(is_measured);
        self.has_timeline || faults.any(|fault| self.is_scheduled(fault) != Some(false))
    }

    /// Returns the first scheduled fault that is over before the measured time.
    pub(crate) fn hidden_fault(&self) -> Option<&Band> {
        // A request, as for a new member, takes no time but has a lasting effect.
        let is_over = |fault: &Band| {
            fault.to.is_some_and(|to| to <= self.start) && fault.kind != BandKind::Fault(FaultKind::Request)
        };

        // Simultaneous faults, such as a crash and the wipe of its disk, count as one.
        let groups = self.bands.chunk_by(|one, other| one.from == other.from);
        let mut early = groups.take_while(|faults| faults[0].from < self.start);
        early
            .find(|faults| self.is_scheduled(&faults[0]) == Some(true) && faults.iter().all(is_over))?
            .first()
    }
}

/// Says that the scenario changes over time, as with a nemesis or recorded requests. Its latency is then expected to change, too.
pub fn set_timeline(metrics: &mut Metrics) {
    metrics.has_timeline = true;
}

/// Says that nodes or links fail at random, so that runs without a failure do not rule one out.
pub fn set_random_failures(metrics: &mut Metrics) {
    metrics.can_fail = true;
}

/// Says when the scheduled faults of the run begin.
pub fn set_scheduled(metrics: &mut Metrics, mut times: Vec<Time>) {
    times.sort_unstable();
    metrics.scheduled = Some(times);
}
