//! The server, which is also called the broker.

use super::{Frame, Message, Mistake, Packet, Parameters, Session, Topic, Transport};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_models_common::transport::{self, Event};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What the server keeps of a client. All of it survives a crash.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct ClientState {
    session: Session,
    is_subscribed: bool,
    will: Option<Message>,
}

#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct State {
    clients: Map<NodeId, ClientState>,
    retained: Map<Topic, Message>,
    /// The last subscriber that got a shared reading.
    last: Option<NodeId>,
}

impl State {
    /// Returns the subscribers that get a message.
    fn subscribers(&mut self, is_shared: bool) -> Vec<NodeId> {
        let mut all: Vec<NodeId> =
            self.clients.iter().filter(|(_, client)| client.is_subscribed).map(|(&id, _)| id).collect();
        if is_shared {
            self.last = all.iter().copied().find(|id| Some(*id) > self.last).or(all.first().copied());
            all = self.last.into_iter().collect();
        }
        all
    }
}

/// The name of the record with the [`State`], and the number of log entries that it includes.
const STATE: &str = "state";

/// A change of the [`State`].
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
enum Change {
    /// A client has sent a packet.
    Packet(NodeId, Packet),
    /// The connection of a client is over.
    Closed(NodeId),
    /// The session of a client has expired.
    Expired(NodeId),
}

/// Writes only the changes, while the state is long.
#[derive(Clone, Debug, Hash)]
struct Journal {
    /// Those that are not in the log yet.
    changes: Vec<Change>,
    /// How many entries the log gets before the whole state is written again.
    left: usize,
}

/// For each so many unacknowledged packets, the log gets one more entry before the whole state is written again, so that the time
/// of a packet does not grow with the backlog.
const MANY: usize = 100;

/// The timers of a server.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Ends the connection of this client, which has sent nothing for too long.
    KeepAlive(NodeId),
    /// Ends the session of this client, which has been away for too long.
    Expire(NodeId),
    /// The connections need something.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);

/// The packets to send when the state is durable.
type Outbox = Vec<(NodeId, Packet)>;

/// The server.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    parameters: Parameters,
    state: State,
    /// The number of entries in the log.
    entries: usize,
    journal: Option<Journal>,
    transport: Transport,
}

impl Server {
    pub(super) fn new(parameters: Parameters) -> Server {
        Server {
            parameters,
            state: State::default(),
            entries: 0,
            journal: None,
            transport: Transport::default(),
        }
    }

    /// Returns whether only one of the subscribers gets a message on this topic.
    fn is_shared(&self, topic: Topic) -> bool {
        self.parameters.shared && topic.is_reading()
    }

    /// Retains a message, and sends it to all subscribers, or to the next one. Those who have too many to acknowledge get it later,
    /// or never.
    fn publish(&mut self, message: Message, out: &mut Outbox) {
        let Parameters { qos, receive_maximum, max_queued_messages, .. } = self.parameters;
        self.state.retained.insert(message.topic, message);
        for id in self.state.subscribers(self.is_shared(message.topic)) {
            let client = self.state.clients.get_mut(&id).expect("a subscriber");
            if max_queued_messages == 0 || client.session.waiting() < max_queued_messages {
                out.extend(client.session.offer(message, qos, receive_maximum).1.map(|packet| (id, packet)));
            }
        }
    }

