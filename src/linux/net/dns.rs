//! The name server of a node (RFC 1035). It has A and PTR records for all nodes, and answers over UDP.

use super::Network;
use crate::{DnsEntry, Lookup, LookupEvent, Packet, Payload, Random};
use netsplit::process::sorted::{Map, Set};
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

/// The address that Docker's name server has, too.
pub(crate) const SERVER: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(127, 0, 0, 11), 53);

const HEADER: usize = 12;
const A: u16 = 1;
const PTR: u16 = 12;
const NXDOMAIN: u8 = 3;
const OPT: u8 = 41;
/// The max size of a response, unless the query has a larger one (RFC 6891).
const MAX_SIZE: usize = 512;
/// The size of an A record.
const RECORD: usize = 16;

#[derive(Clone, Debug, Default)]
pub(crate) struct NameServer {
    /// See [`Input::dns`](crate::Input::dns).
    entries: Vec<DnsEntry>,
    /// Slow responses, by the time at which they are due.
    pending: Map<u64, Vec<Response>>,
    /// For [`Turn::lookups`](crate::Turn::lookups).
    pub(crate) lookups: BTreeSet<usize>,
    /// The lookups that have met a fault, and have no answer yet.
    waiting: Set<Lookup>,
    /// For [`Turn::faulty_lookups`](crate::Turn::faulty_lookups).
    pub(crate) events: Vec<(Lookup, LookupEvent)>,
    /// What the run must report as not simulated.
    pub(crate) unsupported: Vec<String>,
}

#[derive(Clone, Debug)]
struct Response {
    packet: Packet,
    ends: Option<(Lookup, LookupEvent)>,
}

impl NameServer {
    pub(super) fn deadline(&self) -> Option<u64> {
        self.pending.keys().next().copied()
    }

    pub(super) fn take_due(&mut self, now: u64) -> Option<Vec<Packet>> {
        let time = self.pending.keys().next().copied().filter(|time| *time <= now)?;
        let due = self.pending.remove(&time)?;
        Some(due.into_iter().map(|response| self.send(response)).collect())
    }

    fn send(&mut self, Response { packet, ends }: Response) -> Packet {
        self.events.extend(ends.filter(|(lookup, _)| self.waiting.remove(lookup)));
        packet
    }

    /// Ends the lookups of a socket that is closed.
    pub(super) fn abandon(&mut self, port: u16) {
        let of_socket = self.waiting.iter().filter(|lookup| lookup.port == port);
        self.events.extend(of_socket.map(|lookup| (lookup.clone(), LookupEvent::IsAbandoned)));
        self.waiting.retain(|lookup| lookup.port != port);
    }
}

impl Network {
    /// Takes the addresses of all hosts, and the faults of their lookups.
    pub(crate) fn set_dns(&mut self, entries: Vec<DnsEntry>) {
        if entries[self.hosts.own].address != self.hosts.address() {
            // The connections that a killed process has left end with their address.
            *self = Network { now: self.now, ..Network::new(self.hosts.clone(), self.random.clone()) };
        }
        for ((address, _), entry) in self.hosts.all.iter_mut().zip(&entries) {
            *address = entry.address;
        }
        self.dns.entries = entries;
    }

