//! The links that faults have cut, made slow or made unreliable.

use super::World;
use crate::base::node::NodeId;
use crate::base::time::Duration;
use crate::faults::fault::LinkFault;

impl World {
    /// Returns whether a message from `from` can reach `to`: no partition cuts this link.
    #[inline(always)]
    pub fn connected(&self, from: impl Into<NodeId>, to: impl Into<NodeId>) -> bool {
        let (from, to) = (from.into(), to.into());
        // This runs twice for each message, and the compiler does not always inline `any`.
        for partition in &self.partitions {
            if partition.contains(from, to) {
                return false;
            }
        }
        true
    }

    /// Returns whether faults delay, lose or duplicate the messages of links that are not cut.
    pub(crate) fn alters_messages(&self) -> bool {
        !self.slow.is_empty() || !self.link_faults.is_empty()
    }

    pub(crate) fn link_faults(&self, from: NodeId, to: NodeId) -> impl Iterator<Item = LinkFault> {
        self.link_faults.iter().filter(move |(links, _)| links.affects(from, to)).map(|(_, fault)| *fault)
    }

    pub(crate) fn has_throttles(&self) -> bool {
        !self.throttles.is_empty()
    }

    /// Returns the bytes per second of the link from `from` to `to`, if they are limited.
    pub(crate) fn bandwidth(&self, from: NodeId, to: NodeId) -> Option<u32> {
        self.throttles.iter().filter(|(links, _)| links.affects(from, to)).map(|(_, rate)| *rate).min()
    }

    /// Returns the extra delay of the link from `from` to `to`.
    pub(crate) fn slowdown(&self, from: NodeId, to: NodeId) -> Duration {
        let slow = self.slow.iter().filter(|(links, _)| links.affects(from, to));
        slow.fold(Duration::ZERO, |sum, (_, by)| sum.saturating_add(*by))
    }
}
