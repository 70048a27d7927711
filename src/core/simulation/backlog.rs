//! The event loop's data for each node: deferred events, counters and settings.

use super::environment::NextDraw;
use super::pending::{Message, Pending};
use crate::base::distribution::Distribution;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::scheduler::EventHandle;
use std::collections::VecDeque;

/// The data of all nodes. Most nodes need little of it.
#[derive(Clone, Default)]
pub(super) struct Backlogs {
    nodes: Vec<Node>,
    /// Whether any node has a backlog. Many simulations have none and skip all lookups.
    has_backlog: bool,
    /// The number of deferred events of all nodes.
    deferred: usize,
    /// Nodes that may have become ready for their deferred events, in the order in which they did.
    released: VecDeque<NodeId>,
    /// The next random numbers of the first [`FEW`] nodes.
    next_draws: Vec<NextDraw>,
    /// The processing times of roles, for nodes that are added later.
    pub(super) processing_of_roles: Map<String, Distribution>,
}

/// Random numbers are drawn ahead for this many nodes. Beyond, drawing is cheaper than a cache miss.
const FEW: usize = 4_096;

#[derive(Clone)]
struct Node {
    awaited: Option<EventHandle>,
    backlog: Option<Box<Backlog>>,
}

/// The deferred events of a node, and other data that few nodes need.
#[derive(Clone, Default)]
pub(super) struct Backlog {
    /// Events that came while the node was not ready, oldest first.
    waiting: VecDeque<Pending>,
    /// Whether the node is in [`Backlogs::released`].
    is_released: bool,
    /// How long a message occupies the node.
    pub(super) processing: Option<Distribution>,
    /// The message that occupies the node.
    pub(super) in_process: Option<Message>,
    /// The end of its sync. An async node may process a message meanwhile.
    pub(super) sync: Option<EventHandle>,
    /// The number of messages processed. Like the other counters, it addresses random numbers.
    pub(super) processed: u64,
    pub(super) syncs: u64,
    pub(super) crashes: u64,
}

impl Backlogs {
    pub(super) fn reserve(&mut self, nodes: usize) {
        self.nodes.reserve(nodes);
    }

    /// Adds a node that waits for its start.
    pub(super) fn add(&mut self, start: EventHandle) {
        self.nodes.push(Node { awaited: Some(start), backlog: None });
        if self.next_draws.len() < FEW {
            self.next_draws.push(NextDraw::default());
        }
    }

    /// Returns the next random number of the node, if it is known.
    #[inline(always)]
    pub(super) fn next_draw(&self, node: NodeId) -> NextDraw {
        self.next_draws.get(node.index()).copied().unwrap_or_default()
    }

    #[inline(always)]
    pub(super) fn next_draw_mut(&mut self, node: NodeId) -> Option<&mut NextDraw> {
        self.next_draws.get_mut(node.index())
    }

    /// Forgets the random numbers that were drawn ahead.
    pub(super) fn forget_draws(&mut self) {
        self.next_draws.fill(NextDraw::default());
    }

    /// Returns the number of nodes.
    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns the event that the node waits for: its start, or the end of processing.
    pub(super) fn awaited(&mut self, node: NodeId) -> &mut Option<EventHandle> {
        &mut self.nodes[node.index()].awaited
    }

    #[inline(always)]
    pub(super) fn existing(&self, node: NodeId) -> Option<&Backlog> {
        if self.has_backlog { self.nodes[node.index()].backlog.as_deref() } else { None }
    }

    /// Returns the backlog of `node`. Creates it if there is none.
    pub(super) fn of(&mut self, node: NodeId) -> &mut Backlog {
        self.has_backlog = true;
        self.nodes[node.index()].backlog.get_or_insert_default()
    }

    /// Defers an event until its node is ready.
    pub(super) fn defer(&mut self, node: NodeId, pending: Pending) {
        self.deferred += 1;
        let waiting = &mut self.of(node).waiting;
        match pending {
            // Effects held back by a sync, and a message that is being processed, come before later events.
            Pending::Synced(_) | Pending::Processed(_) => waiting.push_front(pending),
            _ => waiting.push_back(pending),
        }
    }

    /// Returns the node with the most deferred events, and their number.
    pub(super) fn longest(&self) -> Option<(NodeId, usize)> {
        let length = |node: &Node| node.backlog.as_ref().map_or(0, |backlog| backlog.waiting.len());
        let (index, length) = self.nodes.iter().map(length).enumerate().max_by_key(|(_, length)| *length)?;
        Some((NodeId::new(index), length))
    }

    /// Returns the first deferred event of `node`.
    pub(super) fn first(&self, node: NodeId) -> Option<&Pending> {
        self.existing(node)?.waiting.front()
    }

    /// Removes the first deferred event of `node`.
    pub(super) fn pop(&mut self, node: NodeId) -> Option<Pending> {
        let first = self.of(node).waiting.pop_front();
        self.deferred -= usize::from(first.is_some());
        first
    }

    /// Removes all deferred events of `node`.
    pub(super) fn clear(&mut self, node: NodeId) -> VecDeque<Pending> {
        let waiting = std::mem::take(&mut self.of(node).waiting);
        self.deferred -= waiting.len();
        waiting
    }

    /// Makes the deferred events of `node` due now, if it has any.
    pub(super) fn release(&mut self, node: NodeId) {
        if self.first(node).is_some() && !std::mem::replace(&mut self.of(node).is_released, true) {
            self.released.push_back(node);
        }
    }

    /// Returns the first node whose deferred events are due now.
    #[inline(always)]
    pub(super) fn released(&self) -> Option<NodeId> {
        if self.released.is_empty() { None } else { self.released.front().copied() }
    }

    /// Removes the node that [`released`](Self::released) returns.
    pub(super) fn hold_back(&mut self) {
        if let Some(node) = self.released.pop_front() {
            self.of(node).is_released = false;
        }
    }

    /// Returns the number of deferred events of nodes that may have become ready.
    #[inline]
    pub(super) fn due(&self) -> usize {
        // Usually there are none, and summing an empty deque takes 30 instructions.
        if self.released.is_empty() {
            return 0;
        }
        let backlogs = self.released.iter().filter_map(|node| self.existing(*node));
        backlogs.map(|backlog| backlog.waiting.len()).sum()
    }

    pub(super) fn deferred(&self) -> usize {
        self.deferred
    }

    pub(super) fn all_deferred(&self) -> impl Iterator<Item = &Pending> {
        self.nodes.iter().filter_map(|node| node.backlog.as_ref()).flat_map(|backlog| &backlog.waiting)
    }

    /// Returns the messages that occupy nodes.
    #[cfg(feature = "explorer")]
    pub(super) fn in_process(&self) -> impl Iterator<Item = &Message> {
        self.nodes.iter().filter_map(|node| node.backlog.as_ref()?.in_process.as_ref())
    }

    /// Returns whether the node has a processing time.
    #[inline]
    pub(super) fn takes_time(&self, node: NodeId) -> bool {
        self.existing(node).is_some_and(|backlog| backlog.processing.is_some())
    }

    /// Returns whether a message occupies the node.
    #[inline]
    pub(super) fn is_busy(&self, node: NodeId) -> bool {
        self.existing(node).is_some_and(|backlog| backlog.in_process.is_some())
    }
}
