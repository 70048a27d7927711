//! MQTT: devices that publish readings through a server, over connections that break.
//!
//! A *publisher* sends each reading to the *server*, and the server sends it to all *subscribers*. On each of the two
//! ways, a message has a *quality of service* (MQTT 5.0, section 4.3):
//!
//! ```text
//! QoS 0, at most once     QoS 1, at least once      QoS 2, exactly once
//!    | Publish |             | Publish |               | Publish |
//!    |-------->|             |-------->|               |-------->| store the identifier
//!                            |  PubAck |               |  PubRec |
//!                            |<--------|               |<--------|
//!                                                      | PubRel  |
//!                                                      |-------->| discard the identifier
//!                                                      | PubComp |
//!                                                      |<--------|
//! ```
//!
//! **Sessions.** Nothing is sent again while a connection lasts, because TCP does that (see [`transport`]). When a connection has
//! broken, the client connects again, and both sides send everything again that is not completely acknowledged (section 4.4).
//! For that they keep a [`Session`]. A message of QoS 1 may have arrived already, and then it arrives twice. One of QoS
//! 2 is recognised by its identifier.
//!
//! **No session without asking.** The server forgets the session when the connection ends, unless the client has asked for a
//! session expiry interval (section 3.1.2.11.2). Then a subscriber misses what is published while it is away, at any quality of
//! service.
//!
//! **Flow control.** A sender waits if twenty messages are not acknowledged, so at most that many arrive twice. The server keeps a
//! thousand more for each subscriber, and then drops new ones, also at QoS 2.
//!
//! **Shared subscriptions** (section 4.8.2). Each reading goes to one of the subscribers, in turn. The server of the model does what
//! mosquitto does: a subscriber that is away keeps its turn, and its readings wait in its session. If it has none, the others get
//! them all, but what it had not acknowledged is lost.
//!
//! **Retained messages.** The server keeps the last message of each topic, and sends it to new subscribers.
//!
//! **Last will.** With CONNECT, a publisher leaves a message that the server publishes when the connection has broken.
//! Here it says that the publisher is offline, and the publisher itself says that it is online as soon as it is
//! connected.
//!
//! All nodes keep their state through a crash. A subscriber stores what it has received together with the session,
//! because it could not tell otherwise whether it has processed a message.
//!
//! The defaults are those of mosquitto 2.0 and its Python client, paho. Left out: topic filters, Clean Start and DISCONNECT.
//! All messages are retained. The names are those of MQTT 5.0.

mod checks;
mod client;
pub mod parameters;
mod server;
mod session;
pub(crate) mod steps;

pub use client::{Client, Inbox, LOST, REPEATED, Timer};
pub use parameters::{Mistake, Mqtt, Parameters};
pub use server::Server;
pub use session::Session;

use netsplit::simulation::NodeId;
use netsplit_models_common::transport;
use serde::{Deserialize, Serialize};

/// The connections of a node.
pub type Transport = transport::Transport<Packet>;

/// A packet on a connection.
pub type Frame = transport::Frame<Packet>;

/// A topic of a publisher.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Topic {
    /// Its readings, which are numbered from zero.
    Reading(NodeId),
    /// Whether it is online: 1 or 0.
    Status(NodeId),
}

impl Topic {
    fn is_reading(self) -> bool {
        matches!(self, Topic::Reading(_))
    }
}

/// An application message.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// What it is about.
    pub topic: Topic,
    /// Its content.
    pub payload: u64,
}

/// An MQTT control packet. The number is the packet identifier.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Packet {
    /// The first packet of a connection. The server publishes the will if the connection breaks.
    Connect { will: Option<Message> },
    /// The server has accepted the connection.
    ConnAck,
    /// Carries a message. `dup` says that it may have been sent before. QoS 0 has no identifier.
    Publish { id: Option<u64>, qos: u8, dup: bool, message: Message },
    /// A message of QoS 1 has arrived.
    PubAck(u64),
    /// A message of QoS 2 has arrived.
    PubRec(u64),
    /// The sender will not send this message of QoS 2 again.
    PubRel(u64),
    /// The receiver has discarded this identifier.
    PubComp(u64),
    /// Subscribes to all topics.
    Subscribe,
    /// The server has stored the subscription.
    SubAck,
    /// Asks whether the connection still works.
    PingReq,
    /// It does.
    PingResp,
}
