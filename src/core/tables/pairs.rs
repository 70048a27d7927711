//! Finds the regions and the round-trip times among the columns of a list of pairs.

use super::words;
use crate::tables::cells::{is_text, is_value};
use crate::tables::units::{Unit, unit_of_name};
use crate::tables::words::{LATENCY, TYPICAL, has_word};
use crate::tables::{Flaw, Table};

/// Words for the ends of a link.
pub(super) const SOURCES: [&str; 5] = ["from", "source", "src", "origin", "sender"];
pub(super) const DESTINATIONS: [&str; 6] = ["to", "destination", "dest", "dst", "target", "receiver"];

/// Words for other measures of a link.
pub(super) const NO_ROUND_TRIPS: [&str; 12] = [
    "jitter",
    "timestamp",
    "count",
    "loss",
    "bandwidth",
    "throughput",
    "distance",
    "cost",
    "interval",
    "std",
    "stddev",
    "mdev",
];
/// Further words for what is known of an end, as in `src_bytes`.
const NO_REGIONS: [&str; 9] =
    ["bytes", "packets", "pkts", "port", "time", "lat", "lon", "latitude", "longitude"];

/// Returns the columns of both regions and of the time, if the table is a list.
pub(super) fn columns(table: &Table) -> Result<Option<[usize; 3]>, Flaw> {
    if is_corner(table, 0) {
        return Ok(None);
    }
    let Some([from, to]) = named_ends(&table.header.cells).or_else(|| first_names(table)) else {
        return Ok(None);
    };

    let header = &table.header;
    let mut times = Vec::from_iter(table.columns(3).filter(|column| ![from, to].contains(column)));
    prefer(&mut times, |column| table.cells(*column).any(is_value));
    prefer(&mut times, |column| can_name_round_trips(header.cell(*column)));
    prefer(&mut times, |column| has_word(header.cell(*column), TYPICAL));

    let [time] = times[..] else {
        if header.cells.is_empty() {
            let problem = "cannot tell which column has the round-trip times without a header: add one, such as from,to,ms";
            return Err((header.line, problem.to_string()));
        }
        let names = table.header.cells.join(", ");
        let advice = "set `columns` to those of both regions and the time, or use the header from,to,ms";
        return Err((
            table.header.line,
            format!("cannot tell which column has the round-trip times among {names}: {advice}"),
        ));
    };
    Ok(Some([from, to, time]))
}

/// The rows of a matrix have the names of its columns.
fn is_corner(table: &Table, column: usize) -> bool {
    let mut others = table.header.cells.iter().enumerate().filter(|(other, _)| *other != column);
    others.any(|(_, name)| table.cells(column).any(|cell| cell == name))
}

/// Returns the columns that are named like `src_region` and `dst_region`.
pub(super) fn named_ends(header: &[String]) -> Option<[usize; 2]> {
    let from = named_end(header, &SOURCES)?;
    let to = named_end(header, &DESTINATIONS)?;
    // `from/to` is the corner of a matrix.
    if from == to { None } else { Some([from, to]) }
}

/// Returns the first column with one of these words. `src_region` comes before `src`, and that before `src_cloud`.
fn named_end(header: &[String], words: &[&str]) -> Option<usize> {
    let is_end = |name: &str| {
        has_word(name, words) && !has_word(name, &NO_ROUND_TRIPS) && !has_word(name, &NO_REGIONS)
    };
    let mut columns = Vec::from_iter((0..header.len()).filter(|column| is_end(&header[*column])));

    prefer(&mut columns, |column| has_word(&header[*column], &["region"]));
    prefer(&mut columns, |column| words::words(&header[*column]).len() == 1);
    columns.first().copied()
}

/// Returns the first column of text and the next one, if that has text too.
fn first_names(table: &Table) -> Option<[usize; 2]> {
    let has_text = |column: &usize| table.cells(*column).all(is_text);
    let first = (0..table.width()).find(has_text)?;
    let second = first + 1;
    if is_corner(table, first) || !has_text(&second) {
        return None;
    }

    let header = &table.header;
    let is_reversed = names_destinations(header.cell(first)) || names_sources(header.cell(second));
    Some(if is_reversed { [second, first] } else { [first, second] })
}

pub(super) fn names_sources(name: &str) -> bool {
    begins_with(name, &SOURCES)
}

/// `city-to-city` and `Target latency` name no destinations.
pub(super) fn names_destinations(name: &str) -> bool {
    begins_with(name, &DESTINATIONS) && !has_word(name, LATENCY)
}

fn begins_with(name: &str, words: &[&str]) -> bool {
    words::words(name).first().is_some_and(|word| words.contains(&word.as_str()))
}

/// Keeps the columns that pass a test, unless none does.
fn prefer(columns: &mut Vec<usize>, test: impl Fn(&usize) -> bool) {
    if columns.iter().any(&test) {
        columns.retain(test);
    }
}

fn can_name_round_trips(name: &str) -> bool {
    if has_word(name, &NO_ROUND_TRIPS) {
        return false;
    }
    has_word(name, LATENCY)
        || TYPICAL.contains(&name.to_lowercase().as_str())
        || matches!(unit_of_name(name), Some(Unit::Time(_)))
}
