//! The long faults of a few seeds and walks.
//!
//! Leases and failure detectors compare clocks or count ticks, so their timeouts set no timer, and can be many times the longest one.

use super::kind::Kind;
use super::{Action, Group, Nemesis, table};
use std::time::Duration;

/// A long run has the time of so many ticks.
const TICKS: u32 = 100;
/// The longest fault takes so many quarters of its run.
const LONGEST_QUARTERS: u32 = 3;

impl Nemesis {
    /// Lets long runs go on after its end, unless the user has set that.
    pub(crate) fn extend_long_runs(&mut self, tick: Duration) {
        if !self.has_end {
            self.horizon = TICKS * tick;
        }
    }

    /// Lets it last for the `duration` that the user has set for all runs, unless it has an end of its own.
    pub(crate) fn stretch(&mut self, duration: Duration) {
        if !self.has_end {
            self.until = self.until.max(duration);
            self.horizon = Duration::ZERO;
        }
    }

    pub(crate) fn has_long_runs(&self) -> bool {
        self.actions.iter().any(Action::may_be_long)
    }

    /// Returns whether a seed has long faults.
    fn is_long_in(&self, seed: u64) -> bool {
        table::is_long(seed) && self.has_long_runs()
    }

    /// Returns the time up to which the faults of a seed extend the first phase of their run, or zero.
    pub(crate) fn horizon_in(&self, seed: u64) -> Duration {
        if self.is_long_in(seed) { self.horizon } else { Duration::ZERO }
    }

    /// Returns the max duration of its long faults, if it has any.
    pub(crate) fn longest_fault(&self) -> Option<Duration> {
        if self.has_long_runs() { Some(self.until.max(self.horizon) / 4 * LONGEST_QUARTERS) } else { None }
    }

    /// Makes its faults long if those of this seed are.
    pub(crate) fn lengthen_in(&mut self, seed: u64) {
        if self.is_long_in(seed) {
            self.lengthen(self.horizon);
        }
    }

    /// Makes its faults long, and lets them go on up to `horizon` if that is after its end.
    pub(crate) fn lengthen(&mut self, horizon: Duration) {
        self.until = self.until.max(horizon);
        for action in &mut self.actions {
            action.is_long = action.may_be_long();
        }
    }
}

impl Action {
    pub(super) fn may_be_long(&self) -> bool {
        self.group == Group::All && self.lasting.is_none()
    }

    /// Returns whether it has long faults that keep a node from renewing a lease or from sending heartbeats.
    pub(super) fn silences_for_long(&self) -> bool {
        self.is_long && matches!(self.kind, Kind::Partitions | Kind::Pauses | Kind::Crashes)
    }

    /// Returns how long a long fault lasts at least and at most, in a plan of `whole` nanoseconds.
    pub(super) fn long_spans(&self, whole: u64) -> (u64, u64) {
        (self.beyond_timeout().clamp(whole / 100, whole / 8) + 1, whole / 4 * u64::from(LONGEST_QUARTERS) + 1)
    }
}
