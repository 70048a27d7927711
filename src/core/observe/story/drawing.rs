//! Draws the lines of a story.

use super::{Story, StoryEvent, StoryLine};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::record::kind_of;

/// The distance of two columns in characters.
pub(crate) const WIDTH: usize = 14;
/// The width of the time in characters.
pub(crate) const MARGIN: usize = 14;
/// The width of a column without the space after it.
const NAME: usize = WIDTH - 1;

impl Story {
    /// Returns the drawing.
    pub fn draw(&self) -> String {
        let rows: Vec<Vec<&StoryLine>> =
            self.lines.iter().filter(|line| !line.is_minor).map(|line| vec![line]).collect();
        let drawing = self.draw_rows(&rows, &[]);
        match (self.forgotten, drawing.split_once('\n')) {
            (1.., Some((heading, rest))) => format!("{heading}\n{}\n{rest}", left_out(self.forgotten)),
            _ => drawing,
        }
    }

    /// Draws rows. A row has one line, or several messages that arrive together. `changes` says what the first rows changed.
    pub(super) fn draw_rows(&self, rows: &[Vec<&StoryLine>], changes: &[String]) -> String {
        let mut nodes = Set::new();
        for StoryLine { event, .. } in rows.iter().flatten() {
            match event {
                StoryEvent::Arrow { address, .. } => nodes.extend([address.from, address.to]),
                StoryEvent::Timer { node, .. } | StoryEvent::Note { node, .. } => nodes.extend([*node]),
                StoryEvent::Synced { node } => nodes.extend([*node]),
                StoryEvent::Fault { .. } => {}
            }
        }
        let columns: Map<NodeId, usize> = nodes.into_iter().zip((MARGIN..).step_by(WIDTH)).collect();
        let mut heading = TextRow::new("", &[], WIDTH);
        for (node, column) in &columns {
            let name = format!("{node} {}", self.names[node]);
            heading.put(*column, &format!("{name:.NAME$}"));
        }
        let changes = changes.iter().map(String::as_str).chain(std::iter::repeat(""));
        let drawn = rows.iter().zip(changes).map(|(row, change)| draw_row(row, change, &columns));
        [heading.text()].into_iter().chain(drawn).collect::<Vec<_>>().join("\n")
    }
}

/// Returns a row for the events before the first one that is drawn.
fn left_out(events: usize) -> String {
    match events {
        1 => "          ... 1 earlier event is left out".to_string(),
        more => format!("          ... {more} earlier events are left out"),
    }
}

fn draw_row(lines: &[&StoryLine], change: &str, columns: &Map<NodeId, usize>) -> String {
    let StoryLine { time, event, .. } = lines[0];
    let microseconds = time.as_nanoseconds() / 1_000;
    let clock = format!("{:>5}.{:06}s ", microseconds / 1_000_000, microseconds % 1_000_000);
    let mut row = TextRow::new(&clock, columns.values(), WIDTH);
    match event {
        StoryEvent::Arrow { copy, message, lost, .. } => {
            let mut ends = [Set::new(), Set::new()];
            let mut numbers = Set::new();
            for line in lines {
                if let StoryEvent::Arrow { address, .. } = &line.event {
                    row.arrow(
                        columns[&address.from],
                        columns[&address.to],
                        &kind_of(&**message),
                        lost.is_some(),
                    );
                    ends[0].insert(address.from);
                    ends[1].insert(address.to);
                    numbers.insert(address.number);
                }
            }
            // Arrows across a column hide it.
            for node in ends.iter().flatten() {
                row.mark(columns[node]);
            }
            let [from, to] =
                ends.map(|nodes| nodes.iter().map(NodeId::to_string).collect::<Vec<_>>().join(","));
            let number = match (numbers.len(), numbers.first()) {
                (1, Some(number)) => format!("#{number}"),
                _ => String::new(),
            };
            let copy = if *copy { "'" } else { "" };
            let why = lost.map(|reason| format!(" lost: {reason:?}").to_lowercase());
            row.remark(&format!("{from}>{to}{number}{copy} {message:?}{}", why.unwrap_or_default()));
        }
        StoryEvent::Timer { node, text } | StoryEvent::Note { node, text } => {
            row.put(columns[node], "*");
            row.remark(&format!("{node} {text}"));
        }
        StoryEvent::Synced { node } => {
            row.put(columns[node], "*");
            row.remark(&format!("{node} writes are durable"));
        }
        StoryEvent::Fault { fault, lost } if lost.is_empty() => row.remark(&fault.to_string()),
        StoryEvent::Fault { fault, lost } => row.remark(&format!("{fault} (lost {lost})")),
    }
    if !change.is_empty() {
        row.remark(&format!(" => {change}"));
    }
    row.text()
}

/// A row of a drawing with a column for each node.
pub(crate) struct TextRow {
    characters: Vec<char>,
    /// The distance of two columns in characters.
    width: usize,
}

impl TextRow {
    /// Creates a row with a heading at its left end and a `|` in each column.
    pub(crate) fn new<'c>(heading: &str, columns: impl IntoIterator<Item = &'c usize>, width: usize) -> Self {
        let mut row = TextRow { characters: Vec::new(), width };
        row.put(0, heading);
        for column in columns {
            row.characters.resize(column + width, ' ');
            row.mark(*column);
        }
        row
    }

    /// Draws the line of a node, which an arrow across its column may hide.
    fn mark(&mut self, column: usize) {
        if self.characters.get(column) != Some(&'@') {
            self.put(column, "|");
        }
    }

    pub(crate) fn put(&mut self, at: usize, text: &str) {
        let end = at + text.chars().count();
        self.characters.resize(end.max(self.characters.len()), ' ');
        self.characters[at..end].iter_mut().zip(text.chars()).for_each(|(old, new)| *old = new);
    }

    pub(crate) fn arrow(&mut self, from: usize, to: usize, label: &str, lost: bool) {
        let (left, right) = (from.min(to), from.max(to));
        if left == right {
            return self.put(from, "@");
        }
        for at in left + 1..right {
            if !self.characters[at].is_alphanumeric() && !"<>x".contains(self.characters[at]) {
                self.characters[at] = '-';
            }
        }
        let room = self.width - 4;
        let label = format!("{label:.room$}");
        // Put the label next to the sender, so that crossing other columns does not hide it.
        let at = if from < to { from + 2 } else { from - 1 - label.chars().count() };
        self.put(at, &label);
        let head = match (lost, from < to) {
            (true, _) => "x",
            (false, true) => ">",
            (false, false) => "<",
        };
        self.put(if from < to { to - 1 } else { to + 1 }, head);
    }

    fn remark(&mut self, text: &str) {
        const LONGEST: usize = 90;
        self.characters.push(' ');
        self.characters.extend(text.chars().take(LONGEST));
        if text.chars().count() > LONGEST {
            self.characters.extend("...".chars());
        }
    }

    pub(crate) fn text(&self) -> String {
        self.characters.iter().collect::<String>().trim_end().to_string()
    }
}
