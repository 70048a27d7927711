//! Messages of a run by their kind, and by the node that received them.

use super::kinds::Kinds;
use super::{Metrics, slot};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::network::Address;
use crate::nodes::process::AnyValue;
use std::collections::BTreeMap;
use std::sync::OnceLock;

/// A count for each number of a kind.
type Counts = Map<u32, u64>;
/// The same for each name of a kind.
type ByKind = BTreeMap<String, u64>;

/// The number of messages between nodes of the system, which are all nodes but clients.
#[derive(Clone, Debug, Default)]
pub(super) struct Messages {
    /// The end of the warm-up. Earlier messages count only for `undelivered`.
    pub start: Time,
    /// The number of messages that are under way or wait for a busy node, except those to nodes under a fault.
    pub undelivered: u32,
    /// Indexed by node.
    inboxes: Vec<Inbox>,
    kinds: Kinds,
    sent: Counts,
    delivered: u64,
    dropped: u64,
    duplicated: u64,
    /// The messages delivered to each node, including those from clients. Indexed by node; a client has `None`.
    received: Vec<Option<Counts>>,
    named: OnceLock<Named>,
}

#[derive(Clone, Debug, Default)]
struct Inbox {
    undelivered: u32,
    is_under_fault: bool,
}

/// The counts as readers get them. It is computed on demand.
#[derive(Clone, Debug)]
struct Named {
    sent: ByKind,
    received: Vec<(NodeId, ByKind)>,
}

impl Messages {
    /// Adds a node of the system.
    pub(super) fn add(&mut self, node: NodeId) {
        *slot(&mut self.received, node.index()) = Some(Counts::new());
        self.named.take();
    }

    #[inline(never)]
    pub(super) fn sent(&mut self, time: Time, address: Address, message: &dyn AnyValue) {
        self.count_undelivered(address.to, 1);
        if self.is_counted(time, address) {
            *self.sent.entry(self.kinds.number(message)).or_default() += 1;
            self.named.take();
        }
    }

    #[inline(never)]
    pub(super) fn delivered(&mut self, time: Time, address: Address, message: &dyn AnyValue) {
        self.count_undelivered(address.to, -1);
        self.delivered += u64::from(self.is_counted(time, address));
        if time >= self.start
            && let Some(Some(counts)) = self.received.get_mut(address.to.index())
        {
            *counts.entry(self.kinds.number(message)).or_default() += 1;
            self.named.take();
        }
    }

    pub(super) fn dropped(&mut self, time: Time, address: Address) {
        self.count_undelivered(address.to, -1);
        self.dropped += u64::from(self.is_counted(time, address));
    }

    pub(super) fn duplicated(&mut self, time: Time, address: Address) {
        self.count_undelivered(address.to, 1);
        self.duplicated += u64::from(self.is_counted(time, address));
    }

    #[inline]
    fn count_undelivered(&mut self, to: NodeId, change: i32) {
        let inbox = slot(&mut self.inboxes, to.index());
        inbox.undelivered = inbox.undelivered.saturating_add_signed(change);
        if !inbox.is_under_fault {
            self.undelivered = self.undelivered.saturating_add_signed(change);
        }
    }

    pub(super) fn set_under_fault(&mut self, node: NodeId, is_under_fault: bool) {
        let inbox = slot(&mut self.inboxes, node.index());
        self.undelivered = match (inbox.is_under_fault, is_under_fault) {
            (false, true) => self.undelivered.saturating_sub(inbox.undelivered),
            (true, false) => self.undelivered + inbox.undelivered,
            _ => self.undelivered,
        };
        inbox.is_under_fault = is_under_fault;
    }

    /// Returns whether the warm-up is over, and neither end is a client.
    fn is_counted(&self, time: Time, address: Address) -> bool {
        let is_of_system = |node: NodeId| matches!(self.received.get(node.index()), Some(Some(_)));
        time >= self.start && is_of_system(address.from) && is_of_system(address.to)
    }

    fn named(&self) -> &Named {
        let by_kind = |counts: &Counts| {
            counts.iter().map(|(kind, count)| (self.kinds.names[*kind as usize].clone(), *count)).collect()
        };
        let of_node =
            |(index, counts): (usize, &Option<Counts>)| Some((NodeId::new(index), by_kind(counts.as_ref()?)));
        self.named.get_or_init(|| Named {
            sent: by_kind(&self.sent),
            received: self.received.iter().enumerate().filter_map(of_node).collect(),
        })
    }
}

impl Metrics {
    /// Returns the number of messages sent between nodes of the system, by kind. Messages from and to clients
    /// are not counted.
    pub fn sent_by_kind(&self) -> &BTreeMap<String, u64> {
        &self.messages.named().sent
    }

    /// Returns the number of messages sent between nodes of the system.
    pub fn sent(&self) -> u64 {
        self.messages.sent.values().sum()
    }

    /// Returns the number of messages delivered between nodes of the system, including duplicates.
    pub fn delivered(&self) -> u64 {
        self.messages.delivered
    }

    /// Returns the number of messages dropped between nodes of the system, for any reason.
    pub fn dropped(&self) -> u64 {
        self.messages.dropped
    }

    /// Returns the number of messages between nodes of the system that the network has duplicated.
    pub fn duplicated(&self) -> u64 {
        self.messages.duplicated
    }

    /// Returns the name of each node of the system, with the number of messages delivered to it by kind. Messages from clients
    /// are counted, too, and so are duplicates.
    pub fn received(&self) -> impl Iterator<Item = (&str, &BTreeMap<String, u64>)> {
        self.messages.named().received.iter().map(|(node, kinds)| (self.names[node].as_str(), kinds))
    }
}
