//! Scenarios and scripts as Rust tests. The stories themselves are in `tests/scenarios`.

mod diagrams;
mod failures;
mod own;
#[path = "../released/a8c397d8/kept.rs"]
mod released;
mod reports;
mod steps;
mod verdicts;

use std::panic::{AssertUnwindSafe, catch_unwind};

/// Returns the report of a test, which must fail with all these words.
#[track_caller]
fn fails<T>(words: &[&str], test: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("it passes; expected {words:?}") };
    let report = match panic.downcast_ref::<&str>() {
        Some(text) => text.to_string(),
        None => netsplit_tests::as_on_linux(&panic.downcast::<String>().unwrap()),
    };
    assert!(words.iter().all(|word| report.contains(word)), "expected {words:?} in:\n{report}");
    report
}
