//! The queues of a virtual host, as a state machine that Raft replicates. The commands are named after those of
//! `rabbit_fifo`.

mod delivery;
mod service;

use super::parameters::{Mistake, Overflow, Version};
use super::queue::{Consumer, Queue, Queued};
use super::{DeliveryTag, Message, Parameters};
use crate::raft::Effect;
use delivery::Delivery;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet, Map};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A command of the replicated log.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Command {
    /// Routes a message to the queues.
    Enqueue { id: RequestId, routing_key: String },
    /// Adds a consumer to a queue, on a new channel.
    Checkout { consumer: NodeId, channel: u64, queue: String },
    /// Forgets a delivered message: it is processed.
    Settle(DeliveryTag),
    /// Puts a delivered message back into its queue.
    Return(DeliveryTag),
    /// The same, and counts the delivery as failed.
    Modify(DeliveryTag),
    /// Makes a delivered message a dead letter.
    Discard(DeliveryTag),
    /// Removes a consumer whose connection is lost, and returns all its messages.
    Down(NodeId),
    /// The connection of this consumer works.
    Heartbeat(NodeId),
    /// Returns a message that was not acknowledged in time, and cancels its consumer.
    ConsumerTimeout(DeliveryTag),
    /// The time to live of the message with this position is over.
    Expire(u64),
}

/// The gauge with the number of messages that wait for a consumer, as the first node knows it.
pub const READY: &str = "ready";

/// The gauge with the number of dead letters, as the first node knows it.
const DEAD_LETTERS: &str = "dead letters";

/// An exchange and its queues.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct VirtualHost {
    /// Not in snapshots on disk.
    #[serde(skip)]
    options: Arc<Parameters>,
    queues: Map<String, Queue>,
    unacked: LargeMap<DeliveryTag, Delivery>,
    last_position: u64,
    last_tag: DeliveryTag,
}

impl VirtualHost {
    /// Declares and binds the queues.
    pub fn new(options: Arc<Parameters>) -> Self {
        let names = options.queues.keys().chain(options.dead_letters_to());
        let queues = names.map(|name| (name.clone(), Queue::default())).collect();
        VirtualHost { options, queues, unacked: LargeMap::new(), last_position: 0, last_tag: 0 }
    }

    /// Returns the parameters of the model.
    pub fn options(&self) -> &Parameters {
        &self.options
    }

    /// Returns the number of messages in a queue that no consumer has.
    pub fn ready(&self, queue: &str) -> usize {
        self.queues.get(queue).map_or(0, Queue::len)
    }

    /// Returns the position of the newest message.
    pub fn last_position(&self) -> u64 {
        self.last_position
    }

    /// Returns the position of the oldest message that is not processed. Dead letters do not count.
    pub fn oldest(&self) -> Option<u64> {
        let queues = self.options.queues.keys().filter_map(|name| self.queues.get(name));
        let unacked = self.unacked.values().map(|delivery| delivery.message.position);
        queues.filter_map(Queue::oldest).chain(unacked).min()
    }

    /// Returns a function that tells whether a message waits in a queue, is unacknowledged there, or is a dead letter.
    pub fn has(&self) -> impl Fn(&str, RequestId) -> bool {
        let ready = self
            .queues
            .iter()
            .flat_map(|(name, queue)| queue.ready().map(|message| (message.id, name.as_str())));
        let delivered = self.unacked.values().map(|delivery| (delivery.message.id, delivery.queue.as_str()));
        let messages: LargeSet<(RequestId, &str)> = ready.chain(delivered).collect();
        let dead_letters = self.options.dead_letters_to();
        move |queue, id| {
            messages.contains(&(id, queue)) || dead_letters.is_some_and(|name| messages.contains(&(id, name)))
        }
    }

    fn consumers(&self) -> impl Iterator<Item = &Consumer> {
        self.queues.values().flat_map(|queue| &queue.consumers)
    }

    /// Returns whether the consumer is known to the queue, on this channel or a later one.
    fn has_consumer(&self, queue: &str, consumer: NodeId, channel: u64) -> bool {
        let mut consumers = self.queues.get(queue).into_iter().flat_map(|queue| &queue.consumers);
        consumers.any(|known| known.id == consumer && known.channel >= channel)
    }

    fn enqueue(&mut self, queue: &str, id: RequestId, effects: &mut Vec<Effect<Message>>) {
        self.last_position += 1;
        let position = self.last_position;
        let message = Queued { id, position, redelivered: false, delivery_count: 0, is_expired: false };
        self.queues.entry(queue.to_string()).or_default().push(message);
        effects.extend(self.expires_later(self.last_position));
    }

    /// Delivers messages to the consumers in turn.
    fn deliver(&mut self, effects: &mut Vec<Effect<Message>>) {
        let options = self.options.clone();
        for (name, queue) in &mut self.queues {
            while let Some((Consumer { id, channel, .. }, message)) = queue.next(&options) {
                self.last_tag += 1;
                let delivery = Delivery { queue: name.clone(), consumer: id, channel, message };
                effects.extend(delivery.effects(self.last_tag, options.acknowledgement_timeout()));
                self.unacked.insert(self.last_tag, delivery);
            }
        }
    }

