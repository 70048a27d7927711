//! The end that opens connections: a subscriber, or a publisher of NATS.

use super::{Frame, Message, Options, Packet, Timer, Transport};
use crate::manual::{Manual, WasProcessed};
use crate::mqtt::Inbox;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit::process::{Mark, Outcome};
use netsplit_models_common::transport::Event;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::time::Duration;

/// The gauge with the number of messages that a subscriber has missed.
pub const LOST: &str = "lost";

/// The longest random span that a client adds to the pause between two attempts to connect (nats.go).
const RECONNECT_JITTER: Duration = Duration::from_millis(100);

/// What a client keeps through a crash.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct State {
    /// The number of connections that it has opened.
    connections: u64,
    received: u64,
    inbox: Inbox,
    /// The messages that others have overtaken, with JetStream.
    missing: Set<Message>,
}

/// The name of the record with the [`State`].
const STATE: &str = "state";

/// The end that opens connections.
#[derive(Clone, Debug, Hash)]
pub struct Client {
    pub(super) options: Options,
    publishes: bool,
    pub(super) published: u64,
    manual: Manual,
    transport: Transport,
    links: Map<NodeId, Link>,
    /// What a publisher sends when it is connected again. With JetStream, also what is not acknowledged.
    pending: VecDeque<Message>,
    state: State,
}

/// A connection to a hub.
#[derive(Clone, Debug, Default, Hash)]
struct Link {
    phase: Phase,
    /// How often it subscribes to all messages.
    subscriptions: u64,
}

#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
enum Phase {
    /// It connects again after a pause.
    #[default]
    Away,
    /// It waits for the first answer.
    Connecting,
    /// So many PINGs have had no answer.
    Connected { pings: u32 },
}

impl Client {
    /// Creates a subscriber to these hubs, or a publisher.
    pub fn new(hubs: &[NodeId], options: Options, publishes: bool) -> Self {
        Client {
            options,
            publishes,
            published: 0,
            manual: Manual::default(),
            transport: Transport::default(),
            links: hubs.iter().map(|&hub| (hub, Link::default())).collect(),
            pending: VecDeque::new(),
            state: State::default(),
        }
    }

    /// Returns how many messages a publisher has published, if these are all.
    pub fn published(&self) -> Option<u64> {
        (self.scheduled() == self.options.messages).then_some(self.published)
    }

    /// Returns how many messages a publisher has published so far, and those that may not have arrived at the hub.
    pub(super) fn sent(&self, hub: NodeId) -> (u64, impl Iterator<Item = &Message>) {
        let messages = self.transport.packets(hub).filter_map(Packet::message);
        (self.published, messages.chain(&self.pending))
    }

    /// Returns how many messages a subscriber has received.
    pub fn received(&self) -> u64 {
        self.state.received
    }

    /// Returns which messages a subscriber has received, and how many it has missed.
    pub fn inbox(&self) -> &Inbox {
        &self.state.inbox
    }

    /// Returns the messages that others have overtaken, with JetStream.
    pub fn missing(&self) -> &Set<Message> {
        &self.state.missing
    }

    /// Returns the number of the last message that JetStream has acknowledged to a publisher.
    pub fn acknowledged(&self) -> u64 {
        self.pending.front().map_or(self.published, |message| message.number - 1)
    }

    /// Returns whether it can tell what it has missed.
    pub fn counts_lost(&self) -> bool {
        self.options.counts_lost
    }

    /// Returns whether all its connections work, as far as it knows.
    pub fn is_connected(&self) -> bool {
        self.links.values().all(|link| matches!(link.phase, Phase::Connected { .. }))
    }

    /// Returns how many messages it has published by itself.
    fn scheduled(&self) -> u64 {
        self.published - self.manual.count()
    }

    /// Opens a new connection, and subscribes on it as before.
    fn connect(&mut self, hub: NodeId, ctx: &mut Context<Self>) {
        self.state.connections += 1;
        if !self.publishes {
            ctx.write(STATE, &self.state);
            ctx.sync();
        }
        let Some(link) = self.links.get_mut(&hub) else { return };
        if !self.publishes && (link.subscriptions == 0 || self.options.subscribes_again) {
            link.subscriptions += 1;
        }
        link.phase = Phase::Connecting;
        self.transport.open(hub, self.state.connections, ctx);
        self.transport.send(hub, Packet::Ping, ctx);
        for _ in 0..link.subscriptions {
            self.transport.send(hub, Packet::Subscribe, ctx);
        }
        self.options.wait(hub, self.options.connect_timeout, ctx);
    }

    /// The connection is over, or did not come about: connects again, after a pause in the second case.
    fn disconnect(&mut self, hub: NodeId, ctx: &mut Context<Self>) {
        self.transport.close(hub, ctx);
        let Some(link) = self.links.get_mut(&hub) else { return };
        match std::mem::take(&mut link.phase) {
            Phase::Connected { .. } => self.connect(hub, ctx),
            Phase::Away | Phase::Connecting => {
                let jitter = ctx.span_between(Duration::ZERO, RECONNECT_JITTER);
                ctx.set_timer(Timer::Heartbeat(hub), self.options.reconnect_wait + jitter);
            }
        }
    }

