//! What hosts send each other: the messages of the simulation.

use crate::message;
use crate::wire::describe;
use netsplit::internal::programs::Moment;
use netsplit::simulation::NodeId;
use netsplit_linux::{self as linux, Event, Payload};
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

/// A packet on its way from one host to another.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Packet {
    /// The address and the port of the sender.
    pub from: SocketAddrV4,
    /// The address and the port of the receiver.
    pub to: SocketAddrV4,
    /// What it carries.
    pub content: Content,
}

/// What a [`Packet`] carries.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Content {
    /// A part of a TCP connection.
    Segment(Segment),
    /// A UDP datagram.
    Datagram(Vec<u8>),
    /// A line from the standard output of a program, for the standard input of another one. The ports mean nothing.
    Line(String),
}

/// A TCP segment. If it is lost, the sender's kernel retransmits it.
///
/// With both `open` and `reset`, it stands for the ICMP reply to a UDP datagram for a closed port.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Segment {
    /// The SYN flag.
    pub open: bool,
    /// The FIN flag.
    pub finish: bool,
    /// The RST flag.
    pub reset: bool,
    /// The sequence number. SYN and FIN take one each.
    pub number: u64,
    /// The acknowledgment number, if the ACK flag is set.
    pub expected: Option<u64>,
    /// The receive window, in bytes.
    pub room: u32,
    /// The bytes.
    pub data: Vec<u8>,
}

/// The purpose of a segment. Traces print it as the kind of the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Unreachable,
    Reset,
    Connect,
    Accept,
    Data,
    Close,
    Received,
}

impl Segment {
    /// Returns whether it refuses a connection. Only the answer to a SYN has no sequence number.
    pub(crate) fn is_refusal(&self) -> bool {
        self.purpose() == Purpose::Reset && self.number == 0
    }

    pub(crate) fn purpose(&self) -> Purpose {
        match self {
            Segment { reset: true, open: true, .. } => Purpose::Unreachable,
            Segment { reset: true, .. } => Purpose::Reset,
            Segment { open: true, expected: None, .. } => Purpose::Connect,
            Segment { open: true, .. } => Purpose::Accept,
            Segment { data, .. } if !data.is_empty() => Purpose::Data,
            Segment { finish: true, .. } => Purpose::Close,
            _ => Purpose::Received,
        }
    }
}

impl Packet {
    /// Returns a line for the standard input of a program.
    pub(crate) fn line(line: String) -> Packet {
        let nowhere = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0);
        Packet { from: nowhere, to: nowhere, content: Content::Line(line) }
    }

    pub(crate) fn segment(&self) -> Option<&Segment> {
        match &self.content {
            Content::Segment(segment) => Some(segment),
            Content::Datagram(_) | Content::Line(_) => None,
        }
    }

    pub(crate) fn has_data(&self) -> bool {
        self.segment().is_none_or(|segment| segment.purpose() == Purpose::Data)
    }

    /// Returns the moment that its arrival is for a nemesis.
    pub(crate) fn arrival(&self, from: NodeId) -> Option<Moment> {
        match self.segment().map(Segment::purpose) {
            Some(Purpose::Accept) => Some(Moment::Connect(from)),
            _ => self.has_data().then_some(Moment::Data(from)),
        }
    }

    /// Returns `None` for IPv6, which never leaves a node.
    pub(crate) fn from_kernel(linux::Packet { from, to, payload }: linux::Packet) -> Option<Packet> {
        let (SocketAddr::V4(from), SocketAddr::V4(to)) = (from, to) else { return None };
        let content = match payload {
            Payload::Tcp(linux::Segment { syn, fin, rst, seq, ack, window, data }) => {
                Content::Segment(Segment {
                    open: syn,
                    finish: fin,
                    reset: rst,
                    number: seq,
                    expected: ack,
                    room: window,
                    data,
                })
            }
            Payload::Udp(data) => Content::Datagram(data),
            Payload::PortUnreachable => {
                Content::Segment(Segment { open: true, reset: true, ..Segment::default() })
            }
        };
        Some(Packet { from, to, content })
    }

    /// Returns the arrival of this packet, for a kernel.
    pub(crate) fn into_event(self) -> Event {
        let payload = match self.content {
            Content::Segment(Segment { open: true, reset: true, .. }) => Payload::PortUnreachable,
            Content::Segment(Segment { open, finish, reset, number, expected, room, data }) => {
                Payload::Tcp(linux::Segment {
                    syn: open,
                    fin: finish,
                    rst: reset,
                    seq: number,
                    ack: expected,
                    window: room,
                    data,
                })
            }
            Content::Datagram(data) => Payload::Udp(data),
            Content::Line(line) => return Event::Line(line),
        };
        Event::Packet(linux::Packet { from: self.from.into(), to: self.to.into(), payload })
    }
}

/// Prints the kind, the ports, and the first line or the size of the content: `Data 40001>6379 "PING"`. A line is printed as the message that
/// it contains: `broadcast message=7`. Handshakes and ACKs are [minor](netsplit::observe::record::is_minor).
///
/// In the records of a run, a segment with data prints as the requests or responses that begin in it.
impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (purpose, data) = match &self.content {
            Content::Segment(segment) => (Some(segment.purpose()), &segment.data),
            Content::Datagram(data) => (None, data),
            Content::Line(line) => return message::print(line, f),
        };
        match purpose {
            Some(Purpose::Connect | Purpose::Accept | Purpose::Close | Purpose::Received)
                if f.sign_minus() =>
            {
                return Ok(());
            }
            Some(purpose) => write!(f, "{purpose:?}")?,
            None => f.write_str("Datagram")?,
        }

        write!(f, " {}>{}", self.from.port(), self.to.port())?;
        match self.segment() {
            Some(segment) if segment.is_refusal() => f.write_str(" (connection refused)"),
            _ if data.is_empty() => Ok(()),
            _ => write!(f, " {}", describe(data)),
        }
    }
}
