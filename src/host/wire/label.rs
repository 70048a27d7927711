//! The text on an arrow. Its first word is the kind of the message.

use std::fmt::{self, Debug};

/// Further messages of a segment are only counted once its label has this many bytes.
const FULL: usize = 100;

/// The messages that begin in a segment.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Label {
    text: String,
    left_out: usize,
    is_minor: bool,
    is_retransmitted: bool,
}

impl Label {
    pub(super) fn new(text: impl Into<String>) -> Label {
        Label { text: text.into(), left_out: 0, is_minor: false, is_retransmitted: false }
    }

    /// Returns a label that drawings [fold away](netsplit::record::is_minor).
    pub(crate) fn minor(text: impl Into<String>) -> Label {
        Label { is_minor: true, ..Label::new(text) }
    }

    pub(super) fn retransmitted(self) -> Label {
        Label { is_retransmitted: true, ..self }
    }

    /// Joins two labels. A minor one gives way.
    pub(super) fn and(mut self, next: Label) -> Label {
        match (self.is_minor, next.is_minor) {
            (true, false) => return next,
            (_, true) => {}
            _ if self.text.len() >= FULL => self.left_out += 1 + next.left_out,
            _ => (self.text, self.left_out) = (format!("{}; {}", self.text, next.text), next.left_out),
        }
        self
    }

    /// Adds a detail to the last message.
    pub(super) fn with(mut self, detail: &str) -> Label {
        if self.left_out == 0 && self.text.len() < FULL {
            self.text = format!("{} {detail}", self.text);
        }
        self
    }
}

impl Debug for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_minor && f.sign_minus() {
            return Ok(());
        }
        f.write_str(&self.text)?;
        if self.left_out > 0 {
            write!(f, "; and {} more", self.left_out)?;
        }
        f.write_str(if self.is_retransmitted { " (retransmitted)" } else { "" })
    }
}
