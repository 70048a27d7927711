//! Symmetry reduction: states that differ only by a permutation of equal nodes are searched once.
//!
//! A renaming permutes the nodes of one role wherever they are mentioned. The table keeps one fingerprint for each
//! orbit of states: the least among their renamings (Ip and Dill, "Better verification through symmetry", 1996).
//! Nodes are first sorted by a fingerprint that does not depend on the names of the others, and only ties are
//! permuted, so the result is exact.
//!
//! It is sound if handlers and properties treat the nodes alike. The search checks that the initial states are symmetric.

use super::successors::{HISTORY, Initial, StateSpace, Successor};
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::consistency::checker::PairMap;
use crate::nodes::process::{AnyValue, Process, Value};
use crate::world::World;
use std::collections::{BTreeMap, BTreeSet};

/// A permutation of nodes.
#[derive(Clone, Debug)]
pub struct Renaming(Vec<u32>);

impl Renaming {
    /// Returns the node that replaces `node`.
    pub fn of(&self, node: NodeId) -> NodeId {
        NodeId::new(self.0[node.index()] as usize)
    }
}

/// A value in which nodes can be replaced by others.
///
/// The result must depend only on what the value means: if a list represents a set of nodes, sort it after renaming,
/// or leave it as it is if it contains all nodes of a role.
pub trait Rename {
    /// Returns the value with every node in it renamed.
    #[must_use]
    fn rename(&self, renaming: &Renaming) -> Self;
}

impl Rename for NodeId {
    fn rename(&self, renaming: &Renaming) -> Self {
        renaming.of(*self)
    }
}

macro_rules! mentions_no_nodes {
    ($($name:ty)+) => {
        $(impl Rename for $name {
            fn rename(&self, _: &Renaming) -> Self {
                self.clone()
            }
        })+
    };
}
mentions_no_nodes!(() bool char u8 u16 u32 u64 u128 usize i8 i16 i32 i64 i128 isize String &'static str);

impl<T: Rename> Rename for Option<T> {
    fn rename(&self, renaming: &Renaming) -> Self {
        self.as_ref().map(|value| value.rename(renaming))
    }
}

impl<T: Rename> Rename for Vec<T> {
    fn rename(&self, renaming: &Renaming) -> Self {
        self.iter().map(|value| value.rename(renaming)).collect()
    }
}

impl<T: Rename + Ord> Rename for BTreeSet<T> {
    fn rename(&self, renaming: &Renaming) -> Self {
        self.iter().map(|value| value.rename(renaming)).collect()
    }
}

impl<K: Rename + Ord, V: Rename> Rename for BTreeMap<K, V> {
    fn rename(&self, renaming: &Renaming) -> Self {
        self.iter().map(|(key, value)| (key.rename(renaming), value.rename(renaming))).collect()
    }
}

impl<A: Rename, B: Rename> Rename for (A, B) {
    fn rename(&self, renaming: &Renaming) -> Self {
        (self.0.rename(renaming), self.1.rename(renaming))
    }
}

/// Returns the fingerprint of a renamed process with its timers, if `node` runs a process of the right type.
type RenameProcess = fn(&World, NodeId, &Renaming) -> Option<u128>;

/// The role with symmetric nodes, and how their processes and messages are renamed.
pub(super) struct Symmetry {
    role: String,
    rename_message: Option<fn(&dyn AnyValue, &Renaming) -> u128>,
    rename_processes: Vec<RenameProcess>,
}

impl Symmetry {
    pub(super) fn new(role: &str) -> Self {
        Symmetry { role: role.to_string(), rename_message: None, rename_processes: Vec::new() }
    }

    /// Adds a type of process, and its messages.
    pub(super) fn add<P: Process<Message: Rename, Timer: Rename> + Rename>(&mut self) {
        self.rename_message = Some(rename_message::<P::Message>);
        self.rename_processes.push(rename_process::<P>);
    }
}

fn rename_message<M: Value + Rename>(message: &dyn AnyValue, renaming: &Renaming) -> u128 {
    let message: &M = message.downcast_ref().expect("symmetric: all messages must be of one type");
    fingerprint(&message.rename(renaming))
}

fn rename_process<P>(world: &World, node: NodeId, renaming: &Renaming) -> Option<u128>
where
    P: Process + Rename,
    P::Timer: Rename,
{
    let process = world.get::<P>(node)?;
    let timer = |slot| world.timer(node, slot).and_then(|timer| timer.downcast_ref::<P::Timer>());
    let timers = world.timers(node).into_iter().filter_map(timer);
    let timers = timers.map(|timer: &P::Timer| fingerprint(&timer.rename(renaming)));
    Some(fingerprint(&(process.rename(renaming), timers.fold(0, u128::wrapping_add))))
}

/// Computes the fingerprints of orbits. Each thread has its own.
pub(super) struct Orbits<'s> {
    symmetry: &'s Symmetry,
    /// The symmetric nodes.
    group: Vec<usize>,
    /// First all permutations of the group by number, then for each member a renaming that distinguishes only this
    /// member from the others.
    renamings: Vec<Renaming>,
    /// The fingerprints of renamed node states and messages, by the numbers of the component and the renaming.
    cache: PairMap,
    fingerprints: Vec<u128>,
}

