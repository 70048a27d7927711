//! A queue: the messages that wait, in the order in which they are delivered, and its consumers.

use super::Parameters;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeMap;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A message in a queue.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Queued {
    pub(super) id: RequestId,
    /// Its place in the order of arrival.
    pub(super) position: u64,
    /// Whether a consumer had it before.
    pub(super) redelivered: bool,
    /// How many deliveries have failed.
    pub(super) delivery_count: u64,
    /// It expired while a consumer had it.
    pub(super) is_expired: bool,
}

/// Where a message waits. Those that have returned to a quorum queue are delivered first.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Place {
    /// The number of the return.
    Returned(u64),
    /// The position of the message.
    Enqueued(u64),
}

/// A consumer of a queue.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Consumer {
    pub(super) id: NodeId,
    pub(super) channel: u64,
    pub(super) unacked: usize,
    /// It gets nothing any more, for the zoo.
    pub(super) has_timed_out: bool,
}

#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Queue {
    ready: LargeMap<Place, Queued>,
    /// How many messages have returned.
    returns: u64,
    /// The next one first.
    pub(super) consumers: VecDeque<Consumer>,
}

impl Queue {
    pub(super) fn push(&mut self, message: Queued) {
        self.ready.insert(Place::Enqueued(message.position), message);
    }

    /// Quorum queues: returned messages "are requeued in the exact order they were returned". Classic queues: a message "will be
    /// placed to its original position in its queue, if possible".
    pub(super) fn put_back(&mut self, message: Queued, is_quorum: bool) {
        self.returns += 1;
        let place = if is_quorum { Place::Returned(self.returns) } else { Place::Enqueued(message.position) };
        self.ready.insert(place, message);
    }

    pub(super) fn pop(&mut self) -> Option<Queued> {
        self.ready.pop_first().map(|(_, message)| message)
    }

    /// Removes the message with this position.
    pub(super) fn remove(&mut self, position: u64) -> Option<Queued> {
        let mut returned = self.ready.range(..Place::Enqueued(0));
        let returned = returned.find(|(_, message)| message.position == position);
        let place = returned.map_or(Place::Enqueued(position), |(place, _)| *place);
        self.ready.remove(&place)
    }

    pub(super) fn len(&self) -> usize {
        self.ready.len()
    }

    pub(super) fn ready(&self) -> impl Iterator<Item = &Queued> {
        self.ready.values()
    }

    /// Removes the next message, and returns it with the consumer that gets it: the next one that may have more. A single active
    /// consumer is the first that has subscribed, and the others wait until it is gone.
    pub(super) fn next(&mut self, options: &Parameters) -> Option<(Consumer, Queued)> {
        let most = if options.single_active_consumer { 1 } else { self.consumers.len() };
        let mut active =
            self.consumers.iter().enumerate().filter(|(_, consumer)| !consumer.has_timed_out).take(most);
        let (turn, _) = active.find(|(_, consumer)| consumer.unacked < options.most_unacked())?;
        let message = self.pop()?;
        let mut consumer = self.consumers.remove(turn)?;
        consumer.unacked += 1;
        let last = self.consumers.len();
        self.consumers.insert(if options.single_active_consumer { turn } else { last }, consumer.clone());
        Some((consumer, message))
    }

    /// Returns the position of the oldest message.
    pub(super) fn oldest(&self) -> Option<u64> {
        let returned = self.ready.range(..Place::Enqueued(0));
        let oldest = returned.chain(self.ready.range(Place::Enqueued(0)..).take(1));
        oldest.map(|(_, message)| message.position).min()
    }
}
