//! The part of a simulation that only a run under checks needs. A plain run leaves it unread.

use super::operations::Operations;
use super::parts::{CheckedPart, Finder};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::faults::nemesis::MessageFaults;
use crate::faults::quorum::Quorum;
use std::any::Any;
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct Checking {
    // Declared by the set-up.
    pub(super) parts: Vec<CheckedPart>,
    pub(crate) quorums: Vec<Quorum>,
    /// The targets of aimed faults, by name.
    pub(super) finders: Vec<(String, Finder)>,
    /// See [`Engine::keep_in_shrinking`](super::Engine::keep_in_shrinking).
    pub(crate) kept_in_shrinking: Vec<NodeId>,

    // Tracked during the run.
    /// Kept only for liveness properties.
    pub(crate) operations: Option<Box<Operations>>,
    /// Whether any node has invoked an operation.
    pub(crate) has_invoked: bool,
    /// Whether one had when the checks of histories began to observe.
    pub(crate) has_partial_history: bool,

    // Set by the caller.
    /// Makes further edits as messages are sent. Only asked if there are observers, so that other runs pay nothing.
    pub(crate) message_faults: Option<Box<MessageFaults>>,
    /// The faults of a case, each with its beginning and end. An aimed fault may be one of them, and must not happen twice.
    pub(super) replayed: Vec<(Time, Option<Time>, Fault)>,
    /// A value that stays with the simulation and its copies. The engine never reads it.
    pub(crate) attachment: Option<Arc<dyn Any + Send + Sync>>,
}

impl Checking {
    /// Returns a copy that makes no further edits.
    pub(super) fn fork(&self) -> Checking {
        Checking {
            parts: self.parts.clone(),
            quorums: self.quorums.clone(),
            finders: self.finders.clone(),
            kept_in_shrinking: self.kept_in_shrinking.clone(),
            operations: self.operations.clone(),
            has_invoked: self.has_invoked,
            has_partial_history: self.has_partial_history,
            message_faults: None,
            replayed: self.replayed.clone(),
            attachment: self.attachment.clone(),
        }
    }
}
