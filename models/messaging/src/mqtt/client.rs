//! A client: a device that publishes readings, or a subscriber to all of them.

use super::steps::{Published, Received};
use super::{Frame, Message, Packet, Parameters, Session, Topic, Transport};
use crate::manual::Manual;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit::process::{Mark, Outcome};
use netsplit_models_common::transport::{self, Event};
use serde::{Deserialize, Serialize};

/// The gauge with the number of readings that a subscriber has missed.
pub const LOST: &str = "lost";

/// The gauge with the number of readings that a subscriber got again.
pub const REPEATED: &str = "repeated";

/// The timers of a client.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The next reading is due.
    Publish,
    /// The server must have answered by now, or else the connection is given up. Without one, it is time to connect.
    KeepAlive,
    /// The connection needs something.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);

/// The application of a subscriber. It sees by their numbers which readings are missing, and which it has had before.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
pub struct Inbox {
    /// The reading that it expects from each publisher.
    pub next: Map<NodeId, u64>,
    /// Whether each publisher is online.
    pub online: Map<NodeId, bool>,
    /// How many readings it has missed.
    pub lost: u64,
    /// How many readings it got again.
    pub repeated: u64,
}

impl Inbox {
    fn on_message(&mut self, Message { topic, payload }: Message) {
        match topic {
            Topic::Status(publisher) => drop(self.online.insert(publisher, payload == 1)),
            Topic::Reading(publisher) => self.on_reading(publisher, payload),
        }
    }

    /// Takes the reading of a publisher that has this number.
    pub(crate) fn on_reading(&mut self, publisher: NodeId, number: u64) {
        let next = self.next.entry(publisher).or_insert(number);
        if number < *next {
            self.repeated += 1;
        } else {
            self.lost += number - *next;
            *next = number + 1;
        }
    }
}

/// What a client keeps through a crash.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct State {
    /// The number of connections that it has opened.
    connections: u64,
    session: Session,
    /// The number of readings that it has published.
    published: u64,
    inbox: Inbox,
    /// The readings that it has received of a shared subscription, with their publishers.
    shared: Set<(NodeId, u64)>,
}

/// The name of the record with the [`State`].
const STATE: &str = "state";

/// A client.
#[derive(Clone, Debug, Hash)]
pub struct Client {
    server: NodeId,
    pub(super) is_publisher: bool,
    pub(super) parameters: Parameters,
    transport: Transport,
    phase: Phase,
    manual: Manual,
    /// The publishers that it has heard of since it last subscribed.
    heard: Set<NodeId>,
    state: State,
}

#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq)]
enum Phase {
    /// It connects again after a pause.
    #[default]
    Away,
    /// It waits for CONNACK.
    Connecting,
    /// It waits for PINGRESP, or not.
    Connected { asks: bool },
}

impl Client {
    pub(super) fn new(server: NodeId, is_publisher: bool, parameters: Parameters) -> Client {
        Client {
            server,
            is_publisher,
            parameters,
            transport: Transport::default(),
            phase: Phase::Away,
            manual: Manual::default(),
            heard: Set::new(),
            state: State::default(),
        }
    }

    /// Returns how many readings it has published.
    pub(super) fn published(&self) -> u64 {
        self.state.published
    }

    /// Returns what its application has received.
    pub fn inbox(&self) -> &Inbox {
        &self.state.inbox
    }

    /// Returns the readings that it has received of a shared subscription, with their publishers.
    pub fn shared(&self) -> impl Iterator<Item = &(NodeId, u64)> {
        self.state.shared.iter()
    }

    /// The application gets a message. It cannot tell what it has missed of a shared subscription.
    fn process(&mut self, message: Message) {
        let State { inbox, shared, .. } = &mut self.state;
        match message.topic {
            Topic::Reading(publisher) if self.parameters.shared => {
                inbox.repeated += u64::from(!shared.insert((publisher, message.payload)));
            }
            _ => inbox.on_message(message),
        }
    }

    /// Sends packets after the state that they depend on is durable.
    fn send(&mut self, packets: Vec<Packet>, ctx: &mut Context<Self>) {
        if packets.iter().any(|packet| *packet != Packet::PingReq) {
            ctx.write(STATE, &self.state);
            ctx.sync();
        }
        for packet in packets {
            self.transport.send(self.server, packet, ctx);
        }
    }

    fn connect(&mut self, ctx: &mut Context<Self>) {
        self.state.connections += 1;
        self.transport.open(self.server, self.state.connections, ctx);
        self.phase = Phase::Connecting;
        let will = self.is_publisher.then_some(Message { topic: Topic::Status(ctx.id()), payload: 0 });
        self.send(vec![Packet::Connect { will }], ctx);
        ctx.set_timer(Timer::KeepAlive, self.parameters.connect_timeout);
    }

    /// The connection is over, or did not come about: connects again after a pause.
    fn disconnect(&mut self, ctx: &mut Context<Self>) {
        self.phase = Phase::Away;
        self.transport.close(self.server, ctx);
        ctx.set_timer(Timer::KeepAlive, self.parameters.reconnect_delay);
    }

