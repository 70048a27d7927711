//! The cause of a violation in the terminal.

use super::Document;
use crate::observe::cause::CausalHistory;
use crate::observe::state::list;

impl CausalHistory {
    /// Returns the diagram, and then the fields that matter, or all that have changed if `is_verbose`.
    pub(crate) fn document(&self, is_verbose: bool) -> Document {
        let mut document = self.events();
        if is_verbose && !self.state.is_empty() {
            document.prose("  state of the nodes involved, with what the last event changed:");
            document.prose(&self.state);
        } else if let Some(fields) = list(self.moment, &self.fields) {
            document.prose(fields);
        }
        document
    }

    /// Returns everything but the states.
    pub(crate) fn events(&self) -> Document {
        let mut document = Document::default();
        if !self.steps.is_empty() {
            document.prose(format!("\n{}\n", self.steps));
        }
        if !self.ids.is_empty() {
            let ids: Vec<String> = self.ids.iter().map(|(id, name)| format!("{id} is {name}")).collect();
            document.prose(format!("    ({})", ids.join(", ")));
        }
        if !self.diagram.rows.is_empty() {
            document.diagram(self.diagram.clone());
        }
        self.waiting.iter().for_each(|tasks| document.prose(tasks));
        document
    }
}
