//! Stand-ins for `indicatif` in builds for the browser, which have no terminal.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Gets the number of finished runs, and that of all runs or else 0.
pub(crate) static ON_PROGRESS: OnceLock<fn(u64, u64)> = OnceLock::new();

/// Gets the name and the SVG of a figure that further runs will refine.
pub(crate) static ON_ROUND: OnceLock<fn(&str, &str)> = OnceLock::new();

pub(crate) struct ProgressBar {
    position: AtomicU64,
    length: Option<u64>,
}

pub(crate) fn progress_bar(length: Option<u64>, _template: &str) -> ProgressBar {
    ProgressBar { position: AtomicU64::new(0), length }
}

pub(crate) fn runs_bar(runs: u64) -> ProgressBar {
    progress_bar(Some(runs), "")
}

#[allow(clippy::unused_self, reason = "as in `indicatif`")]
impl ProgressBar {
    pub(crate) fn set_message(&self, _: String) {}
    pub(crate) fn message(&self) -> String {
        String::new()
    }
    pub(crate) fn inc(&self, runs: u64) {
        self.position.fetch_add(runs, Relaxed);
        if let Some(on_progress) = ON_PROGRESS.get() {
            on_progress(self.position(), self.length.unwrap_or(0));
        }
    }
    pub(crate) fn tick(&self) {}
    pub(crate) fn position(&self) -> u64 {
        self.position.load(Relaxed)
    }
    pub(crate) fn finish_and_clear(&self) {}
}