    /// Says that it is online, after everything that is left from the last connection.
    fn on_connected(&mut self, ctx: &mut Context<Self>) -> Vec<Packet> {
        self.phase = Phase::Connected { asks: false };
        ctx.set_timer(Timer::KeepAlive, self.parameters.keep_alive);
        let mut packets = self.state.session.resume();
        match self.is_publisher {
            true => packets.extend(self.publish(Topic::Status(ctx.id()), 1, ctx)),
            false => packets.push(Packet::Subscribe),
        }
        packets
    }

    /// Returns the packet, unless too many are not acknowledged.
    fn publish(&mut self, topic: Topic, payload: u64, ctx: &mut Context<Self>) -> Option<Packet> {
        let Parameters { qos, receive_maximum, .. } = self.parameters;
        let message = Message { topic, payload };
        let (id, packet) = self.state.session.offer(message, qos, receive_maximum);

        let request = RequestId { client: ctx.id(), operation: id };
        ctx.invoke(id, ());
        ctx.mark(request, Mark::OpenLoop);
        ctx.report_fact(Published(request, message));
        if self.parameters.qos == 0 {
            ctx.respond(id, Outcome::Ok, ());
        }
        packet
    }

    fn publish_reading(&mut self, ctx: &mut Context<Self>) {
        let packet = self.publish(Topic::Reading(ctx.id()), self.state.published, ctx);
        self.state.published += 1;
        // Without a connection, the session keeps the message, unless it has QoS 0.
        if let Phase::Connected { .. } = self.phase {
            self.send(packet.into_iter().collect(), ctx);
        }
    }

    /// Returns whether this is the last reading again, which the server has retained for new subscribers.
    fn is_retained(&mut self, Message { topic, payload }: &Message) -> bool {
        let Topic::Reading(publisher) = topic else { return false };
        let is_first = self.heard.insert(*publisher);
        is_first && self.state.inbox.next.get(publisher) == Some(&(payload + 1))
    }

    /// Returns the packets to answer with.
    fn on_packet(&mut self, packet: Packet, ctx: &mut Context<Self>) -> Vec<Packet> {
        match packet {
            Packet::ConnAck => return self.on_connected(ctx),
            Packet::SubAck => self.heard.clear(),
            Packet::PingResp => self.phase = Phase::Connected { asks: false },
            Packet::PubAck(id) | Packet::PubComp(id) => ctx.respond(id, Outcome::Ok, ()),
            _ => {}
        }
        let (answer, message) = self.state.session.on_packet(packet);
        if let Some(message) = message.filter(|message| !self.is_retained(message)) {
            self.process(message);
            ctx.report_fact(Received { subscriber: ctx.id(), message, repeated: self.state.inbox.repeated });
            ctx.durable_gauge(LOST, self.state.inbox.lost);
            ctx.durable_gauge(REPEATED, self.state.inbox.repeated);
            // Nobody waits for an answer to a message of QoS 0, so that it need not be durable.
            if answer.is_none() {
                ctx.write(STATE, &self.state);
            }
        }
        let Parameters { qos, receive_maximum, .. } = self.parameters;
        let waiting = std::iter::from_fn(|| self.state.session.send_waiting(qos, receive_maximum));
        answer.into_iter().chain(waiting).collect()
    }

    fn wait_for_reading(&self, ctx: &mut Context<Self>) {
        let Parameters { messages, interval, .. } = &self.parameters;
        let scheduled = self.state.published - self.manual.count();
        if self.is_publisher && !ctx.is_draining() && (*messages == 0 || scheduled < *messages) {
            let wait = ctx.sample(interval);
            ctx.set_timer(Timer::Publish, wait);
        }
    }
}

impl Process for Client {
    type Message = Frame;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.connect(ctx);
        self.wait_for_reading(ctx);
    }

    fn on_message(&mut self, _: NodeId, frame: Frame, ctx: &mut Context<Self>) {
        let mut answers = Vec::new();
        for event in self.transport.receive(self.server, frame, ctx) {
            match event {
                Event::Packet(packet) => answers.extend(self.on_packet(packet, ctx)),
                Event::Opened => {}
                Event::Closed => self.disconnect(ctx),
            }
        }
        self.send(answers, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::KeepAlive => match self.phase {
                Phase::Away => self.connect(ctx),
                Phase::Connecting | Phase::Connected { asks: true } => self.disconnect(ctx),
                Phase::Connected { asks: false } => {
                    self.phase = Phase::Connected { asks: true };
                    self.send(vec![Packet::PingReq], ctx);
                    ctx.set_timer(Timer::KeepAlive, self.parameters.keep_alive);
                }
            },
            Timer::Transport(timer) => {
                if self.transport.on_timer(timer, ctx).is_some() {
                    self.disconnect(ctx);
                }
            }
            Timer::Publish => {
                self.publish_reading(ctx);
                self.wait_for_reading(ctx);
            }
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.state = ctx.read(STATE).expect("the state was written as such").unwrap_or_default();
        self.on_start(ctx);
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        if self.is_publisher { self.manual.requests() } else { &[] }
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.state.published);
        self.publish_reading(ctx);
    }

    fn load_timer(&self) -> Option<&'static str> {
        if self.is_publisher { Some("Publish") } else { None }
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.transport.abort(ctx);
    }

    fn refuse(frame: &Frame) -> Option<Frame> {
        frame.refuse()
    }

    fn status(&self) -> Option<Status> {
        matches!(self.phase, Phase::Connected { .. }).then(|| Status::new("connected", 1))
    }
}
