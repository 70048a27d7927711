//! The parts of a table that could give its times another meaning. Most of them get the table refused.

use super::calendar::{self, SECOND, TimeZero};
use super::cells::{as_suffix, is_date, is_missing, is_text};
use super::keys::Keys;
use super::layout::{Table, unknown_unit};
use super::names::{JOIN, find, has_zone, is_duration, is_end, stem};
use super::reading::Reading;
use super::split::SAMPLE;
use super::units::{Unit, has_factor, symbol, unit_of_corner, unit_of_name};
use super::words::{has_word, words};

/// The names of columns that count requests, without the spaces between their words.
const COUNTS: &str = "count requests requestcount numrequests totalrequests hits total sum rps qps";

/// The beginnings of names of time zones, as in `Europe/Oslo`.
const CONTINENTS: [&str; 7] = ["Africa/", "America/", "Asia/", "Australia/", "Europe/", "Pacific/", "US/"];

/// Checks a table that states no unit for the times in `columns`, so that they get the `default`.
pub(crate) fn report_stray_units(table: &Table, columns: &[usize], default: u64, reading: &mut Reading) {
    // Where no default applies, a column `unit` can have other things, such as the units of systemd.
    if let Some(cell) = table.cells_of_units().into_iter().find(|cell| unit_of_corner(cell).is_none()) {
        reading.refusals.push((table.header.line, unknown_unit(cell)));
    }

    let mut texts = Vec::new();
    for row in table.titles.iter().chain(&table.remarks) {
        texts.extend(row.cells.iter().map(|cell| (row.line, cell.as_str())));
    }
    for column in (0..table.width()).filter(|column| !columns.contains(column)) {
        // In a column of countries, `us` is no unit.
        if table.cells(column).all(|cell| is_missing(cell) || mentioned_unit(cell).is_some()) {
            texts.extend(table.rows.iter().map(|row| (row.line, row.cell(column))));
        }
    }

    // A region can be named `us`.
    texts.retain(|(_, text)| {
        mentions_other_unit(text, default) && !table.header.cells.iter().any(|name| name == text)
    });
    let problem = format!("mentions a unit other than {}, and the header states none", symbol(default));
    reading.doubt(&texts, &problem, "set `unit` to that of the times");
}

/// Checks a curve that states no unit. The rate in a title can be that of its values, or that of the load.
pub(crate) fn report_stray_rates(table: &Table, reading: &mut Reading) {
    let mut titles = table.title_texts();
    titles.retain(|(_, text)| mentions_other_rate(text));
    reading.warn_of(
        &titles,
        "mentions a rate, but y is read in the unit of its axis: state its unit in the header",
    );
}

fn mentioned_unit(text: &str) -> Option<u64> {
    match unit_of_corner(text) {
        Some(Unit::Time(unit)) if is_text(text) => Some(unit),
        _ => None,
    }
}

fn mentions_other_unit(text: &str, default: u64) -> bool {
    let Some(unit) = mentioned_unit(text) else { return false };

    // A longer unit describes the measurement, as in `Pings of 30 days`.
    (unit != default || has_factor(text, unit)) && i128::from(unit) <= SECOND
}

/// Axes show rates per second.
fn mentions_other_rate(text: &str) -> bool {
    matches!(unit_of_name(text), Some(Unit::Rate(unit)) if i128::from(unit) != SECOND)
}

/// Checks a table whose times, or starts and ends, are read from `columns`.
pub(super) fn report(table: &Table, columns: &[usize], origin: TimeZero, keys: &Keys, reading: &mut Reading) {
    let header = &table.header;
    if origin == TimeZero::Epoch {
        let mut texts = vec![(header.line, header.cell(columns[0]))];
        texts.extend(table.title_texts());
        texts.retain(|(_, text)| has_zone(text));
        reading.warn_of(&texts, "names a time zone, but a date is in UTC unless its cell ends like +01:00");
    } else if let Some(dates) = table.rows[0].cells.iter().position(|cell| is_date(cell)) {
        let problem = format!("has dates, but the times are read from {}", table.label(columns[0]));
        reading.warn_of(&[(header.line, header.cell(dates))], &problem);
    }

    if let [_, end] = *columns
        && origin != TimeZero::Epoch
        && keys.has_durations.is_none()
    {
        report_end(table, end, reading);
    }

    // A column that is joined with the starts can also fit the ends. One that is not joined yet is the better advice.
    let parts = columns.iter().flat_map(|column| header.cell(*column).split(JOIN));
    let joined = Vec::from_iter(parts.filter_map(|part| find(&header.cells, part)));
    let unread =
        (0..header.cells.len()).filter(|column| !joined.contains(column)).chain(joined.iter().copied());
    for column in unread.filter(|column| !columns.contains(column)) {
        report_unread(table, column, columns, origin, reading);
    }
}