    /// "The default behaviour ... is to drop or dead-letter messages from the front of the queue (i.e. the oldest messages in the queue)."
    fn drop_head(&mut self) {
        let options = self.options.clone();
        if options.overflow == Overflow::RejectPublish {
            return;
        }
        for name in options.queues.keys() {
            while self.queues.get(name).is_some_and(|queue| options.overflows(queue.len()))
                && let Some(message) = self.queues.get_mut(name).and_then(Queue::pop)
            {
                self.dead_letter(message);
            }
        }
    }

    /// Takes a message back from its consumer, if that still has it.
    fn take(&mut self, tag: DeliveryTag) -> Option<Delivery> {
        let delivery = self.unacked.remove(&tag)?;
        let consumers = self.queues.get_mut(&delivery.queue).map(|queue| &mut queue.consumers);
        for consumer in consumers.into_iter().flatten().filter(|consumer| consumer.id == delivery.consumer) {
            consumer.unacked -= 1;
        }
        Some(delivery)
    }

    /// In a quorum queue, a message that "has been redelivered more times than the limit" becomes a dead letter. Since RabbitMQ 4.3,
    /// only failed deliveries count.
    fn requeue(&mut self, tag: DeliveryTag, has_failed: bool) {
        let Some(Delivery { queue, mut message, .. }) = self.take(tag) else { return };
        message.redelivered = true;
        message.delivery_count += u64::from(has_failed || self.options.version == Version::V4_2);
        let is_poison = self.options.is_quorum() && message.delivery_count > self.options.delivery_limit;
        match message.is_expired || is_poison {
            true => self.dead_letter(message),
            false => self.queues.entry(queue).or_default().put_back(message, self.options.is_quorum()),
        }
    }

    /// Closes the channels of a consumer before this one. "If the consumer's TCP connection or channel is closed before successful
    /// delivery, the message sent by the server will be lost" with automatic acknowledgement.
    fn close(&mut self, consumer: NodeId, channel: u64) {
        let is_closed =
            |(_, delivery): &(_, &Delivery)| delivery.consumer == consumer && delivery.channel < channel;
        let tags: Vec<DeliveryTag> = self.unacked.iter().filter(is_closed).map(|(&tag, _)| tag).collect();
        for tag in tags {
            match self.options.auto_ack {
                true => drop(self.take(tag)),
                false => self.requeue(tag, true),
            }
        }
        self.cancel(consumer);
    }

    /// The consumer gets no more messages, until it asks for them again. It keeps those that it has.
    fn cancel(&mut self, consumer: NodeId) {
        self.queues.values_mut().for_each(|queue| queue.consumers.retain(|known| known.id != consumer));
    }

    /// Returns a message that was not acknowledged in time.
    fn time_out(&mut self, tag: DeliveryTag) {
        let Some(consumer) = self.unacked.get(&tag).map(|delivery| delivery.consumer) else { return };
        self.requeue(tag, false);
        if self.options.mistake == Mistake::KeepsTimedOut {
            let consumers = self.queues.values_mut().flat_map(|queue| &mut queue.consumers);
            consumers.filter(|known| known.id == consumer).for_each(|known| known.has_timed_out = true);
        } else {
            self.cancel(consumer);
        }
    }

    /// A message expires when it is in its queue, or as soon as it returns there.
    fn expire(&mut self, position: u64) {
        let queued = self.queues.values_mut().find_map(|queue| queue.remove(position));
        if let Some(message) = queued {
            self.dead_letter(message);
        }
        let mut delivered = self.unacked.values_mut();
        if let Some(delivery) = delivered.find(|delivery| delivery.message.position == position) {
            delivery.message.is_expired = true;
        }
    }

    /// Without a dead-letter queue, the message is dropped.
    fn dead_letter(&mut self, message: Queued) {
        if let Some(queue) = self.options.dead_letters_to().and_then(|name| self.queues.get_mut(name)) {
            self.last_position += 1;
            queue.push(Queued { position: self.last_position, ..message });
        }
    }

    /// Restarts the timer that closes the connection of a silent consumer.
    ///
    /// RabbitMQ checks a connection once per `heartbeat`, and closes it after two consecutive checks without new data
    /// (`rabbit_heartbeat.erl`): on average 2.5 intervals after a failure. Consumers send two heartbeats per interval, so on average
    /// the last one precedes the failure by 0.25 intervals. The timer runs for the sum, 2.75 intervals.
    fn hears_of(&self, consumer: NodeId) -> Effect<Message> {
        Effect::Later(self.options.heartbeat.saturating_mul(11) / 4, Message::HeartbeatTimeout(consumer))
    }

    fn expires_later(&self, position: u64) -> Option<Effect<Message>> {
        let message_ttl = self.options.message_ttl;
        (message_ttl < super::parameters::MAX_TTL)
            .then_some(Effect::Later(message_ttl, Message::Expired(position)))
    }
}