    /// The connection of a client is over: publishes its will. Its session goes on for a while, if it was asked to.
    fn close(&mut self, id: NodeId, out: &mut Outbox, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&Timer::KeepAlive(id));
        self.change(Change::Closed(id), out);
        match self.parameters.session_expiry {
            Duration::ZERO => self.change(Change::Expired(id), out),
            expiry => ctx.set_timer(Timer::Expire(id), expiry),
        }
    }

    fn change(&mut self, change: Change, out: &mut Outbox) {
        if let Some(journal) = &mut self.journal {
            journal.changes.push(change.clone());
        }
        self.apply(change, out);
    }

    fn apply(&mut self, change: Change, out: &mut Outbox) {
        match change {
            Change::Packet(from, packet) => self.on_packet(from, packet, out),
            Change::Closed(id) => {
                let Some(client) = self.state.clients.get_mut(&id) else { return };
                let passed_on = match self.parameters.mistake {
                    Mistake::PassesOn => client.session.withdraw(),
                    _ => Vec::new(),
                };
                for message in client.will.take().into_iter().chain(passed_on) {
                    self.publish(message, out);
                }
            }
            Change::Expired(id) => {
                if let Some(client) = self.state.clients.get_mut(&id) {
                    client.session.expire();
                    client.is_subscribed = false;
                }
            }
        }
    }

    /// Writes the state, or how it has changed.
    fn save(&mut self, ctx: &mut Context<Self>) {
        if let Some(Journal { changes, left }) = self.journal.as_mut().filter(|journal| journal.left > 0) {
            ctx.append(&std::mem::take(changes));
            (self.entries, *left) = (self.entries + 1, *left - 1);
            return;
        }
        ctx.write(STATE, &(&self.state, self.entries));
        let backlog: usize = self.state.clients.values().map(|client| client.session.backlog()).sum();
        let left = backlog / MANY;
        self.journal = (left > 0).then(|| Journal { changes: Vec::new(), left });
    }

    fn on_packet(&mut self, from: NodeId, packet: Packet, out: &mut Outbox) {
        let Parameters { qos, receive_maximum, .. } = self.parameters;
        let client = self.state.clients.entry(from).or_default();
        match packet {
            Packet::Connect { will } => {
                match self.parameters.mistake {
                    Mistake::None | Mistake::PassesOn => {}
                    Mistake::ForgetsIdentifiers => client.session.received.clear(),
                    Mistake::PublishesReleased => client.session.forget_releases(),
                }
                client.will = will;
                out.push((from, Packet::ConnAck));
                out.extend(client.session.resume().into_iter().map(|packet| (from, packet)));
            }
            Packet::Subscribe => {
                out.push((from, Packet::SubAck));
                if !client.is_subscribed {
                    client.is_subscribed = true;
                    // Only subscriptions that are not shared get retained messages (section 3.3.1.3).
                    let is_shared = self.parameters.shared;
                    let retained = self.state.retained.values();
                    for message in retained.filter(|message| !(is_shared && message.topic.is_reading())) {
                        let (_, packet) = client.session.offer(*message, qos, receive_maximum);
                        out.extend(packet.map(|packet| (from, packet)));
                    }
                }
            }
            Packet::PingReq => out.push((from, Packet::PingResp)),
            packet => {
                let (answer, message) = client.session.on_packet(packet);
                out.extend(answer.map(|answer| (from, answer)));
                while let Some(packet) = client.session.send_waiting(qos, receive_maximum) {
                    out.push((from, packet));
                }
                if let Some(message) = message {
                    self.publish(message, out);
                }
            }
        }
    }

    /// Sends packets after the state that they depend on is durable. A client that is not connected gets them later,
    /// except those of QoS 0.
    fn send(&mut self, out: Outbox, ctx: &mut Context<Self>) {
        if out.iter().any(|(_, packet)| *packet != Packet::PingResp) {
            self.save(ctx);
            ctx.sync();
        }
        for (to, packet) in out {
            self.transport.send(to, packet, ctx);
        }
    }
}

impl Process for Server {
    type Message = Frame;
    type Timer = Timer;

    /// A new connection ends the previous one of the same client (section 3.1.4).
    fn on_message(&mut self, from: NodeId, frame: Frame, ctx: &mut Context<Self>) {
        let mut out = Outbox::new();
        let was_open = self.transport.is_open(from);
        for event in self.transport.receive(from, frame, ctx) {
            match event {
                Event::Opened if was_open => self.close(from, &mut out, ctx),
                Event::Opened => {}
                Event::Closed => self.close(from, &mut out, ctx),
                Event::Packet(packet) => {
                    ctx.set_timer(Timer::KeepAlive(from), self.parameters.keep_alive * 3 / 2);
                    ctx.cancel_timer(&Timer::Expire(from));
                    self.change(Change::Packet(from, packet), &mut out);
                }
            }
        }
        self.send(out, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        let mut out = Outbox::new();
        match timer {
            Timer::KeepAlive(client) => {
                self.transport.close(client, ctx);
                self.close(client, &mut out, ctx);
            }
            Timer::Expire(client) => self.change(Change::Expired(client), &mut out),
            Timer::Transport(timer) => {
                if let Some(client) = self.transport.on_timer(timer, ctx) {
                    self.close(client.node, &mut out, ctx);
                }
            }
        }
        self.send(out, ctx);
    }

    /// All connections are over. No packet was sent that depends on a torn entry.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.transport.restart(ctx);
        let included;
        (self.state, included) = ctx.read(STATE).expect("the state was written as such").unwrap_or_default();
        let log: Vec<Result<Vec<Change>, _>> = ctx.log().collect();
        self.entries = log.len();
        for change in log.into_iter().skip(included).flatten().flatten() {
            self.apply(change, &mut Outbox::new());
        }
        let mut out = Outbox::new();
        for client in self.state.clients.keys().copied().collect::<Vec<_>>() {
            self.close(client, &mut out, ctx);
        }
        self.send(out, ctx);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.transport.abort(ctx);
    }

    fn refuse(frame: &Frame) -> Option<Frame> {
        frame.refuse()
    }
}
