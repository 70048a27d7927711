//! How often tests repeat a check. `netsplit-tests` exports this file to the other crates. It is here because the package of the
//! core has unit tests, and cannot depend on that unpublished crate.

/// Returns whether tests that repeat a check for many seeds, models or inputs run at their full size.
/// `.ci/long tests` sets `NETSPLIT_FULL` for that.
pub fn is_full() -> bool {
    // Environment: `NETSPLIT_FULL=1` makes netsplit's own tests run with all seeds, models and inputs.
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
