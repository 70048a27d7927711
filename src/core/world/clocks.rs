//! The time, and the clocks of nodes.

use super::World;
use crate::base::caught::expect_time;
use crate::base::clock::{Clock, Offset};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::process::Style;

impl World {
    /// Returns the wall clock of `node` minus its [monotonic clock](Self::monotonic_clock).
    #[inline(always)]
    pub(crate) fn wall_offset(&self, node: NodeId) -> Offset {
        if self.clocks.is_empty() { Offset::default() } else { self.clock(node).offset() }
    }

    /// Returns the time on the monotonic clock of `node`, without its [gain](Self::gain).
    #[inline(always)]
    pub(crate) fn monotonic_clock(&self, node: NodeId, now: Time) -> Time {
        if self.clocks.is_empty() { now } else { self.clock(node).monotonic(now) }
    }

    /// Returns the offset that past drifts have left on the monotonic clock of `node`.
    #[inline(always)]
    pub(crate) fn gain(&self, node: NodeId) -> Offset {
        if self.gains.is_empty() {
            Offset::default()
        } else {
            self.gains.get(&node).copied().unwrap_or_default()
        }
    }

    /// Keeps the monotonic clock of `node` from jumping, after its clock has changed from `before`.
    pub(crate) fn keep_monotonic(&mut self, node: NodeId, before: Clock, now: Time) {
        let (then, after) = (before.monotonic(now), self.clock(node).monotonic(now));
        if then != after {
            self.gains.insert(node, self.gain(node).plus_between(after, then));
        }
    }

    pub(crate) fn clock(&self, node: NodeId) -> Clock {
        self.clocks.get(&node).copied().unwrap_or_default()
    }

    #[inline]
    pub(crate) fn has_wrong_clocks(&self) -> bool {
        !self.clocks.is_empty()
    }

    /// Returns the nodes whose clocks were changed and not reset. Such a clock may still happen to show the right
    /// time.
    pub(crate) fn wrong_clocks(&self) -> impl Iterator<Item = NodeId> {
        self.clocks.keys().copied()
    }

    /// Returns the wrong clocks that are faults in force. For programs, a step needs no repair: NTP does not take one back, and doing
    /// so would end the stall that it has caused.
    pub(crate) fn faulty_clocks(&self) -> impl Iterator<Item = NodeId> {
        let keeps_steps = || self.styles().any(|style| matches!(style, Style::Program(_)));
        self.wrong_clocks().filter(move |node| self.clock(*node).drifts() || !keeps_steps())
    }

    /// Returns the time, so that a property can say when something must happen.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn now(&self) -> Time {
        expect_time(self.now, "world.now()")
    }

    /// Returns the time, or `None` under exhaustive search.
    pub(crate) fn time(&self) -> Option<Time> {
        self.now
    }

    /// Returns when the latest fault began, or `None` if there was none. Repairs do not count, and neither do faults under exhaustive
    /// search.
    pub fn last_fault(&self) -> Option<Time> {
        self.last_fault
    }

    pub(crate) fn begin_fault(&mut self, now: Time) {
        self.last_fault = Some(now);
    }

    #[inline(always)]
    pub(crate) fn set_now(&mut self, now: Time) {
        self.now = Some(now);
    }

    /// Makes all links fast, all disks sound and all clocks right, for exhaustive search, which has no time.
    pub(crate) fn forget_time(&mut self) {
        self.slow.clear();
        self.impaired.clear();
        self.clocks.clear();
        self.gains.clear();
        (self.now, self.last_fault) = (None, None);
    }
}
