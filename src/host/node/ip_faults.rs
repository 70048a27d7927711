//! Carries out the faults of names, addresses and connections, and reports their effects.

use super::Host;
use crate::notes::Note;
use crate::packet::{Packet, Purpose};
use crate::wire::Label;
use netsplit::fault::{DnsFault, Fault};
use netsplit::internal::programs::ip_faults;
use netsplit::observe::impact::Hit;
use netsplit::prelude::*;
use netsplit::simulation::time::nanoseconds_of;
use netsplit_linux::{DnsEntry, Turn};
use std::net::Ipv4Addr;

/// The fact that a fault has dropped a packet before it has left its host, so that no record shows it.
#[derive(Clone, Debug, Hash)]
pub(super) struct Unsent {
    pub(super) to: NodeId,
    pub(super) packet: Packet,
    pub(super) label: Option<Label>,
}

impl Host {
    /// Leaves the other nodes out of `/etc/hosts` from the start, as Docker does. Otherwise they leave it at the first fault of DNS or
    /// new address, which a resolver that caches the file notices late: that of Go after five seconds.
    #[must_use]
    pub fn dns_only(self) -> Host {
        Host { is_dns_only: true, ..self }
    }

    /// Returns the entries for the name server, or none while `/etc/hosts` suffices, which takes fewer syscalls.
    pub(super) fn dns_entries(&mut self, ctx: &Context<Self>) -> Vec<DnsEntry> {
        let faults = ip_faults(ctx);
        self.is_dns_only |= faults.iter().any(|it| matches!(it, Fault::Dns { .. } | Fault::Readdress(_)));
        if !self.is_dns_only {
            return Vec::new();
        }

        let mut entries =
            Vec::from_iter(ctx.nodes().map(|node| DnsEntry::new(self.book.first_address(node))));
        for (node, address) in self.book.new_addresses(faults) {
            entries[node.index()].address = address;
        }
        for fault in faults {
            let Fault::Dns { node, fault } = *fault else { continue };
            let entry = &mut entries[node.index()];
            entry.is_missing |= fault == DnsFault::Missing;
            entry.is_unanswered |= fault == DnsFault::Unanswered;
            if let DnsFault::Slow(by) = fault {
                entry.delay = entry.delay.saturating_add(nanoseconds_of(by));
            }
        }
        entries
    }

    /// Returns the node that has or had an address.
    pub(super) fn owner(&self, address: Ipv4Addr, ctx: &Context<Self>) -> Option<NodeId> {
        match self.book.new_addresses(ip_faults(ctx)).iter().find(|(_, new)| *new == address) {
            Some((node, _)) => Some(*node),
            None => ctx.nodes().nth(self.book.owner(address)?),
        }
    }

    /// Returns whether a packet that this node sends or receives gets past the faults.
    pub(super) fn lets_pass(
        &mut self,
        [from, to]: [NodeId; 2],
        packet: &Packet,
        label: Option<&Label>,
        ctx: &mut Context<Self>,
    ) -> bool {
        let address = *packet.to.ip();
        let mut is_stale = false;
        if let Some(current) = self.new_address(to, ctx) {
            ctx.report_fact(Hit(Fault::Readdress(to)));
            // A broadcast has no owner.
            is_stale = address != current && self.owner(address, ctx).is_some();
        }

        let (fault, reason) = match self.firewall.filter(packet, [from, to], ip_faults(ctx)) {
            _ if is_stale => (Fault::Readdress(to), format!("at the old address {address}")),
            Some(silence) => (silence, "on a silent connection".to_string()),
            None => return true,
        };
        ctx.report_fact(Hit(fault.clone()));
        if from == ctx.id() {
            ctx.report_fact(Unsent { to, packet: packet.clone(), label: label.cloned() });
        }
        if packet.segment().is_none_or(|segment| segment.purpose() != Purpose::Received) {
            let content = label.map_or_else(|| format!("{packet:?}"), |label| format!("{label:?}"));
            let text = format!("loses a packet {reason}, {} > {}: {content}", ctx.name(from), ctx.name(to));
            Note::Suffers(fault, text).record(ctx);
        }
        false
    }

    /// Reports the faults that the lookups of a turn have met, and follows their operations.
    pub(super) fn report_lookups(&mut self, turn: &mut Turn, ctx: &mut Context<Self>) {
        for node in turn.lookups.iter().copied().map(NodeId::new) {
            if self.new_address(node, ctx).is_some() {
                ctx.report_fact(Hit(Fault::Readdress(node)));
            }

            let faults = ip_faults(ctx).iter().filter_map(|it| match *it {
                Fault::Dns { node: faulty, fault } if faulty == node => Some(fault),
                _ => None,
            });
            for fault in Vec::from_iter(faults) {
                ctx.report_fact(Hit(Fault::Dns { node, fault }));
                let text = format!("looks up {}: {fault}", ctx.name(node));
                Note::Suffers(Fault::Dns { node, fault }, text).record(ctx);
            }
        }

        for (lookup, event) in turn.faulty_lookups.drain(..) {
            let servers = lookup.hosts.iter().map(|host| ctx.name(NodeId::new(*host))).collect();
            self.wire.look_up(lookup, event, servers);
        }
    }

    /// Returns the address of a node, if a fault has changed it.
    fn new_address(&self, node: NodeId, ctx: &Context<Self>) -> Option<Ipv4Addr> {
        Some(self.book.new_addresses(ip_faults(ctx)).iter().rfind(|(moved, _)| *moved == node)?.1)
    }
}
