//! A pause suspends the work of a node: its work timers, and the processing of a message. Other timers go on.

use super::Engine;
use super::pending::Pending;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::{Duration, Time};
use crate::nodes::timers::Alarm;
use crate::observe::record::What;

/// The pauses of one node. Times are on its monotonic clock.
#[derive(Clone, Default)]
pub(super) struct Pauses {
    /// The sum of those that it has resumed from.
    pub(super) total: Duration,
    /// The start of the latest one.
    since: Time,
    /// The events that end the work which the latest one has suspended, each with the work that remains.
    suspended: Vec<(Pending, Duration)>,
}

impl Engine {
    /// Takes the ends of a node's work out of the scheduler. Work that ends at this instant is done, and waits like any event.
    pub(super) fn suspend_work(&mut self, node: NodeId) {
        let mut suspended = self.suspend_timers(node);
        suspended.extend(self.suspend_processing(node));
        if !suspended.is_empty() {
            self.record(What::Waits { node });
        }

        // This replaces the work of a pause that a crash has ended.
        let since = self.monotonic(node);
        let pauses = self.faults.pauses.entry(node).or_default();
        pauses.since = since;
        pauses.suspended = suspended;
    }

    fn suspend_timers(&mut self, node: NodeId) -> Vec<(Pending, Duration)> {
        let now = self.world.clock(node).monotonic(self.now);
        let mut alarms: Vec<&mut Alarm> = self.world.alarms(node).into_iter().flatten().collect();
        // Work that ends at the same instant stays in the order in which it began.
        alarms.cold_sort_by_key(|alarm| alarm.order);

        let mut suspended = Vec::new();
        for alarm in alarms {
            if let Some(handle) = alarm.handle
                && let (end, Pending::Fire { is_work: true, .. }) = self.scheduler.get(handle)
                && end > self.now
            {
                alarm.handle = None;
                suspended.push((self.scheduler.cancel(handle), alarm.due.since(now)));
            }
        }
        suspended
    }

    fn suspend_processing(&mut self, node: NodeId) -> Option<(Pending, Duration)> {
        let handle = (*self.backlogs.awaited(node))?;
        let (end, Pending::Processed(_)) = self.scheduler.get(handle) else { return None };
        if end == self.now {
            return None;
        }

        *self.backlogs.awaited(node) = None;
        Some((self.scheduler.cancel(handle), end - self.now))
    }

    /// Schedules the rest of the work that a pause has suspended.
    pub(super) fn resume_work(&mut self, node: NodeId) {
        let now = self.monotonic(node);
        let pauses = self.faults.pauses.entry(node).or_default();
        pauses.total += now.since(pauses.since);

        let clock = self.world.clock(node);
        for (event, remaining) in std::mem::take(&mut pauses.suspended) {
            let Pending::Fire { slot, .. } = event else {
                *self.backlogs.awaited(node) = Some(self.scheduler.schedule(self.now + remaining, event));
                continue;
            };

            let alarm = self.world.alarm(node, slot).as_mut().expect("a paused node cancels no timer");
            alarm.due = clock.monotonic(self.now) + remaining;
            // Rounding on a clock that drifts must not lead into the past.
            let end = clock.instant(alarm.due).max(self.now);
            alarm.handle = Some(self.scheduler.schedule(end, event));
            if clock.drifts() {
                self.record(What::Misled { node, by_timer: true });
            }
        }
    }

    /// Returns the time that the node's handlers read from their monotonic clock.
    fn monotonic(&self, node: NodeId) -> Time {
        self.world.gain(node).added_to(self.world.monotonic_clock(node, self.now))
    }
}
