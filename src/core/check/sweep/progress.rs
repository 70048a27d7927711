//! The progress of a long step of a test, on stderr.

#![allow(clippy::disallowed_types, reason = "progress is reported in real time")]

use crate::check::harness;
use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// The seconds between two lines.
const PAUSE: u64 = 30;

pub(super) struct Progress {
    test: String,
    began: Instant,
    /// The second in which the next line is due.
    due: AtomicU64,
}

impl Progress {
    pub(super) fn of_seeds() -> Progress {
        Progress::from(PAUSE)
    }

    /// The first line comes early, because it has the replay command, and Ctrl-C loses the captured output of a test.
    pub(super) fn of_shrinking() -> Progress {
        Progress::from(2)
    }

    fn from(due: u64) -> Progress {
        let test = harness::test().unwrap_or_else(|| "a sweep".to_string());
        Progress { test, began: Instant::now(), due: AtomicU64::new(due) }
    }

    /// Prints a line if one is due. `line` receives the seconds so far.
    pub(super) fn tick(&self, line: impl FnOnce(u64) -> String) {
        let seconds = self.began.elapsed().as_secs();
        if seconds >= self.due.load(Relaxed) && seconds >= self.due.swap(seconds + PAUSE, Relaxed) {
            // Unlike `eprintln!`, this is not captured by the test harness.
            let _ = writeln!(std::io::stderr(), "netsplit: {}: {}", self.test, line(seconds));
        }
    }
}
