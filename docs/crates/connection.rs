//! Connections over a network that loses messages, like those of TCP: messages arrive once and in order, or the connection breaks
//! and both sides open a new one.

use std::fmt::{self, Debug};

/// A message with its place in a connection, or a ping, which shows whether something was lost before it.
#[derive(Clone, Hash)]
pub struct Packet<M> {
    connection: u64,
    number: u64,
    message: Option<M>,
}

impl<M: Debug> Debug for Packet<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => message.fmt(f),
            None => f.write_str("ping"),
        }
    }
}

/// One end of a connection.
#[derive(Debug, Default)]
pub struct Connection {
    /// How many connections broke before this one.
    broken: u64,
    sent: u64,
    received: u64,
}

impl Connection {
    /// Returns a packet to send, with a message or without one.
    pub fn pack<M>(&mut self, message: Option<M>) -> Packet<M> {
        let number = self.sent;
        self.sent += u64::from(message.is_some());
        Packet { connection: self.broken, number, message }
    }

    /// Returns whether this is now another connection, and the message in the packet, unless it belongs to one that broke.
    pub fn unpack<M>(&mut self, packet: Packet<M>) -> (bool, Option<M>) {
        if packet.connection < self.broken {
            return (false, None);
        }
        let is_new = packet.connection > self.broken;
        if is_new {
            *self = Connection { broken: packet.connection, ..Connection::default() };
        }
        if packet.number > self.received {
            *self = Connection { broken: packet.connection + 1, ..Connection::default() };
            return (true, None);
        }
        let message = packet.message.filter(|_| packet.number == self.received);
        self.received += u64::from(message.is_some());
        (is_new, message)
    }
}
