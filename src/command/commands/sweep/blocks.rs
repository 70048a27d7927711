//! Prints the columns of a table side by side, within the width of a terminal.

use crate::system::terminal::{WIDTH, say};

pub(super) enum Align {
    Left,
    Right,
}

/// The lines of a column, with its heading.
pub(super) struct Block {
    lines: Vec<String>,
    width: usize,
    align: Align,
}

impl Block {
    pub(super) fn new(lines: Vec<String>, align: Align) -> Block {
        Block { width: widest(&lines), lines, align }
    }
}

pub(super) fn widest(lines: &[String]) -> usize {
    lines.iter().map(|line| line.chars().count()).max().unwrap_or_default()
}

pub(super) fn width(blocks: &[Block]) -> usize {
    blocks.iter().map(|block| block.width + 2).sum()
}

/// Returns how many of the `columns` fit beside the `keys`, but at least one.
pub(super) fn fitting(keys: &[Block], columns: &[Block]) -> usize {
    let counts = (1..=columns.len()).take_while(|count| width(keys) + width(&columns[..*count]) <= WIDTH);
    counts.last().unwrap_or(columns.len().min(1))
}

/// Prints `columns` after the `keys`. Those that exceed the width follow below, after the keys again.
pub(super) fn print(keys: &[Block], columns: &[Block]) {
    let (first, rest) = columns.split_at(fitting(keys, columns));
    let blocks = Vec::from_iter(keys.iter().chain(first));

    // Headings differ in their height, so the last lines are level.
    let height = blocks.iter().map(|block| block.lines.len()).max().unwrap_or_default();
    for row in 0..height {
        let mut line = String::new();
        for Block { lines, width, align } in &blocks {
            let text = (row + lines.len()).checked_sub(height).map_or("", |index| &lines[index]);
            line += &match align {
                Align::Left => format!("  {text:<width$}"),
                Align::Right => format!("  {text:>width$}"),
            };
        }
        say(line.trim_end());
    }

    if !rest.is_empty() {
        say("");
        print(keys, rest);
    }
}
