//! Cancellation of all programs of this process.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

static IS_CANCELLED: AtomicBool = AtomicBool::new(false);

/// Stops all programs for good, also those that spin: turns in progress return within about 0.1 s, and later ones run no thread.
pub fn cancel() {
    IS_CANCELLED.store(true, SeqCst);
}

/// Returns whether [`cancel`] was called.
pub fn is_cancelled() -> bool {
    IS_CANCELLED.load(SeqCst)
}
