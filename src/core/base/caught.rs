//! Catches panics in handlers and properties and returns them with their location.
//!
//! An [`abort`] is a panic that passes through: a failure of the simulator is never a verdict.

use super::site::Site;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Mutex, Once, PoisonError};

/// The start of the payload of an abort.
const ABORTED: &str = "the simulator failed: ";

/// The payloads of all aborts so far. Their type cannot mark them, since tests and `#[should_panic]` expect a `String`.
static ABORTS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// The number of running calls of [`catch_abort`]. It is global because an abort may begin on a worker thread.
static ABORT_CATCHERS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static SHOWS_PANICS: Cell<bool> = const { Cell::new(false) };
    static IS_ABORTING: Cell<bool> = const { Cell::new(false) };
    static CAUGHT: RefCell<Panic> = const { RefCell::new(Panic { text: String::new(), site: None }) };
    static EXPECTS_LIMIT: Cell<bool> = const { Cell::new(false) };
    /// The first limit that the running [`caught_with_limit`] has reached, with its message.
    static LIMIT: Cell<Option<(String, Limit)>> = const { Cell::new(None) };
}

/// A panic that was caught.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Panic {
    /// The message, followed by the location.
    pub(crate) text: String,
    pub(crate) site: Option<Site>,
}

impl Panic {
    fn new(message: impl fmt::Display, location: Option<&Location<'_>>) -> Panic {
        let text = match location {
            Some(location) => format!("{message} at {location}"),
            None => message.to_string(),
        };
        Panic { text, site: location.map(Site::from) }
    }
}

impl fmt::Display for Panic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// A limit of exhaustive search. Reaching one is no violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    /// There is no time.
    Time,
    /// An event has too many random outcomes.
    #[cfg(feature = "explorer")]
    Outcomes,
}

impl Limit {
    /// Makes the running [`caught_with_limit`] fail. The caller goes on with any value, because a browser cannot catch a panic.
    ///
    /// # Panics
    /// Panics if there is no such call, since the value would then count.
    #[cold]
    #[track_caller]
    pub(crate) fn reach(self, message: fmt::Arguments<'_>) {
        assert!(EXPECTS_LIMIT.get(), "{message}");
        let at = Location::caller();
        let first = LIMIT.take().unwrap_or_else(|| (format!("{message} at {at}"), self));
        LIMIT.set(Some(first));
    }
}

/// Returns the reading of a clock by `call`, or reaches [`Limit::Time`] if there is none.
#[inline]
#[track_caller]
pub(crate) fn expect_time<T: Default>(reading: Option<T>, call: &str) -> T {
    if reading.is_none() {
        no_time(call);
    }
    reading.unwrap_or_default()
}

#[cold]
#[inline(never)]
#[track_caller]
fn no_time(call: &str) {
    Limit::Time.reach(format_args!("{call} under exhaustive search, which has no time"));
}

/// Like [`caught`], but also fails if `body` reaches a limit. All that it does after that is meaningless, including a panic.
pub(crate) fn caught_with_limit<R>(body: impl FnOnce() -> R) -> Result<R, (String, Option<Limit>)> {
    let outer = EXPECTS_LIMIT.replace(true);
    let result = caught(body);
    EXPECTS_LIMIT.set(outer);

    match LIMIT.take() {
        Some((message, limit)) => Err((message, Some(limit))),
        None => result.map_err(|panic| (panic.text, None)),
    }
}

/// Returns true if the current panic of this thread will be caught and reported.
pub(crate) fn is_catching() -> bool {
    // As in browsers, where the message would otherwise be lost.
    if cfg!(panic = "abort") {
        return false;
    }
    if IS_ABORTING.get() { ABORT_CATCHERS.load(SeqCst) > 0 } else { CATCHING.get() }
}

/// Panics for the user's code at `at`, which is no longer on the stack.
pub(crate) fn panic_at(at: &Location<'_>, message: fmt::Arguments<'_>) -> ! {
    let panic = Panic::new(message, Some(at));
    assert!(CATCHING.get() && cfg!(panic = "unwind"), "{panic}");

    // This skips the hook, which would add the location of this line.
    CAUGHT.set(panic.clone());
    panic::resume_unwind(Box::new(panic.text))
}

/// Panics with a failure of the simulator itself.
#[track_caller]
pub(crate) fn abort(message: &str) -> ! {
    let payload = format!("{ABORTED}{message}");
    ABORTS.lock().unwrap_or_else(PoisonError::into_inner).insert(payload.clone());
    panic!("{payload}")
}

fn abort_message(panic: &(dyn Any + Send)) -> Option<&str> {
    let payload = panic.downcast_ref::<String>()?;
    let is_abort = ABORTS.lock().unwrap_or_else(PoisonError::into_inner).contains(payload);
    is_abort.then(|| &payload[ABORTED.len()..])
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
            if SHOWS_PANICS.get() {
                previous(info);
            }
            let text = info.payload_as_str().unwrap_or("panic without a message");
            CAUGHT.set(Panic::new(text, info.location()));
        }));
    });
}

/// Runs `body`, in which panics that are [`caught`] are also printed, with their backtrace.
pub(crate) fn showing_panics<R>(body: impl FnOnce() -> R) -> R {
    let outer = SHOWS_PANICS.replace(true);
    let result = body();
    SHOWS_PANICS.set(outer);
    result
}

/// Runs `body`. If it panics, prints nothing and returns the panic. An [`abort`] passes through.
pub(crate) fn caught<R>(body: impl FnOnce() -> R) -> Result<R, Panic> {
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
