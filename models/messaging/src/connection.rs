//! A network connection, as protocols over TCP need it: packets arrive in order, each once, or not at all.

#![allow(deprecated, reason = "it implements the deprecated types")]

use netsplit::process::sorted::Map;
use std::fmt;

/// A packet with its connection, and its number there.
#[derive(Clone, Copy, Hash, PartialEq, Eq)]
#[deprecated(note = "use `transport::Transport`")]
pub struct Frame<P> {
    pub(crate) connection: u64,
    pub(crate) number: u64,
    pub(crate) packet: P,
}

/// The packet comes first, so that frames are counted by their packets.
impl<P: fmt::Debug> fmt::Debug for Frame<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} {}#{}", self.packet, self.connection, self.number)
    }
}

/// One end of a connection. It sends nothing again: when a packet is lost, all later ones wait, and the connection is
/// broken until somebody notices.
#[derive(Clone, Debug, Hash)]
#[deprecated(note = "use `transport::Transport`")]
pub struct Connection<P> {
    id: u64,
    sent: u64,
    received: u64,
    /// The packets that arrived before an earlier one.
    early: Map<u64, P>,
}

impl<P> Default for Connection<P> {
    fn default() -> Self {
        Connection { id: 0, sent: 0, received: 0, early: Map::new() }
    }
}

impl<P> Connection<P> {
    /// Creates one end of the connection `id`. Later connections of a client have greater ids.
    pub fn new(id: u64) -> Self {
        Connection { id, ..Connection::default() }
    }

    /// Returns the id of the connection.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Returns the frame that carries `packet`.
    pub fn send(&mut self, packet: P) -> Frame<P> {
        self.sent += 1;
        Frame { connection: self.id, number: self.sent, packet }
    }

    /// Takes a frame, and returns all packets whose turn it is now.
    pub fn receive(&mut self, frame: Frame<P>) -> Vec<P> {
        if frame.connection == self.id && frame.number > self.received {
            self.early.insert(frame.number, frame.packet);
        }
        let mut packets = Vec::new();
        while let Some(packet) = self.early.remove(&(self.received + 1)) {
            self.received += 1;
            packets.push(packet);
        }
        packets
    }
}
