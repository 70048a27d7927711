//! A consumer: serves one message after the other, and acknowledges each after processing it.
//!
//! Processing a message appends its effect to the log. Runs that are too long for that turn it off with `audit`.

use crate::queue::{Guarantee, Known, Message, MessageId, Tag, Window};
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::Mark;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// The options of a consumer.
#[derive(Clone, Debug, Hash)]
pub struct ConsumerOptions {
    /// The service time of a message.
    pub service: Distribution,
    /// The interval between its subscriptions.
    pub heartbeat_interval: Duration,
    /// With exactly once, it recognises messages after a restart that it has processed before.
    pub guarantee: Guarantee,
    /// Writes effects to the log. With exactly once, they are always written.
    pub audit: bool,
    /// Acknowledges a message when it arrives, before processing it (AMQP calls that automatic acknowledgement).
    pub acknowledges_first: bool,
}

/// The timers of a consumer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ConsumerTimer {
    /// Ends the service of a message.
    Served,
    /// Subscribes again.
    Heartbeat,
}

/// An entry in a consumer's log: the effect of a message, with the tag of its delivery.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(in crate::queue) struct Effect {
    tag: Tag,
    pub(in crate::queue) id: MessageId,
}

/// The progress of a delivery.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
enum Stage {
    /// Served now, or waiting for it.
    InHand,
    Processed,
}

/// The name of the record with the session.
const SESSION: &str = "session";

/// A consumer.
#[derive(Clone, Debug, Hash)]
pub struct Consumer {
    broker: NodeId,
    options: ConsumerOptions,
    session: u64,
    deliveries: Window<Tag, Stage>,
    /// The messages that it has not processed; the first is being served.
    pub(in crate::queue) in_hand: VecDeque<(Tag, MessageId)>,
    /// The number of recognised repetitions.
    recognised: u64,
}

impl Consumer {
    /// Creates a consumer of `broker`.
    pub fn new(broker: NodeId, options: ConsumerOptions) -> Self {
        Consumer {
            broker,
            options,
            session: 0,
            deliveries: Window::default(),
            in_hand: VecDeque::new(),
            recognised: 0,
        }
    }

    pub(in crate::queue) fn guarantee(&self) -> Guarantee {
        self.options.guarantee
    }

    /// Returns the messages that it has not processed. The first is being served.
    pub fn in_hand(&self) -> impl Iterator<Item = MessageId> {
        self.in_hand.iter().map(|&(_, id)| id)
    }

    /// Returns how many deliveries it has recognised as repetitions of processed ones.
    pub fn recognised(&self) -> u64 {
        self.recognised
    }

    /// Enabled in the session that the delivery is for. A repetition of a processed delivery is acknowledged again, as
    /// the first acknowledgement may be lost.
    fn on_deliver(&mut self, tag: Tag, id: MessageId, ctx: &mut Context<Self>) {
        match self.deliveries.get(tag) {
            Known::New => {
                self.deliveries.set(tag, Stage::InHand);
                self.in_hand.push_back((tag, id));
                if self.options.acknowledges_first {
                    ctx.send(self.broker, Message::Acknowledge(tag));
                }
                if self.in_hand.len() == 1 {
                    self.serve(ctx);
                }
            }
            Known::Seen(Stage::InHand) => {}
            Known::Seen(Stage::Processed) | Known::Settled => {
                self.recognised += 1;
                ctx.send(self.broker, Message::Acknowledge(tag));
            }
        }
    }

    /// Enabled when there is a message in hand and none is being served.
    fn serve(&mut self, ctx: &mut Context<Self>) {
        if !self.in_hand.is_empty() {
            let span = ctx.sample(&self.options.service);
            ctx.start_work(ConsumerTimer::Served, span);
        }
    }

    /// Enabled when a service is over. The effect is stable before the acknowledgement is sent. Effect and tag are
    /// one log entry, so that a crash keeps both or neither.
    fn process(&mut self, ctx: &mut Context<Self>) {
        let (tag, id) = self.in_hand.pop_front().expect("the served message is in hand");
        self.deliveries.set(tag, Stage::Processed);
        if self.options.audit || self.options.guarantee == Guarantee::ExactlyOnce {
            ctx.append(&Effect { tag, id });
            ctx.sync();
        }
        ctx.mark(id, Mark::Processed);
        ctx.send(self.broker, Message::Acknowledge(tag));
        self.serve(ctx);
    }

    fn subscribe(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.broker, Message::Subscribe(self.session));
        ctx.set_timer(ConsumerTimer::Heartbeat, self.options.heartbeat_interval);
    }
}

impl Process for Consumer {
    type Message = Message;
    type Timer = ConsumerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.subscribe(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Deliver { id, tag, first_open, session } if session == self.session => {
                self.deliveries.settle_below(first_open);
                self.on_deliver(tag, id, ctx);
            }
            Message::Restarted(_) => self.subscribe(ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: ConsumerTimer, ctx: &mut Context<Self>) {
        match timer {
            ConsumerTimer::Served => self.process(ctx),
            ConsumerTimer::Heartbeat => self.subscribe(ctx),
        }
    }

    /// Begins a new session, which is stable before it is sent. Deliveries for earlier sessions are refused.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let last: Option<u64> = ctx.read(SESSION).expect("the session was written as a number");
        self.session = last.unwrap_or(0) + 1;
        if self.options.guarantee == Guarantee::ExactlyOnce {
            // A torn effect was never acknowledged.
            for Effect { tag, .. } in ctx.log().flatten() {
                self.deliveries.set(tag, Stage::Processed);
            }
        }
        ctx.write(SESSION, &self.session);
        ctx.sync();
        self.subscribe(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(crate::queue::status::of_consumer(self))
    }
}
