//! What the leader does with messages, and all nodes with commands.

use super::{Command, DEAD_LETTERS, READY, VirtualHost};
use crate::rabbitmq::parameters::{Overflow, Version};
use crate::rabbitmq::queue::Consumer;
use crate::rabbitmq::{DeliveryTag, Message};
use crate::raft::{Connections, Effect, Server, Service};
use netsplit::prelude::*;
use netsplit_models_common::transport::Framed;

impl Service for VirtualHost {
    type Command = Command;
    type Message = Message;

    /// A consumer must reach the leader itself, or deliveries would not reach it.
    const CONNECTIONS: Option<Connections<Self>> = Some(Connections {
        from_frame: Message::from,
        into_frame: Message::into_frame,
        from_rpc: |rpc| Message::Raft(Box::new(rpc)),
        into_rpc: |message| if let Message::Raft(rpc) = message { Ok(*rpc) } else { Err(message) },
        closed: Message::Disconnected,
        may_redirect: |message| matches!(message, Message::Publish { .. }),
        timeout: |host| host.options.net_ticktime,
    });

    /// Messages that would change nothing need no command.
    fn command(&self, message: Message, _: &Context<Server<Self>>) -> Option<Command> {
        let is_unacked = |tag: &DeliveryTag| self.unacked.contains_key(tag);
        let is_connected = |consumer| {
            self.consumers().any(|known| known.id == consumer)
                || self.unacked.values().any(|delivery| delivery.consumer == consumer)
        };
        match message {
            Message::Publish { id, routing_key } => Some(Command::Enqueue { id, routing_key }),
            Message::Consume { consumer, channel, queue } => {
                let is_known = self.has_consumer(&queue, consumer, channel);
                (!is_known).then_some(Command::Checkout { consumer, channel, queue })
            }
            Message::Ack(tag) => Some(tag).filter(is_unacked).map(Command::Settle),
            Message::Nack { delivery_tag: tag, requeue: true } => {
                Some(tag).filter(is_unacked).map(Command::Return)
            }
            Message::Reject { delivery_tag: tag, requeue: true } => {
                Some(tag).filter(is_unacked).map(Command::Modify)
            }
            Message::Nack { delivery_tag: tag, .. } | Message::Reject { delivery_tag: tag, .. } => {
                Some(tag).filter(is_unacked).map(Command::Discard)
            }
            Message::Closed(tag) => self.unacked.get(&tag).map(|delivery| Command::Down(delivery.consumer)),
            Message::Heartbeat(consumer) => is_connected(consumer).then_some(Command::Heartbeat(consumer)),
            Message::HeartbeatTimeout(consumer) | Message::Disconnected(consumer) => {
                is_connected(consumer).then_some(Command::Down(consumer))
            }
            Message::ConsumerTimeout(tag) => {
                let consumer = self.unacked.get(&tag)?.consumer;
                Some(match self.options.version {
                    Version::V4_2 => Command::Down(consumer),
                    Version::V4_3 => Command::ConsumerTimeout(tag),
                })
            }
            Message::Expired(position) => Some(Command::Expire(position)),
            _ => None,
        }
    }

    /// Clients talk to any node. One that does not lead passes their messages on to the leader.
    fn redirect(message: Message, leader: NodeId) -> Option<(NodeId, Message)> {
        Some((leader, message))
    }

    fn apply(&mut self, command: Command) -> Vec<Effect<Message>> {
        let mut effects = Vec::new();
        match command {
            Command::Enqueue { id, routing_key } => {
                let options = self.options.clone();
                let queues = options.route(&routing_key);
                let is_returned = queues.is_empty() && options.mandatory;
                let rejects = |queue: &&String| {
                    options.overflow == Overflow::RejectPublish && options.overflows(self.ready(queue) + 1)
                };
                let (full, free): (Vec<_>, Vec<_>) = queues.into_iter().partition(rejects);
                free.into_iter().for_each(|queue| self.enqueue(queue, id, &mut effects));
                let answer = match () {
                    () if is_returned => Message::Return(id),
                    () if !full.is_empty() => Message::Full(id),
                    () => Message::Confirm(id),
                };
                effects.push(Effect::Send(id.client, answer));
            }
            Command::Checkout { consumer, channel, queue } => {
                self.close(consumer, channel);
                effects.push(self.hears_of(consumer));
                let unacked = self.unacked.values().filter(|delivery| delivery.consumer == consumer).count();
                let consumer = Consumer { id: consumer, channel, unacked, has_timed_out: false };
                self.queues.entry(queue).or_default().consumers.push_back(consumer);
            }
            Command::Settle(tag) => drop(self.take(tag)),
            Command::Return(tag) => self.requeue(tag, false),
            Command::Modify(tag) => self.requeue(tag, true),
            Command::Discard(tag) => {
                if let Some(delivery) = self.take(tag) {
                    self.dead_letter(delivery.message);
                }
            }
            Command::Down(consumer) => self.close(consumer, u64::MAX),
            Command::Heartbeat(consumer) => effects.push(self.hears_of(consumer)),
            Command::ConsumerTimeout(tag) => self.time_out(tag),
            Command::Expire(position) => self.expire(position),
        }
        self.deliver(&mut effects);
        self.drop_head();
        effects
    }

    /// A new leader does not know what its predecessor has sent. It delivers everything again that is not acknowledged, with
    /// the same tags, and sets all timers.
    fn resume(&self) -> Vec<Effect<Message>> {
        let timeout = self.options.acknowledgement_timeout();
        let delivered = self.unacked.iter().flat_map(|(&tag, delivery)| delivery.effects(tag, timeout));
        // Dead letters do not expire.
        let expires = |queue: &String| self.options.queues.contains_key(queue);
        let waiting = self.queues.iter().filter(|(name, _)| expires(name));
        let waiting = waiting.flat_map(|(_, queue)| queue.ready().map(|message| message.position));
        let unacked = self.unacked.values().filter(|delivery| expires(&delivery.queue));
        let positions = waiting.chain(unacked.map(|delivery| delivery.message.position));
        let consumers = self.consumers().map(|consumer| self.hears_of(consumer.id));
        let expires = positions.filter_map(|position| self.expires_later(position));
        delivered.chain(consumers).chain(expires).collect()
    }

    fn restore(&mut self, snapshot: &Self) {
        *self = VirtualHost { options: self.options.clone(), ..snapshot.clone() };
    }

    fn gauges(&self) -> Vec<(&'static str, u64)> {
        let ready = self.options.queues.keys().map(|queue| self.ready(queue) as u64).sum();
        let dead_letters =
            self.options.dead_letters_to().map(|queue| (DEAD_LETTERS, self.ready(queue) as u64));
        [(READY, ready)].into_iter().chain(dead_letters).collect()
    }
}
