//! Lines of progress on stderr, for a log such as that of CI.

#![allow(clippy::disallowed_types, reason = "progress is reported in real time")]

use std::io::{IsTerminal, Write, stderr};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// The seconds between two lines.
const PAUSE: u64 = 30;
/// The seconds before the first line of a command.
const EARLY: u64 = 2;
/// Work that takes so many seconds is slow, and may well be interrupted.
const SLOW: u64 = 3;

pub struct ProgressLog {
    prefix: String,
    is_hidden: bool,
    began: Instant,
    /// The second in which the next line is due.
    due: AtomicU64,
    /// The second of the last line.
    last: AtomicU64,
}

impl ProgressLog {
    /// Starts a log that is hidden on a terminal, where commands have progress bars.
    pub fn of_command() -> ProgressLog {
        let log = ProgressLog::start("netsplit".to_string(), stderr().is_terminal());
        ProgressLog { due: AtomicU64::new(EARLY), ..log }
    }

    pub(crate) fn of_test(name: Option<String>) -> ProgressLog {
        ProgressLog::start(format!("netsplit: {}", name.as_deref().unwrap_or("a sweep")), false)
    }

    fn start(prefix: String, is_hidden: bool) -> ProgressLog {
        ProgressLog { prefix, is_hidden, began: Instant::now(), due: PAUSE.into(), last: 0.into() }
    }

    pub fn seconds(&self) -> u64 {
        self.began.elapsed().as_secs()
    }

    pub fn is_slow(&self) -> bool {
        self.seconds() >= SLOW
    }

    /// Prints a line if one is due. `line` receives the seconds so far.
    pub fn tick(&self, line: impl FnOnce(u64) -> String) {
        let seconds = self.seconds();
        if !self.is_hidden && self.take_line(seconds) {
            self.last.store(seconds, Relaxed);
            // Unlike `eprintln!`, this is not captured by the test harness.
            let _ = writeln!(stderr(), "{}: {}", self.prefix, line(seconds));
        }
    }

    /// Like [`tick`](Self::tick), for news, which waits only until the work [is slow](Self::is_slow) since the last line.
    pub(crate) fn tick_soon(&self, line: impl FnOnce(u64) -> String) {
        self.due.fetch_min(self.last.load(Relaxed) + SLOW, Relaxed);
        self.tick(line);
    }

    fn take_line(&self, seconds: u64) -> bool {
        seconds >= self.due.load(Relaxed) && seconds >= self.due.swap(seconds + PAUSE, Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_follows_each_line() {
        let lines = |log: ProgressLog| Vec::from_iter((0..70).filter(|second| log.take_line(*second)));
        assert_eq!(lines(ProgressLog::of_test(None)), [30, 60]);
        assert_eq!(lines(ProgressLog::of_command()), [2, 32, 62]);
    }
}
