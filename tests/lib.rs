//! Helpers for the tests of all crates.

pub mod skip;

use std::path::Path;

/// Returns the root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("tests/ is in the root")
}

/// Returns whether tests that repeat a check for many seeds, models or inputs run at their full size.
/// `.ci/long tests` sets `NETSPLIT_FULL` for that.
pub fn is_full() -> bool {
    std::env::var_os("NETSPLIT_FULL").is_some()
}

/// Returns the small, fixed `sample` of the README's test command, or `full` if tests run at their [full size](is_full).
pub fn sized<T>(sample: T, full: T) -> T {
    if is_full() { full } else { sample }
}

/// Returns `count` items at even distances, beginning with the first, or all if tests run at their [full size](is_full).
pub fn sample<T>(count: usize, items: impl IntoIterator<Item = T>) -> Vec<T> {
    let items = Vec::from_iter(items);
    let len = items.len();
    let is_chosen = |index: usize| is_full() || index * count % len < count;
    items.into_iter().enumerate().filter(|(index, _)| is_chosen(*index)).map(|(_, item)| item).collect()
}
