//! How a sweep prints what it has measured.

use super::tally::Row;
use crate::commands::run::rounded;
use crate::results::operations::three_digits;
use netsplit::plot::sweep::{OverSeeds, share_text};
use netsplit::time::format_span;
use std::time::Duration;

pub(crate) fn ok_per_second(row: &Row) -> String {
    let durations = row.runner.scenario.content.duration.as_secs_f64() * row.tally.seeds as f64;
    let start_up = Duration::from_nanos(row.tally.start_up.unwrap_or(0));
    row.tally.operations.ok_per_second(durations + start_up.as_secs_f64())
}

/// What is printed for the clients on the two sides of a partition, while it lasts.
pub(crate) const SIDES: [&str; 2] = ["on smaller side", "on larger side"];
pub(crate) const BAND: &str = ", 95 % confidence ";

/// Returns a median, then `between` and its confidence band.
pub(crate) fn with_band(value: Option<OverSeeds>, between: &str, text: fn(u64) -> String) -> Option<String> {
    let OverSeeds { median, band } = value?;
    let band = band.map(|(low, high)| format!("{between}[{}, {}]", text(low), text(high)));
    Some(text(median) + &band.unwrap_or_default())
}

pub(crate) fn latency(nanoseconds: u64) -> String {
    rounded(Duration::from_nanos(nanoseconds))
}

/// Formats the mean of a gauge, given in billionths. Small ones keep four decimal places.
pub(crate) fn mean(billionths: u64) -> String {
    match billionths {
        1_000_000_000.. => three_digits(billionths as f64 / 1e9),
        _ => share_text(billionths),
    }
}

/// Returns ` within DEADLINE` if all rows have the same deadline.
pub(crate) fn within(rows: &[Row]) -> String {
    let deadline = |row: &Row| row.runner.scenario.content.deadline;
    let deadline = deadline(&rows[0]).filter(|first| rows.iter().all(|row| deadline(row) == Some(*first)));
    deadline.map(|deadline| format!(" within {}", format_span(deadline))).unwrap_or_default()
}
