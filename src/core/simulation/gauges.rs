//! Resets the gauges of a node that has lost its memory or its disk.
//!
//! A reset is an ordinary record, so all observers agree without knowing the rule.

use super::Engine;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::observe::metrics::slot;
use crate::observe::record::What;

/// The gauges that each node has set, by the index of the node.
#[derive(Default)]
pub(crate) struct Gauges(Vec<Map<&'static str, Gauge>>);

#[derive(Default)]
struct Gauge {
    is_durable: bool,
}

impl Engine {
    #[inline]
    pub(super) fn set_gauge(&mut self, node: NodeId, name: &'static str, value: u64, is_durable: bool) {
        slot(&mut self.detail.gauges.0, node.index()).of_constant(name).is_durable = is_durable;
        self.record(What::Gauge { node, name, value });
    }

    /// Resets the gauges of a node whose process has ended.
    pub(super) fn reset_volatile_gauges(&mut self, node: NodeId) {
        self.reset_gauges(node, |gauge| !gauge.is_durable);
    }

    /// Resets the gauges of a node whose disk is erased.
    pub(super) fn reset_all_gauges(&mut self, node: NodeId) {
        self.reset_gauges(node, |_| true);
    }

    fn reset_gauges(&mut self, node: NodeId, is_lost: fn(&Gauge) -> bool) {
        let Some(gauges) = self.detail.gauges.0.get_mut(node.index()) else { return };
        let lost = Vec::from_iter(gauges.iter().filter(|(_, gauge)| is_lost(gauge)).map(|(name, _)| *name));
        gauges.retain(|_, gauge| !is_lost(gauge));
        for name in lost {
            self.record(What::Gauge { node, name, value: 0 });
        }
    }
}
