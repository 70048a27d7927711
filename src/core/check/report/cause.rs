//! The cause of a violation: the events that led to it, and the state of the nodes involved.

use super::Document;
use crate::observe::diagram::Diagram;

/// The events that led to a violation, and the state of the nodes involved.
#[derive(Clone, Debug, Default)]
pub struct Cause {
    pub(crate) diagram: Diagram,
    pub(crate) state: String,
    pub(crate) waiting: String,
}

impl Cause {
    /// Returns the diagram, and then the fields that matter, or all that have changed if `is_verbose`.
    pub fn document(&self, is_verbose: bool) -> Document {
        let mut document = self.events();
        if is_verbose && !self.state.is_empty() {
            document.prose("  state of the nodes involved:");
            document.prose(&self.state);
        }
        document
    }

    pub(crate) fn events(&self) -> Document {
        let mut document = Document::default();
        if !self.diagram.rows.is_empty() {
            document.diagram(self.diagram.clone());
        }
        self.waiting.lines().skip(1).for_each(|line| document.prose(line));
        document
    }
}
