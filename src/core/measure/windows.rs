//! The width of the windows of measures over time.

use crate::base::time::{Duration, nanoseconds_of, seconds};

/// Each window takes memory and a row of the CSV file, also if nothing happens in it.
const MAX_WINDOWS: u64 = 1_000_000;

/// Returns the width of windows unless one is set: a second, or a round width that gives a run 2 to 1,000 of them.
pub fn default_window(duration: Duration) -> Duration {
    if duration <= seconds(1) {
        let tenth = (nanoseconds_of(duration) / 10).max(1);
        return Duration::from_nanos(10u64.pow(tenth.ilog10()));
    }

    let least = duration.as_secs().div_ceil(1_000);
    let round = [1, 2, 5, 10, 30, 60, 120, 300, 600].into_iter().find(|width| *width >= least);
    seconds(round.unwrap_or(least.next_multiple_of(3_600)))
}

/// Returns the multiple of `window` that replaces it, if `duration` has too many of them.
pub(crate) fn widened(window: Duration, duration: Duration) -> Option<Duration> {
    let width = nanoseconds_of(window);
    let joined = (nanoseconds_of(duration) / width).div_ceil(MAX_WINDOWS);
    (joined > 1).then(|| Duration::from_nanos(width * joined))
}
