//! Captures for Wireshark, in the format of
//! [draft-ietf-opsawg-pcapng](https://datatracker.ietf.org/doc/draft-ietf-opsawg-pcapng/).
//!
//! A message is a UDP packet to the port of syslog, so that Wireshark shows its text in the list of packets. Lost messages
//! have a comment.

use crate::base::node::NodeId;
use crate::observe::trace::{Message, Trace};

/// The port of syslog (RFC 5426).
const PORT: u16 = 514;
/// The link type of packets that begin with an IPv4 header.
const IPV4: u16 = 228;

pub(super) fn write(trace: &Trace) -> Vec<u8> {
    let mut out = Vec::new();
    let mut header = 0x1a2b_3c4d_u32.to_le_bytes().to_vec();
    header.extend([1, 0, 0, 0]);
    // The length of the section is not given.
    header.extend([0xff; 8]);
    block(&mut out, 0x0a0d_0d0a, &header);

    let mut interface = IPV4.to_le_bytes().to_vec();
    interface.extend([0; 6]);
    // Times are in nanoseconds.
    option(&mut interface, 9, &[9]);
    option(&mut interface, 0, &[]);
    block(&mut out, 1, &interface);

    let mut names = Vec::new();
    for (node, watched) in trace.nodes.iter().enumerate() {
        let mut name = address(NodeId::new(node)).to_vec();
        name.extend(watched.name.bytes().chain([0]));
        option(&mut names, 1, &name);
    }
    option(&mut names, 0, &[]);
    block(&mut out, 4, &names);

    for &row in &trace.events {
        let Some(fate) = trace.fate(row) else { continue };
        let packet = packet(&fate);
        let time = trace.rows[row].time.as_nanoseconds();
        let length = (packet.len() as u32).to_le_bytes();
        let mut body = vec![0; 4];
        body.extend(((time >> 32) as u32).to_le_bytes());
        body.extend((time as u32).to_le_bytes());
        body.extend([length, length].concat());
        body.extend(&packet);
        pad(&mut body);
        let lost = fate.lost.map(|reason| format!(", lost: {}", reason.word())).unwrap_or_default();
        let sent = trace.rows[fate.sent].time;
        option(&mut body, 1, format!("{}, sent at {sent}{lost}", fate.address).as_bytes());
        option(&mut body, 0, &[]);
        block(&mut out, 6, &body);
    }
    out
}

/// Appends a block, which has its length at both ends.
fn block(out: &mut Vec<u8>, kind: u32, body: &[u8]) {
    let length = (body.len() as u32 + 12).to_le_bytes();
    out.extend(kind.to_le_bytes());
    out.extend(length);
    out.extend(body);
    out.extend(length);
}

/// Appends an option or a record.
fn option(out: &mut Vec<u8>, code: u16, value: &[u8]) {
    out.extend(code.to_le_bytes());
    out.extend((value.len() as u16).to_le_bytes());
    out.extend(value);
    pad(out);
}

fn pad(out: &mut Vec<u8>) {
    out.resize(out.len().next_multiple_of(4), 0);
}

/// Returns the address of a node: `10.0.0.1` for `n0`.
fn address(node: NodeId) -> [u8; 4] {
    let [_, high, middle, low] = (node.index() as u32 + 1).to_be_bytes();
    [10, high, middle, low]
}

/// Returns a message as an IPv4 packet with a UDP header.
fn packet(fate: &Message<'_>) -> Vec<u8> {
    // The priority of a syslog message: user-level, informational.
    let text = format!("<14>{}", fate.text);
    let length = text.len() as u16 + 8;
    let mut packet = vec![0x45, 0];
    packet.extend((length + 20).to_be_bytes());
    packet.extend([0, 0, 0, 0, 64, 17, 0, 0]);
    packet.extend(address(fate.address.from));
    packet.extend(address(fate.address.to));
    let sum: u32 = packet.chunks(2).map(|pair| u32::from(pair[0]) << 8 | u32::from(pair[1])).sum();
    let checksum = !((sum & 0xffff) + (sum >> 16)) as u16;
    packet[10..12].copy_from_slice(&checksum.to_be_bytes());
    packet.extend([PORT.to_be_bytes(), PORT.to_be_bytes(), length.to_be_bytes(), [0, 0]].concat());
    packet.extend(text.bytes());
    packet
}