/// The largest group, which has 8! permutations.
const LARGEST: usize = 8;
/// Marks a component as a message, to distinguish it from a node state.
const MESSAGE: u32 = super::table::MAX_INTERNED;

impl<'s> Orbits<'s> {
    /// Returns none if the group is too large.
    #[track_caller]
    pub(super) fn new(symmetry: &'s Symmetry, world: &World) -> Option<Self> {
        let group: Vec<usize> = world.role(&symmetry.role).map(NodeId::index).collect();
        let count = group.len();
        assert!(count > 0, "symmetric: no node has the role `{}`", symmetry.role);
        if count > LARGEST {
            return None;
        }
        let rename = |images: Vec<usize>| {
            let mut renaming: Vec<u32> = (0..world.count() as u32).collect();
            group.iter().zip(images).for_each(|(member, image)| renaming[*member] = group[image] as u32);
            Renaming(renaming)
        };
        let permutations = (0..(1..=count).product()).map(|number| {
            let mut images = vec![0; count];
            permutation(number, count).into_iter().enumerate().for_each(|(at, member)| images[member] = at);
            images
        });
        let marks =
            (0..count).map(|marked| (0..count).map(|at| usize::from(at != marked && count > 1)).collect());
        let renamings = permutations.chain(marks).map(rename).collect();
        Some(Orbits { symmetry, group, renamings, cache: PairMap::default(), fingerprints: Vec::new() })
    }

    /// Returns the fingerprint of a renamed node state or message.
    fn component(&mut self, space: &StateSpace<'_>, component: u32, renaming: u32) -> u128 {
        if let Some(known) = self.cache.get(component, renaming) {
            return self.fingerprints[known as usize];
        }
        let renamed = &self.renamings[renaming as usize];
        let fingerprint = if component & MESSAGE != 0 {
            let envelope = &space.catalogue.envelopes[component & !MESSAGE];
            let message = space.catalogue.message(component & !MESSAGE);
            let rename =
                self.symmetry.rename_message.expect("symmetric: call `renaming` for each type of process");
            fingerprint(&(renamed.0[envelope.from], renamed.0[envelope.to], rename(message, renamed)))
        } else {
            let state = &space.catalogue.node_states[component];
            let (world, node) = (space.catalogue.world_with(component), NodeId::new(state.node));
            let name = world.name(node);
            assert!(
                world.storage(node).is_empty() && !world.is_syncing(node),
                "symmetric: {node} ({name}) uses storage, which cannot be renamed"
            );
            let process =
                self.symmetry.rename_processes.iter().find_map(|rename| rename(&world, node, renamed));
            assert!(
                process.is_some() || !state.is_up,
                "symmetric: call `renaming` for the process of {node} ({name})"
            );
            fingerprint(&(renamed.0[state.node], process))
        };
        self.cache.insert(component, renaming, self.fingerprints.len() as u32);
        self.fingerprints.push(fingerprint);
        fingerprint
    }

