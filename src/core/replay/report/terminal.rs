//! Fits reports to the width of the terminal. Only what a terminal shows is changed: files, pipes and the messages of panics
//! are the same everywhere.

use super::Document;
use std::io::{IsTerminal, stderr};
use std::panic::{Location, resume_unwind};
use std::process::{Command, Stdio};

// Environment: `COLUMNS=N` sets the width of reports on a terminal.
/// Returns the width of the terminal that `stream` writes to, or `None` if it is not a terminal. `COLUMNS` overrides it.
pub fn width(stream: impl IsTerminal + Into<Stdio>) -> Option<usize> {
    if !stream.is_terminal() {
        return None;
    }
    let number = |text: &str| text.split_whitespace().last()?.parse().ok().filter(|columns| *columns > 0);
    // The standard library cannot ask a terminal for its size.
    let measured = || {
        number(str::from_utf8(&Command::new("stty").arg("size").stdin(stream).output().ok()?.stdout).ok()?)
    };
    Some(std::env::var("COLUMNS").ok().and_then(|columns| number(&columns)).or_else(measured).unwrap_or(80))
}

/// Prints a report to stderr.
pub(crate) fn say(report: &Document) {
    eprintln!("{}", report.render(width(stderr())));
}

/// Panics with a report, which a terminal shows fitted to its width.
#[track_caller]
pub(crate) fn fail(report: &Document) -> ! {
    let message = report.render(None);
    let Some(width) = width(stderr()) else { panic!("{message}") };
    eprintln!("\nfailed at {}:\n{}", Location::caller(), report.render(Some(width)));
    // Unlike `panic!`, this does not print the message again.
    resume_unwind(Box::new(message))
}
