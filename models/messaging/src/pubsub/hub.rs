//! The end that accepts connections: a NATS server, or a publisher with a PUB or PUSH socket of ZeroMQ.

use super::{Frame, Message, Options, Packet, Pattern, Stream, Timer, Transport};
use crate::manual::Manual;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::{Mark, Outcome};
use netsplit_models_common::transport::{BUFFER, Event};
use std::collections::VecDeque;
use std::time::Duration;

/// The end that accepts connections.
#[derive(Clone, Debug, Hash)]
pub struct Hub {
    pub(super) options: Options,
    publishes: bool,
    pub(super) published: u64,
    manual: Manual,
    transport: Transport,
    /// The next one to get a message is first.
    peers: VecDeque<Peer>,
    /// The messages of a PUSH socket that nobody takes.
    blocked: VecDeque<Message>,
    /// The messages of JetStream.
    stream: Stream,
}

/// The name of the record with what the subscribers of JetStream have acknowledged.
const ACKNOWLEDGED: &str = "acknowledged";

#[derive(Clone, Debug, Hash)]
struct Peer {
    id: NodeId,
    /// It gets each message as often as it has subscribed.
    subscriptions: u64,
    /// It has a limited time to make room in its buffer.
    is_slow: bool,
}

impl Hub {
    /// Creates a publisher, or a server that only passes messages on.
    pub fn new(options: Options, publishes: bool) -> Self {
        Hub {
            publishes,
            published: 0,
            manual: Manual::default(),
            transport: Transport::with_buffer(options.socket_buffer),
            peers: VecDeque::new(),
            blocked: VecDeque::new(),
            stream: Stream::default(),
            options,
        }
    }

    /// Returns how many messages it has published, if these are all and nobody has to wait for one.
    pub fn published(&self) -> Option<u64> {
        let is_done = self.scheduled() == self.options.messages && self.blocked.is_empty();
        is_done.then_some(self.published)
    }

    /// Returns how many messages it has published so far, and those that may not have arrived at this subscriber.
    pub(super) fn sent(&self, subscriber: NodeId) -> (u64, impl Iterator<Item = &Message>) {
        (self.published, self.transport.packets(subscriber).filter_map(Packet::message))
    }

    /// Returns the number of messages that wait for a subscriber.
    pub fn blocked(&self) -> usize {
        self.blocked.len()
    }

    /// Returns how many messages it has published by itself.
    fn scheduled(&self) -> u64 {
        self.published - self.manual.count()
    }

    fn publish(&mut self, ctx: &mut Context<Self>) {
        self.published += 1;
        ctx.invoke(self.published, ());
        ctx.mark(RequestId { client: ctx.id(), operation: self.published }, Mark::OpenLoop);
        self.blocked.push_back(Message { publisher: ctx.id(), number: self.published });
        self.send_blocked(ctx);
    }

    /// Sends a message to all subscribers, or to the next one. Returns whether there is any.
    fn send(&mut self, message: Message, ctx: &mut Context<Self>) -> bool {
        let mut is_taken = false;
        for _ in 0..self.peers.len() {
            let peer = &mut self.peers[0];
            // A PUB socket drops what a subscriber has no room for, and a PUSH socket takes another one.
            let is_full = match self.options.high_water_mark {
                Some(most) => self.transport.backlog(peer.id) >= BUFFER + most,
                None => false,
            };
            if !is_full {
                for _ in 0..peer.subscriptions {
                    self.transport.send(peer.id, Packet::Publish(message), ctx);
                    is_taken = true;
                }
            }
            if let Some(deadline) = self.options.write_deadline
                && !peer.is_slow
                && self.transport.is_blocked(peer.id)
            {
                peer.is_slow = true;
                ctx.set_timer(Timer::WriteDeadline(peer.id), deadline);
            }
            self.peers.rotate_left(1);
            if is_taken && self.options.pattern == Pattern::PushPull {
                break;
            }
        }
        is_taken
    }

    /// "SHALL block on sending [...] when it has no available peers" (30/PIPELINE). A PUB socket does not wait.
    fn send_blocked(&mut self, ctx: &mut Context<Self>) {
        while let Some(&message) = self.blocked.front()
            && (self.send(message, ctx) || self.options.pattern == Pattern::PubSub)
        {
            self.blocked.pop_front();
            ctx.respond(message.number, Outcome::Ok, ());
        }
    }

    fn wait_for_sync(&self, ctx: &mut Context<Self>) {
        if let Some(interval) = self.options.sync_interval.filter(|interval| !interval.is_zero()) {
            ctx.set_timer(Timer::Sync, interval);
        }
    }

    /// Returns the messages that JetStream has stored.
    pub fn stream(&self) -> &Stream {
        &self.stream
    }

