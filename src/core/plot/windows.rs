//! The caption about the windows of a figure over time.

use super::chart::Caption;
use crate::base::time::{Duration, format_span};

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
