//! Describes a case for readers. `text.rs` has the format that is stored.

use super::{Base, Case, Drawn, Redraw};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::{Time, format_span};
use crate::faults::fault::Edit;
use crate::viewer::Recording;

/// The max number of entries that are printed of a list.
const MAX_ENTRIES: usize = 6;

impl Case {
    /// Returns the lines of the case in plain words, beginning with its seed. Faults have the form in which they can be typed.
    pub fn describe(&self, names: &Names) -> Vec<String> {
        names.scope(|| {
            let mut lines = vec![format!("seed {}", self.seed)];
            lines.extend(self.faults.iter().map(ToString::to_string));
            lines.extend(self.edits.iter().map(Edit::describe));
            lines.extend(self.describe_network());
            lines.extend(self.operations.iter().map(|(client, operations)| workload(*client, operations)));

            let absent = folded(self.absent.iter().map(ToString::to_string).collect());
            match self.absent.len() {
                0 => {}
                1 => lines.push(format!("{absent} never starts")),
                _ => lines.push(format!("{absent} never start")),
            }

            if self.cancels_triggers {
                lines.push("triggers add no other faults".to_string());
            }
            lines.extend(self.redraws.iter().map(Redraw::describe));
            lines
        })
    }

    fn describe_network(&self) -> Option<String> {
        let other = if self.edits.is_empty() { "" } else { " other" };
        match self.base {
            Base::Drawn => None,
            Base::Lossless => Some("messages have random delays, and none is lost at random".to_string()),
            Base::Constant(delay) => Some(format!("all{other} messages take {}", format_span(delay))),
        }
    }
}

/// Gives the page of its run a sentence for each fault and edit, also for those that have not happened.
pub fn describe_case(case: &Case, recording: &mut Recording) {
    let trace = &recording.trace;
    let faults = case.faults.iter().map(|it| (it.fault.to_string(), trace.describe_fault(&it.fault)));
    let edits = case.edits.iter().map(|edit| (edit.to_string(), trace.naming().scope(|| edit.describe())));
    recording.case = faults.chain(edits).collect();
}

impl Redraw {
    fn describe(&self) -> String {
        let what = match self.what {
            Drawn::From(at) => format!("every random number from {at} on"),
            Drawn::Number(node, number) => format!("random number {number} of {node}"),
            Drawn::Operation(client, operation) => format!("operation {operation} of {client}"),
        };
        format!("{what} comes from seed {}", self.seed)
    }
}

fn workload(client: NodeId, operations: &[(u64, Time)]) -> String {
    let times = folded(operations.iter().map(|(_, at)| at.to_string()).collect());
    match operations.len() {
        0 => format!("{client} runs no operation"),
        1 => format!("{client} runs 1 operation, at {times}"),
        count => format!("{client} runs {count} operations, at {times}"),
    }
}

/// Returns `a, b and c`, or `a, b and 7 more`.
fn folded(mut entries: Vec<String>) -> String {
    if entries.len() > MAX_ENTRIES + 1 {
        let more = entries.split_off(MAX_ENTRIES).len();
        entries.push(format!("{more} more"));
    }
    let last = entries.pop().unwrap_or_default();
    if entries.is_empty() { last } else { format!("{} and {last}", entries.join(", ")) }
}
