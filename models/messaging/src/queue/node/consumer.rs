//! A consumer as a node.

use crate::queue::protocol::consumer::{self as protocol, Stage};
use crate::queue::{ConsumerOptions, ConsumerTimer, Guarantee, Known, Message, MessageId, mistake, status};
use netsplit::prelude::*;
use netsplit::process::Mark;

/// A consumer.
#[derive(Clone, Hash)]
pub struct Consumer {
    pub(in crate::queue) protocol: protocol::Consumer,
    /// The number of recognised repetitions.
    recognised: u64,
}

impl Consumer {
    /// Creates a consumer of `broker`.
    pub fn new(broker: NodeId, options: ConsumerOptions) -> Self {
        Consumer { protocol: protocol::Consumer::new(broker, options), recognised: 0 }
    }

    pub(in crate::queue) fn guarantee(&self) -> Guarantee {
        self.protocol.options.guarantee
    }

    /// Returns the messages that it has not processed. The first is being served.
    pub fn in_hand(&self) -> impl Iterator<Item = MessageId> {
        self.protocol.in_hand.iter().map(|&(_, id)| id)
    }

    /// Returns how many deliveries it has recognised as repetitions of processed ones.
    pub fn recognised(&self) -> u64 {
        self.recognised
    }
}

impl Process for Consumer {
    type Message = Message;
    type Timer = ConsumerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.protocol.subscribe(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Message::Deliver { tag, session, .. } = message
            && session == self.protocol.session
            && let Known::Seen(Stage::Processed) | Known::Settled = self.protocol.deliveries.get(tag)
        {
            self.recognised += 1;
        }
        mistake::deliver_to_consumer(&mut self.protocol, message, ctx);
    }

    fn on_timer(&mut self, timer: ConsumerTimer, ctx: &mut Context<Self>) {
        match timer {
            ConsumerTimer::Served => {
                let (tag, id) = self.protocol.end_service();
                // Very long runs save the memory of the log, unless the consumer itself reads it.
                if self.protocol.options.audit || self.guarantee() == Guarantee::ExactlyOnce {
                    self.protocol.take_effect(tag, id, ctx);
                }
                ctx.mark(id, Mark::Processed);
                self.protocol.acknowledge(tag, ctx);
            }
            ConsumerTimer::Heartbeat => self.protocol.subscribe(ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.protocol.on_restart(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_consumer(self))
    }
}
