//! A sequence diagram as data, and its layout as text: a lane for each node, time downward, an arrow for each message.

use super::state::in_lines;
use crate::base::time::Time;

/// Times have at least this many decimals.
const MIN_DECIMALS: usize = 3;
/// Lanes become narrow if they leave less room for the text beside them.
const MIN_TEXT: usize = 70;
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
    /// The number of the last event before the run only repeats itself, if that is known.
    pub(crate) last_news: Option<u64>,
    /// Whether rows show the numbers of their events, which the replay of a Rust test takes.
    pub(crate) has_numbers: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Row {
    pub(crate) time: Time,
    /// The numbers of its events.
    pub(crate) events: Vec<u64>,
    pub(crate) shape: Shape,
    pub(crate) text: String,
    /// The changes of state in these events, each of a field.
    pub(crate) changes: Vec<String>,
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
    Fault,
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
    /// Lays the diagram out for a `width`. The changes of a row take several lines only if one would be longer than `max`.
    pub(crate) fn lines(&self, width: usize, max: usize) -> Vec<Line> {
        let clocks = self.clocks();
        let margin = clocks.iter().map(|clock| 4 + clock.len() + 1).max().unwrap_or(0);
        let is_narrow = margin + self.lanes.len() * self.spacing + MIN_TEXT > width;
        let spacing = if is_narrow { NARROW } else { self.spacing };
        let columns: Vec<usize> = (0..self.lanes.len()).map(|lane| margin + lane * spacing).collect();

        let headings = self.headings(&columns).into_iter();
        let mut lines = Vec::from_iter(headings.map(|drawn| Line { drawn, text: String::new() }));
        for (row, clock) in self.rows.iter().zip(&clocks) {
            lines.extend(row.lines(row.draw(clock, &columns, spacing), width, max));
        }

        if let Some(footnote) = &self.footnote {
            let how = if self.has_numbers { "NETSPLIT_TRACE=all" } else { "--diagram" };
            let text = format!("({footnote}; a replay with {how} prints all)");
            lines.push(Line { drawn: " ".repeat(4), text });
        }
        lines
    }

    /// Returns the number and the time of each row, aligned. Times have as many decimals as tell the rows apart.
    pub(crate) fn clocks(&self) -> Vec<String> {
        let cut = |row: &Row, decimals: usize| row.time.as_nanoseconds() / 10u64.pow(9 - decimals as u32);
        let are_distinct = |decimals: &usize| {
            let mut pairs = self.rows.windows(2).filter(|pair| pair[0].time != pair[1].time);
            pairs.all(|pair| cut(&pair[0], *decimals) != cut(&pair[1], *decimals))
        };
        let decimals = (MIN_DECIMALS..9).find(are_distinct).unwrap_or(9);

        let unit = 10u64.pow(decimals as u32);
        let time =
            |row: &Row| format!("{}.{:0decimals$}s", cut(row, decimals) / unit, cut(row, decimals) % unit);
        let number = |row: &Row| match row.events.first().filter(|_| self.has_numbers) {
            Some(number) => format!("#{number} "),
            None => String::new(),
        };
        let widest = |text: &dyn Fn(&Row) -> String| self.rows.iter().map(|row| text(row).len()).max();
        let (numbers, times) = (widest(&number).unwrap_or(0), widest(&time).unwrap_or(0));
        self.rows.iter().map(|row| format!("{:>numbers$}{:>times$}", number(row), time(row))).collect()
    }

    /// Returns the number of the last event.
    pub(crate) fn last_event(&self) -> Option<u64> {
        self.rows.iter().flat_map(|row| &row.events).copied().last()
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
    /// Returns a row that has only a text.
    pub(crate) fn new(time: Time, shape: Shape, text: String) -> Row {
        Row { time, events: Vec::new(), shape, text, changes: Vec::new() }
    }

    /// Puts the text beside the `drawn` part. The changes follow on lines of their own, unless everything fits into one.
    fn lines(&self, drawn: String, width: usize, max: usize) -> Vec<Line> {
        let margin = drawn.chars().count();
        if self.changes.is_empty() {
            return vec![Line { drawn, text: self.text.clone() }];
        }
        let whole = format!("{}  => {}", self.text, self.changes.join(", "));
        if margin + whole.chars().count() <= width {
            return vec![Line { drawn, text: whole }];
        }

        let mut lines = vec![Line { drawn, text: self.text.clone() }];
        for (index, text) in in_lines(&self.changes, max.saturating_sub(margin + 3)).into_iter().enumerate() {
            let arrow = if index == 0 { "=>" } else { "" };
            lines.push(Line { drawn: format!("{:margin$}{arrow:3}", ""), text });
        }
        lines
    }

    fn draw(&self, clock: &str, columns: &[usize], spacing: usize) -> String {
        let mut row = TextRow::new(&format!("    {clock} "), columns, spacing);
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
            Shape::Fault => {}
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
        for character in &mut self.characters[left + 1..right] {
            if !character.is_alphanumeric() && !"<>x".contains(*character) {
                *character = '-';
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
