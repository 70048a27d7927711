//! How long a condition has held before it became false again. It counts as stable only once it has held for longer.

use crate::base::time::{Duration, Time};

/// Before its phase, a condition is sampled at this interval, or at this fraction of the time so far if that is longer.
const INTERVAL: Duration = Duration::from_millis(50);
const FRACTION: u32 = 100;

#[derive(Clone, Copy, Default)]
pub(crate) struct Relapses {
    /// The longest time from a state in which the condition became true to one in which it was false again.
    pub(crate) longest: Duration,
    holds_since: Option<Time>,
    next_sample: Time,
}

impl Relapses {
    /// Notes whether the condition holds in a state.
    pub(crate) fn note(&mut self, holds: bool, now: Time) {
        if holds {
            self.holds_since.get_or_insert(now);
        } else if let Some(since) = self.holds_since.take() {
            self.longest = self.longest.max(now.since(since));
        }
    }

    /// Keeps the next relapse from counting, because it has an outside cause.
    pub(crate) fn excuse(&mut self) {
        self.holds_since = None;
    }

    /// Notes the condition if a sample is due. `holds` returns `None` if the condition cannot be evaluated yet, which ends the samples.
    #[inline]
    pub(super) fn sample(&mut self, now: Time, holds: impl FnOnce() -> Option<bool>) {
        if now < self.next_sample {
            return;
        }
        self.next_sample = Time::MAX;
        if let Some(holds) = holds() {
            self.note(holds, now);
            self.next_sample = now + INTERVAL.max(now.since(Time::ZERO) / FRACTION);
        }
    }
}
