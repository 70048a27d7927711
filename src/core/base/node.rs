//! Node ids, typed handles, and the keys under which nodes draw random numbers.

use crate::base::fingerprint::Fingerprinter;
use crate::base::{InvalidValue, names};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::str::FromStr;

/// Returns the place of a node while [`prints_names`](names::prints_names).
///
/// A ballot or a value can then print as in a textbook: 1, 2, 3 or A, B.
pub fn place_of(node: NodeId) -> Option<names::Place> {
    names::place_at(node.index())
}

/// The id of a node: its index in the order in which nodes were added. Displayed as `n3`, and in failure reports
/// as the name of the node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(u32);

impl NodeId {
    /// Returns the id of the node with this index.
    ///
    /// # Panics
    /// Panics if `index` is 2^32 or more.
    #[inline]
    pub fn new(index: usize) -> Self {
        NodeId(u32::try_from(index).expect("a simulation can have at most 2^32 nodes"))
    }

    /// Returns the index of the node: the number of nodes that were added before it.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(printed) = names::mention(self.index(), |name| f.pad(name)) {
            return printed;
        }

        match f.width() {
            // Avoid an allocation: recorded states contain many ids.
            None => write!(f, "n{}", self.0),
            Some(_) => f.pad(&format!("n{}", self.0)),
        }
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for NodeId {
    type Err = InvalidValue;
    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        let number = text.strip_prefix('n').and_then(|digits| digits.parse().ok());
        let error = || InvalidValue(format!("`{text}` is not a node: expected n and a number, such as n3"));
        number.map(NodeId).ok_or_else(error)
    }
}

/// A string such as `n3` in human-readable formats, and a number in others.
impl Serialize for NodeId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match serializer.is_human_readable() {
            true => serializer.collect_str(&format_args!("n{}", self.0)),
            false => serializer.serialize_u32(self.0),
        }
    }
}

impl<'de> Deserialize<'de> for NodeId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match deserializer.is_human_readable() {
            true => String::deserialize(deserializer)?.parse().map_err(D::Error::custom),
            false => u32::deserialize(deserializer).map(NodeId),
        }
    }
}

/// The id of a node that runs a process of type `P`.
///
/// [`Simulation::add`](crate::Simulation::add) returns it, and `sim[handle]` is the process.
pub struct Handle<P> {
    id: NodeId,
    process: PhantomData<fn() -> P>,
}

impl<P> Handle<P> {
    pub(crate) fn new(id: NodeId) -> Self {
        Handle { id, process: PhantomData }
    }

    /// Returns the id without the type of the process.
    pub fn id(self) -> NodeId {
        self.id
    }
}

impl<P> Clone for Handle<P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P> Copy for Handle<P> {}

impl<P> fmt::Debug for Handle<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.id, f)
    }
}

impl<P> From<Handle<P>> for NodeId {
    fn from(handle: Handle<P>) -> NodeId {
        handle.id
    }
}

/// One or more nodes: an id, a handle, an array, slice or `Vec` of these, or a tuple of different kinds.
pub trait Nodes {
    /// Returns the ids in order.
    fn ids(&self) -> Vec<NodeId>;
}

impl Nodes for NodeId {
    fn ids(&self) -> Vec<NodeId> {
        vec![*self]
    }
}

impl<P> Nodes for Handle<P> {
    fn ids(&self) -> Vec<NodeId> {
        vec![self.id]
    }
}

/// Nodes that were added one after another, such as the replicas of a store. Unlike a `Vec`, it is `Copy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Group {
    first: u32,
    count: u32,
}

impl Group {
    /// Returns the group of these nodes.
    ///
    /// # Panics
    /// Panics if their ids are not consecutive.
    #[track_caller]
    pub fn new(nodes: impl Nodes) -> Self {
        let ids = nodes.ids();
        let group = Group { first: ids.first().map_or(0, |first| first.0), count: ids.len() as u32 };
        assert!(group.ids() == ids, "Group::new({ids:?}): expected consecutive nodes");
        group
    }

    /// Returns whether `node` is one of them.
    pub fn contains(self, node: NodeId) -> bool {
        (self.first..self.first + self.count).contains(&node.0)
    }
}

impl Nodes for Group {
    fn ids(&self) -> Vec<NodeId> {
        (self.first..self.first + self.count).map(NodeId).collect()
    }
}

impl<N: Nodes + ?Sized> Nodes for &N {
    fn ids(&self) -> Vec<NodeId> {
        (**self).ids()
    }
}

impl<N: Nodes> Nodes for [N] {
    fn ids(&self) -> Vec<NodeId> {
        let mut ids = Vec::new();
        for nodes in self {
            ids.append(&mut nodes.ids());
        }
        ids
    }
}

impl<N: Nodes, const COUNT: usize> Nodes for [N; COUNT] {
    fn ids(&self) -> Vec<NodeId> {
        self.as_slice().ids()
    }
}

impl<N: Nodes> Nodes for Vec<N> {
    fn ids(&self) -> Vec<NodeId> {
        self.as_slice().ids()
    }
}

macro_rules! nodes_for_tuples {
    ($($name:ident)+) => {
        impl<$($name: Nodes),+> Nodes for ($($name,)+) {
            #[allow(non_snake_case)]
            fn ids(&self) -> Vec<NodeId> {
                let ($($name,)+) = self;
                let mut all = Vec::new();
                $(all.extend($name.ids());)+
                all
            }
        }
    };
}
nodes_for_tuples!(A B);
nodes_for_tuples!(A B C);
nodes_for_tuples!(A B C D);

/// The key under which a node draws random numbers: a hash of its role and its index in that role. Removing a node
/// does not change the random numbers of nodes with other roles.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct NodeKey(u64);

/// The hash of a role's name, from which the keys of its nodes are derived.
#[derive(Clone, Debug)]
pub(crate) struct RoleKey(Fingerprinter);

impl RoleKey {
    pub(crate) fn new(role: &str) -> Self {
        let mut hasher = Fingerprinter::new();
        role.hash(&mut hasher);
        RoleKey(hasher)
    }

    /// Returns the key of the node with this index in the role.
    #[inline]
    pub(crate) fn of(&self, index: usize) -> NodeKey {
        let mut hasher = self.0.clone();
        hasher.write_usize(index);
        NodeKey(hasher.finish())
    }
}

impl NodeKey {
    /// Returns the `place` of this node in the addresses of [`random`](crate::base::random).
    pub(crate) fn place(self) -> u64 {
        self.0
    }

    /// Returns the `place` of the link from this node to `to`.
    pub(crate) fn link(self, to: NodeKey) -> u64 {
        self.0.wrapping_add(to.0.rotate_left(32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_can_be_mixed_with_handles_and_lists() {
        let (a, b) = (NodeId(1), Handle::<u8>::new(NodeId(2)));
        assert_eq!((a, b, [a, a], &vec![b]).ids(), [1, 2, 1, 1, 2].map(NodeId));
    }

    #[test]
    fn a_node_id_is_written_as_n_and_its_number() {
        assert_eq!("n12".parse(), Ok(NodeId(12)));
        assert_eq!(NodeId(12).to_string(), "n12");
        for text in ["12", "n", "n-1", "x1", "n99999999999"] {
            assert!(text.parse::<NodeId>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_link_and_its_reverse_have_different_places() {
        let role = RoleKey::new("node");
        let (a, b) = (role.of(0), role.of(1));
        assert_ne!(a.link(b), b.link(a));
    }
}
