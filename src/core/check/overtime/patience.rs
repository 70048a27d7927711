//! How long overtime watches: a finite run must stand for "always" and for "never".

use crate::base::time::{Duration, Time};
use crate::simulation::Engine;

/// A wait takes this long, unless it has very many or very few events.
pub(super) const USUAL_WAIT: Duration = Duration::from_secs(60);
const MANY_EVENTS: usize = 100_000;
const FEW_EVENTS: usize = 5_000;
/// The wait of a system with few events.
const LONG_WAIT: Duration = Duration::from_secs(3_600);
/// A wait lets the longest timer expire this often.
const ROUNDS: u32 = 3;

/// A state counts as stable after this time, or after so many events and some for each node.
const STABLE_TIME: Duration = Duration::from_secs(10);
const STABLE_EVENTS: usize = 1_000;
const STABLE_EVENTS_PER_NODE: usize = 100;

/// A stage gives up after this many events, plus a multiple of those of the run.
const MAX_EVENTS: usize = 1_000_000;
const MAX_RUNS: usize = 10;

/// A timer of a year is meant never to fire.
const NEVER: Duration = Duration::from_secs(365 * 86_400);

/// A point in a stage.
#[derive(Clone, Copy)]
pub(super) struct Moment {
    pub(super) time: Time,
    pub(super) events: usize,
}

/// The clock of a stage. It depends on no property, so that each gets the verdict that it would get alone.
pub(super) struct Patience {
    pub(super) start: Moment,
    pub(super) now: Moment,
    /// The time of the next event, up to which the state stays as it is.
    pub(super) next: Time,
    /// The longest timer or delay that was seen.
    longest: Duration,
    stable_events: usize,
    max_events: usize,
}

impl Patience {
    /// Begins a stage after a run of so many `events`.
    pub(super) fn new(sim: &mut Engine, events: usize) -> Self {
        let start = Moment { time: sim.now(), events: 0 };
        Patience {
            start,
            now: start,
            next: sim.next_time().unwrap_or(Time::MAX),
            longest: longest_wait(sim),
            stable_events: STABLE_EVENTS + STABLE_EVENTS_PER_NODE * sim.world().count(),
            max_events: MAX_EVENTS + MAX_RUNS * events,
        }
    }

    /// Counts an event.
    pub(super) fn advance(&mut self, sim: &mut Engine) {
        self.now = Moment { time: sim.now(), events: self.now.events + 1 };
        self.next = sim.next_time().unwrap_or(Time::MAX);

        // Later timers do not count, or an endless backoff would put off the verdict for ever.
        if self.now.events.is_power_of_two() && self.now.time - self.start.time <= USUAL_WAIT {
            self.longest = self.longest.max(longest_wait(sim));
        }
    }

    pub(super) fn is_at_rest(&self) -> bool {
        self.next.since(self.now.time) >= NEVER
    }

    /// Returns whether something that has been so `since` then counts as staying so.
    pub(super) fn is_stable(&self, since: Moment) -> bool {
        let (time, events) = (self.next.since(since.time), self.now.events - since.events);
        let at_least = Duration::from_secs(1).min(self.length_of_run() / 4);
        self.is_at_rest()
            || time > STABLE_TIME.max(2 * self.longest)
            || events >= self.stable_events && time >= at_least
    }

    /// Returns whether something that has not happened `since` then counts as never happening.
    pub(super) fn has_waited(&self, since: Moment) -> bool {
        let (time, events) = (self.now.time - since.time, self.now.events - since.events);
        let enough = match events {
            ..FEW_EVENTS => LONG_WAIT,
            FEW_EVENTS..MANY_EVENTS => USUAL_WAIT,
            _ => Duration::ZERO,
        };
        self.is_at_rest() || time >= enough.max(self.length_of_run()) + ROUNDS * self.longest
    }

    /// Returns whether `time` is in the second half of the wait `since` then.
    pub(super) fn is_recent(&self, time: Time, since: Moment) -> bool {
        !self.is_at_rest() && time.since(since.time) > self.now.time - time
    }

    /// Returns whether a client that is still active counts as endless. Each run with a load generator takes this long.
    pub(super) fn is_endless(&self, within: Duration, waits_long: bool) -> bool {
        let (time, events) = (self.now.time - self.start.time, self.now.events);
        let enough = if waits_long { MANY_EVENTS } else { self.stable_events };
        time >= within && (events >= enough || time >= LONG_WAIT)
    }

    pub(super) fn is_spent(&self) -> bool {
        self.now.events >= self.max_events
    }

    fn length_of_run(&self) -> Duration {
        self.start.time - Time::ZERO
    }
}

fn longest_wait(sim: &Engine) -> Duration {
    sim.pending_waits().filter(|wait| *wait < NEVER).max().unwrap_or_default()
}
