//! A test command that runs again and again during the faults, and whose status does not count.

use super::commands::LOAD;
use super::state::{Order, SLOW_TICK};
use netsplit::simulation::time::Time;
use std::time::Duration;

/// The time from the end of the command to its next start. Computing takes no simulated time, so this bounds the cost of a run.
const PAUSE: Duration = Duration::from_millis(500);
/// The time for which a load outlives the measured part of a run, so that the kill fails no request that counts.
const GRACE: Duration = Duration::from_secs(1);

#[derive(Clone, Default)]
pub(crate) struct Load {
    command: Vec<String>,
    /// For how long after the start-up it starts in any case, and for how long it may run.
    starting: Duration,
    duration: Duration,
    /// The earliest time of the next start, or `None` while it runs.
    due: Option<Time>,
    pub(super) runs: u64,
    pub(crate) is_measured: bool,
    pub(crate) is_over: bool,
    /// Whether a request of the node was answered before the load was over.
    pub(crate) was_answered: bool,
    pub(crate) last_success: Option<Time>,
}

impl Load {
    pub(crate) fn new(command: Vec<String>, starting: Duration, duration: Duration) -> Load {
        let due = Some(Time::ZERO);
        Load { command, starting, duration, due, is_measured: true, ..Load::default() }
    }

    /// Returns the start or the kill, if one is due in a run whose start-up has ended at `ready`.
    pub(super) fn next(&mut self, ready: Time, now: Time) -> Option<Order> {
        let end = ready + self.duration;

        // Without further requests, the figures would end in the middle of an outage.
        let last_start = if self.has_recovered(ready) { ready + self.starting } else { end };
        if now < last_start && self.due.take_if(|due| *due <= now).is_some() {
            self.runs += 1;
            return Some(Order::Run(LOAD, self.command.clone()));
        }

        // The kill also ends the processes that earlier runs have left in the background.
        self.is_measured = now < end;
        let is_due = now >= if self.due.is_none() { end + GRACE } else { end };
        (is_due && !std::mem::replace(&mut self.is_over, true)).then_some(Order::Kill(LOAD))
    }

    /// Returns whether a request has succeeded after `starting`, or in the last quarter of `duration`.
    fn has_recovered(&self, ready: Time) -> bool {
        self.last_success >= Some(ready + self.starting.min(self.duration / 4 * 3))
    }

    /// Returns whether its time is up, and its requests have succeeded only at first.
    pub(crate) fn has_stalled(&self, ready: Time, now: Time) -> bool {
        now >= ready + self.duration && self.last_success.is_some() && !self.has_recovered(ready)
    }

    pub(super) fn end(&mut self, now: Time) {
        self.due = Some(now + PAUSE);
    }

    /// Returns when the node has to ask for the next order.
    pub(super) fn patience(&self, now: Time) -> Option<Duration> {
        (!self.is_over).then(|| self.due.filter(|due| *due > now).map_or(SLOW_TICK, |due| due - now))
    }
}
