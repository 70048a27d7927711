//! The text on an arrow. Its first word is the kind of the message.

use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

/// Further messages of a segment are only counted once its label has this many bytes.
const FULL: usize = 100;

/// The messages that begin in a segment.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Label {
    text: String,
    left_out: usize,
    is_minor: bool,
    pub(crate) is_retransmitted: bool,
    pub(crate) topic: Topic,
}

/// The content with which a segment begins.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) enum Topic {
    #[default]
    Message,
    /// The body of a message that began in an earlier segment.
    Body,
    /// A server closes the connection without a response to this request.
    Unanswered(String),
}

impl Label {
    pub(super) fn new(text: impl Into<String>) -> Label {
        Label { text: text.into(), ..Label::default() }
    }

    /// Returns a label that drawings [fold away](netsplit::observe::record::is_minor).
    pub(crate) fn minor(text: impl Into<String>) -> Label {
        Label { is_minor: true, ..Label::new(text) }
    }

    pub(super) fn about(self, topic: Topic) -> Label {
        Label { topic, ..self }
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

/// The labels of operations are part of digests. The topic only repeats the text, and stays out of them.
impl Hash for Label {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.text, self.left_out, self.is_minor, self.is_retransmitted).hash(state);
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