    pub(super) fn receive_query(&mut self, client: SocketAddr, data: &[u8]) {
        let Some(query) = Query::parse(data) else { return };

        let (mut records, mut delay, mut is_unanswered) = (Vec::new(), 0, false);
        let mut hosts = Vec::new();
        let localhost = (Ipv4Addr::LOCALHOST, vec!["localhost".to_string()]);
        for (index, (address, names)) in self.hosts.all.iter().chain([&localhost]).enumerate() {
            let Some(record) = query.record(*address, names) else { continue };
            if let Some(entry) = self.dns.entries.get(index) {
                self.dns.lookups.insert(index);
                hosts.push(index);
                delay = delay.max(entry.delay);
                is_unanswered |= entry.is_unanswered;
                if entry.is_missing {
                    continue;
                }
            }
            records.push(record);
        }

        let lookup = (query.kind == A && !hosts.is_empty()).then(|| Lookup { port: client.port(), hosts });
        let is_faulty = is_unanswered || delay > 0 || records.is_empty();
        if let Some(lookup) = lookup.as_ref().filter(|_| is_faulty)
            && self.dns.waiting.insert(lookup.clone())
        {
            self.dns.events.push((lookup.clone(), LookupEvent::Begins));
        }
        if is_unanswered {
            return;
        }

        // With the flag TC, a resolver would ask again over TCP, and the lookup would fail.
        if query.kind == A && records.len() > query.room {
            let name = query.name.escape_debug();
            let what =
                format!("DNS over TCP, so the name {name} resolves to only {} of its nodes", query.room);
            self.dns.unsupported.push(what);
        }

        let end = if records.is_empty() { LookupEvent::Fails } else { LookupEvent::Resolves };
        let payload = Payload::Udp(query.response(records, &mut self.random));
        let packet = Packet { from: SERVER.into(), to: client, payload };
        let response = Response { packet, ends: lookup.map(|lookup| (lookup, end)) };
        match delay {
            0 => self.loopback.push_back(self.dns.send(response)),
            _ => self.dns.pending.entry(self.now.saturating_add(delay)).or_default().push(response),
        }
    }
}

/// A type, and its data.
type Record = (u16, Vec<u8>);

struct Query<'q> {
    header: &'q [u8],
    question: &'q [u8],
    name: String,
    kind: u16,
    /// The number of records that fit into its response.
    room: usize,
}

impl Query<'_> {
    fn parse(data: &[u8]) -> Option<Query<'_>> {
        // Answering a response could go on for ever.
        let header = data.get(..HEADER).filter(|header| header[2] & 0x80 == 0)?;
        let (mut labels, mut at) = (Vec::new(), HEADER);
        while let length @ 1.. = usize::from(*data.get(at)?) {
            labels.push(String::from_utf8_lossy(data.get(at + 1..at + 1 + length)?));
            at += 1 + length;
        }

        let question = data.get(HEADER..at + 5)?;
        let kind = u16::from_be_bytes([data[at + 1], data[at + 2]]);
        let size = match data[at + 5..] {
            [0, 0, OPT, high, low, ..] => usize::from(u16::from_be_bytes([high, low])).max(MAX_SIZE),
            _ => MAX_SIZE,
        };
        let room = (size.saturating_sub(at + 5) / RECORD).clamp(1, u8::MAX.into());
        Some(Query { header, question, name: labels.join("."), kind, room })
    }

    /// Returns the record that a host has under the queried name, of any type.
    fn record(&self, address: Ipv4Addr, names: &[String]) -> Option<Record> {
        let [a, b, c, d] = address.octets();
        if self.name.eq_ignore_ascii_case(&format!("{d}.{c}.{b}.{a}.in-addr.arpa")) {
            let labels = names[0].split('.').chain([""]);
            let data = labels.flat_map(|label| [&[label.len() as u8], label.as_bytes()].concat());
            return Some((PTR, data.collect()));
        }
        names.iter().any(|known| known.eq_ignore_ascii_case(&self.name)).then(|| (A, vec![a, b, c, d]))
    }

    fn response(&self, mut records: Vec<Record>, random: &mut Random) -> Vec<u8> {
        let Query { header: query, question, kind, .. } = *self;
        let code = if records.is_empty() { NXDOMAIN } else { 0 };
        records.retain(|(found, _)| *found == kind);
        if records.len() > 1 {
            // Clients take the first address, so this spreads them over the replicas.
            let first = random.below(records.len());
            records.rotate_left(first);
            records.truncate(self.room);
        }

        // An authoritative response with one question, in which recursion is available.
        let header =
            [query[0], query[1], 0x84 | query[2] & 1, 0x80 | code, 0, 1, 0, records.len() as u8, 0, 0, 0, 0];
        let mut response = [&header, question].concat();
        for (kind, data) in records {
            // A pointer to the name in the question, the type, the class IN, a TTL of 600 s, and the length.
            let fields = [0xc000 | HEADER as u16, kind, 1, 0, 600, data.len() as u16];
            response.extend(fields.iter().flat_map(|field| field.to_be_bytes()).chain(data));
        }
        response
    }
}
