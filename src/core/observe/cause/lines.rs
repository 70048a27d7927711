//! The rows of a trace from which a report selects. They are called lines here, since a row of a diagram can have several.

use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::record::DropReason;
use crate::observe::trace::{Kind, Trace};

pub(crate) struct Lines<'t> {
    pub(crate) trace: &'t Trace,
    /// The number of lines up to the violation.
    pub(crate) len: usize,
    /// The nodes that share the lane of their part, with its name. The events among them are not shown, unless they are `kept`.
    pub(crate) parts: Map<NodeId, String>,
    pub(crate) kept: Set<usize>,
}

impl<'t> Lines<'t> {
    pub(crate) fn new(trace: &'t Trace) -> Self {
        Lines { trace, len: trace.rows.len(), parts: Map::new(), kept: Set::new() }
    }

    pub(crate) fn shown(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.len).filter(|line| self.is_shown(*line))
    }

    /// Returns whether a line can be drawn. Others still link causes with their effects.
    pub(super) fn is_shown(&self, line: usize) -> bool {
        let row = &self.trace.rows[line];
        let other = match row.kind {
            Kind::Fault => return true,
            Kind::Dropped if row.lost == Some(DropReason::Edit) => return true,
            Kind::Delivered | Kind::Dropped => self.trace.nodes_of(line)[0],
            Kind::Fired | Kind::Synced | Kind::Noted => row.node,
            _ => return false,
        };
        let is_inner = self.parts.get(&row.node).is_some_and(|part| self.parts.get(&other) == Some(part));
        !self.trace.is_minor(line) && (!is_inner || self.kept.contains(&line))
    }

    /// Returns the node that handles the event of a line.
    pub(super) fn handler(&self, line: usize) -> Option<NodeId> {
        match self.trace.rows[line].kind {
            Kind::Delivered | Kind::Fired | Kind::Synced if self.trace.origin(line) == line => {
                Some(self.trace.rows[line].node)
            }
            _ => None,
        }
    }
}
