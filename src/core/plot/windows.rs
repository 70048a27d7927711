//! The limit on the windows of a figure over time. Each takes memory and a row of the CSV file, also if nothing happens in it.

use super::chart::Caption;
use crate::base::time::{Duration, format_span, nanoseconds_of};

const MAX_WINDOWS: u64 = 1_000_000;

/// Returns the multiple of `window` that replaces it, if `duration` has too many of them.
pub(super) fn widened(window: Duration, duration: Duration) -> Option<Duration> {
    let width = nanoseconds_of(window);
    let joined = (nanoseconds_of(duration) / width).div_ceil(MAX_WINDOWS);
    (joined > 1).then(|| Duration::from_nanos(width * joined))
}

pub(super) fn widening(to: Duration) -> Caption {
    Caption::Warning(format!("Windows are widened to {}: a figure has at most a million.", format_span(to)))
}
