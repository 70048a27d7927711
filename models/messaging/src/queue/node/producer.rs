//! A producer as a node, with its load.
//!
//! Producers are an open loop: the next message does not wait for the last one. Each message is an operation, from its
//! first publication to its confirmation.

use crate::manual::Manual;
use crate::queue::protocol::producer as protocol;
use crate::queue::{Message, MessageId, ProducerOptions, ProducerTimer, status};
use netsplit::client::Burst;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeSet;
use netsplit::process::{Mark, Outcome};

/// A producer.
#[derive(Clone, Hash)]
pub struct Producer {
    pub(in crate::queue) protocol: protocol::Producer,
    pub(in crate::queue) burst: Burst,
    /// The number of the last message.
    sequence: u64,
    pub(in crate::queue) manual: Manual,
    /// A recorded run has no further message.
    pub(in crate::queue) is_over: bool,
    pub(in crate::queue) confirmed: LargeSet<u64>,
}

impl Producer {
    /// Creates a producer for `broker`.
    pub fn new(broker: NodeId, options: ProducerOptions) -> Self {
        Producer {
            protocol: protocol::Producer::new(broker, options),
            burst: Burst::default(),
            sequence: 0,
            manual: Manual::default(),
            is_over: false,
            confirmed: LargeSet::new(),
        }
    }

    /// Returns its options.
    pub fn options(&self) -> &ProducerOptions {
        &self.protocol.options
    }

    /// Returns how many messages it has published.
    pub fn published(&self) -> u64 {
        self.sequence
    }

    /// Returns the numbers of the messages that were confirmed in time, if `audit` is on.
    pub fn confirmed(&self) -> impl DoubleEndedIterator<Item = &u64> {
        self.confirmed.iter()
    }

    /// Returns the numbers of the messages that wait for their confirmation.
    pub(in crate::queue) fn open(&self) -> impl ExactSizeIterator<Item = &u64> {
        self.protocol.open.keys()
    }

    /// Returns true if it has published all its messages and waits for no confirmation.
    pub fn is_done(&self) -> bool {
        (self.is_over || self.scheduled() == self.options().messages) && self.protocol.open.is_empty()
    }

    /// Returns how many messages it has published by itself.
    fn scheduled(&self) -> u64 {
        self.sequence - self.manual.count()
    }

    fn wait_for_next(&mut self, ctx: &mut Context<Self>) {
        match self.protocol.options.arrivals.next(self.scheduled(), &mut self.burst, ctx) {
            None => self.is_over = true,
            Some((next, after)) => {
                self.sequence = self.manual.count() + next - 1;
                ctx.set_timer(ProducerTimer::Next, after);
            }
        }
    }

    fn publish_new(&mut self, ctx: &mut Context<Self>) {
        self.sequence += 1;
        ctx.invoke(self.sequence, ());
        ctx.report_timeout(self.sequence, self.options().timeout);

        let id = MessageId { client: ctx.id(), operation: self.sequence };
        ctx.mark(id, Mark::OpenLoop);
        ctx.mark(id, Mark::Queued);
        self.protocol.publish_new(self.sequence, ctx);
    }

    /// Ends the operation of a message that the protocol has closed.
    fn respond(&mut self, sequence: u64, outcome: Outcome, ctx: &mut Context<Self>) {
        if outcome == Outcome::Ok && self.options().audit {
            self.confirmed.insert(sequence);
        }
        ctx.respond(sequence, outcome, ());
    }
}

impl Process for Producer {
    type Message = Message;
    type Timer = ProducerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait_for_next(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Some((sequence, outcome)) = self.protocol.on_message(message, ctx) {
            self.respond(sequence, outcome, ctx);
        }
    }

    fn on_timer(&mut self, timer: ProducerTimer, ctx: &mut Context<Self>) {
        match timer {
            ProducerTimer::Next => {
                self.publish_new(ctx);
                if self.scheduled() != self.options().messages {
                    self.wait_for_next(ctx);
                }
            }
            ProducerTimer::TimeOut(sequence) => {
                if let Some((sequence, outcome)) = self.protocol.on_timeout(sequence, ctx) {
                    self.respond(sequence, outcome, ctx);
                }
            }
        }
    }

    /// Publishes no more: it has lost its numbers, and must not use them for other messages.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.manual.refuse();
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.manual.requests()
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.sequence + 1);
        self.publish_new(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(status::of_producer(self))
    }
}
