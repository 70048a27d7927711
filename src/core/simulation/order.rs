//! Links that deliver their messages in the order of sending.

use super::Engine;
use crate::base::node::{NodeId, Nodes};
use crate::base::time::{Time, nanoseconds_of};
use crate::network::links::Links;
use crate::network::{Address, Fate};
use std::collections::BTreeMap;

/// Not a part of the network, whose settings a shrunk case replaces.
#[derive(Clone, Default)]
pub(super) struct Order {
    is_everywhere: bool,
    links: Vec<Links>,
    /// The time at which the latest message of each link arrives.
    last_arrivals: BTreeMap<(NodeId, NodeId), Time>,
}

impl Order {
    fn contains(&self, from: NodeId, to: NodeId) -> bool {
        self.is_everywhere || self.links.iter().any(|links| links.contains(from, to))
    }

    /// Delays a message and its copy until the earlier messages of their link have arrived.
    pub(super) fn apply(&mut self, Address { from, to, .. }: Address, now: Time, fate: Fate) -> Fate {
        let (true, Fate::Arrives { after, copy_after }) = (self.contains(from, to), fate) else {
            return fate;
        };

        let last = self.last_arrivals.entry((from, to)).or_insert(now);
        let min = nanoseconds_of(last.since(now));
        let (after, copy_after) = (after.max(min), copy_after.map(|after| after.max(min)));
        *last = now.after(after.max(copy_after.unwrap_or(0)));
        Fate::Arrives { after, copy_after }
    }
}

impl Engine {
    /// Makes all links deliver their messages in the order of sending: a message waits for slower ones before it. Messages can
    /// still be lost or duplicated.
    pub fn keep_order(&mut self) {
        self.transmission.order.is_everywhere = true;
        self.transmission.has_unusual_links = true;
    }

    /// Like [`keep_order`](Self::keep_order), for the links from each node in `from` to each node in `to`.
    pub fn keep_order_of(&mut self, from: impl Nodes, to: impl Nodes) {
        self.transmission
            .order
            .links
            .push(Links { from: from.ids(), to: to.ids(), one_way: true }.normalized());
        self.transmission.has_unusual_links = true;
    }

    #[cfg(feature = "explorer")]
    pub(crate) fn keeps_order(&self, from: NodeId, to: NodeId) -> bool {
        self.transmission.order.contains(from, to)
    }

    pub(crate) fn has_ordered_links(&self) -> bool {
        self.transmission.order.is_everywhere || !self.transmission.order.links.is_empty()
    }
}
