//! Messages without a queue: ZeroMQ, which has no broker, and core NATS, whose server stores nothing.
//!
//! ```text
//! ZeroMQ                                     NATS
//! publisher-0 ----> subscriber-0             publisher-0 --+              +--> subscriber-0
//!             \--/                                         +--> server ---+
//!             /--\                                         |              |
//! publisher-1 ----> subscriber-1             publisher-1 --+              +--> subscriber-1
//! ```
//!
//! A [`Hub`] accepts connections, and sends messages to those who have subscribed. With NATS, this is the server. With ZeroMQ,
//! each publisher is one. That saves a message its second hop, and the system the node on which all others depend. In return,
//! each subscriber must know and reach each publisher. A [`Client`] opens connections: to subscribe, or to publish to a NATS
//! server.
//!
//! **Two patterns.** With *publish/subscribe*, each subscriber gets all messages: PUB and SUB sockets of ZeroMQ (29/PUBSUB), and
//! subjects of NATS. With *push/pull*, each message goes to one of them, in turn: PUSH and PULL sockets (30/PIPELINE), and queue
//! groups of NATS, which take a random member.
//!
//! **At most once.** Nobody acknowledges a message. Connections are those of TCP (see [`transport`]), so a short cut makes messages
//! late, and none is lost. They are lost
//!
//! - if the subscriber restarts: what is published before it is connected again, and what was under way;
//! - if the hub does. A publisher of NATS keeps its messages until it is connected again, and subscribers that are back by then
//!   get them;
//! - if the subscriber cannot keep up, or a cut fills the buffer of its socket, with about a thousand messages. Then a PUB socket
//!   drops what is above its high-water mark. A NATS server waits for ten seconds, and closes the connection ("Slow Consumer").
//!
//! Only a PUSH socket waits if there is nobody who takes its messages. [`JetStream`] is the part of NATS that stores messages: see
//! [`Stream`].
//!
//! **Who notices a silent connection?** NATS asks every two minutes, and gives up when two questions have had no answer. ZeroMQ does
//! not ask, unless it is told to.
//!
//! The defaults are those of NATS 2.12 with its Go client, and of libzmq 4.3. Left out: subjects and filters, clusters of servers,
//! and the limit of 8 MB for what a publisher of NATS keeps. A publisher that crashes publishes no more.

mod checks;
mod client;
mod hub;
pub mod parameters;
mod stream;

pub use client::{Client, LOST};
pub use hub::Hub;
pub use parameters::{JetStream, Mistake, Nats, Options, ZeroMq};
pub use stream::Stream;

use netsplit::prelude::*;
use netsplit_models_common::transport;
use serde::{Deserialize, Serialize};

/// The connections of a node.
pub type Transport = transport::Transport<Packet>;

/// A packet on a connection.
pub type Frame = transport::Frame<Packet>;

/// What clients and hubs send.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Packet {
    /// Asks for messages (`SUBSCRIBE` in ZMTP, `SUB` in NATS).
    Subscribe,
    /// Carries a message (`PUB` and `MSG` in NATS).
    Publish(Message),
    /// Asks whether the connection still works.
    Ping,
    /// It does.
    Pong,
    /// JetStream has stored the message of this publisher with this number.
    PubAck(u64),
    /// A subscriber of JetStream has processed a message.
    Ack(Message),
}

impl Packet {
    fn message(&self) -> Option<&Message> {
        match self {
            Packet::Publish(message) => Some(message),
            _ => None,
        }
    }
}

/// A message.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Message {
    /// Who has published it.
    pub publisher: NodeId,
    /// Its number there, from one.
    pub number: u64,
}

/// Who gets a message.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Pattern {
    /// All subscribers.
    PubSub,
    /// One of them.
    PushPull,
}

/// The timers of clients and hubs.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The next message is due.
    Publish,
    /// A client asks this hub whether the connection still works, gives it up, or connects again. A hub gives up the connection of
    /// this client.
    Heartbeat(NodeId),
    /// The buffer for this client has been full for too long.
    WriteDeadline(NodeId),
    /// This subscriber of JetStream should have acknowledged its messages.
    AckWait(NodeId),
    /// JetStream makes its messages durable.
    Sync,
    /// The connections need something.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(Timer);
