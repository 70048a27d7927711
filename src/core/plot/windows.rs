//! Figures over time with too many windows, or with only one.

use super::chart::Caption;
use crate::base::time::{Duration, format_span, nanoseconds_of};

/// Each window takes memory and a row of the CSV file, also if nothing happens in it.
const MAX_WINDOWS: u64 = 1_000_000;

/// Returns the multiple of `window` that replaces it, if `duration` has too many of them.
pub(super) fn widened(window: Duration, duration: Duration) -> Option<Duration> {
    let width = nanoseconds_of(window);
    let joined = (nanoseconds_of(duration) / width).div_ceil(MAX_WINDOWS);
    (joined > 1).then(|| Duration::from_nanos(width * joined))
}

/// Tells the reader if `window` is not the one that was asked for, or if a flat line is only one value.
pub(super) fn caption(window: Duration, is_widened: bool, duration: Duration) -> Option<Caption> {
    let width = format_span(window);
    if is_widened {
        Some(Caption::Warning(format!("Windows are widened to {width}: a figure has at most a million.")))
    } else if window >= duration {
        Some(Caption::Note(format!("One window of {width} covers the whole run.")))
    } else {
        None
    }
}
