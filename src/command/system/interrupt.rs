//! Ctrl-C, SIGTERM and SIGHUP.
//!
//! They end a command at once, without leaving unfinished files behind. A command that can report partial results calls
//! [`listen`]. It then asks whether a signal has [`happened`], and only a second signal ends it at once.
//!
//! Under `nohup`, SIGHUP has no effect.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "signals come in real time")]

#[cfg(target_family = "wasm")]
use super::no_terminal::ctrlc;
use super::output::leave;
use crate::Exit;
#[cfg(unix)]
use nix::sys::signal::{SigSet, Signal};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

static LISTENS: AtomicBool = AtomicBool::new(false);
static HAPPENED: AtomicBool = AtomicBool::new(false);

/// Signals within this time count as one. `timeout` sends two.
const ONE_SIGNAL: Duration = Duration::from_millis(500);

/// Handles signals from now on. Call this before other threads start.
pub(crate) fn handle_signals() {
    #[cfg(unix)]
    if ignores_hangup() {
        // `ctrlc` handles the signal even if it was ignored, but a blocked signal does not arrive.
        let _ = SigSet::from(Signal::SIGHUP).thread_block();
    }
    let mut first = None;
    let handler = move || {
        let first: &mut Instant = first.get_or_insert_with(Instant::now);
        HAPPENED.store(true, Ordering::SeqCst);
        if !LISTENS.load(Ordering::SeqCst) || first.elapsed() > ONE_SIGNAL {
            leave(Exit::Interrupted);
        }
    };
    // Without a handler, signals end the process as usual.
    let _ = ctrlc::set_handler(handler);
}

/// Returns whether SIGHUP is ignored.
#[cfg(unix)]
fn ignores_hangup() -> bool {
    if let Some(ignored) = ignored_signals() {
        return ignored & 1 << (Signal::SIGHUP as u32 - 1) != 0;
    }
    // Child processes inherit that, so a shell that sends the signal to itself survives.
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", "kill -HUP $$"]).status().is_ok_and(|status| status.success())
}

/// Returns the ignored signals as Linux lists them, the first one in the lowest bit.
#[cfg(unix)]
fn ignored_signals() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    u64::from_str_radix(mask.trim(), 16).ok()
}

/// Lets the command finish after the first signal.
pub(crate) fn listen() {
    LISTENS.store(true, Ordering::SeqCst);
}

/// Returns whether the command should finish.
pub(crate) fn happened() -> bool {
    HAPPENED.load(Ordering::SeqCst)
}

/// Returns whether the command should go on.
pub(crate) fn goes_on() -> bool {
    !happened()
}
