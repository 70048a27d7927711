//! Tracks which faults are in force, for `impact` and `metrics`.

use super::{Fault, Lasting, smaller_side};
use crate::base::node::NodeId;
use crate::base::sorted::Map;

/// The faults in force, each with a key chosen by the caller.
#[derive(Clone, Debug, Default)]
pub(crate) struct InForce<T> {
    /// The faults of each node, and those of links under `None`, oldest first.
    faults: Map<Option<NodeId>, Vec<(Fault, T)>>,
}

impl<T> InForce<T> {
    /// Applies `fault`: adds it unless it is a repair, removes the faults that it ends, and returns their keys. A fault that
    /// takes no time ends itself.
    pub(crate) fn happen(&mut self, fault: &Fault, key: T) -> Vec<T> {
        let fault = fault.normalized();
        // Each of these repairs ends only one of several equal faults.
        let ends_one = matches!(
            fault,
            Fault::HealPartition(_)
                | Fault::HealSlowLinks { .. }
                | Fault::HealThrottle { .. }
                | Fault::HealLink { .. }
                | Fault::RepairDisk { .. }
                | Fault::RepairDns { .. }
        );
        let faults = self.faults.entry(fault.node()).or_default();
        let mut ended = Vec::new();
        let ends = |(other, _): &mut (Fault, T)| ends(&fault, other);
        match ends_one {
            true => {
                let index = faults.iter_mut().position(ends);
                ended.extend(index.map(|index| faults.remove(index).1));
            }
            false => ended.extend(faults.extract_if(.., ends).map(|(_, key)| key)),
        }
        if fault.repair().is_some() {
            faults.push((fault, key));
        } else if fault.kind().is_some() {
            ended.push(key);
        }
        ended
    }

    /// Returns the faults of a node, or those of links.
    pub(crate) fn of(&self, node: Option<NodeId>) -> impl Iterator<Item = &(Fault, T)> {
        self.faults.get(&node).into_iter().flatten()
    }

    /// Returns all faults, for [`describe`](super::describe).
    pub(crate) fn lasting(&self) -> Vec<Lasting> {
        let lasting = |(fault, _): &(Fault, T)| {
            let nodes = fault.links().map_or_else(|| fault.nodes(), smaller_side);
            Some((fault.kind()?, nodes))
        };
        self.faults.values().flatten().filter_map(lasting).collect()
    }
}

/// Returns true if `fault` ends `other`.
fn ends(fault: &Fault, other: &Fault) -> bool {
    match (fault, other) {
        (Fault::Heal, _) => other.links().is_some(),
        // A node without a process is no longer paused.
        (Fault::Crash(node) | Fault::Kill(node), Fault::Pause(paused)) => node == paused,
        // A new drift replaces the old one.
        (Fault::DriftClock { node, .. }, Fault::DriftClock { node: drifting, .. }) => node == drifting,
        _ => other.repair().is_some_and(|repair| repair == *fault),
    }
}
