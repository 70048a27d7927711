//! The core of a system: nodes without faults that are connected to each other, and enough for every quorum.

use super::World;
use crate::base::node::NodeId;
use crate::faults::quorum::Quorum;

/// A core is a clique, so the search for one is exponential at worst. It gives up after trying this many nodes.
const MAX_TRIES: usize = 20_000;

impl World {
    /// Returns a core, if the faults in force leave one. A system without quorums makes no claim under faults.
    pub(crate) fn core(&self, quorums: &[Quorum]) -> Option<Vec<NodeId>> {
        let (first, others) = quorums.split_first()?;

        let mut core = Vec::new();
        for node in self.indispensable(quorums) {
            if !self.can_join(node, &core) {
                return None;
            }
            core.push(node);
        }
        self.complete(&mut core, (&first.nodes, first.size), others, &mut 0).then_some(core)
    }

    /// Says which part of a core the faults in force have taken away.
    pub(crate) fn why_no_core(&self, quorums: &[Quorum]) -> String {
        if let Some(node) = self.indispensable(quorums).find(|node| !self.is_healthy(*node)) {
            return format!("progress needs {}", self.name(node));
        }

        let is_lost = |it: &&Quorum| !self.complete(&mut Vec::new(), (&it.nodes, it.size), &[], &mut 0);
        let Some(Quorum { nodes, size }) = quorums.iter().find(is_lost) else {
            return "the nodes that progress needs have faulty links".to_string();
        };
        let role = self.roster.role_of(nodes[0].index());
        match *size == 1 && self.role(role).eq(nodes.iter().copied()) {
            true => format!("no healthy {role} is left"),
            false => "no quorum is left".to_string(),
        }
    }

    /// Returns the servers that are in no quorum.
    fn indispensable(&self, quorums: &[Quorum]) -> impl Iterator<Item = NodeId> {
        self.ids().filter(|id| !self.is_client(*id) && !quorums.iter().any(|it| it.has(*id)))
    }

    /// Adds `missing` of the `candidates` to `core`, and then the other quorums. Returns whether that is possible.
    fn complete(
        &self,
        core: &mut Vec<NodeId>,
        (mut candidates, missing): (&[NodeId], usize),
        others: &[Quorum],
        tries: &mut usize,
    ) -> bool {
        if missing == 0 {
            let Some((next, others)) = others.split_first() else { return true };
            return self.complete(core, (&next.nodes, next.size), others, tries);
        }

        while candidates.len() >= missing && *tries < MAX_TRIES {
            let node = candidates[0];
            candidates = &candidates[1..];
            *tries += 1;

            if self.can_join(node, core) {
                core.push(node);
                if self.complete(core, (candidates, missing - 1), others, tries) {
                    return true;
                }
                core.pop();
            }
        }
        false
    }

    /// Returns whether neither a node nor its links to `core` have a fault.
    pub(crate) fn can_join(&self, node: NodeId, core: &[NodeId]) -> bool {
        let is_linked = |other: &NodeId| self.is_intact(node, *other) && self.is_intact(*other, node);
        self.is_healthy(node) && core.iter().filter(|other| **other != node).all(is_linked)
    }

    /// Returns whether a fault is in force that does more than to lose, delay or duplicate single messages.
    pub(crate) fn has_faulty_nodes(&self) -> bool {
        self.has_throttles() || self.ids().any(|node| !self.is_healthy(node))
    }

    fn is_healthy(&self, node: NodeId) -> bool {
        !self.nodes[node.index()].is_absent()
            && !self.is_terminating(node)
            && !self.clocks.contains_key(&node)
            && self.impaired.iter().all(|(other, _)| *other != node)
    }

    fn is_intact(&self, from: NodeId, to: NodeId) -> bool {
        self.connected(from, to)
            && self.slowdown(from, to).is_zero()
            && self.bandwidth(from, to).is_none()
            && self.link_faults(from, to).next().is_none()
    }
}
