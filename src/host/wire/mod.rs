//! Follows the TCP connections of a node, to label its packets and to derive operations from its requests.
//!
//! A [`Stream`] puts the segments of one direction in order, a [`Decoder`] finds the messages in both directions, and a [`Dialogue`]
//! pairs requests with responses. The decoders keep only the beginning of each message.

mod attempt;
mod decoder;
mod dialogue;
mod http;
mod label;
mod lookups;
mod postgres;
mod resp;
mod stream;
#[cfg(test)]
mod tests;
mod text;
mod transaction;

pub(crate) use dialogue::Derived;
pub(crate) use label::{Label, Topic};
pub(crate) use text::describe;

use attempt::Attempt;
use decoder::Decoder;
use dialogue::{Dialogue, Side};
use lookups::Lookups;
use netsplit::internal::programs::{Contact, Reach};
use netsplit::process::sorted::{LargeMap, Set};
use netsplit_linux::{Closed, Packet, Payload, Segment};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use stream::Stream;

/// The number of a connection, and that of an operation in it.
pub(crate) type Id = (u64, u64);

/// The local and the remote address of a connection.
type Key = (SocketAddr, SocketAddr);

/// The connections of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Wire {
    connections: LargeMap<Key, Connection>,
    /// The connections with traffic since the node was last idle.
    active: Set<Key>,
    /// The number of connections so far.
    opened: u64,
    lookups: Lookups,
    derived: Vec<Derived>,
    /// The furthest that the node has got with any other.
    pub(crate) contact: Contact,
}

#[derive(Clone, Debug)]
struct Connection {
    outgoing: Stream,
    /// `None` until the peer's SYN arrives.
    incoming: Option<Stream>,
    decoder: Decoder,
    dialogue: Dialogue,
    /// `None` on the side of the server.
    attempt: Option<Attempt>,
    /// The labels of unacknowledged segments by their first byte, for retransmissions.
    labels: BTreeMap<u64, Label>,
    was_reset: bool,
    /// Whether the node has sent data, and whether it has received some, since it was last idle.
    has_sent: bool,
    has_received: bool,
}

impl Wire {
    /// Follows a packet that arrives.
    pub(crate) fn receive(&mut self, Packet { from, to, payload }: &Packet) {
        self.follow_datagram(payload, Reach::Answered, "");
        if let (Payload::Tcp(segment), Some(connection)) = (payload, self.connections.get_mut(&(*to, *from)))
        {
            connection.receive(segment);
            connection.drain_into(&mut self.derived, &mut self.contact);
            self.active.insert((*to, *from));
        }
    }

    /// Follows a packet that leaves. Returns its label, unless the packet speaks for itself. `name` returns the name of the receiver.
    pub(crate) fn send(&mut self, packet: &Packet, name: impl FnOnce() -> String) -> Option<Label> {
        self.follow_datagram(&packet.payload, Reach::Waiting, "it sends UDP datagrams, but gets none");
        let (key, Payload::Tcp(segment)) = ((packet.from, packet.to), &packet.payload) else {
            if matches!(packet.payload, Payload::Udp(_)) {
                self.send_datagram(name());
            }
            return None;
        };
        if segment.syn && self.connections.get(&key).is_none_or(|old| !old.outgoing.began_with(segment)) {
            self.close(Closed { local: key.0, remote: key.1, by_program: false });
            let connection = if segment.ack.is_some() {
                self.reach(Reach::Connected, "");
                Connection::new(self.new_dialogue(Side::Server), segment, key)
            } else {
                let server = name();
                let peer = format!("{server}:{}", key.1.port());
                let mut dialogue = self.dialogue_with(&server);
                dialogue.connect(server, format!("connect {peer}"));
                Connection { attempt: Some(Attempt::new(peer)), ..Connection::new(dialogue, segment, key) }
            };
            self.connections.insert(key, connection);
        }
        let connection = self.connections.get_mut(&key)?;
        let label = connection.send(segment);
        connection.drain_into(&mut self.derived, &mut self.contact);
        self.active.insert(key);
        label
    }

    fn new_dialogue(&mut self, side: Side) -> Dialogue {
        self.opened += 1;
        Dialogue::new(self.opened, side)
    }

    fn follow_datagram(&mut self, payload: &Payload, reach: Reach, why: &str) {
        if matches!(payload, Payload::Udp(_)) {
            self.reach(reach, why);
        }
    }

    fn reach(&mut self, reach: Reach, why: &str) {
        if reach > self.contact.reach {
            self.contact = Contact::new(reach, why);
        }
    }

    /// Notes that a fault resets all established connections. No packet tells this end.
    pub(crate) fn reset(&mut self) {
        for connection in self.connections.values_mut().filter(|connection| connection.incoming.is_some()) {
            connection.was_reset = true;
        }
    }

    /// Ends the operations of a connection that is closed.
    pub(crate) fn close(&mut self, Closed { local, remote, by_program }: Closed) {
        let Some(connection) = self.connections.get_mut(&(local, remote)) else { return };
        let reason = match (by_program, connection.was_reset, &connection.incoming) {
            (false, true, None) => "connection refused",
            (false, true, Some(_)) => "connection reset",
            (false, false, _) => "connection timed out",
            (true, _, None) => "no connection before the client gave up",
            (true, _, Some(_)) => "no response before the client gave up",
        };
        if by_program && connection.has_received {
            connection.decoder.close(Side::Client, &mut connection.dialogue);
        }
        // Undecoded bytes just before a close are a goodbye, like the alert that ends TLS, and no request.
        if by_program && connection.has_sent && matches!(connection.decoder, Decoder::Other | Decoder::Tls) {
            self.derived.retain(|derived| !connection.dialogue.is_invocation_of_waiting(derived));
        }
        if let Some(attempt) = connection.attempt.as_mut().filter(|_| by_program) {
            attempt.close(connection.has_sent && connection.decoder.is_undecoded());
        }
        connection.dialogue.end(reason, by_program && connection.incoming.is_some());
        connection.drain_into(&mut self.derived, &mut self.contact);
        if !by_program {
            self.connections.remove(&(local, remote));
        }
    }

