//! A report as blocks of known kinds, which are laid out when the width is known.

use crate::observe::diagram::{Diagram, Line};
use crate::observe::story::Story;

/// Narrower terminals count as this wide.
const MIN_WIDTH: usize = 40;
/// In a file, a diagram is laid out for this width. Longer lines are not wrapped there, so that they can be searched.
const FILE_WIDTH: usize = 120;
/// The additional indentation of a wrapped line.
const HANGING: usize = 4;

/// A report. Each block begins on a new line, and empty prose is a blank line.
#[derive(Clone, Debug, Default)]
pub struct Document(Vec<Block>);

#[derive(Clone, Debug)]
enum Block {
    /// A line, whose `prefix` is never wrapped.
    Line {
        prefix: String,
        text: String,
    },
    Verbatim(String),
    Diagram(Diagram),
    /// The diagram of a whole run. Its rows have no changes, so its lanes stay wide in a file.
    Story(Diagram),
}

impl Document {
    /// Adds lines of text.
    pub fn prose(&mut self, text: impl AsRef<str>) {
        for line in text.as_ref().split('\n') {
            let (prefix, text) = line.split_at(indentation(line));
            self.0.push(Block::Line { prefix: prefix.to_string(), text: text.to_string() });
        }
    }

    /// Adds a shell command after a prefix such as `"  replay  "`. It stays on one line, because shells continue lines in different ways.
    pub fn command(&mut self, prefix: impl AsRef<str>, line: impl AsRef<str>) {
        self.verbatim(format!("{}{}", prefix.as_ref(), line.as_ref()));
    }

    /// Adds lines that are never wrapped, such as the drawing of a history.
    pub(crate) fn verbatim(&mut self, text: impl AsRef<str>) {
        self.0.push(Block::Verbatim(text.as_ref().to_string()));
    }

    /// Adds the space-time diagram of a story.
    pub fn story(&mut self, story: &Story) {
        self.0.push(Block::Story(story.diagram()));
    }

    pub(crate) fn diagram(&mut self, diagram: Diagram) {
        self.0.push(Block::Diagram(diagram));
    }

    /// Puts text before the first line.
    pub(crate) fn after(mut self, start: &str) -> Document {
        match self.0.first_mut() {
            Some(Block::Line { text, .. }) => text.insert_str(0, start),
            _ => self.0.insert(0, Block::Verbatim(start.to_string())),
        }
        self
    }

    /// Adds the blocks of another document.
    pub(crate) fn append(&mut self, other: Document) {
        self.0.extend(other.0);
    }

    /// Returns whether there is no block.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the text without a final line break, for a terminal of this width or for a file.
    pub fn render(&self, width: Option<usize>) -> String {
        let width = width.map(|width| width.max(MIN_WIDTH));
        let max = width.unwrap_or(usize::MAX);

        let mut lines = Vec::new();
        for block in &self.0 {
            match block {
                Block::Line { prefix, text } => {
                    lines.extend(wrap(prefix, text, indentation(prefix) + HANGING, max));
                }
                Block::Verbatim(text) => lines.push(text.clone()),
                Block::Diagram(diagram) => lines.extend(lay_out(diagram, width.unwrap_or(FILE_WIDTH), max)),
                Block::Story(diagram) => lines.extend(lay_out(diagram, max, max)),
            }
        }
        lines.join("\n")
    }
}

/// A document of prose.
impl<T: AsRef<str>> From<T> for Document {
    fn from(text: T) -> Document {
        let mut document = Document::default();
        document.prose(text);
        document
    }
}

fn lay_out(diagram: &Diagram, width: usize, max: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for Line { drawn, text } in diagram.lines(width, max) {
        lines.extend(wrap(&drawn, &text, drawn.len() + HANGING / 2, max));
    }
    lines
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

/// Returns `prefix` and `text` in lines of at most `width` characters. Later lines are indented by `indent`.
/// A word that is too long, such as a path, stays whole, so that it can be pasted.
fn wrap(prefix: &str, text: &str, indent: usize, width: usize) -> Vec<String> {
    let continuation = " ".repeat(indent.min(width / 2));

    let mut lines = Vec::new();
    let mut prefix = prefix;
    let mut rest = text;
    while let Some(end) = line_end(rest, width.saturating_sub(prefix.chars().count())) {
        let (line, next) = rest.split_at(end);
        lines.push(format!("{prefix}{}", line.trim_end()));
        prefix = &continuation;
        rest = next.trim_start();
    }
    lines.push(format!("{prefix}{rest}"));
    lines
}

/// Returns the last space that leaves at most `columns` characters before it, or else the first one.
///
/// Returns `None` if the text fits or has no space.
fn line_end(text: &str, columns: usize) -> Option<usize> {
    if text.chars().count() <= columns {
        return None;
    }

    let mut spaces = text.match_indices(' ').map(|(at, _)| at);
    let first = spaces.next()?;
    let last = spaces.take_while(|at| text[..*at].chars().count() <= columns).last();
    Some(last.unwrap_or(first))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::Time;
    use crate::observe::diagram::{Row, Shape};

    const WORDS: &str = "one two three four five six seven eight nine ten";

    fn rendered(width: usize, write: impl Fn(&mut Document)) -> String {
        let mut document = Document::default();
        write(&mut document);
        document.render(Some(width))
    }

    #[test]
    fn a_diagram_is_narrowed_only_for_a_narrow_terminal() {
        let shape = Shape::Arrows { ends: vec![(2, 1)], label: String::new(), is_lost: true };
        let diagram = Diagram {
            lanes: ["shop", "billing", "relay-0"].map(String::from).to_vec(),
            spacing: 8,
            rows: vec![Row::new(Time::ZERO, shape, WORDS.to_string())],
            ..Diagram::default()
        };

        let wide = "           shop    billing relay-0
    0.000s |       |x------|  one two three four five six seven eight nine ten";
        assert_eq!(rendered(120, |it| it.diagram(diagram.clone())), wide);

        let narrow = "           shop    relay-0
               billing
    0.000s |   |x--|  one two three four five six seven
                        eight nine ten";
        assert_eq!(rendered(60, |it| it.diagram(diagram.clone())), narrow);
    }

    #[test]
    fn a_command_is_never_wrapped() {
        let command = format!("netsplit run {WORDS}");
        assert_eq!(rendered(40, |it| it.command("  replay  ", &command)), format!("  replay  {command}"));
    }

    #[test]
    fn prose_that_looks_like_a_command_is_wrapped_as_prose() {
        let prose = rendered(40, |it| it.prose(format!("replay {WORDS}")));
        assert_eq!(prose, "replay one two three four five six seven\n    eight nine ten");
    }
}
