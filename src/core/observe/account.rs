//! The account of a failure: its faults, their damage, and the events up to the violation, in a few rows.

use crate::base::time::Time;

/// A row of the account with which the page and the report of a failure begin.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The time of the event.
    pub at: Time,
    /// The kind of the event.
    pub kind: EntryKind,
    /// The name of the node, or an empty string.
    pub node: String,
    /// The event, in one line.
    pub text: String,
    /// Further lines, such as the damage of a fault.
    pub details: Vec<String>,
}

/// The kind of an [`Entry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum EntryKind {
    /// A fault.
    Fault,
    /// An action of a node.
    Event,
    /// The violation.
    Violation,
}

impl Entry {
    /// Returns a row without details.
    pub fn new(at: Time, kind: EntryKind, node: &str, text: String) -> Entry {
        Entry { at, kind, node: node.to_string(), text, details: Vec::new() }
    }
}
