//! The table of `netsplit plot`: the varied keys and the plotted measures, in the words and units of the figures.

use super::blocks::{self, Align, Block, width};
use super::plan::Plan;
use super::row::Row;
use crate::system::terminal::{WIDTH, say, say_wrapped};
use netsplit::internal::figures::{Column, Key, SweepData, Table};

/// Headings are broken into lines of the first of these widths with which the table fits, or else the last.
const HEADING_WIDTHS: [usize; 4] = [WIDTH, 24, 18, 12];

/// Returns a heading for each varied key, with its value in each row.
pub(super) fn keys(plan: &Plan, rows: &[Row], table: &Table) -> Vec<(String, Vec<String>)> {
    let keys = plan.keys();
    let sweep = SweepData { title: "", keys: &keys, settings: rows.iter().map(Row::shown_runs).collect() };
    let column = |(place, key): (usize, &Key)| {
        let values = Vec::from_iter(rows.iter().map(|row| row.values[place].1.as_str()));
        table.names(&sweep, key, &values)
    };
    keys.iter().enumerate().map(column).collect()
}

pub(super) fn print(plan: &Plan, rows: &[Row], table: &Table) {
    let mut keys = keys(plan, rows, table);
    for ((heading, _), key) in keys.iter_mut().zip(plan.keys()) {
        *heading = as_typed(&key.name, heading);
    }

    let blocks = |heading_width: usize| {
        let keys =
            keys.iter().map(|(heading, cells)| block(heading, heading_width, cells.clone(), Align::Left));
        let measures = table.columns.iter().map(|Column { heading, cells, .. }| {
            let texts = cells.iter().map(|cell| cell.as_ref().map_or("-", |cell| &cell.text).to_string());
            block(heading, heading_width, texts.collect(), Align::Right)
        });
        Vec::from_iter(keys.chain(measures))
    };
    let fitting = HEADING_WIDTHS.into_iter().find(|heading_width| width(&blocks(*heading_width)) <= WIDTH);
    let blocks = blocks(fitting.unwrap_or(HEADING_WIDTHS[HEADING_WIDTHS.len() - 1]));

    let (keys, measures) = blocks.split_at(keys.len());
    blocks::print(keys, measures);
    say("");

    say_wrapped("  ", "", &table.notes);
    // The warnings of a row follow later, but are only about its main measures.
    if rows.iter().all(|row| row.measured.runs.warnings().is_empty()) {
        say_wrapped("  ", "", &table.warnings);
    }
    say("  --verbose adds confidence intervals and all other measures");
}

/// Returns the heading of a key in the terminal, where the next command needs it as typed. Other words of the figure go above it.
fn as_typed(key: &str, words: &str) -> String {
    let spelling = |text: &str| text.to_lowercase().replace(['_', '-', '.'], " ");
    if spelling(key) == spelling(words) { key.to_string() } else { format!("{words}\n{key}") }
}

/// Returns a column whose heading is broken into lines of `heading_width`, or of its widest cell.
fn block(heading: &str, heading_width: usize, cells: Vec<String>, align: Align) -> Block {
    let heading_width = blocks::widest(&cells).max(heading_width);
    let heading = heading.lines().flat_map(|line| wrapped(line, heading_width));
    Block::new(heading.chain(cells).collect(), align)
}

/// Breaks a heading between words, but not between a number and its unit.
fn wrapped(heading: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in heading.split(' ') {
        let is_joined = |line: &str| {
            line.ends_with(|last: char| last.is_ascii_digit())
                || line.chars().count() + word.chars().count() < width
        };
        match lines.last_mut() {
            Some(line) if is_joined(line) => *line += &format!(" {word}"),
            _ => lines.push(word.to_string()),
        }
    }
    lines
}
