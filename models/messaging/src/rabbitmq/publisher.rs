//! A publisher: publishes each message until it is confirmed.

use super::{Message, Parameters, VirtualHost};
use crate::manual::Manual;
use crate::raft;
use netsplit::client::{Arrivals, Burst, NoReply, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, LargeSet};
use netsplit::process::{Mark, Outcome, Value};
use netsplit_models_common::transport::{self, Event, Framed, Sockets};
use std::sync::Arc;
use std::time::Duration;

/// The timers of a publisher.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum PublisherTimer {
    /// The next message is due.
    Next,
    /// The message with this number has no confirm in time.
    Timeout(u64),
    /// Connects to this node again.
    Connect(NodeId),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(PublisherTimer);

/// A message without a confirm.
#[derive(Clone, Copy, Debug, Hash)]
struct Unconfirmed {
    attempt: u32,
    /// The node to which it was sent last.
    node: NodeId,
    /// Whether a connection has closed during this attempt. If the next one does, too, the message waits for its timeout.
    has_moved: bool,
}

/// A publisher. It sends its messages to the node that has answered last, and moves on to the next one when the connection closes or
/// a confirm does not come in time.
#[derive(Clone, Debug, Hash)]
pub struct Publisher {
    /// The first one gets the next message.
    nodes: Vec<NodeId>,
    options: Arc<Parameters>,
    sockets: Sockets<Message>,
    /// The number of the last message.
    last: u64,
    manual: Manual,
    is_over: bool,
    /// The newest message that was confirmed.
    latest: Option<RequestId>,
    unconfirmed: LargeMap<u64, Unconfirmed>,
    /// The messages that it has given up, for late confirms.
    unknown: LargeSet<u64>,
}

impl Publisher {
    /// Creates a publisher that begins with the first of `nodes`.
    pub fn new(nodes: Vec<NodeId>, options: Arc<Parameters>) -> Self {
        let sockets = Sockets::with_timeout(options.confirm_timeout);
        Publisher {
            nodes,
            options,
            sockets,
            last: 0,
            manual: Manual::default(),
            is_over: false,
            latest: None,
            unconfirmed: LargeMap::new(),
            unknown: LargeSet::new(),
        }
    }

    /// Returns how many messages it has published.
    pub fn invoked(&self) -> u64 {
        self.last
    }

    /// Returns whether its last message was confirmed.
    pub fn last_took_place(&self) -> bool {
        self.latest.is_some_and(|id| id.operation == self.last)
    }

    /// Returns the routing key and the id of the newest message that was confirmed.
    pub fn latest(&self) -> Option<(&String, &RequestId)> {
        self.latest.as_ref().map(|id| (self.options.routing_key(*id), id))
    }

    /// Returns whether it has published all its messages, and each has an outcome.
    pub fn is_done(&self) -> bool {
        self.is_over && self.unconfirmed.is_empty()
    }

    /// Returns how many messages have no outcome yet.
    pub fn open(&self) -> usize {
        self.unconfirmed.len()
    }

    /// Returns how many messages were confirmed or returned.
    pub(super) fn answered(&self) -> u64 {
        self.last - (self.unconfirmed.len() + self.unknown.len()) as u64
    }

    /// Returns how long it tries to publish its next message, if it has begun and has one left.
    pub(super) fn patience(&self) -> Option<Duration> {
        let goes_on = self.last > 0 && !self.is_over;
        goes_on.then(|| self.options.confirm_timeout.saturating_mul(self.options.attempts))
    }

    fn wait_for_next(&mut self, ctx: &mut Context<Self>) {
        let is_left = |number| self.options.messages == 0 || number <= self.options.messages;
        let arrivals = Arrivals::Open(self.options.interval.clone());
        let scheduled = self.last - self.manual.count();
        match arrivals.next(scheduled, &mut Burst::default(), ctx).filter(|(next, _)| is_left(*next)) {
            None => self.is_over = true,
            Some((next, after)) => {
                self.last = self.manual.count() + next - 1;
                ctx.set_timer(PublisherTimer::Next, after);
            }
        }
    }

    fn publish_new(&mut self, ctx: &mut Context<Self>) {
        self.last += 1;
        let id = RequestId { client: ctx.id(), operation: self.last };
        ctx.invoke(self.last, self.options.routing_key(id).clone());
        ctx.report_timeout(self.last, self.options.confirm_timeout);
        ctx.mark(id, Mark::OpenLoop);
        ctx.mark(id, Mark::Queued);
        self.publish(self.last, 1, false, ctx);
    }

