//! A consumer: serves one message after the other, and acknowledges each after processing it.
//!
//! Processing a message appends its effect to the log.

use crate::queue::{ConsumerOptions, Guarantee, Known, Message, MessageId, Tag, Window};
use netsplit::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A process that can run these rules.
pub(crate) trait Node: Process<Message = Message, Timer = ConsumerTimer> {}

impl<P: Process<Message = Message, Timer = ConsumerTimer>> Node for P {}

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
pub(crate) struct Effect {
    tag: Tag,
    pub id: MessageId,
}

/// The progress of a delivery.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub(crate) enum Stage {
    /// Served now, or waiting for it.
    InHand,
    Processed,
}

/// The name of the record with the session.
const SESSION: &str = "session";

/// A consumer.
#[derive(Clone, Hash)]
pub(crate) struct Consumer {
    pub broker: NodeId,
    pub options: ConsumerOptions,
    pub session: u64,
    pub deliveries: Window<Tag, Stage>,
    /// The messages that it has not processed; the first is being served.
    pub in_hand: VecDeque<(Tag, MessageId)>,
}

impl Consumer {
    /// Creates a consumer of `broker`.
    pub(crate) fn new(broker: NodeId, options: ConsumerOptions) -> Self {
        Consumer { broker, options, session: 0, deliveries: Window::default(), in_hand: VecDeque::new() }
    }

    /// Asks the broker for messages: at the start, and on [`ConsumerTimer::Heartbeat`].
    pub(crate) fn subscribe(&mut self, ctx: &mut Context<impl Node>) {
        ctx.send(self.broker, Message::Subscribe(self.session));
        ctx.set_timer(ConsumerTimer::Heartbeat, self.options.heartbeat_interval);
    }

    pub(crate) fn on_message(&mut self, message: Message, ctx: &mut Context<impl Node>) {
        match message {
            Message::Deliver { id, tag, first_open, session } if session == self.session => {
                self.deliveries.settle_below(first_open);
                self.on_deliver(tag, id, ctx);
            }
            Message::Restarted(_) => self.subscribe(ctx),
            _ => {}
        }
    }

    /// Enabled in the session that the delivery is for. A repetition of a processed delivery is acknowledged again, as
    /// the first acknowledgement may be lost.
    fn on_deliver(&mut self, tag: Tag, id: MessageId, ctx: &mut Context<impl Node>) {
        match self.deliveries.get(tag) {
            Known::New => {
                self.deliveries.set(tag, Stage::InHand);
                self.in_hand.push_back((tag, id));
                if self.in_hand.len() == 1 {
                    self.serve(ctx);
                }
            }
            Known::Seen(Stage::InHand) => {}
            Known::Seen(Stage::Processed) | Known::Settled => {
                ctx.send(self.broker, Message::Acknowledge(tag))
            }
        }
    }

    /// Enabled when there is a message in hand and none is being served.
    fn serve(&mut self, ctx: &mut Context<impl Node>) {
        if !self.in_hand.is_empty() {
            let span = ctx.sample(&self.options.service);
            ctx.start_work(ConsumerTimer::Served, span);
        }
    }

    /// Step 1 on [`ConsumerTimer::Served`]: returns the message whose service is over.
    pub(crate) fn end_service(&mut self) -> (Tag, MessageId) {
        let (tag, id) = self.in_hand.pop_front().expect("the served message is in hand");
        self.deliveries.set(tag, Stage::Processed);
        (tag, id)
    }

    /// Step 2: the message takes effect. Effect and tag are one log entry, so that a crash keeps both or neither.
    pub(crate) fn take_effect(&self, tag: Tag, id: MessageId, ctx: &mut Context<impl Node>) {
        ctx.append(&Effect { tag, id });
        ctx.sync();
    }

    /// Step 3, once the effect is stable: acknowledges the delivery, and turns to the next message.
    pub(crate) fn acknowledge(&mut self, tag: Tag, ctx: &mut Context<impl Node>) {
        ctx.send(self.broker, Message::Acknowledge(tag));
        self.serve(ctx);
    }

    /// Begins a new session, which is stable before it is sent. Deliveries for earlier sessions are refused.
    pub(crate) fn on_restart(&mut self, ctx: &mut Context<impl Node>) {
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
}
