//! The table of `netsplit plot`: the varied keys and the plotted measures, in the words and units of the figures.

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
        let keys = keys
            .iter()
            .map(|(heading, cells)| Block::new(heading, heading_width, cells.clone(), Align::Left));
        let measures = table.columns.iter().map(|Column { heading, cells, .. }| {
            let texts = cells.iter().map(|cell| cell.as_ref().map_or("-", |cell| &cell.text).to_string());
            Block::new(heading, heading_width, texts.collect(), Align::Right)
        });
        Vec::from_iter(keys.chain(measures))
    };
    let fitting = HEADING_WIDTHS.into_iter().find(|heading_width| width(&blocks(*heading_width)) <= WIDTH);
    let blocks = blocks(fitting.unwrap_or(HEADING_WIDTHS[HEADING_WIDTHS.len() - 1]));

    // Measures that exceed the width follow below, after the keys again.
    let (keys, mut left) = blocks.split_at(keys.len());
    while !left.is_empty() {
        let fits = |count: &usize| width(keys) + width(&left[..*count]) <= WIDTH;
        let fitting = (2..=left.len()).take_while(fits).last().unwrap_or(1);
        say_side_by_side(&Vec::from_iter(keys.iter().chain(&left[..fitting])));
        say("");
        left = &left[fitting..];
    }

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

#[derive(Clone, Copy)]
enum Align {
    Left,
    Right,
}

/// The lines of a column.
struct Block {
    lines: Vec<String>,
    width: usize,
    align: Align,
}

impl Block {
    fn new(heading: &str, heading_width: usize, cells: Vec<String>, align: Align) -> Block {
        let widest =
            |lines: &[String]| lines.iter().map(|line| line.chars().count()).max().unwrap_or_default();
        let heading_width = widest(&cells).max(heading_width);
        let mut lines = Vec::from_iter(heading.lines().flat_map(|line| wrapped(line, heading_width)));
        lines.extend(cells);
        Block { width: widest(&lines), lines, align }
    }
}

fn width(blocks: &[Block]) -> usize {
    blocks.iter().map(|block| block.width + 2).sum()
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

/// Prints columns so that their last lines are level.
fn say_side_by_side(blocks: &[&Block]) {
    let height = blocks.iter().map(|block| block.lines.len()).max().unwrap_or_default();
    for row in 0..height {
        let cell = |Block { lines, width, align }: &&Block| {
            let text = (row + lines.len()).checked_sub(height).map_or("", |line| &lines[line]);
            match align {
                Align::Left => format!("{text:<width$}"),
                Align::Right => format!("{text:>width$}"),
            }
        };
        say(format!("  {}", Vec::from_iter(blocks.iter().map(cell)).join("  ")).trim_end());
    }
}
