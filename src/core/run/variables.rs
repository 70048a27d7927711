//! The environment variables that replace a sweep by a replay.

use std::env;

// Environment: `NETSPLIT_SEED=N` makes `check()` run this seed once, and print its events.
pub(crate) const SEED: &str = "NETSPLIT_SEED";
// Environment: `NETSPLIT_PLAN` passes the faults that proptest has found to that run. The replay line of a failure that is not shrunk sets it.
pub(crate) const PLAN: &str = "NETSPLIT_PLAN";
// Environment: `NETSPLIT_CASE` makes `check()` run a case once, or the one in a file such as a kept failure, and print its events. The replay line of a failure sets it.
pub(crate) const CASE: &str = "NETSPLIT_CASE";
// Environment: `NETSPLIT_SHRINK=1` makes a replay that fails shrink its failure, in place of printing its events.
pub(crate) const SHRINK: &str = "NETSPLIT_SHRINK";
// Environment: `NETSPLIT_KEEP=1` makes `check()` save its failure in `regressions/`, and rewrite older files there.
pub(crate) const KEEP: &str = "NETSPLIT_KEEP";

/// Returns the value of a variable. An empty one, as from a blank input of CI, counts as unset.
pub(crate) fn value(name: &str) -> Option<String> {
    let value = env::var_os(name)?.to_string_lossy().trim().to_string();
    if value.is_empty() { None } else { Some(value) }
}

/// Returns whether a switch is on.
pub(crate) fn is_set(name: &str) -> bool {
    value(name).is_some_and(|value| value != "0")
}

/// Returns whether the environment asks to shrink the failure of a replay.
pub(crate) fn shrinks() -> bool {
    is_set(SHRINK) || is_set(KEEP)
}

/// Returns whether the environment asks for a single run.
pub(crate) fn is_single_run() -> bool {
    [SEED, CASE].iter().any(|name| value(name).is_some()) && !shrinks()
}

/// Makes runs without faults, to find out `what`. During a replay it says so, since they print the user's lines, too.
pub(crate) fn dry_run<T>(what: &str, run: impl FnOnce() -> T) -> T {
    if !is_single_run() {
        return run();
    }
    eprintln!("netsplit: a dry run without faults begins, to find out {what}");
    let result = run();
    eprintln!("netsplit: the dry run ends");
    result
}