/// Without dates, only its name tells a column of ends from one of durations.
fn report_end(table: &Table, column: usize, reading: &mut Reading) {
    let name = table.header.cell(column);
    if !name.split(JOIN).any(is_end) && !is_duration(name) {
        reading.doubt(
            &[(table.header.line, name)],
            "can be the end of an outage or its duration",
            "set `last_column` to \"end\" or \"duration\"",
        );
    }
}

/// Returns whether a column is named for the times between rows.
pub(super) fn names_gaps(name: &str) -> bool {
    has_word(name, &["interarrival", "inter", "iat", "gap", "interval", "delta"])
}

/// Checks a column that is not among those that are `read`.
fn report_unread(table: &Table, column: usize, read: &[usize], origin: TimeZero, reading: &mut Reading) {
    let name = table.header.cell(column);
    let place = [(table.header.line, name)];
    let ignore = format!("set `ignore = [{name:?}]` if it does not matter");

    if let Some(times) = continued_column(table, column, read) {
        let key = if read.len() == 1 { "column" } else { "columns" };
        let joined = format!("{}{JOIN}{name}", table.header.cell(times));
        let problem = format!("continues the times of {}, but is not read", table.label(times));
        reading.doubt(
            &place,
            &problem,
            &format!("write {joined:?} in the key `{key}` to read it, or {ignore}"),
        );
    } else if has_zones(table, column) && lacks_zone(table.rows[0].cell(read[0]), origin) {
        reading.doubt(&place, "has time zones, but only offsets such as +01:00 can be read", &ignore);
    } else if origin != TimeZero::Epoch && has_days(table, column) {
        reading.doubt(&place, "has days, but only dates such as 2026-12-24 can be read", &ignore);
    } else if read.len() == 1 && !reading.is_curve && has_counts(table, column) {
        reading.doubt(&place, "has counts, but each row is one request", &ignore);
    }
}

/// Returns the column whose times another column continues, as `10:15`, `PM` and `+01:00` do.
fn continued_column(table: &Table, column: usize, read: &[usize]) -> Option<usize> {
    let is_continued = |times: &usize| {
        let pairs = table.rows.iter().map(|row| (row.cell(*times), as_suffix(row.cell(column))));
        let pairs =
            pairs.filter(|(time, suffix)| !is_missing(time) && !is_missing(suffix) && *suffix != "UTC");
        let joined = Vec::from_iter(pairs.take(SAMPLE).map(|(time, suffix)| format!("{time} {suffix}")));

        // A single number such as -10 can pass for a zone.
        let valid =
            joined.iter().filter(|text| is_date(text) || calendar::time_of_day(text).is_some()).count();
        valid > 0 && 2 * valid >= joined.len()
    };

    // `end_zone` belongs to `end`, and any other name to the nearest times on its left.
    let own_words = words(table.header.cell(column));
    let shares_word =
        |times: usize| words(table.header.cell(times)).iter().any(|word| own_words.contains(word));
    read.iter()
        .copied()
        .filter(is_continued)
        .max_by_key(|times| (shares_word(*times), *times < column, *times))
}

/// Returns whether a column has time zones other than UTC. A column `zone` can also have those of a data center.
fn has_zones(table: &Table, column: usize) -> bool {
    let name = table.header.cell(column);
    let joined = words(name).concat();
    let is_named = has_word(name, &["tz"]) || joined.contains("timezone") || joined.ends_with("utcoffset");
    let names_zone =
        |cell: &str| has_zone(cell) || CONTINENTS.iter().any(|continent| cell.starts_with(continent));

    let mut zones = table.cells(column).filter(|cell| !is_missing(cell) && as_suffix(cell) != "UTC");
    if is_named || joined == "tzoffset" {
        return zones.next().is_some();
    }
    has_word(name, &["zone"]) && zones.any(names_zone)
}

fn lacks_zone(time: &str, origin: TimeZero) -> bool {
    origin == TimeZero::Midnight || is_date(&format!("{time} +01:00"))
}

fn has_days(table: &Table, column: usize) -> bool {
    let first = table.rows[0].cell(column);
    let is_named = has_word(table.header.cell(column), &["date", "day", "weekday", "datum", "fecha"]);
    is_named && !is_date(first) && table.cells(column).any(|cell| cell != first)
}

fn has_counts(table: &Table, column: usize) -> bool {
    let stem = stem(table.header.cell(column)).concat();
    COUNTS.split(' ').any(|count| count == stem) && table.cells(column).any(|cell| !["", "1"].contains(&cell))
}
