//! The gauges of all nodes.

use super::Gauge;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::Time;
use std::collections::BTreeMap;
use std::sync::OnceLock;

type Listed = BTreeMap<(&'static str, NodeId), Gauge>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Gauges {
    by_name: Map<&'static str, LargeMap<NodeId, Gauge>>,
    /// A copy in the form that users get, which is too slow to update. It is made on demand.
    listed: OnceLock<Listed>,
}

impl Gauges {
    #[inline(never)]
    pub(super) fn set(&mut self, time: Time, node: NodeId, name: &'static str, value: u64) {
        let of_nodes = self.by_name.of_constant(name);
        match of_nodes.get_mut(&node) {
            Some(gauge) => gauge.set(time, value),
            None => of_nodes.entry(node).or_default().set(time, value),
        }

        if self.listed.get().is_some() {
            self.listed.take();
        }
    }

    /// Returns all gauges, by name and then by node.
    pub(crate) fn iter(&self) -> impl Iterator<Item = ((&'static str, NodeId), &Gauge)> {
        self.by_name
            .iter()
            .flat_map(|(&name, nodes)| nodes.iter().map(move |(&node, gauge)| ((name, node), gauge)))
    }

    pub(super) fn listed(&self) -> &Listed {
        self.listed.get_or_init(|| self.iter().map(|(key, gauge)| (key, gauge.clone())).collect())
    }

    pub(super) fn totals(&self) -> BTreeMap<&'static str, Gauge> {
        let mut totals = BTreeMap::new();
        for (&name, of_nodes) in self.by_name.iter() {
            totals.insert(name, Gauge::sum(of_nodes.values()));
        }
        totals
    }

    #[cfg(feature = "plot")]
    pub(super) fn forget(&mut self, now: Time) {
        self.by_name.values_mut().flat_map(LargeMap::values_mut).for_each(|gauge| gauge.forget(now));
        self.listed.take();
    }
}
