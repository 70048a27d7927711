//! Infers the meaning of a column from its name. `words` splits a name, and `units` reads its unit.

use super::units::{Unit, time_unit, unit_of_name};
use super::words::{has_word, split_at_bracket, words};

/// Joins the names of columns that together have a time: `date + time`.
pub(super) const JOIN: &str = " + ";

/// Returns the words of a name without its unit: `start` for `Start (UTC)` and `start_ms`.
pub(crate) fn stem(name: &str) -> Vec<String> {
    let (outside, _) = split_at_bracket(name);
    let mut stem = words(outside);
    if let Some(Unit::Time(_)) = unit_of_name(outside) {
        stem.retain(|word| time_unit(word).is_none());
    }
    stem
}

/// Returns the column that has a name. An exact match wins over one in another case, and that over one with
/// a unit.
pub fn find(header: &[String], name: &str) -> Option<usize> {
    if let Some(column) = header.iter().position(|cell| cell == name) {
        return Some(column);
    }
    if let Some(column) = header.iter().position(|cell| cell.eq_ignore_ascii_case(name)) {
        return Some(column);
    }

    // A name without words, such as `#`, would match every other such name.
    let wanted = words(name);
    if wanted.is_empty() {
        return None;
    }
    header.iter().position(|cell| stem(cell) == wanted)
}

/// Returns whether a row has the name of a column, or all the names that it joins.
pub fn has_column(row: &[String], name: &str) -> bool {
    find(row, name).is_some() || name.split(JOIN).all(|part| find(row, part).is_some())
}

/// Returns whether a column has the lengths of intervals, and not their ends.
pub fn is_duration(name: &str) -> bool {
    const DURATIONS: &[&str] = &["duration", "downtime", "length", "ttr"];

    // As in `end of downtime`.
    if has_word(name, &["end"]) {
        return false;
    }

    // Without the spaces, `down time` and `MTTR` match, too.
    let stem = stem(name).concat();
    DURATIONS.iter().any(|word| stem.ends_with(word))
}

/// Returns whether a row or a column sums up the others.
pub(crate) fn is_total(name: &str) -> bool {
    const TOTALS: &[&str] = &["total", "grand total", "sum", "average", "mean"];
    TOTALS.iter().any(|word| name.eq_ignore_ascii_case(word))
}

/// Returns whether a column is clearly named for the ends of intervals.
pub(super) fn is_end(name: &str) -> bool {
    const NEUTRAL: &[&str] = &["time", "timestamp", "t", "outage", "incident"];
    const ENDS: &[&str] = &[
        "end",
        "ends",
        "ended",
        "endtime",
        "stop",
        "stopped",
        "finish",
        "finished",
        "to",
        "until",
        "up",
        "resolved",
        "recovered",
        "restored",
        "repaired",
        "fixed",
        "closed",
    ];

    let mut words = stem(name);
    words.retain(|word| !NEUTRAL.contains(&word.as_str()));
    match &words[..] {
        [] => false,
        [word] => ENDS.contains(&word.as_str()),
        // `resolved at` is an end, and `resolved after` is not.
        [.., last] => last == "at",
    }
}

/// Returns whether a name or a title mentions a common time zone other than UTC.
pub(super) fn has_zone(text: &str) -> bool {
    const OFFSETS: &[&str] = &["UTC+", "UTC-", "GMT+", "GMT-"];
    const ZONES: &[&str] = &[
        "local", "cet", "cest", "eet", "eest", "bst", "ist", "jst", "aest", "est", "edt", "cst", "cdt",
        "mst", "mdt", "pst", "pdt",
    ];
    OFFSETS.iter().any(|offset| text.contains(offset)) || has_word(text, ZONES)
}
