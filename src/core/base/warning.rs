//! Warnings of the library. A test shows them although it passes, and without `--nocapture`.

use std::io::{Write, stderr};
use std::panic::Location;

/// Prints a warning with the caller's line.
#[track_caller]
pub(crate) fn warn(text: &str) {
    // The test harness captures only the printing macros.
    _ = writeln!(stderr(), "netsplit: warning: {}: {text}", Location::caller());
}
