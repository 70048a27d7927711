//! Catches panics in handlers and properties and returns them as messages with their location.
//!
//! An [`abort`] is a panic that passes through: a failure of the simulator is never a verdict.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

/// Marks the message of an abort. The payload stays a `String`, which is what tests and `#[should_panic]` expect.
const ABORTED: &str = "the simulator failed: ";

/// The number of running calls of [`catch_abort`]. It is global because an abort may begin on a worker thread.
static ABORT_CATCHERS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static IS_ABORTING: Cell<bool> = const { Cell::new(false) };
    static CAUGHT: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Returns true if the current panic of this thread will be caught and reported.
pub(crate) fn is_catching() -> bool {
    if IS_ABORTING.get() { ABORT_CATCHERS.load(SeqCst) > 0 } else { CATCHING.get() }
}

/// Panics with a failure of the simulator itself.
#[track_caller]
pub(crate) fn abort(message: &str) -> ! {
    panic!("{ABORTED}{message}")
}

fn abort_message(panic: &(dyn Any + Send)) -> Option<&str> {
    panic.downcast_ref::<String>()?.strip_prefix(ABORTED)
}

/// Runs `body`. If a process [aborts](crate::process::Context::abort) a run, prints nothing and returns its message. Other panics
/// pass through.
///
/// # Errors
/// Returns the message of the abort.
pub fn catch_abort<R>(body: impl FnOnce() -> R) -> Result<R, String> {
    install_hook();
    ABORT_CATCHERS.fetch_add(1, SeqCst);
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    ABORT_CATCHERS.fetch_sub(1, SeqCst);
    result.map_err(|panic| match abort_message(&*panic) {
        Some(message) => message.to_string(),
        None => panic::resume_unwind(panic),
    })
}

fn install_hook() {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            IS_ABORTING.set(abort_message(info.payload()).is_some());
            if !is_catching() {
                return previous(info);
            }
            let text = info.payload_as_str().unwrap_or("panic without a message");
            let location =
                info.location().map(|at| format!(" at {}:{}:{}", at.file(), at.line(), at.column()));
            CAUGHT.set(format!("{text}{}", location.unwrap_or_default()));
        }));
    });
}

/// Runs `body`. If it panics, prints nothing and returns the panic message with its location. An [`abort`] passes through.
pub(crate) fn caught<R>(body: impl FnOnce() -> R) -> Result<R, String> {
    install_hook();
    let outer = CATCHING.replace(true);
    // Unwind safe: after a panic the caller drops what `body` changed, or ends the run.
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    CATCHING.set(outer);
    result.map_err(|panic| match abort_message(&*panic) {
        Some(_) => panic::resume_unwind(panic),
        None => CAUGHT.take(),
    })
}
