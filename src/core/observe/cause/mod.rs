//! The cause of a violation, as data. The terminal, the trace viewer and the figure of a failure draw it, and choose nothing.

mod fold;
mod past;
mod rows;
mod subject;

pub(crate) use past::Moment;
pub(crate) use rows::Lines;
pub(crate) use subject::{Topic, mentions};

use super::diagram::Diagram;

/// The events that led to a violation, and the state of the nodes involved.
#[derive(Clone, Debug, Default)]
pub struct CausalHistory {
    /// A summary of the violation, in one line.
    #[cfg_attr(
        not(feature = "plot"),
        expect(dead_code, reason = "the other views take it from the verdict")
    )]
    pub(crate) headline: String,
    /// The name of the violated check.
    pub(crate) check: String,
    /// The ids in the message of a panic, each with the name of its node.
    pub(crate) ids: Vec<(String, String)>,
    /// The steps of the script, if there is one.
    pub(crate) steps: String,
    pub(crate) diagram: Diagram,
    /// Where the tasks of async nodes wait.
    pub(crate) waiting: Option<String>,
    /// Says which moment the `fields` show.
    pub(crate) moment: &'static str,
    /// The names of the nodes involved, each with its fields that matter.
    pub(crate) fields: Vec<(String, Vec<String>)>,
    /// All fields of these nodes that have changed.
    pub(crate) state: String,
    /// The lines of the case in words, if the run is a short one.
    pub(crate) case: Vec<String>,
}
