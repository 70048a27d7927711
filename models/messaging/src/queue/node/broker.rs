//! The broker as a node. Its gauges are [`LINE`] and [`HANDED_OUT`]. They are as durable as its messages.

use crate::queue::protocol::broker as protocol;
use crate::queue::{BrokerOptions, BrokerTimer, Durability, Guarantee, Message, MessageId, mistake, status};
use netsplit::prelude::*;
use netsplit_models_common::part::Relay;

/// The gauge with the number of messages in line.
pub const LINE: &str = "line";

/// The gauge with the number of unacknowledged messages.
pub const HANDED_OUT: &str = "handed out";

/// The broker.
#[derive(Clone, Hash)]
pub struct Broker {
    pub(in crate::queue) protocol: protocol::Broker,
    repeated: u64,
    dropped: u64,
}

impl Broker {
    /// Creates a broker.
    pub fn new(options: BrokerOptions) -> Self {
        Broker { protocol: protocol::Broker::new(options), repeated: 0, dropped: 0 }
    }

    pub(in crate::queue) fn connected_to(mut self, connected: Vec<NodeId>) -> Self {
        self.protocol.connected = connected;
        self
    }

    /// Returns its options.
    pub fn options(&self) -> &BrokerOptions {
        &self.protocol.options
    }

    /// Returns the messages in line, the next one first.
    pub fn line(&self) -> impl ExactSizeIterator<Item = MessageId> {
        self.protocol.line.iter().map(|item| item.id)
    }

    /// Returns the unacknowledged messages, each with its consumer.
    pub fn handed_out(&self) -> impl ExactSizeIterator<Item = (MessageId, NodeId)> {
        self.protocol.handed_out.values().map(|delivery| (delivery.item.id, delivery.consumer))
    }

    /// Returns the messages that are unacknowledged or in line.
    pub(in crate::queue) fn held(&self) -> impl Iterator<Item = MessageId> {
        self.handed_out().map(|(id, _)| id).chain(self.line())
    }

    /// Returns how often it has delivered a message again or put it back in line, since its last start.
    pub fn repeated(&self) -> u64 {
        self.repeated
    }

    /// Returns how many messages it has given up since its last start: handed out at most once and not acknowledged.
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns whether its log can have publications that a crash loses.
    pub(in crate::queue) fn syncs_soon(&self) -> bool {
        self.protocol.syncs_soon
    }

    /// Counts deliveries that have ended without an acknowledgement.
    fn count_unacknowledged(&mut self, count: usize) {
        match self.options().guarantee {
            Guarantee::AtMostOnce => self.dropped += count as u64,
            Guarantee::AtLeastOnce | Guarantee::ExactlyOnce => self.repeated += count as u64,
        }
    }

    fn report_capacity(&self, ctx: &mut Context<Self>) {
        if self.options().capacity > 0 {
            ctx.show_queue_capacity(self.options().capacity as u64);
        }
    }
}

fn report_gauges(broker: &protocol::Broker, ctx: &mut Context<Broker>) {
    for (name, count) in [(LINE, broker.line.len()), (HANDED_OUT, broker.handed_out.len())] {
        match broker.options.durability {
            Durability::Volatile => ctx.gauge(name, count as u64),
            Durability::Durable => ctx.durable_gauge(name, count as u64),
        }
    }
}

impl protocol::Node for Broker {
    fn on_assigned(broker: &protocol::Broker, ctx: &mut Context<Self>) {
        report_gauges(broker, ctx);
    }
}

impl Relay for Broker {
    fn ids(message: &Message) -> Vec<MessageId> {
        if let Message::Deliver { id, .. } = message { vec![*id] } else { Vec::new() }
    }

    fn is_durable(&self) -> bool {
        self.options().durability == Durability::Durable
    }
}

impl Process for Broker {
    type Message = Message;
    type Timer = BrokerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.report_capacity(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Message::Subscribe(session) = message
            && self.protocol.is_new_session(from, session)
        {
            self.count_unacknowledged(self.protocol.handed_out_to(from).len());
        }
        mistake::deliver_to_broker(&mut self.protocol, from, message, ctx);
    }

    fn on_timer(&mut self, timer: BrokerTimer, ctx: &mut Context<Self>) {
        if let BrokerTimer::VisibilityOver(_) = timer {
            self.count_unacknowledged(1);
        }
        mistake::wake_broker(&mut self.protocol, timer, ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.protocol.recover(ctx);
        self.report_capacity(ctx);
        report_gauges(&self.protocol, ctx);
        self.protocol.begin_incarnation(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_broker(self))
    }
}
