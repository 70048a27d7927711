//! The progress of a step that may be stuck in a run, so that another thread must show it.

use super::interrupt::ticking;
use super::terminal::{printable, progress_bar, runs_bar};
use netsplit::internal::report::ProgressLog;

/// Calls `work`, and meanwhile shows its `status` on the terminal or in the log.
pub(crate) fn show<T>(status: impl Fn() -> String + Sync, work: impl FnOnce() -> T) -> T {
    let log = ProgressLog::of_command();
    let bar = progress_bar(None, "{msg}");
    let line = |seconds| format!("{} ({seconds}s)", printable(&status()));
    let tick = || {
        log.tick(line);
        if log.seconds() > 0 {
            bar.set_message(line(log.seconds()));
        }
    };

    let result = ticking(tick, work);
    bar.finish_and_clear();
    result
}

/// Like [`show`], for work that has its own bar on a terminal.
pub(crate) fn logged<T>(status: impl Fn() -> String + Sync, work: impl FnOnce() -> T) -> T {
    let log = ProgressLog::of_command();
    ticking(|| log.tick(|seconds| format!("{} ({seconds}s)", status())), work)
}

/// Shows how many of so many `runs` have ended. `work` calls its argument after each.
pub(crate) fn counting<T>(runs: u64, work: impl FnOnce(&(dyn Fn() + Sync)) -> T) -> T {
    let bar = runs_bar(runs);
    let result = logged(|| format!("finished {} runs", bar.position()), || work(&|| bar.inc(1)));
    bar.finish_and_clear();
    result
}

/// Like [`show`], for a status that does not change.
pub(crate) fn during<T>(status: &str, work: impl FnOnce() -> T) -> T {
    show(|| status.to_string(), work)
}

/// Shows the progress of preparing a scenario, which may take a run to fit its nemesis.
pub(crate) fn preparing<T>(work: impl FnOnce() -> T) -> T {
    during("preparing the scenario", work)
}