    /// Returns the fingerprint of a renamed state, without its header.
    fn renamed(&mut self, space: &StateSpace<'_>, state: &[u32], renaming: usize) -> u128 {
        let mut sum = 0u128;
        for number in &state[..space.nodes] {
            sum = sum.wrapping_add(self.component(space, *number, renaming as u32));
        }
        let message = |envelope| self.component(space, envelope | MESSAGE, renaming as u32);
        sum.wrapping_add(space.sum_in_flight(space.in_flight(state), message))
    }

    /// Returns the fingerprint of the orbit that a step leads to.
    pub(super) fn after(&mut self, space: &StateSpace<'_>, state: &[u32], step: &Successor) -> u128 {
        self.key(space, &space.after(state, step))
    }

    /// Returns the fingerprint of the orbit of a state.
    pub(super) fn key(&mut self, space: &StateSpace<'_>, state: &[u32]) -> u128 {
        let count = self.group.len();
        let permutations = self.renamings.len() - count;
        let mark = |member| (self.renamed(space, state, permutations + member), member);
        let mut members: Vec<(u128, usize)> = (0..count).map(mark).collect();
        members.sort_unstable();
        let unchanged = self.renamed(space, state, 0);
        // The orders of all members that respect the sorting.
        let mut orders = vec![Vec::new()];
        for class in members.chunk_by(|one, other| one.0 == other.0) {
            let class: Vec<usize> = class.iter().map(|(_, member)| *member).collect();
            // If swapping neighbours changes nothing, one order of the class is enough.
            let is_interchangeable = class.windows(2).all(|pair| {
                self.renamed(space, state, number(&swapped(count, pair[0], pair[1]))) == unchanged
            });
            let permutations = if is_interchangeable { 1 } else { (1..=class.len()).product() };
            let permuted =
                |number| permutation(number, class.len()).into_iter().map(|at| class[at]).collect();
            let permuted: Vec<Vec<usize>> = (0..permutations).map(permuted).collect();
            let extend = |begun: &Vec<usize>| {
                permuted.iter().map(|end| [&begun[..], end].concat()).collect::<Vec<_>>()
            };
            orders = orders.iter().flat_map(extend).collect();
        }
        let least = orders.iter().map(|order| self.renamed(space, state, number(order))).min();
        least.unwrap_or(unchanged).wrapping_add(fingerprint(&space.header(state)[..HISTORY]))
    }

    /// Whether the set of initial states stays the same if two members are swapped.
    pub(super) fn are_symmetric(&mut self, space: &StateSpace<'_>, initial: &[Initial]) -> bool {
        let unchanged: Set<u128> = initial.iter().map(|(state, _)| self.renamed(space, state, 0)).collect();
        let count = self.group.len();
        (1..count).all(|member| {
            let swap = number(&swapped(count, member - 1, member));
            initial.iter().all(|(state, _)| unchanged.contains(&self.renamed(space, state, swap)))
        })
    }
}

/// Returns the order of `count` members in which two are swapped.
fn swapped(count: usize, one: usize, other: usize) -> Vec<usize> {
    let mut order: Vec<usize> = (0..count).collect();
    order.swap(one, other);
    order
}

/// Returns the permutation with this number in lexicographic order.
fn permutation(mut number: usize, count: usize) -> Vec<usize> {
    let mut left: Vec<usize> = (0..count).collect();
    let place = |rest: usize| {
        let following: usize = (1..rest).product();
        let taken = left.remove(number / following);
        number %= following;
        taken
    };
    (1..=count).rev().map(place).collect()
}

/// Returns the number of a permutation, the inverse of [`permutation`].
fn number(order: &[usize]) -> usize {
    let place = |at: usize| {
        let smaller = order[at + 1..].iter().filter(|other| **other < order[at]).count();
        smaller * (1..order.len() - at).product::<usize>()
    };
    (0..order.len()).map(place).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permutation_has_its_number() {
        let all: BTreeSet<Vec<usize>> = (0..120).map(|number| permutation(number, 5)).collect();
        assert_eq!(all.len(), 120);
        assert!((0..120).all(|at| number(&permutation(at, 5)) == at));
        assert_eq!((permutation(0, 3), permutation(5, 3)), (vec![0, 1, 2], vec![2, 1, 0]));
    }
}
