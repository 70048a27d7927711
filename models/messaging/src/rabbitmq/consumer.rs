//! A consumer: processes the messages of a queue one after the other, and acknowledges each.

use super::{DeliveryTag, Message, Parameters, VirtualHost};
use crate::manual::WasProcessed;
use crate::raft;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::Mark;
use netsplit::process::sorted::{LargeMap, Set};
use netsplit_models_common::transport::{self, Framed, Sockets};
use std::sync::Arc;

/// The timers of a consumer.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum ConsumerTimer {
    /// Asks for messages again, in case that the broker has closed its channel.
    Consume,
    /// The first message in hand is processed.
    Processed,
    /// Sends a heartbeat.
    Heartbeat,
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(ConsumerTimer);

/// A delivery that is not processed.
#[derive(Clone, Debug, Hash)]
struct InHand {
    /// The leaders that have delivered the message. The delivery of an old one may arrive last, so all get the answer.
    nodes: Set<NodeId>,
    id: RequestId,
}

/// The name of the record with the number of its channel.
const CHANNEL: &str = "channel";

/// A consumer. Its log has the messages that it has processed, with their queue.
#[derive(Clone, Debug, Hash)]
pub struct Consumer {
    nodes: Vec<NodeId>,
    queue: String,
    options: Arc<Parameters>,
    sockets: Sockets<Message>,
    channel: u64,
    /// The first one is being processed.
    in_hand: LargeMap<DeliveryTag, InHand>,
    /// Its answers to the deliveries on this channel.
    answers: LargeMap<DeliveryTag, Message>,
}

impl Consumer {
    /// Creates a consumer of `queue`.
    pub fn new(nodes: Vec<NodeId>, queue: String, options: Arc<Parameters>) -> Self {
        let in_hand = LargeMap::new();
        let answers = LargeMap::new();
        let sockets = Sockets::with_timeout(options.heartbeat.saturating_mul(2));
        Consumer { nodes, queue, options, sockets, channel: 1, in_hand, answers }
    }

    /// Returns the queue that it consumes.
    pub fn queue(&self) -> &str {
        &self.queue
    }

    /// Returns the messages that it has and has not processed, with the tags of their deliveries.
    pub(super) fn in_hand(&self) -> impl DoubleEndedIterator<Item = (DeliveryTag, RequestId)> {
        self.in_hand.iter().map(|(tag, in_hand)| (*tag, in_hand.id))
    }

    fn broadcast(&mut self, message: &Message, ctx: &mut Context<Self>) {
        self.nodes.iter().for_each(|&node| self.sockets.request(node, message.clone(), ctx));
    }

    /// Asks all nodes, as it does not know which one leads.
    fn consume(&mut self, ctx: &mut Context<Self>) {
        let (consumer, channel, queue) = (ctx.id(), self.channel, self.queue.clone());
        self.broadcast(&Message::Consume { consumer, channel, queue }, ctx);
        ctx.set_timer(ConsumerTimer::Consume, self.options.consume_interval);
    }

    fn process_next(&self, ctx: &mut Context<Self>) {
        if !self.in_hand.is_empty() {
            let span = ctx.sample(&self.options.processing);
            ctx.start_work(ConsumerTimer::Processed, span);
        }
    }

    fn answer(&mut self, node: NodeId, tag: DeliveryTag, answer: Message, ctx: &mut Context<Self>) {
        self.answers.insert(tag, answer.clone());
        self.sockets.request(node, answer, ctx);
    }

    /// A new leader delivers again what was not acknowledged. The consumer recognises the tag.
    fn on_delivery(&mut self, node: NodeId, message: &Message, ctx: &mut Context<Self>) {
        let Message::Deliver { delivery_tag: tag, channel, id, .. } = *message else {
            return;
        };
        if let Some(answer) = self.answers.get(&tag) {
            self.sockets.request(node, answer.clone(), ctx);
        } else if let Some(in_hand) = self.in_hand.get_mut(&tag) {
            in_hand.nodes.insert(node);
        } else if channel == self.channel {
            self.in_hand.insert(tag, InHand { nodes: Set::from([node]), id });
            if self.options.auto_ack {
                self.answer(node, tag, Message::Ack(tag), ctx);
            }
            match self.in_hand.len() {
                1 => self.process_next(ctx),
                held if self.options.memory > 0 && held > self.options.memory => self.run_out_of_memory(ctx),
                _ => {}
            }
        }
    }

    /// A message counts as processed when that is durable. Only then is it acknowledged, unless that happens automatically.
    fn on_processed(&mut self, ctx: &mut Context<Self>) {
        let Some((tag, InHand { nodes, id })) = self.in_hand.pop_first() else { return };
        let Parameters { requeue, reject, nack_percent, auto_ack, .. } = *self.options;
        let answer = if !auto_ack && ctx.chance(nack_percent, 100) {
            match reject {
                true => Message::Reject { delivery_tag: tag, requeue },
                false => Message::Nack { delivery_tag: tag, requeue },
            }
        } else {
            ctx.append(&(&self.queue, id));
            ctx.sync();
            ctx.mark(id, Mark::Processed);
            ctx.report_fact(WasProcessed(id));
            Message::Ack(tag)
        };
        if !auto_ack {
            nodes.into_iter().for_each(|node| self.answer(node, tag, answer.clone(), ctx));
        }
        self.process_next(ctx);
    }

    /// The process ends, and starts again at once.
    fn run_out_of_memory(&mut self, ctx: &mut Context<Self>) {
        ctx.note("runs out of memory");
        ctx.cancel_timer(&ConsumerTimer::Processed);
        self.in_hand.clear();
        self.answers.clear();
        self.sockets.abort(ctx);
        self.on_restart(ctx);
    }
}

impl Process for Consumer {
    type Message = raft::Message<VirtualHost>;
    type Timer = ConsumerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.consume(ctx);
        ctx.set_timer(ConsumerTimer::Heartbeat, self.options.heartbeat / 2);
    }

    fn on_message(&mut self, node: NodeId, message: Self::Message, ctx: &mut Context<Self>) {
        for message in self.sockets.responses(node, message, ctx) {
            self.on_delivery(node, &message, ctx);
        }
    }

    fn on_timer(&mut self, timer: ConsumerTimer, ctx: &mut Context<Self>) {
        match timer {
            ConsumerTimer::Consume => self.consume(ctx),
            ConsumerTimer::Processed => self.on_processed(ctx),
            ConsumerTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
            ConsumerTimer::Heartbeat => {
                self.broadcast(&Message::Heartbeat(ctx.id()), ctx);
                ctx.set_timer(ConsumerTimer::Heartbeat, self.options.heartbeat / 2);
            }
        }
    }

    /// Its operating system closes the connection. If the broker does not hear of it, it does when it sends the next message.
    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.sockets.abort(ctx);
    }

    /// A leader that has restarted since the consumer was killed has no connection with it, and sends plain deliveries.
    fn refuse(message: &Self::Message) -> Option<Self::Message> {
        match message {
            raft::Message::Client(Message::Deliver { delivery_tag, .. }) => {
                Some(raft::Message::Client(Message::Closed(*delivery_tag)))
            }
            _ => message.refuse(),
        }
    }

    /// Opens a new channel.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let last: Option<u64> = ctx.read(CHANNEL).expect("the channel was written as a number");
        self.channel = last.unwrap_or(1) + 1;
        ctx.write(CHANNEL, &self.channel);
        // This syncs the channel, too.
        self.sockets.restart(ctx);
        self.on_start(ctx);
    }
}
