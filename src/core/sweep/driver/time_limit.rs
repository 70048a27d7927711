//! The limit of a sweep in real time.

#![allow(clippy::disallowed_types, reason = "the limit is in real time")]

use std::time::{Duration, Instant};

/// The time for a sweep, including the shrinking of its failures.
#[derive(Clone, Copy, Debug)]
pub struct TimeLimit {
    began: Instant,
    limit: Duration,
    shrinks: bool,
}

impl TimeLimit {
    /// Starts the clock. If the sweep `shrinks`, a failure reserves the last quarter of the time for that.
    pub fn start(limit: Duration, shrinks: bool) -> TimeLimit {
        TimeLimit { began: Instant::now(), limit, shrinks }
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    pub fn is_up(&self) -> bool {
        self.began.elapsed() >= self.limit
    }

    /// Returns whether the time to finish the runs in progress is up, too: a tenth of the limit, and at least two seconds.
    pub fn is_overdue(&self) -> bool {
        self.began.elapsed().saturating_sub(self.limit) >= self.grace()
    }

    /// Returns a limit that is up early enough for work of this duration to end before `self` is overdue.
    #[must_use]
    pub fn reserving(self, work: Duration) -> TimeLimit {
        TimeLimit { limit: self.limit.saturating_sub(work.saturating_sub(self.grace())), ..self }
    }

    fn grace(&self) -> Duration {
        (self.limit / 10).max(Duration::from_secs(2))
    }

    /// Returns whether no further seed or search may begin.
    pub(super) fn ends_search(&self, has_failed: bool) -> bool {
        let reserved = if has_failed && self.shrinks { self.limit / 4 } else { Duration::ZERO };
        self.began.elapsed() >= self.limit - reserved
    }
}

/// The real time that runs take. It tells a stuck run from a slow one, since a time limit cuts off both.
#[derive(Default)]
pub(super) struct Pace {
    longest_finished: Duration,
    longest_cut: Duration,
}

impl Pace {
    pub(super) fn add(&mut self, duration: Duration, is_cut: bool) {
        let longest = if is_cut { &mut self.longest_cut } else { &mut self.longest_finished };
        *longest = duration.max(*longest);
    }

    pub(super) fn is_stuck(&self) -> bool {
        self.longest_cut > 3 * self.longest_finished
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_stuck_after_three_times_the_longest_finished_one() {
        let is_stuck = |finished: &[u64], cut: &[u64]| {
            let mut pace = Pace::default();
            finished.iter().for_each(|seconds| pace.add(Duration::from_secs(*seconds), false));
            cut.iter().for_each(|seconds| pace.add(Duration::from_secs(*seconds), true));
            pace.is_stuck()
        };

        assert!(!is_stuck(&[1, 100], &[]));
        assert!(!is_stuck(&[10, 1], &[30]));
        assert!(is_stuck(&[10, 1], &[31, 2]));
        assert!(is_stuck(&[], &[1]));
    }

    #[test]
    fn a_reserve_counts_only_beyond_the_grace() {
        let time = TimeLimit::start(Duration::from_secs(600), true);
        let limits = [60, 200, 900].map(|work| time.reserving(Duration::from_secs(work)).limit.as_secs());
        assert_eq!(limits, [600, 460, 0]);
    }
}
