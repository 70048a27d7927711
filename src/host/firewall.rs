//! A stateful firewall in front of a node, which [forgets](Fault::Silence) connections.
//!
//! Both ends of a connection have one, so it stays silent while one of them is down.

use crate::packet::{Packet, Purpose};
use netsplit::fault::Fault;
use netsplit::process::sorted::Map;
use netsplit::simulation::NodeId;
use std::net::SocketAddrV4;

#[derive(Clone, Default)]
pub(crate) struct Firewall {
    /// The number of silences of its nodes before each connection's last SYN, unless it is zero.
    opened_after: Map<[SocketAddrV4; 2], usize>,
}

impl Firewall {
    /// Returns the fault that drops a packet between two nodes, if any. `faults` has all silences so far.
    pub(crate) fn filter(&mut self, packet: &Packet, nodes: [NodeId; 2], faults: &[Fault]) -> Option<Fault> {
        let mut silences =
            faults.iter().filter(|it| matches!(it, Fault::Silence(node) if nodes.contains(node)));
        let count = silences.clone().count();
        let connection = [packet.from.min(packet.to), packet.from.max(packet.to)];

        match packet.segment().filter(|_| count > 0)?.purpose() {
            Purpose::Unreachable => None,
            Purpose::Connect => {
                self.opened_after.insert(connection, count);
                None
            }
            _ => silences.nth(self.opened_after.get(&connection).copied().unwrap_or(0)).cloned(),
        }
    }
}
