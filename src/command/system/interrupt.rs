//! Ctrl-C, SIGTERM, SIGHUP and `--time`.
//!
//! Signals end a command at once, without leaving unfinished files behind. A command that can report partial results calls
//! [`listen`]. It then ends in steps, or at once on a second signal:
//!
//! 1. The signal has [`happened`]: no search goes on, but a few runs may explain what was found.
//! 2. It [is cancelled](is_cancelled): programs are killed, and no run counts any more.
//! 3. The handler of a model cannot be killed. If one spins, [`supervise`] reports from another thread, or the process just ends.
//!
//! A command that ends without its report prints its [best result](set_best) to stderr.
//!
//! Under `nohup`, SIGHUP has no effect.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "signals come in real time")]

use super::terminal::say_aside;
use super::unfinished::leave;
use crate::Exit;
use netsplit::internal::driver::TimeLimit;
#[cfg(unix)]
use nix::sys::signal::{SigSet, Signal};
use std::io::{IsTerminal, stderr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

static LISTENS: AtomicBool = AtomicBool::new(false);
/// Whether a signal came before the results were [settled](settle).
static HAPPENED: OnceLock<bool> = OnceLock::new();
static IS_SUPERVISED: AtomicBool = AtomicBool::new(false);
static CANCELLED: OnceLock<Instant> = OnceLock::new();
static TIME_LIMIT: OnceLock<TimeLimit> = OnceLock::new();
/// The time that the runs for the report need after shrinking.
static RESERVE: Mutex<Duration> = Mutex::new(Duration::ZERO);
static BEST: Mutex<String> = Mutex::new(String::new());

/// The time from a signal to the cancellation.
const UNTIL_CANCELLED: Duration = Duration::from_millis(800);
/// The time from the cancellation until another thread reports, and until a command without one ends.
const UNTIL_REPORTED: Duration = Duration::from_millis(500);
const UNTIL_ENDED: Duration = Duration::from_millis(1_000);
const TICK: Duration = Duration::from_millis(100);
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
    #[cfg_attr(target_family = "wasm", expect(unused_variables, reason = "a browser has no signals"))]
    let handler = move || {
        let first: &mut Instant = first.get_or_insert_with(Instant::now);
        HAPPENED.get_or_init(|| true);
        if !LISTENS.load(Ordering::SeqCst) || first.elapsed() > ONE_SIGNAL {
            give_up();
        }
        thread::spawn(enforce);
    };
    // Without a handler, signals end the process as usual.
    #[cfg(not(target_family = "wasm"))]
    let _ = ctrlc::set_handler(handler);
}

/// Ends a command that does not finish soon after a signal.
fn enforce() {
    thread::sleep(UNTIL_CANCELLED);
    cancel();
    thread::sleep(UNTIL_ENDED);
    if !IS_SUPERVISED.load(Ordering::SeqCst) {
        give_up();
    }
}

/// Sets the result so far, and the command that shows it again.
pub(crate) fn set_best(result: &str, replay: Option<&str>) {
    let replay = replay.map(|line| format!("\n  replay  {line}")).unwrap_or_default();
    *BEST.lock().unwrap_or_else(PoisonError::into_inner) = format!(": {}{replay}", result.trim_end());
}

/// Ends an interrupted command with its best result.
pub(crate) fn give_up() -> ! {
    abandon("interrupted", Exit::Interrupted)
}

/// Ends a command at once, and prints `why` with its best result.
pub(super) fn abandon(why: &str, exit: Exit) -> ! {
    // Printing blocks if stderr is a full pipe.
    thread::spawn(move || {
        thread::sleep(UNTIL_REPORTED);
        leave(exit)
    });

    // The lock keeps a second thread from printing, too.
    let best = BEST.lock().unwrap_or_else(PoisonError::into_inner);
    say_last(&format!("{why}{best}"));
    leave(exit)
}

fn say_last(text: &str) {
    let end_of_bar = if stderr().is_terminal() { "\n" } else { "" };
    say_aside(&format!("{end_of_bar}netsplit: {text}"));
}

/// Prepares a sweep, or ends the process at its time limit. The run that fits a nemesis cannot be cut short, because the faults of
/// all seeds depend on it.
pub(crate) fn prepare_within<T>(time: Option<TimeLimit>, prepare: impl FnOnce() -> T) -> T {
    let tick = || {
        if time.is_some_and(|time| time.is_overdue()) {
            say_last("undecided: --time ran out before the first seed, while the scenario was prepared");
            leave(Exit::Undecided);
        }
    };
    ticking(tick, prepare)
}

fn cancel() {
    CANCELLED.get_or_init(Instant::now);
    netsplit_host::internal::cancel();
}

/// Calls `work` and then `report`, which must start no run. If the work goes on after a cancellation, another thread reports and
/// ends the process.
pub(crate) fn supervise(
    time: Option<TimeLimit>,
    work: impl FnOnce() -> anyhow::Result<()>,
    report: impl Fn() -> Exit + Sync,
) -> anyhow::Result<Exit> {
    IS_SUPERVISED.store(true, Ordering::SeqCst);
    if let Some(time) = time {
        _ = TIME_LIMIT.set(time);
    }
    listen();

    let tick = || match CANCELLED.get() {
        Some(cancelled) if cancelled.elapsed() > UNTIL_REPORTED => leave(report()),
        None if time.is_some_and(|time| time.is_overdue()) => cancel(),
        _ => {}
    };
    ticking(tick, work).map(|()| report())
}

/// Calls `work`, while another thread calls `tick` several times in each second. Browsers have no other thread.
pub(crate) fn ticking<T>(mut tick: impl FnMut() + Send, work: impl FnOnce() -> T) -> T {
    if cfg!(target_family = "wasm") {
        return work();
    }
    thread::scope(|scope| {
        let (_is_working, ended) = channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                tick();
            }
        });
        work()
    })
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
    HAPPENED.get() == Some(&true)
}

/// Decides for good whether a signal has [`happened`], so that the place of the results and the exit status agree.
pub(crate) fn settle() -> bool {
    listen();
    *HAPPENED.get_or_init(|| false)
}

/// Returns whether the command should go on.
pub(crate) fn goes_on() -> bool {
    !happened()
}

/// Calls `run`, and [stops shrinking](stops_shrinking) in time for so many more runs like it.
pub(crate) fn reserve<T>(runs: u32, run: impl FnOnce() -> T) -> T {
    // Browsers have neither a time limit nor this clock.
    let began = TIME_LIMIT.get().map(|_| Instant::now());
    let result = run();
    if let Some(began) = began {
        *RESERVE.lock().unwrap_or_else(PoisonError::into_inner) = runs * began.elapsed();
    }
    result
}

/// Returns whether a signal has come, or the rest of the time is [reserved](reserve).
pub(crate) fn stops_shrinking() -> bool {
    let reserve = *RESERVE.lock().unwrap_or_else(PoisonError::into_inner);
    happened() || TIME_LIMIT.get().is_some_and(|time| time.reserving(reserve).is_up())
}

/// Returns whether optional runs should end: at a signal, or a second after the time limit was noticed.
pub(crate) fn is_nearly_cancelled() -> bool {
    static NOTICED: OnceLock<Instant> = OnceLock::new();
    let is_up = TIME_LIMIT.get().is_some_and(TimeLimit::is_up);
    happened()
        || is_cancelled()
        || is_up && NOTICED.get_or_init(Instant::now).elapsed() > Duration::from_secs(1)
}

/// Returns whether runs may have been cut off, so that they mean nothing.
pub(crate) fn is_cancelled() -> bool {
    CANCELLED.get().is_some()
}
