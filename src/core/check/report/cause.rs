//! The cause of a violation: the events that led to it, and the state of the nodes involved.

use super::Document;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::observe::diagram::Diagram;
use crate::observe::state::list;

/// The events that led to a violation, and the state of the nodes involved.
#[derive(Clone, Debug, Default)]
pub struct Cause {
    /// The ids in the message of a panic, each with the name of its node.
    pub(crate) ids: Vec<(String, String)>,
    pub(crate) diagram: Diagram,
    /// The nodes that the diagram folds, each with the name of its part.
    pub(crate) parts: Map<NodeId, String>,
    /// Where the tasks of async nodes wait.
    pub(crate) waiting: Option<String>,
    /// The names of the nodes involved, each with its fields that matter.
    pub(crate) fields: Vec<(String, String)>,
    /// All fields of these nodes that have changed.
    pub(crate) state: String,
}

impl Cause {
    /// Returns the diagram, and then the fields that matter, or all that have changed if `is_verbose`.
    pub fn document(&self, is_verbose: bool) -> Document {
        let mut document = self.events();
        if is_verbose && !self.state.is_empty() {
            document.prose("  state of the nodes involved, with what the last event changed:");
            document.prose(&self.state);
        } else if let Some(fields) = list("state at the violation", &self.fields) {
            document.prose(fields);
        }
        document
    }

    /// Returns everything but the states.
    pub(crate) fn events(&self) -> Document {
        let mut document = Document::default();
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
