//! The state of a session (section 4.1), and the delivery protocols (section 4.3). Client and server are equal in this.

use super::{Message, Packet};
use netsplit::process::sorted::{LargeMap, Set};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// What one side must know of its deliveries when a connection breaks.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
pub struct Session {
    /// The identifier of the last message.
    last: u64,
    /// For each message that is not completely acknowledged, the packet to send again.
    unacknowledged: LargeMap<u64, Packet>,
    /// The messages that wait, because too many are not acknowledged.
    queue: VecDeque<Message>,
    /// For an injected bug: the messages of QoS 2 that the other side has received, and whether that was said again.
    released: LargeMap<u64, (Packet, bool)>,
    /// The identifiers of the QoS 2 messages that the other side may send again.
    pub(super) received: Set<u64>,
}

impl Session {
    /// Sends a message. Returns its identifier and its packet.
    pub fn publish(&mut self, message: Message, qos: u8) -> (u64, Packet) {
        self.last += 1;
        let id = (qos > 0).then_some(self.last);
        if let Some(id) = id {
            self.unacknowledged.insert(id, Packet::Publish { id: Some(id), qos, dup: true, message });
        }
        (self.last, Packet::Publish { id, qos, dup: false, message })
    }

    /// Sends a message, unless `most` are not acknowledged. Then it waits. Returns its identifier, and its packet if it is sent.
    pub(super) fn offer(&mut self, message: Message, qos: u8, most: usize) -> (u64, Option<Packet>) {
        if qos == 0 || self.unacknowledged.len() < most {
            let (id, packet) = self.publish(message, qos);
            return (id, Some(packet));
        }
        self.queue.push_back(message);
        (self.last + self.queue.len() as u64, None)
    }

    /// Sends the next message that waits, if there is room for it.
    pub(super) fn send_waiting(&mut self, qos: u8, most: usize) -> Option<Packet> {
        let message = (self.unacknowledged.len() < most).then(|| self.queue.pop_front())??;
        Some(self.publish(message, qos).1)
    }

    /// Returns the number of messages that wait.
    pub(super) fn waiting(&self) -> usize {
        self.queue.len()
    }

    /// Handles a packet of a delivery. Returns the answer to it, and the message that has arrived.
    pub fn on_packet(&mut self, packet: Packet) -> (Option<Packet>, Option<Message>) {
        match packet {
            Packet::Publish { id: None, message, .. } => (None, Some(message)),
            Packet::Publish { id: Some(id), qos: 1, message, .. } => {
                (Some(Packet::PubAck(id)), Some(message))
            }
            Packet::Publish { id: Some(id), message, .. } => {
                (Some(Packet::PubRec(id)), self.received.insert(id).then_some(message))
            }
            Packet::PubRec(id) => {
                if let Some(packet @ Packet::Publish { .. }) =
                    self.unacknowledged.insert(id, Packet::PubRel(id))
                {
                    self.released.insert(id, (packet, false));
                }
                (Some(Packet::PubRel(id)), None)
            }
            Packet::PubRel(id) => {
                self.received.remove(&id);
                (Some(Packet::PubComp(id)), None)
            }
            Packet::PubAck(id) | Packet::PubComp(id) => {
                self.unacknowledged.remove(&id);
                self.released.remove(&id);
                (None, None)
            }
            _ => (None, None),
        }
    }

    /// Returns the number of messages that are not completely acknowledged, or wait.
    pub(super) fn backlog(&self) -> usize {
        self.unacknowledged.len() + self.queue.len()
    }

    /// For an injected bug: returns the messages that are not acknowledged, and forgets them.
    pub(super) fn withdraw(&mut self) -> Vec<Message> {
        let message = |packet: &Packet| match packet {
            Packet::Publish { message, .. } => Some(*message),
            _ => None,
        };
        let messages = self.unacknowledged.values().filter_map(message).collect();
        self.unacknowledged.retain(|_, packet| message(packet).is_none());
        messages
    }

    /// Forgets everything but the last identifier, so that later messages are not taken for earlier ones.
    pub(super) fn expire(&mut self) {
        *self = Session { last: self.last, ..Session::default() };
    }

    /// The injected bug of mosquitto: if a second connection breaks before PUBCOMP, PUBLISH is sent again, and not PUBREL.
    pub(super) fn forget_releases(&mut self) {
        for (id, (packet, was_said_again)) in &mut self.released {
            if std::mem::replace(was_said_again, true) {
                self.unacknowledged.insert(*id, *packet);
            }
        }
    }

    /// Returns the packets to send again on a new connection, in their order (section 4.4).
    pub fn resume(&self) -> Vec<Packet> {
        self.unacknowledged.values().copied().collect()
    }
}
