//! Tells a stuck run from a slow one. A time limit cuts off both.

use std::time::Duration;

/// The real time that runs take.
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
}