    fn on_pong(&mut self, hub: NodeId, ctx: &mut Context<Self>) {
        let Some(link) = self.links.get_mut(&hub) else { return };
        if link.phase == Phase::Connecting {
            ctx.cancel_timer(&Timer::Heartbeat(hub));
            self.options.wait(hub, self.options.heartbeat, ctx);
            for &message in &self.pending {
                self.transport.send(hub, Packet::Publish(message), ctx);
            }
            if !self.options.is_stored() {
                self.pending.clear();
            }
        }
        link.phase = Phase::Connected { pings: 0 };
    }

    /// JetStream has stored all messages up to this one.
    fn on_stored(&mut self, number: u64, ctx: &mut Context<Self>) {
        while self.pending.front().is_some_and(|message| message.number <= number) {
            let message = self.pending.pop_front().expect("there is one");
            ctx.respond(message.number, Outcome::Ok, ());
        }
    }

    /// The subscriber stores what it has received, to see later what it has missed.
    fn on_publish(&mut self, message: Message, ctx: &mut Context<Self>) {
        self.state.received += 1;
        let next = *self.state.inbox.next.entry(message.publisher).or_insert(1);
        if self.options.is_stored() && !self.state.missing.remove(&message) {
            self.state.missing.extend((next..message.number).map(|number| Message { number, ..message }));
        }
        self.state.inbox.on_reading(message.publisher, message.number);
        ctx.write(STATE, &self.state);
        ctx.sync();
        ctx.report_fact(WasProcessed(RequestId { client: message.publisher, operation: message.number }));
        if self.options.counts_lost {
            ctx.durable_gauge(LOST, self.state.inbox.lost);
        }
    }

    fn publish(&mut self, ctx: &mut Context<Self>) {
        self.published += 1;
        let message = Message { publisher: ctx.id(), number: self.published };
        let is_connected = self.is_connected();
        if is_connected {
            self.links.keys().for_each(|&server| self.transport.send(server, Packet::Publish(message), ctx));
        }
        if !is_connected || self.options.is_stored() {
            self.pending.push_back(message);
        }
        ctx.invoke(self.published, ());
        ctx.mark(RequestId { client: ctx.id(), operation: self.published }, Mark::OpenLoop);
        if !self.options.is_stored() {
            ctx.respond(self.published, Outcome::Ok, ());
        }
    }
}

impl Process for Client {
    type Message = Frame;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let hubs: Vec<NodeId> = self.links.keys().copied().collect();
        hubs.into_iter().for_each(|hub| self.connect(hub, ctx));
        if self.publishes {
            self.options.wait_for_next(self.scheduled(), ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, frame: Frame, ctx: &mut Context<Self>) {
        for event in self.transport.receive(from, frame, ctx) {
            match event {
                Event::Packet(Packet::Publish(message)) => {
                    self.on_publish(message, ctx);
                    if self.options.is_stored() {
                        self.transport.send(from, Packet::Ack(message), ctx);
                    }
                }
                Event::Packet(Packet::PubAck(number)) => self.on_stored(number, ctx),
                Event::Packet(Packet::Pong) => self.on_pong(from, ctx),
                Event::Packet(Packet::Subscribe | Packet::Ping | Packet::Ack(_)) | Event::Opened => {}
                Event::Closed => self.disconnect(from, ctx),
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Publish => {
                self.publish(ctx);
                self.options.wait_for_next(self.scheduled(), ctx);
            }
            Timer::Transport(timer) => {
                if let Some(hub) = self.transport.on_timer(timer, ctx) {
                    self.disconnect(hub.node, ctx);
                }
            }
            Timer::Heartbeat(hub) => {
                let Some(link) = self.links.get_mut(&hub) else { return };
                match &mut link.phase {
                    Phase::Away => self.connect(hub, ctx),
                    Phase::Connected { pings } if *pings < self.options.most_pings => {
                        *pings += 1;
                        self.transport.send(hub, Packet::Ping, ctx);
                        self.options.wait(hub, self.options.heartbeat, ctx);
                    }
                    Phase::Connected { .. } | Phase::Connecting => self.disconnect(hub, ctx),
                }
            }
            Timer::WriteDeadline(_) | Timer::AckWait(_) | Timer::Sync => {}
        }
    }

    /// A publisher publishes no more: it has lost the number of its messages.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.state = ctx.read(STATE).expect("the state was written as such").unwrap_or_default();
        self.manual.refuse();
        if !self.publishes {
            self.on_start(ctx);
        }
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        if self.publishes { self.manual.requests() } else { &[] }
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.published + 1);
        self.publish(ctx);
    }

    fn load_timer(&self) -> Option<&'static str> {
        if self.publishes { Some("Publish") } else { None }
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.transport.abort(ctx);
    }

    fn refuse(frame: &Frame) -> Option<Frame> {
        frame.refuse()
    }

    fn status(&self) -> Option<Status> {
        self.is_connected().then(|| Status::new("connected", 1))
    }
}