    /// Notes that the node has done all that it does at once. A connection without a request by then was opened for later.
    pub(crate) fn rest(&mut self) {
        self.withdraw_lookups();
        for key in std::mem::take(&mut self.active) {
            let Some(connection) = self.connections.get_mut(&key) else { continue };
            if connection.incoming.is_some() && connection.decoder.is_between_requests() {
                connection.dialogue.settle();
            }
            if let (Some(attempt), Some(_)) = (&mut connection.attempt, &connection.incoming) {
                attempt.rest();
            }
            (connection.has_sent, connection.has_received) = (false, false);
            connection.drain_into(&mut self.derived, &mut self.contact);
        }
    }

    /// Returns what has happened to operations since the last call.
    pub(crate) fn take_derived(&mut self) -> Vec<Derived> {
        std::mem::take(&mut self.derived)
    }
}

impl Connection {
    /// Returns the connection that a SYN or a SYN-ACK of this node opens.
    fn new(dialogue: Dialogue, syn: &Segment, (local, remote): Key) -> Connection {
        let port = if dialogue.side == Side::Client { remote.port() } else { local.port() };
        Connection {
            outgoing: Stream::new(syn.end()),
            incoming: syn.ack.map(Stream::new),
            decoder: Decoder::Unknown(port, Vec::new()),
            dialogue,
            attempt: None,
            labels: BTreeMap::new(),
            was_reset: false,
            has_sent: false,
            has_received: false,
        }
    }

    /// Hands the new events of its operations to the node, and its contact if that is the furthest.
    fn drain_into(&mut self, derived: &mut Vec<Derived>, furthest: &mut Contact) {
        if let Some(attempt) = &mut self.attempt {
            self.dialogue.derived.iter().for_each(|event| attempt.follow(event));
            if attempt.contact.reach > furthest.reach {
                furthest.clone_from(&attempt.contact);
            }
        }
        derived.append(&mut self.dialogue.derived);
    }

    fn receive(&mut self, segment: &Segment) {
        if segment.rst {
            // The kernel decides whether it counts.
            self.was_reset = true;
            return;
        }
        if segment.syn && segment.ack == Some(self.outgoing.next()) {
            self.incoming.get_or_insert(Stream::new(segment.end()));
            self.attempt.iter_mut().for_each(|attempt| attempt.reach(Reach::Connected, ""));
        }
        let Some(incoming) = self.incoming.as_mut().filter(|_| !segment.syn) else { return };
        let acknowledged = segment.ack.filter(|ack| *ack <= self.outgoing.next()).unwrap_or(0);
        self.labels = self.labels.split_off(&acknowledged);
        let (bytes, ends) = incoming.take(segment);
        self.has_received |= !bytes.is_empty();
        if !bytes.is_empty() && !self.dialogue.is_waiting() {
            self.attempt.iter_mut().for_each(Attempt::receive_push);
        }
        self.decoder.read(self.dialogue.side.other(), &bytes, &mut self.dialogue);
        if ends && self.dialogue.side == Side::Client {
            self.decoder.close(Side::Server, &mut self.dialogue);
            self.dialogue.end("the server closed the connection", false);
        }
        self.dialogue.take_label();
    }

    fn send(&mut self, segment: &Segment) -> Option<Label> {
        if segment.syn || segment.rst {
            return None;
        }
        let start = self.outgoing.next();
        let (bytes, ends) = self.outgoing.take(segment);
        let end = segment.seq.saturating_add(segment.data.len() as u64);
        let mut again =
            self.labels.range(segment.seq..end).map(|(_, label)| label.clone()).reduce(Label::and);
        self.decoder.read(self.dialogue.side, &bytes, &mut self.dialogue);
        self.has_sent |= !bytes.is_empty();
        let new =
            self.dialogue.take_label().or_else(|| self.label_of_fin().filter(|_| ends && bytes.is_empty()));
        self.labels.extend(new.clone().map(|label| (start, label)));
        if segment.data.is_empty() && segment.fin && !ends {
            again = self.labels.get(&segment.seq).cloned();
        }
        let label = again.map(Label::retransmitted).into_iter().chain(new).reduce(Label::and);
        let more = || Label::minor(format!("More {}", text::size(segment.data.len() as u64)));
        label.or_else(|| (!segment.data.is_empty()).then(more))
    }

    /// Labels a FIN that is news: it neither follows the peer's nor ends an exchange.
    fn label_of_fin(&self) -> Option<Label> {
        let text = match (self.dialogue.side, self.dialogue.unanswered(), self.has_sent) {
            _ if self.incoming.as_ref().is_some_and(Stream::has_ended) => return None,
            (Side::Client, Some(request), false) if !self.has_received => {
                format!("Disconnect before the response to {request}")
            }
            (Side::Server, Some(request), false) => {
                let label = Label::new(format!("Disconnect without a response to {request}"));
                return Some(label.about(Topic::Unanswered(request.to_string())));
            }
            (Side::Server, None, false) => "Disconnect of an idle connection".to_string(),
            _ => return None,
        };
        Some(Label::new(text))
    }
}
