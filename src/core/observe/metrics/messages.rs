//! Messages of a run by their kind, and by the node that received them.

use super::Metrics;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::network::Address;
use crate::observe::record::write_kind;
use crate::protocol::process::AnyValue;
use std::collections::BTreeMap;

/// A number for each kind of message.
type ByKind = BTreeMap<String, u64>;

/// The number of messages between nodes of the system, which are all nodes but clients.
#[derive(Clone, Debug, Default)]
pub(super) struct Messages {
    sent: ByKind,
    delivered: u64,
    dropped: u64,
    duplicated: u64,
    /// What was delivered to each node of the system, also by clients.
    received: Map<NodeId, ByKind>,
    /// A buffer for the kind of a message.
    kind: String,
}

impl Messages {
    /// Adds a node of the system.
    pub(super) fn add(&mut self, node: NodeId) {
        self.received.insert(node, ByKind::new());
    }

    pub(super) fn sent(&mut self, address: Address, message: &dyn AnyValue) {
        if self.is_inside(address) {
            count(&mut self.sent, message, &mut self.kind);
        }
    }

    pub(super) fn delivered(&mut self, address: Address, message: &dyn AnyValue) {
        self.delivered += u64::from(self.is_inside(address));
        if let Some(kinds) = self.received.get_mut(&address.to) {
            count(kinds, message, &mut self.kind);
        }
    }

    pub(super) fn dropped(&mut self, address: Address) {
        self.dropped += u64::from(self.is_inside(address));
    }

    pub(super) fn duplicated(&mut self, address: Address) {
        self.duplicated += u64::from(self.is_inside(address));
    }

    /// Returns whether neither end is a client.
    fn is_inside(&self, address: Address) -> bool {
        self.received.contains_key(&address.from) && self.received.contains_key(&address.to)
    }
}

/// Counts a message. Its kind is written to `kind`, which saves an allocation.
fn count(counts: &mut ByKind, message: &dyn AnyValue, kind: &mut String) {
    kind.clear();
    write_kind(message, kind);
    match counts.get_mut(kind) {
        Some(count) => *count += 1,
        None => drop(counts.insert(kind.clone(), 1)),
    }
}

impl Metrics {
    /// Returns the number of messages sent between nodes of the system, by kind. Messages from and to clients
    /// are not counted.
    pub fn sent_by_kind(&self) -> &BTreeMap<String, u64> {
        &self.messages.sent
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
        self.messages.received.iter().map(|(node, kinds)| (self.names[node].as_str(), kinds))
    }
}
