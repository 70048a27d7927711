//! JetStream: the server stores messages, and sends each again until its subscriber has acknowledged it.
//!
//! ```text
//! publisher          server          subscriber
//!    | Publish 1       |                 |
//!    |---------------->| (stores it)     |
//!    |        PubAck 1 | Publish 1       |
//!    |<----------------|---------------->|
//!    |                 |           Ack 1 |
//!    |                 |<----------------|
//! ```
//!
//! A publisher sends a message again after a break, unless it was acknowledged. The server recognises it by its number
//! (`Nats-Msg-Id`). Each subscriber has a durable consumer.
//!
//! **Stored is not synced.** By default, the server syncs every two minutes, and acknowledges at once. A killed server loses
//! nothing then, and a power failure loses what it has acknowledged. `sync_interval: always` syncs first (Kingsbury, "Jepsen: NATS
//! 2.12.1", 2025).
//!
//! The defaults are those of NATS 2.12. Left out: replicas, limits of streams, and `Nak`.

use super::Message;
use netsplit::process::sorted::{Map, Set};
use netsplit::simulation::NodeId;

/// The most messages that a subscriber has not acknowledged.
const MAX_ACK_PENDING: usize = 1_000;

/// The messages of a server, and who has acknowledged them.
#[derive(Clone, Debug, Default, Hash)]
pub struct Stream {
    messages: Vec<Message>,
    /// The last message of each publisher.
    last: Map<NodeId, u64>,
    consumers: Map<NodeId, Consumer>,
}

/// What the server knows of a subscriber.
#[derive(Clone, Debug, Default, Hash)]
struct Consumer {
    /// How many messages of the stream it was sent.
    sent: usize,
    /// The places of those that it has not acknowledged.
    pending: Set<usize>,
    /// How many messages it had been sent when the wait for acknowledgements began.
    awaited: usize,
}

impl Stream {
    /// Returns the number of the last message of a publisher that is stored.
    pub fn last(&self, publisher: NodeId) -> u64 {
        self.last.get(&publisher).copied().unwrap_or(0)
    }

    /// Adds a message. Returns whether it is new.
    pub(super) fn store(&mut self, message: Message) -> bool {
        let is_new = message.number > self.last(message.publisher);
        if is_new {
            self.last.insert(message.publisher, message.number);
            self.messages.push(message);
        }
        is_new
    }

    /// Returns the messages to send to a subscriber now.
    pub(super) fn next(&mut self, subscriber: NodeId) -> Vec<Message> {
        let Consumer { sent, pending, .. } = self.consumers.entry(subscriber).or_default();
        let room = MAX_ACK_PENDING.saturating_sub(pending.len());
        let end = self.messages.len().min(*sent + room);
        pending.extend(*sent..end);
        let next = self.messages[*sent..end].to_vec();
        *sent = end;
        next
    }

    /// Returns whether a subscriber has not acknowledged all of its messages.
    pub(super) fn has_pending(&self, subscriber: NodeId) -> bool {
        self.consumers.get(&subscriber).is_some_and(|consumer| !consumer.pending.is_empty())
    }

    /// Begins to wait for the acknowledgements of a subscriber. Returns the messages of the last wait that still have none.
    pub(super) fn await_acks(&mut self, subscriber: NodeId) -> Vec<Message> {
        let Consumer { sent, pending, awaited } = self.consumers.entry(subscriber).or_default();
        let overdue = pending.range(..std::mem::replace(awaited, *sent));
        overdue.map(|&place| self.messages[place]).collect()
    }

    pub(super) fn on_ack(&mut self, subscriber: NodeId, message: Message) {
        let Some(Consumer { pending, .. }) = self.consumers.get_mut(&subscriber) else { return };
        let place = pending.iter().copied().find(|&place| self.messages[place] == message);
        place.map(|place| pending.remove(&place));
    }

    /// Returns how many messages each subscriber has acknowledged, all before them included. The server stores only this.
    pub(super) fn acknowledged(&self) -> Map<NodeId, usize> {
        let floor = |consumer: &Consumer| consumer.pending.first().copied().unwrap_or(consumer.sent);
        self.consumers.iter().map(|(&id, consumer)| (id, floor(consumer))).collect()
    }

    /// Goes on after a restart. After a power failure, there may be fewer messages than were acknowledged.
    pub(super) fn resume(&mut self, acknowledged: Map<NodeId, usize>) {
        for (id, sent) in acknowledged {
            let sent = sent.min(self.messages.len());
            self.consumers.insert(id, Consumer { sent, pending: Set::new(), awaited: sent });
        }
    }
}
