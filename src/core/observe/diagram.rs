//! A sequence diagram as data, and its layout as text: a lane for each node, time downward, an arrow for each message.

use crate::base::time::Time;

/// The width of the time in characters.
const MARGIN: usize = 14;
/// Lanes become narrow if they leave less room for the text beside them.
const MIN_TEXT: usize = 50;
/// The distance of narrow lanes.
const NARROW: usize = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Diagram {
    /// The heading of each lane.
    pub(crate) lanes: Vec<String>,
    /// The distance of two lanes in characters.
    pub(crate) spacing: usize,
    pub(crate) rows: Vec<Row>,
    /// Says which events are left out.
    pub(crate) footnote: Option<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) time: Time,
    pub(crate) shape: Shape,
    pub(crate) text: String,
}

/// The drawn part of a row. Lanes are given by index.
#[derive(Clone, Debug)]
pub(crate) enum Shape {
    /// Messages, each from a lane to a lane.
    Arrows {
        ends: Vec<(usize, usize)>,
        label: String,
        is_lost: bool,
    },
    /// An event within a node.
    Point(usize),
    Empty,
}

/// A line of a diagram. Only its text may be wrapped.
pub(crate) struct Line {
    pub(crate) drawn: String,
    pub(crate) text: String,
}

impl Line {
    pub(crate) fn joined(&self) -> String {
        format!("{}{}", self.drawn, self.text).trim_end().to_string()
    }
}

impl Diagram {
    /// Lays the diagram out for a terminal of this width, or for a file.
    pub(crate) fn lines(&self, width: Option<usize>) -> Vec<Line> {
        let is_narrow =
            width.is_some_and(|width| MARGIN + self.lanes.len() * self.spacing + MIN_TEXT > width);
        let spacing = if is_narrow { NARROW } else { self.spacing };
        let columns: Vec<usize> = (0..self.lanes.len()).map(|lane| MARGIN + lane * spacing).collect();

        let headings = self.headings(&columns).into_iter().map(|drawn| Line { drawn, text: String::new() });
        let rows =
            self.rows.iter().map(|row| Line { drawn: row.draw(&columns, spacing), text: row.text.clone() });
        let footnote =
            self.footnote.iter().map(|text| Line { drawn: " ".repeat(4), text: format!("({text})") });
        headings.chain(rows).chain(footnote).collect()
    }

    /// Puts each name above its lane, in the first line that has room for it.
    fn headings(&self, columns: &[usize]) -> Vec<String> {
        let mut lines = vec![String::new()];
        for (name, &column) in self.lanes.iter().zip(columns) {
            match lines.iter_mut().find(|line| line.chars().count() < column) {
                Some(line) => *line = format!("{line:column$}{name}"),
                None => lines.push(format!("{:column$}{name}", "")),
            }
        }
        lines
    }
}

impl Row {
    fn draw(&self, columns: &[usize], spacing: usize) -> String {
        let microseconds = self.time.as_nanoseconds() / 1_000;
        let clock = format!("{:>5}.{:06}s ", microseconds / 1_000_000, microseconds % 1_000_000);
        let mut row = TextRow::new(&clock, columns, spacing);

        match &self.shape {
            Shape::Arrows { ends, label, is_lost } => {
                for &(from, to) in ends {
                    row.arrow(columns[from], columns[to], label, *is_lost);
                }
                // Arrows across a lane hide it.
                for &(from, to) in ends {
                    row.mark(columns[from]);
                    row.mark(columns[to]);
                }
            }
            Shape::Point(lane) => row.put(columns[*lane], "*"),
            Shape::Empty => {}
        }
        row.text() + "  "
    }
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

    pub(crate) fn text(&self) -> String {
        self.characters.iter().collect::<String>().trim_end().to_string()
    }
}
