//! Partial-order reduction: if some nodes can take steps independently of the others, only their steps are searched.
//!
//! Nodes interact only by messages. Take a set of nodes that never receive messages from an outside node with enabled
//! steps, nor from a node that such a node can wake up. Steps outside can neither enable nor disable steps of the set,
//! and commute with them: the steps of the set are a persistent set (Godefroid, "Partial-Order Methods for the
//! Verification of Concurrent Systems", 1996), and can be taken first. To postpone no step forever, a set is chosen
//! only if one of its steps leads to a new state; otherwise all steps are taken.
//!
//! The reduction preserves the sequences of states of each single node, and all deadlocks. So it preserves the
//! verdict on properties of one node, and on properties whose violation is permanent.
//!
//! The search learns which nodes send to which: when a handler sends to a new receiver, it starts over. This is
//! sufficient: consider a shortest run to a send that is never learned. All sends before it are known, so the
//! reduction preserves the steps of that node up to there, and its handler has run.
//!
//! Budgets and histories make steps of different nodes depend on each other, so they rule a reduction out.

use super::Rules;
use super::catalogue::Catalogue;
use super::successors::{StepKind, Successor};
use crate::base::sort::ColdSort;

/// A set of nodes, one bit each.
pub(super) type NodeSet = u64;

/// Whether nodes interact only by messages, and fit into a [`NodeSet`].
pub(super) fn applies(rules: &Rules, nodes: usize) -> bool {
    let Rules { drops, duplicates, crashes, timers, partitions, keeps_history, .. } = *rules;
    let budgets = drops + duplicates + crashes + partitions;
    budgets == 0 && timers.is_none_or(|timers| timers == 0) && !keeps_history && nodes <= 64
}

/// Returns the sets of nodes whose steps can be taken first, those with the fewest steps in front. `receivers` are
/// the nodes that each node sends to.
pub(super) fn persistent_sets(
    receivers: &[NodeSet],
    catalogue: &Catalogue<'_>,
    steps: &[Successor],
) -> Vec<NodeSet> {
    let nodes: Vec<NodeSet> = steps.iter().map(|step| bit_of(catalogue, step)).collect();
    let active = nodes.iter().fold(0, |active, node| active | node);
    let mut sets: Vec<NodeSet> = each(active).map(|node| independent(receivers, 1 << node, active)).collect();
    sets.retain(|set| active & !set != 0);
    sets.sort_unstable();
    sets.dedup();
    sets.cold_sort_by_key(|set| nodes.iter().filter(|node| *node & set != 0).count());
    sets
}

/// Returns the smallest independent set that includes `set`. The `active` nodes have steps.
fn independent(receivers: &[NodeSet], mut set: NodeSet, active: NodeSet) -> NodeSet {
    loop {
        // The nodes outside that are active or can be woken up by messages.
        let mut awake = active & !set;
        loop {
            let woken = each(awake).fold(awake, |woken, node| woken | receivers[node]) & !set;
            if woken == awake {
                break;
            }
            awake = woken;
        }
        let senders = each(awake).filter(|node| receivers[*node] & set != 0);
        let grown = senders.fold(set, |set, node| set | 1 << node);
        if grown == set {
            return set;
        }
        set = grown;
    }
}

/// Returns the set of the one node that takes this step.
pub(super) fn bit_of(catalogue: &Catalogue<'_>, step: &Successor) -> NodeSet {
    match step.action {
        StepKind::Deliver(envelope) => 1 << catalogue.envelopes[envelope].to,
        StepKind::Local { node, .. } => 1 << node,
        _ => unreachable!("no reduction with budgets"),
    }
}

fn each(mut set: NodeSet) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let node = (set != 0).then(|| set.trailing_zeros() as usize);
        set &= set.wrapping_sub(1);
        node
    })
}
