//! Lines of progress for a log, such as that of CI. A terminal has progress bars instead.

#![allow(clippy::disallowed_types, reason = "progress is reported in real time")]

use super::terminal::say_aside;
use std::io::{IsTerminal, stderr};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// The seconds between two lines.
const PAUSE: u64 = 30;

pub(crate) struct ProgressLog {
    began: Instant,
    lines: AtomicU64,
}

impl ProgressLog {
    pub(crate) fn start() -> ProgressLog {
        ProgressLog { began: Instant::now(), lines: AtomicU64::new(0) }
    }

    pub(crate) fn seconds(&self) -> u64 {
        self.began.elapsed().as_secs()
    }

    /// Prints a line if one is due. `line` receives the seconds so far.
    pub(crate) fn tick(&self, line: impl FnOnce(u64) -> String) {
        let seconds = self.seconds();
        if self.lines.fetch_max(seconds / PAUSE, Relaxed) < seconds / PAUSE && !stderr().is_terminal() {
            say_aside(&format!("netsplit: {}", line(seconds)));
        }
    }
}
