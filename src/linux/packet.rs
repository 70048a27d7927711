//! Packets between kernels.

use std::net::SocketAddr;

/// An IP packet. Only IPv4 packets leave a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Packet {
    /// The sender.
    pub from: SocketAddr,
    /// The receiver.
    pub to: SocketAddr,
    /// The content.
    pub payload: Payload,
}

/// The content of a [`Packet`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Payload {
    /// A TCP segment.
    Tcp(Segment),
    /// A UDP datagram.
    Udp(Vec<u8>),
    /// The ICMP reply to a datagram for which there is no socket.
    PortUnreachable,
}

/// A TCP segment (RFC 9293). Sequence numbers have 64 bits, so they never wrap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Segment {
    /// The SYN flag.
    pub syn: bool,
    /// The FIN flag.
    pub fin: bool,
    /// The RST flag.
    pub rst: bool,
    /// The sequence number.
    pub seq: u64,
    /// The acknowledgment number, if the ACK flag is set.
    pub ack: Option<u64>,
    /// The receive window, in bytes.
    pub window: u32,
    /// The payload.
    pub data: Vec<u8>,
}

impl Segment {
    /// Returns the sequence number after this segment. SYN and FIN take one each.
    pub fn end(&self) -> u64 {
        self.seq.saturating_add(u64::from(self.syn) + self.data.len() as u64 + u64::from(self.fin))
    }
}

impl Packet {
    /// Returns the reply of a kernel that has no socket for this packet.
    pub fn refusal(&self) -> Option<Packet> {
        let payload = match &self.payload {
            Payload::Tcp(Segment { rst: true, .. }) | Payload::PortUnreachable => return None,
            Payload::Tcp(segment) => {
                let (seq, ack) = (segment.ack.unwrap_or(0), Some(segment.end()));
                Payload::Tcp(Segment { rst: true, seq, ack, ..Segment::default() })
            }
            Payload::Udp(_) if self.is_for_many() => return None,
            Payload::Udp(_) => Payload::PortUnreachable,
        };
        Some(Packet { from: self.to, to: self.from, payload })
    }

    /// Returns whether this is a broadcast or a multicast. The subnet of each node has a prefix of 16 bits.
    pub fn is_for_many(&self) -> bool {
        let SocketAddr::V4(to) = self.to else { return false };
        to.ip().is_multicast() || matches!(to.ip().octets(), [.., 255, 255]) && !to.ip().is_loopback()
    }
}
