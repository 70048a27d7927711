//! Sets of links, which partitions cut and slow-link faults delay.

use crate::base::node::NodeId;

/// The links between two groups of nodes. Links within a group are not included, unless the groups overlap. The groups of a
/// partition must not overlap.
///
/// The manual has [an example](crate::guide::faults#your-own-faults-in-rust).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Links {
    /// The first group.
    pub from: Vec<NodeId>,
    /// The second group.
    pub to: Vec<NodeId>,
    /// If set, only the links from `from` to `to` are included, and not those back.
    pub one_way: bool,
}

impl Links {
    /// Returns the links between two groups in both directions.
    pub(crate) fn between(from: Vec<NodeId>, to: Vec<NodeId>) -> Self {
        Links { from, to, one_way: false }
    }

    /// Sorts and deduplicates both groups, as `contains` requires.
    pub(crate) fn normalize(&mut self) {
        for group in [&mut self.from, &mut self.to] {
            group.sort_unstable();
            group.dedup();
        }
    }

    pub(crate) fn normalized(mut self) -> Self {
        self.normalize();
        self
    }

    /// Returns a node that is in both groups.
    pub(crate) fn on_both_sides(&self) -> Option<NodeId> {
        self.from.iter().copied().find(|node| self.to.contains(node))
    }

    pub(crate) fn nodes_mut(&mut self) -> Vec<&mut NodeId> {
        self.from.iter_mut().chain(&mut self.to).collect()
    }

    /// Returns true if the link from `from` to `to` is included. The groups must be normalized.
    #[inline(always)]
    pub(crate) fn contains(&self, from: NodeId, to: NodeId) -> bool {
        has(&self.from, from) && has(&self.to, to)
            || !self.one_way && has(&self.to, from) && has(&self.from, to)
    }

    /// Like [`contains`](Self::contains), for groups that may overlap. Only equal groups include a node's messages to itself.
    pub(crate) fn affects(&self, from: NodeId, to: NodeId) -> bool {
        self.contains(from, to) && (from != to || self.from == self.to)
    }
}

/// Returns true if the sorted `group` contains `node`. The ends are checked first, because most nodes are outside.
#[inline]
fn has(group: &[NodeId], node: NodeId) -> bool {
    let (Some(first), Some(last)) = (group.first(), group.last()) else { return false };
    *first <= node && node <= *last && search(group, node)
}

/// Stays apart, so that [`has`] is small enough to be inlined for each message.
#[inline(never)]
fn search(group: &[NodeId], node: NodeId) -> bool {
    group.binary_search(&node).is_ok()
}

/// `{n0 n1} | {n2}`, or `{n0 n1} > {n2}` if one-way.
impl std::fmt::Display for Links {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let group = |nodes: &[NodeId]| {
            let names: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
            format!("{{{}}}", names.join(" "))
        };
        let separator = if self.one_way { ">" } else { "|" };
        write!(f, "{} {separator} {}", group(&self.from), group(&self.to))
    }
}
