//! The name server of a node (RFC 1035). It has A and PTR records for all nodes, and answers over UDP.

use crate::Random;
use crate::internal::Hosts;
use std::net::{Ipv4Addr, SocketAddrV4};

/// The address that Docker's name server has, too.
pub(crate) const SERVER: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(127, 0, 0, 11), 53);

const HEADER: usize = 12;
const A: u16 = 1;
const PTR: u16 = 12;
const NXDOMAIN: u8 = 3;
/// A response has at most 512 bytes.
const MAX_RECORDS: usize = 24;

/// Returns the response to a query, or `None` if it is none.
pub(super) fn answer(query: &[u8], hosts: &Hosts, random: &mut Random) -> Option<Vec<u8>> {
    // Answering a response could go on for ever.
    query.get(2).filter(|flags| *flags & 0x80 == 0)?;
    let (mut labels, mut at) = (Vec::new(), HEADER);
    while let length @ 1.. = usize::from(*query.get(at)?) {
        labels.push(String::from_utf8_lossy(query.get(at + 1..at + 1 + length)?));
        at += 1 + length;
    }
    let (name, question) = (labels.join("."), query.get(HEADER..at + 5)?);
    let kind = u16::from_be_bytes([query[at + 1], query[at + 2]]);

    let localhost = (Ipv4Addr::LOCALHOST, vec!["localhost".to_string()]);
    let records = hosts.all.iter().chain([&localhost]).filter_map(|(address, names)| {
        let [a, b, c, d] = address.octets();
        if name.eq_ignore_ascii_case(&format!("{d}.{c}.{b}.{a}.in-addr.arpa")) {
            let labels = names[0].split('.').chain([""]);
            return Some((
                PTR,
                labels.flat_map(|label| [&[label.len() as u8], label.as_bytes()].concat()).collect(),
            ));
        }
        names.iter().any(|known| known.eq_ignore_ascii_case(&name)).then(|| (A, vec![a, b, c, d]))
    });
    let mut records: Vec<(u16, Vec<u8>)> = records.collect();
    let code = if records.is_empty() { NXDOMAIN } else { 0 };
    records.retain(|(found, _)| *found == kind);
    if records.len() > 1 {
        // Clients take the first address, so this spreads them over the replicas.
        let first = random.below(records.len());
        records.rotate_left(first);
        records.truncate(MAX_RECORDS);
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
    Some(response)
}
