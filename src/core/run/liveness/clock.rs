//! How long checks are watched: a finite run must stand for "always" and for "never". `docs/tuning.md` lists these thresholds.

use crate::base::time::{Duration, Time};
use crate::properties::judge::{EarlyVerdict, Judge};
use crate::simulation::Engine;

/// A wait takes this long, unless it has very many or very few events.
pub(in crate::run) const USUAL_WAIT: Duration = Duration::from_secs(60);
const MANY_EVENTS: usize = 100_000;
const FEW_EVENTS: usize = 5_000;
/// The wait of a system with few events.
const LONG_WAIT: Duration = Duration::from_secs(3_600);
/// A wait lets the longest timer expire this often.
const ROUNDS: u32 = 3;
/// A sweep has many more walks than seeds, so they meet rarer runs that are only slow. They wait so many times as long.
const WAITS_OF_WALK: u32 = 3;

/// A state counts as stable after this time, or after so many events and some for each node.
const STABLE_TIME: Duration = Duration::from_secs(10);
const STABLE_EVENTS: usize = 1_000;
const STABLE_EVENTS_PER_NODE: usize = 100;
/// It must also last this many times as long as the longest timer, and as it did before a relapse.
const MARGIN: u32 = 2;

/// A phase gives up after this many events, plus a multiple of those before it.
const MAX_EVENTS: usize = 1_000_000;
const MAX_RUNS: usize = 10;

/// A timer of a year is meant never to fire.
const NEVER: Duration = Duration::from_secs(365 * 86_400);

/// Reading all clients takes longer than an event, so it waits for so many events, plus one for each node.
const EVENTS_PER_POLL: usize = 16;

/// A point in the liveness phases.
#[derive(Clone, Copy, Default)]
pub(super) struct Moment {
    pub(super) time: Time,
    pub(super) events: usize,
}

/// Measures waits in time and in events.
pub(super) struct Clock {
    /// The start of the current phase.
    pub(super) start: Moment,
    pub(super) now: Moment,
    /// The time of the next event, up to which the state stays as it is.
    pub(super) next: Time,
    /// The longest timer or delay that was seen.
    longest: Duration,
    /// The length of the run before its liveness phases.
    length_of_run: Duration,
    nodes: usize,
    max_events: usize,
    stable_time: Duration,
    pub(super) early_verdict: EarlyVerdict,
}

impl Clock {
    pub(super) fn new(sim: &Engine, judge: &Judge<'_>) -> Self {
        let start = Moment { time: sim.now(), events: 0 };
        Clock {
            start,
            now: start,
            next: start.time,
            longest: Duration::ZERO,
            length_of_run: sim.now() - Time::ZERO,
            nodes: sim.world().count(),
            max_events: MAX_EVENTS + MAX_RUNS * judge.events,
            stable_time: STABLE_TIME,
            early_verdict: judge.early_verdict,
        }
    }

    /// In a phase that `is_brief`, a state is stable once it has outlasted the timers.
    pub(super) fn begin_phase(&mut self, sim: &mut Engine, is_brief: bool) {
        self.stable_time = if is_brief { Duration::ZERO } else { STABLE_TIME };
        self.now.time = sim.now();
        self.start = self.now;
        self.next = sim.next_time().unwrap_or(Time::MAX);
        self.longest = self.longest.max(longest_wait(sim));
    }

    /// Counts an event.
    pub(super) fn advance(&mut self, sim: &mut Engine) {
        self.now = Moment { time: sim.now(), events: self.now.events + 1 };
        self.next = sim.next_time().unwrap_or(Time::MAX);

        // Later timers do not count, or an endless backoff would put off the verdict for ever.
        if self.events_of_phase().is_power_of_two() && self.now.time - self.start.time <= USUAL_WAIT {
            self.longest = self.longest.max(longest_wait(sim));
        }
    }

    pub(super) fn is_at_rest(&self) -> bool {
        self.next.since(self.now.time) >= NEVER
    }

    /// Returns whether this is one of the states in which all clients are read.
    pub(super) fn polls(&self) -> bool {
        self.events_of_phase().is_multiple_of(EVENTS_PER_POLL + self.nodes) || self.is_at_rest()
    }

    /// Returns whether something that has been so `since` then counts as staying so.
    pub(super) fn is_stable(&self, since: Moment) -> bool {
        let time = self.next.since(since.time);
        let is_busy = self.now.events - since.events >= self.stable_events();
        self.is_at_rest()
            || time > self.stable_time.max(MARGIN * self.longest)
            || is_busy && time >= Duration::from_secs(1).min(self.length_of_run / 4)
    }

    /// Returns whether a system has had time to react in this duration, however few its events.
    pub(super) fn is_long(&self, duration: Duration) -> bool {
        duration > STABLE_TIME.max(MARGIN * self.longest)
    }

    /// Returns whether a condition has held for much longer than it did `before` a relapse.
    pub(super) fn outlasts(&self, since: Moment, before: Duration) -> bool {
        self.is_at_rest() || self.next.since(since.time) >= MARGIN * before
    }

    /// Returns whether something that has not happened `since` then counts as never happening, if the user has set no limit.
    pub(super) fn has_waited(&self, since: Moment) -> bool {
        let enough = match self.now.events - since.events {
            ..FEW_EVENTS => LONG_WAIT,
            FEW_EVENTS..MANY_EVENTS => USUAL_WAIT,
            _ => Duration::ZERO,
        };
        let mut wait = self.early_verdict.shorten(enough.max(self.length_of_run));
        if self.early_verdict == EarlyVerdict::IfHolds {
            wait *= WAITS_OF_WALK;
        }
        self.is_at_rest() || self.now.time - since.time >= wait + ROUNDS * self.longest
    }

    /// Returns whether a wait has as much time or as many events as any system gets.
    pub(super) fn has_waited_longest(&self, since: Moment) -> bool {
        self.is_at_rest()
            || self.now.events - since.events >= MANY_EVENTS
            || self.now.time - since.time >= self.early_verdict.shorten(LONG_WAIT)
    }

    /// Returns whether `time` is in the second half of the wait `since` then.
    pub(super) fn is_recent(&self, time: Time, since: Moment) -> bool {
        !self.is_at_rest() && time.since(since.time) > self.now.time - time
    }

    /// Returns whether a client that is still active seems never to return.
    pub(super) fn is_endless(&self, within: Duration, waits_long: bool) -> bool {
        let time = self.now.time - self.start.time;
        let enough = if waits_long { MANY_EVENTS } else { self.stable_events() };
        time >= within && (self.events_of_phase() >= enough || time >= LONG_WAIT)
    }

    pub(super) fn is_spent(&self) -> bool {
        self.events_of_phase() >= self.max_events
    }

    fn events_of_phase(&self) -> usize {
        self.now.events - self.start.events
    }

    fn stable_events(&self) -> usize {
        STABLE_EVENTS + STABLE_EVENTS_PER_NODE * self.nodes
    }
}

fn longest_wait(sim: &Engine) -> Duration {
    sim.pending_waits().filter(|wait| *wait < NEVER).max().unwrap_or_default()
}
