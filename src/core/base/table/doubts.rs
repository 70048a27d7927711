//! Warnings about the parts of a table that could give its times another meaning.

use super::calendar::Origin;
use super::cells::is_date;
use super::layout::Table;
use super::names::{has_word, has_zone, is_duration, is_end, words};
use super::reading::Reading;

/// Checks a table whose times, or starts and ends, are read from `columns`.
pub(super) fn report(table: &Table, columns: &[usize], origin: Origin, reading: &mut Reading) {
    let header = &table.header;
    if origin == Origin::Epoch {
        let mut texts = vec![(header.line, header.cell(columns[0]))];
        texts.extend(table.titles.iter().map(|title| (title.line, title.cell(0))));
        texts.retain(|(_, text)| has_zone(text));
        reading.warn_of(&texts, "names a time zone, but a date is in UTC unless its cell ends like +01:00");
    } else if let Some(dates) = table.rows[0].cells.iter().position(|cell| is_date(cell)) {
        let problem = format!("has dates, but the times are read from {}", table.label(columns[0]));
        reading.warn_of(&[(header.line, header.cell(dates))], &problem);
    }

    let counts = ["count", "requests"].map(|name| table.column(name).ok());
    for (column, name) in header.cells.iter().enumerate() {
        let doubt = match columns.iter().position(|read| *read == column) {
            Some(0) => about_starts(name, origin),
            Some(_) => about_ends(name, origin),
            None if counts.contains(&Some(column)) => Some("is ignored: each row counts once"),
            None => about_ignored(table, column, origin),
        };
        if let Some(doubt) = doubt {
            reading.warn_of(&[(header.line, name)], doubt);
        }
    }
}

fn about_starts(name: &str, origin: Origin) -> Option<&'static str> {
    if origin != Origin::Epoch
        && has_word(name, &["interarrival", "inter", "iat", "gap", "interval", "delta"])
    {
        return Some("is read as the time since the start of the run, and not since the previous row");
    }
    None
}

/// Without dates, only its name tells a column of ends from one of durations.
fn about_ends(name: &str, origin: Origin) -> Option<&'static str> {
    if origin != Origin::Epoch && !is_end(name) && !is_duration(name) {
        return Some("is read as the end of an outage, and not as its length: name it `end` or `duration`");
    }
    None
}

fn about_ignored(table: &Table, column: usize, origin: Origin) -> Option<&'static str> {
    let name = table.header.cell(column);
    let is_zone = ["timezone", "tz", "tzoffset", "utcoffset"].contains(&words(name).concat().as_str());
    if is_zone && origin != Origin::Start && table.cells(column).any(|cell| cell != "UTC") {
        return Some("is ignored: a date is in UTC unless its cell ends like +01:00");
    }

    let first = table.rows[0].cell(column);
    let is_day = has_word(name, &["date", "day", "weekday", "datum", "fecha"]);
    if is_day && origin != Origin::Epoch && !is_date(first) && table.cells(column).any(|cell| cell != first) {
        return Some("is ignored, so all times are on one day: write dates like 2026-12-24");
    }
    None
}
