//! Tracks which faults are in force, and names those that last to the end of a run.

use super::{Fault, FaultKind};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::network::links::Links;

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
        let ends = |(other, _): &mut (Fault, T)| ends(&fault, other);
        let max = if ends_one { 1 } else { usize::MAX };
        let mut ended = Vec::from_iter(faults.extract_if(.., ends).take(max).map(|(_, key)| key));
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

    /// Returns all faults, for [`describe`].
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

/// The number of faults that keep each node down or paused. Overlapping faults of one node nest: it is down until its last crash
/// ends, and paused until its last pause ends.
#[derive(Clone, Default)]
pub(crate) struct Nesting(Map<NodeId, Depths>);

#[derive(Clone, Default)]
struct Depths {
    down: usize,
    paused: usize,
}

impl Nesting {
    /// Counts a fault or a repair. Returns `false` for a repair that must leave its node to other faults.
    pub(crate) fn admit(&mut self, fault: &Fault) -> bool {
        let Some(node) = fault.node() else { return true };
        let Depths { down, paused } = self.0.entry(node).or_default();
        match fault {
            // A pause ends with its process.
            Fault::Crash(_) | Fault::Kill(_) => (*down, *paused) = (*down + 1, 0),
            Fault::Terminate { .. } => *down += 1,
            Fault::Pause(_) if *down == 0 => *paused += 1,
            Fault::Restart(_) => *down = down.saturating_sub(1),
            Fault::Resume(_) => *paused = paused.saturating_sub(1),
            _ => {}
        }
        self.depth(fault) == 0
    }

    /// Returns the number of faults in force that need this repair.
    pub(crate) fn depth(&self, repair: &Fault) -> usize {
        match repair {
            Fault::Restart(node) => self.0.get(node).map_or(0, |depths| depths.down),
            Fault::Resume(node) => self.0.get(node).map_or(0, |depths| depths.paused),
            _ => 0,
        }
    }
}

/// A fault that is in force: its kind and its nodes. Of links, only the smaller side counts.
pub(crate) type Lasting = (FaultKind, Vec<NodeId>);

/// The most nodes that are named.
const NAMED: usize = 3;

/// Returns the smaller side of links.
pub(crate) fn smaller_side(Links { from, to, .. }: &Links) -> Vec<NodeId> {
    if from.len() <= to.len() { from.clone() } else { to.clone() }
}

/// Returns `crash of replica-2 lasts to the end`, or `None` if there are no faults.
pub(crate) fn describe(mut faults: Vec<Lasting>, name: &dyn Fn(NodeId) -> String) -> Option<String> {
    faults.cold_sort();
    faults.dedup();
    let named = |(kind, nodes): &Lasting| {
        let kind = match kind {
            FaultKind::Clock => "wrong clock".to_string(),
            FaultKind::Disk => "disk fault".to_string(),
            FaultKind::Dns => "DNS fault".to_string(),
            FaultKind::SlowLinks => "slow links".to_string(),
            FaultKind::Terminate => "termination".to_string(),
            FaultKind::Loss | FaultKind::Duplication => format!("{kind} on the links"),
            kind => kind.to_string(),
        };
        match nodes.len() {
            ..=NAMED => {
                let names: Vec<String> = nodes.iter().map(|node| name(*node)).collect();
                format!("{kind} of {}", names.join(", "))
            }
            more => format!("{kind} of {more} nodes"),
        }
    };
    Some(match &faults[..] {
        [] => return None,
        [only] => format!("{} lasts to the end", named(only)),
        [one, other] => format!("{} and {} last to the end", named(one), named(other)),
        [first, others @ ..] => {
            format!("{} and {} other faults last to the end", named(first), others.len())
        }
    })
}
