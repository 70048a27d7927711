//! The links that faults have cut or made slow.

use super::World;
use crate::base::node::NodeId;
use crate::base::time::Duration;

impl World {
    /// Returns whether a message from `from` can reach `to`: no partition cuts this link.
    #[inline]
    pub fn connected(&self, from: impl Into<NodeId>, to: impl Into<NodeId>) -> bool {
        let (from, to) = (from.into(), to.into());
        self.partitions.is_empty() || !self.partitions.iter().any(|partition| partition.contains(from, to))
    }

    #[inline(always)]
    pub(crate) fn has_slow_links(&self) -> bool {
        !self.slow.is_empty()
    }

    pub(crate) fn has_throttles(&self) -> bool {
        !self.throttles.is_empty()
    }

    /// Returns the bytes per second of the link from `from` to `to`, if they are limited.
    pub(crate) fn bandwidth(&self, from: NodeId, to: NodeId) -> Option<u32> {
        self.throttles.iter().filter(|(links, _)| links.contains(from, to)).map(|(_, rate)| *rate).min()
    }

    /// Returns the extra delay of the link from `from` to `to`.
    pub(crate) fn slowdown(&self, from: NodeId, to: NodeId) -> Duration {
        let slow = self.slow.iter().filter(|(links, _)| links.contains(from, to));
        slow.fold(Duration::ZERO, |sum, (_, by)| sum.saturating_add(*by))
    }
}
