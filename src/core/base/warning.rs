//! Warnings of the library. A test shows them although it passes, and without `--nocapture`.

use std::collections::BTreeSet;
use std::io::{Write, stderr};
use std::panic::Location;
use std::sync::{Mutex, PoisonError};

/// Prints a warning with the caller's line.
#[track_caller]
pub(crate) fn warn(text: &str) {
    say_uncaptured(&format!("warning: {}: {text}", Location::caller()));
}

/// Prints a warning about a line, unless an earlier simulation has printed the same.
pub(crate) fn warn_once(line: &Location<'_>, text: &str) {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    let warning = format!("warning: {line}: {text}");
    if PRINTED.lock().unwrap_or_else(PoisonError::into_inner).insert(warning.clone()) {
        say_uncaptured(&warning);
    }
}

pub(crate) fn say_uncaptured(text: &str) {
    // The test harness captures only the printing macros.
    _ = writeln!(stderr(), "netsplit: {text}");
}