    /// JetStream stores a message, and then sends it to all subscribers.
    fn store(&mut self, publisher: NodeId, message: Message, ctx: &mut Context<Self>) {
        if self.stream.store(message) {
            ctx.append(&message);
            if self.options.sync_interval == Some(Duration::ZERO) {
                ctx.sync();
            }
        }
        self.transport.send(publisher, Packet::PubAck(message.number), ctx);
        self.peers
            .iter()
            .map(|peer| peer.id)
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|id| self.deliver(id, ctx));
    }

    /// Sends a subscriber of JetStream what it has not had yet.
    fn deliver(&mut self, subscriber: NodeId, ctx: &mut Context<Self>) {
        if !self.peers.iter().any(|peer| peer.id == subscriber && peer.subscriptions > 0) {
            return;
        }
        let waits = self.stream.has_pending(subscriber);
        let messages = self.stream.next(subscriber);
        if !waits && !messages.is_empty() {
            self.stream.await_acks(subscriber);
            ctx.set_timer(Timer::AckWait(subscriber), self.options.ack_wait);
        }
        for message in messages {
            self.transport.send(subscriber, Packet::Publish(message), ctx);
        }
    }

    fn close(&mut self, client: NodeId, ctx: &mut Context<Self>) {
        self.transport.close(client, ctx);
        self.peers.retain(|peer| peer.id != client);
    }
}

impl Process for Hub {
    type Message = Frame;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if self.publishes {
            self.options.wait_for_next(self.scheduled(), ctx);
        }
        self.wait_for_sync(ctx);
    }

    fn on_message(&mut self, from: NodeId, frame: Frame, ctx: &mut Context<Self>) {
        for event in self.transport.receive(from, frame, ctx) {
            match event {
                Event::Opened | Event::Closed => {
                    self.peers.retain(|peer| peer.id != from);
                    if event == Event::Opened {
                        self.peers.push_back(Peer { id: from, subscriptions: 0, is_slow: false });
                    }
                }
                Event::Packet(Packet::Subscribe) => {
                    let peer = self.peers.iter_mut().find(|peer| peer.id == from);
                    peer.into_iter().for_each(|peer| peer.subscriptions += 1);
                    if self.options.is_stored() {
                        self.deliver(from, ctx);
                    }
                }
                Event::Packet(Packet::Ping) => {
                    self.transport.send(from, Packet::Pong, ctx);
                    // Clients ask at each heartbeat.
                    self.options.wait(from, self.options.heartbeat * (self.options.most_pings + 1), ctx);
                }
                Event::Packet(Packet::Publish(message)) if self.options.is_stored() => {
                    self.store(from, message, ctx);
                }
                Event::Packet(Packet::Publish(message)) => drop(self.send(message, ctx)),
                Event::Packet(Packet::Ack(message)) => {
                    self.stream.on_ack(from, message);
                    ctx.write(ACKNOWLEDGED, &self.stream.acknowledged());
                    self.deliver(from, ctx);
                }
                Event::Packet(Packet::Pong | Packet::PubAck(_)) => {}
            }
        }
        self.send_blocked(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Heartbeat(client) => self.close(client, ctx),
            Timer::Transport(timer) => {
                if let Some(client) = self.transport.on_timer(timer, ctx) {
                    self.peers.retain(|peer| peer.id != client.node);
                }
            }
            Timer::WriteDeadline(client) => {
                let peer = self.peers.iter_mut().find(|peer| peer.id == client);
                peer.into_iter().for_each(|peer| peer.is_slow = false);
                if self.transport.is_blocked(client) {
                    ctx.note("slow consumer");
                    self.close(client, ctx);
                }
            }
            Timer::AckWait(subscriber) => {
                if self.stream.has_pending(subscriber) {
                    ctx.set_timer(Timer::AckWait(subscriber), self.options.ack_wait);
                }
                for message in self.stream.await_acks(subscriber) {
                    self.transport.send(subscriber, Packet::Publish(message), ctx);
                }
            }
            Timer::Sync => {
                ctx.sync();
                self.wait_for_sync(ctx);
            }
            Timer::Publish => {
                self.publish(ctx);
                self.options.wait_for_next(self.scheduled(), ctx);
            }
        }
    }

    /// Clients connect again by themselves. JetStream reads what it has stored.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.manual.refuse();
        self.transport.restart(ctx);
        for message in ctx.log().flatten() {
            self.stream.store(message);
        }
        let acknowledged = ctx.read(ACKNOWLEDGED).expect("it was written as such");
        self.stream.resume(acknowledged.unwrap_or_default());
        self.wait_for_sync(ctx);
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
}
