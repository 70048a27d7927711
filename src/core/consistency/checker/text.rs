//! Draws a witness as text: a line for each client, a bar for each operation.

use super::witness::{Bar, Witness};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::consistency::history::{ClientId, Moment};
use std::fmt::{self, Write};

/// The maximum width of a drawing and of a label, in characters.
const WIDTH: usize = 110;
const LABEL: usize = 28;

/// The columns of the moments in a drawing, as close together as the labels allow.
pub(super) struct Layout {
    /// The moments in their order.
    pub columns: Vec<(Moment, usize)>,
    pub width: usize,
}

impl Layout {
    pub(super) fn new(bars: &[Bar], label_width: &dyn Fn(&Bar) -> usize) -> Layout {
        let mut moments: Vec<Moment> = bars.iter().map(|bar| bar.invoked).collect();
        moments.extend(bars.iter().filter_map(|bar| bar.responded));
        moments.cold_sort();
        moments.dedup();
        let mut layout =
            Layout { columns: moments.into_iter().map(|moment| (moment, 0)).collect(), width: 0 };
        let mut by_end: Vec<&Bar> = bars.iter().filter(|bar| bar.responded.is_some()).collect();
        by_end.cold_sort_by_key(|bar| bar.responded);
        let (mut column, mut ends) = (0, by_end.into_iter().peekable());
        for place in 0..layout.columns.len() {
            let moment = layout.columns[place].0;
            while let Some(bar) = ends.next_if(|bar| bar.responded == Some(moment)) {
                column = column.max(layout.column(bar.invoked) + label_width(bar) + 3);
            }
            layout.columns[place].1 = column;
            column += 2;
        }
        layout.width = column.saturating_sub(1);
        for bar in bars.iter().filter(|bar| bar.responded.is_none()) {
            layout.width = layout.width.max(layout.column(bar.invoked) + label_width(bar) + 3);
        }
        layout
    }

    fn column(&self, moment: Moment) -> usize {
        let place = self.columns.binary_search_by_key(&moment, |(other, _)| *other);
        place.map_or(0, |place| self.columns[place].1)
    }

    /// Returns the first and the last column of a bar. A bar without a response extends to the end.
    pub(super) fn span(&self, bar: &Bar) -> (usize, usize) {
        (self.column(bar.invoked), bar.responded.map_or(self.width, |moment| self.column(moment)))
    }
}

/// Cuts a text to at most `length` characters, with an ellipsis if it was longer.
pub(super) fn shortened(text: &str, length: usize) -> String {
    if text.chars().count() <= length {
        return text.to_string();
    }
    text.chars().take(length - 1).chain(['…']).collect()
}

/// Shortens the label of a bar. If another one begins alike, as with large values, it keeps the first word and the end.
fn distinct_label(bar: &Bar, all: &[Bar]) -> String {
    let start = shortened(&bar.label, LABEL);
    let is_alike = |other: &Bar| other.label != bar.label && shortened(&other.label, LABEL) == start;
    if start == bar.label || !all.iter().any(is_alike) {
        return start;
    }

    let characters: Vec<char> = bar.label.chars().collect();
    let head = characters.iter().take(LABEL / 2).take_while(|it| **it != ' ').count() + 1;
    let tail = &characters[characters.len() - (LABEL - head - 1)..];
    characters[..head].iter().chain(&['…']).chain(tail).collect()
}

/// Returns the bars of each client, in the order of clients.
pub(super) fn by_client(bars: &[Bar]) -> Vec<(ClientId, Vec<&Bar>)> {
    let mut clients: Map<ClientId, Vec<&Bar>> = Map::new();
    for bar in bars {
        clients.entry(bar.client).or_default().push(bar);
    }
    clients.into_iter().collect()
}

impl Witness {
    /// Draws a line for each client with a bar for each operation, from its invocation to its response. The impossible
    /// operation is marked with `!`; a bar without an end has an unknown outcome. Returns `None` if the drawing would
    /// be wider than a terminal.
    pub fn draw(&self) -> Option<String> {
        self.draw_with(&|bar| distinct_label(bar, &self.bars))
    }

    /// Like [`draw`](Self::draw), without shortening any operation.
    pub(crate) fn draw_whole(&self) -> Option<String> {
        self.draw_with(&|bar| bar.label.clone())
    }

    fn draw_with(&self, label: &dyn Fn(&Bar) -> String) -> Option<String> {
        let layout = Layout::new(&self.bars, &|bar| label(bar).chars().count());
        let clients = by_client(&self.bars);
        let name = |client: ClientId| client.node_name().unwrap_or_else(|| client.label());
        let margin = clients.iter().map(|(client, _)| name(*client).chars().count()).max().unwrap_or(0) + 2;
        if margin + layout.width > WIDTH {
            return None;
        }
        let mut text = String::new();
        for (client, bars) in clients {
            let mut line = format!("{:<margin$}", name(client));
            let mut column = 0;
            for bar in bars {
                let (from, to) = layout.span(bar);
                let label = label(bar);
                let room = to.saturating_sub(from + 1);
                let left = room.saturating_sub(label.chars().count()) / 2;
                let right = room.saturating_sub(label.chars().count() + left);
                let fill = if bar.impossible { "!" } else { "-" };
                let end = if bar.responded.is_some() { "|" } else { ">" };
                line += &" ".repeat(from.saturating_sub(column));
                let _ = write!(line, "|{}{label}{}{end}", fill.repeat(left), fill.repeat(right));
                column = to + 1;
            }
            text += line.trim_end();
            text.push('\n');
        }
        Some(text)
    }

    /// Returns a line for each operation, with its place in the linearization and its times.
    pub(crate) fn list(&self) -> String {
        let mut text = String::new();
        for Bar { client, label, invoked, responded, place, impossible } in &self.bars {
            let end = responded.map_or("outcome unknown".to_string(), |moment| format!("to {moment}"));
            let place = match place {
                _ if *impossible => "!".to_string(),
                Some(place) => format!("{place}."),
                None => "-".to_string(),
            };
            _ = writeln!(text, "  {place:>3} {}: {label} ({invoked} {end})", client.label());
        }
        if let hidden @ 1.. = self.operations.len().saturating_sub(self.bars.len()) {
            _ = writeln!(text, "      and {hidden} more operations");
        }
        text
    }
}

impl fmt::Display for Witness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}\n", self.sentence)?;
        if let Some(drawing) = self.draw() {
            writeln!(f, "{drawing}")?;
        }
        f.write_str(&self.list())?;
        let responses = self.responses;
        let Some(prefix) = self.prefix else {
            let shown = self.operations.len();
            return write!(f, "{shown} operations show the violation; {responses} completed in total");
        };
        write!(f, "the first {prefix} of {responses} responses are consistent; the next one is not")
    }
}
