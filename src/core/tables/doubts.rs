//! Warnings about the parts of a table that could give its times another meaning.

use super::calendar::{Origin, SECOND};
use super::cells::{is_date, is_text};
use super::layout::{Table, unknown_unit};
use super::names::{
    Unit, has_word, has_zone, is_duration, is_end, stem, symbol, unit_of_corner, unit_of_name, words,
};
use super::reading::Reading;

/// The names of columns that count requests, without the spaces between their words.
const COUNTS: &str = "count requests requestcount numrequests totalrequests hits total sum rps qps";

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
        texts.extend(table.rows.iter().map(|row| (row.line, row.cell(column))));
    }

    // A region can be named `us`.
    texts.retain(|(_, text)| {
        mentions_other_unit(text, default) && !table.header.cells.iter().any(|name| name == text)
    });
    let problem = format!(
        "mentions a unit, but the times are read as {}: state their unit in the header",
        symbol(default)
    );
    reading.warn_of(&texts, &problem);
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

fn mentions_other_unit(text: &str, default: u64) -> bool {
    if !is_text(text) {
        return false;
    }
    let Some(Unit::Time(unit)) = unit_of_corner(text) else { return false };

    // A longer unit describes the measurement, as in `Pings of 30 days`.
    unit != default && i128::from(unit) <= SECOND
}

/// Axes show rates per second.
fn mentions_other_rate(text: &str) -> bool {
    matches!(unit_of_name(text), Some(Unit::Rate(unit)) if i128::from(unit) != SECOND)
}

/// Checks a table whose times, or starts and ends, are read from `columns`.
pub(super) fn report(table: &Table, columns: &[usize], origin: Origin, reading: &mut Reading) {
    let header = &table.header;
    if origin == Origin::Epoch {
        let mut texts = vec![(header.line, header.cell(columns[0]))];
        texts.extend(table.title_texts());
        texts.retain(|(_, text)| has_zone(text));
        reading.warn_of(&texts, "names a time zone, but a date is in UTC unless its cell ends like +01:00");
    } else if let Some(dates) = table.rows[0].cells.iter().position(|cell| is_date(cell)) {
        let problem = format!("has dates, but the times are read from {}", table.label(columns[0]));
        reading.warn_of(&[(header.line, header.cell(dates))], &problem);
    }

    for (column, name) in header.cells.iter().enumerate() {
        let doubt = match columns.iter().position(|read| *read == column) {
            Some(0) => about_starts(name, origin),
            Some(_) => about_ends(name, origin),
            None if is_count(name) => Some("is ignored: each row counts once"),
            None => about_ignored(table, column, columns, origin),
        };
        if let Some(doubt) = doubt {
            reading.warn_of(&[(header.line, name)], doubt);
        }
    }
}

fn is_count(name: &str) -> bool {
    let stem = stem(name).concat();
    COUNTS.split(' ').any(|count| count == stem)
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

fn about_ignored(table: &Table, column: usize, read: &[usize], origin: Origin) -> Option<&'static str> {
    let name = table.header.cell(column);
    let is_zone = ["timezone", "tz", "tzoffset", "utcoffset"].contains(&words(name).concat().as_str());
    if is_zone && origin != Origin::Start && table.cells(column).any(|cell| cell != "UTC") {
        return Some("is ignored: a date is in UTC unless its cell ends like +01:00");
    }

    // Such as `10:15` or `PM`.
    let row = &table.rows[0];
    let first = row.cell(column);
    let continues_date = read.iter().any(|date| is_date(&format!("{} {first}", row.cell(*date))));
    if continues_date && !["", "UTC", "GMT"].contains(&first) {
        return Some(
            "is ignored, although it continues a date: choose the column of the times of day, or join the columns",
        );
    }

    let is_day = has_word(name, &["date", "day", "weekday", "datum", "fecha"]);
    if is_day && origin != Origin::Epoch && !is_date(first) && table.cells(column).any(|cell| cell != first) {
        return Some("is ignored, so all times are on one day: write dates like 2026-12-24");
    }
    None
}
