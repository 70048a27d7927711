//! Which nodes have changed since a property was last evaluated.

use super::World;
use crate::base::node::{Handle, NodeId};
use crate::nodes::process::Process;
use std::hash::{Hash, Hasher};
use std::ops::Range;

/// How far a property has followed the changes of a world, for [`World::changed`].
///
/// It is not part of the state under exhaustive search: all checkpoints have the same hash.
#[derive(Clone, Copy, Debug, Default)]
pub struct Checkpoint(u64);

impl Hash for Checkpoint {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

/// The number of changes that are remembered. An event nearly always makes one.
const RECENT: usize = 16;

/// The changes of nodes so far.
#[derive(Clone, Debug)]
pub(super) struct Changes {
    count: u64,
    /// The last changed nodes. Change number `n` is at place `n % RECENT`.
    recent: [NodeId; RECENT],
    /// Whether any node may have changed at any time, as in exhaustive search, which jumps between states.
    are_unknown: bool,
}

impl Changes {
    pub(super) fn new() -> Self {
        // A new checkpoint has missed too many changes to know them.
        Changes { count: RECENT as u64 + 1, recent: [NodeId::new(0); RECENT], are_unknown: false }
    }

    #[inline(always)]
    pub(super) fn note(&mut self, node: NodeId) {
        self.recent[self.count as usize % RECENT] = node;
        self.count += 1;
    }

    /// Notes that any node may have changed.
    pub(super) fn note_all(&mut self) {
        self.count += RECENT as u64 + 1;
    }

    #[cfg(feature = "explorer")]
    pub(super) fn forget(&mut self) {
        self.are_unknown = true;
    }

    /// Returns the numbers of the changes from `since` on, or `None` if any node may have changed.
    #[inline]
    fn since(&self, since: u64) -> Option<Range<u64>> {
        let is_known = !self.are_unknown && self.count.wrapping_sub(since) <= RECENT as u64;
        is_known.then_some(since..self.count)
    }

    /// Returns the lowest index from `first` on of a node that these changes concern. Nearly always, there is one change.
    #[inline]
    fn lowest(&self, changes: Range<u64>, first: usize) -> Option<usize> {
        let mut lowest = usize::MAX;
        for change in changes {
            let index = self.recent[change as usize % RECENT].index();
            lowest = if index >= first { lowest.min(index) } else { lowest };
        }
        (lowest < usize::MAX).then_some(lowest)
    }
}

impl World {
    /// Returns the nodes that run a process of type `P`, up or crashed, and may have changed since the last call with this
    /// checkpoint. With a new one, these are all. It makes properties that
    /// [remember](crate::check::Property::always_remembering) fast: they look at one node after each event. Properties
    /// [of each process](crate::check::Property::always_of_each) and
    /// [of what processes show](crate::check::Property::always_of_all) do so by themselves.
    ///
    /// ```
    /// use netsplit::prelude::*;
    /// use netsplit::simulation::Checkpoint;
    /// use std::collections::BTreeMap;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Replica { leads: Option<u64> }
    /// # impl Process for Replica {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    ///
    /// /// The leader of each term.
    /// #[derive(Clone, Debug, Default, Hash)]
    /// struct Leaders(BTreeMap<u64, NodeId>, Checkpoint);
    ///
    /// fn one_leader_per_term(Leaders(leaders, seen): &mut Leaders, world: &World) -> bool {
    ///     world.changed::<Replica>(seen).all(|node| {
    ///         let term = world.get::<Replica>(node).and_then(|replica| replica.leads);
    ///         term.is_none_or(|term| *leaders.entry(term).or_insert(node.id()) == node.id())
    ///     })
    /// }
    /// ```
    #[inline]
    pub fn changed<P: Process>(
        &self,
        since: &mut Checkpoint,
    ) -> impl Iterator<Item = Handle<P>> + use<'_, P> {
        let known = self.changes.since(since.0);
        since.0 = self.changes.count;
        let mut all = known.is_none().then(|| self.nodes_of::<P>());
        let mut next = 0;

        // With adapters, the iterator is so large that moving it shows in the time of a sweep.
        std::iter::from_fn(move || {
            let Some(changes) = &known else { return all.as_mut()?.next() };
            loop {
                let index = self.changes.lowest(changes.clone(), next)?;
                next = index + 1;
                if self.roster.runs::<P>(index) {
                    return Some(Handle::new(NodeId::new(index)));
                }
            }
        })
    }
}