    fn publish(&mut self, operation: u64, attempt: u32, has_moved: bool, ctx: &mut Context<Self>) {
        let (id, node) = (RequestId { client: ctx.id(), operation }, self.nodes[0]);
        let routing_key = self.options.routing_key(id).clone();
        self.sockets.request(node, Message::Publish { id, routing_key }, ctx);
        self.unconfirmed.insert(operation, Unconfirmed { attempt, node, has_moved });
        ctx.set_timer(PublisherTimer::Timeout(operation), self.options.confirm_timeout);
    }

    /// Opens a connection, or finds out that it is broken. Any node may become the leader, which sends the confirms.
    fn connect(&mut self, node: NodeId, ctx: &mut Context<Self>) {
        self.sockets.request(node, Message::Heartbeat(ctx.id()), ctx);
    }

    /// If several messages wait for one node, only the first one moves on.
    fn avoid(&mut self, node: NodeId, ctx: &mut Context<Self>) {
        if self.nodes[0] == node {
            self.nodes.rotate_left(1);
            self.nodes
                .clone()
                .into_iter()
                .filter(|&other| other != node)
                .for_each(|other| self.connect(other, ctx));
        }
    }

    fn on_timeout(&mut self, operation: u64, ctx: &mut Context<Self>) {
        let Unconfirmed { attempt, node, .. } = self.unconfirmed[&operation];
        self.avoid(node, ctx);
        if attempt < self.options.attempts {
            return self.publish(operation, attempt + 1, false, ctx);
        }
        self.finish(operation, Outcome::Unknown, NoReply, ctx);
        self.unknown.insert(operation);
    }

    /// The unconfirmed messages of the connection are in doubt, so it publishes them again.
    fn on_closed(&mut self, node: NodeId, ctx: &mut Context<Self>) {
        ctx.set_timer(PublisherTimer::Connect(node), self.options.confirm_timeout);
        if self.nodes[0] == node {
            self.nodes.rotate_left(1);
        }
        for (operation, message) in self.unconfirmed.clone() {
            if message.node == node && !message.has_moved {
                self.publish(operation, message.attempt, true, ctx);
            }
        }
    }

    fn on_answer(&mut self, leader: NodeId, answer: &Message, ctx: &mut Context<Self>) {
        let place = self.nodes.iter().position(|&node| node == leader);
        self.nodes.rotate_left(place.unwrap_or(0));
        match *answer {
            Message::Confirm(id) => {
                if self.unconfirmed.contains_key(&id.operation) {
                    self.latest = self.latest.max(Some(id));
                }
                self.finish(id.operation, Outcome::Ok, id, ctx);
            }
            Message::Return(id) => {
                ctx.mark(id, Mark::Refused);
                self.finish(id.operation, Outcome::Failed, id, ctx);
            }
            _ => {}
        }
    }

    fn finish(&mut self, operation: u64, outcome: Outcome, response: impl Value, ctx: &mut Context<Self>) {
        if self.unconfirmed.remove(&operation).is_some() || self.unknown.remove(&operation) {
            ctx.cancel_timer(&PublisherTimer::Timeout(operation));
            ctx.respond(operation, outcome, response);
        }
    }
}

impl Process for Publisher {
    type Message = raft::Message<VirtualHost>;
    type Timer = PublisherTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.nodes.clone().into_iter().for_each(|node| self.connect(node, ctx));
        self.wait_for_next(ctx);
    }

    fn on_message(&mut self, node: NodeId, message: Self::Message, ctx: &mut Context<Self>) {
        let Ok(frame) = message.into_frame() else { return };
        for event in self.sockets.receive(node, frame, ctx) {
            match event {
                Event::Packet(answer) => self.on_answer(node, &answer, ctx),
                Event::Opened | Event::Closed => self.on_closed(node, ctx),
            }
        }
    }

    fn on_timer(&mut self, timer: PublisherTimer, ctx: &mut Context<Self>) {
        match timer {
            PublisherTimer::Next => {
                self.publish_new(ctx);
                self.wait_for_next(ctx);
            }
            PublisherTimer::Timeout(operation) => self.on_timeout(operation, ctx),
            PublisherTimer::Connect(node) => self.connect(node, ctx),
            PublisherTimer::Transport(timer) => {
                if let Some(node) = self.sockets.on_timer(timer, ctx) {
                    self.on_closed(node, ctx);
                }
            }
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Publishes no more: it has lost its numbers, and must not use them for other messages.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.manual.refuse();
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.manual.requests()
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.last + 1);
        self.publish_new(ctx);
    }

    fn load_timer(&self) -> Option<&'static str> {
        Some("Next")
    }
}
