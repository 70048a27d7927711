//! A message queue: producers publish to a broker, which queues for consumers.
//!
//! **As a queue.** Messages are customers. They arrive at a *rate* (the reciprocal of the mean of `arrivals`, times
//! the number of producers), wait in line at the broker, and are *served* by one of c consumers. The *load* per
//! consumer is rate x mean service time / c; the queue is stable if it is below 1. The *sojourn time* of a message
//! lasts from its arrival to the end of its service, and its *waiting time* until its service begins. Kendall
//! (Annals of Mathematical Statistics, 1953) writes such a system A/S/c/K: the distribution of the times between
//! arrivals (M for the memoryless exponential, D for a constant, G for any), that of the service times, the number
//! of consumers, and the largest number of messages in the system (`capacity`). Erlang (1917) gave the probability
//! of waiting in M/M/c. Little (Operations Research, 1961) proved for all distributions that the mean number of
//! messages in the system is the rate times the mean sojourn time. `models/tests/queues.rs` measures all of these.
//!
//! **As a protocol.** A broker delivers a message and waits for the consumer's *acknowledgement*. At most `prefetch`
//! messages of a consumer are unacknowledged at a time (AMQP 0-9-1, `basic.qos`). A message that is not acknowledged
//! within the *visibility timeout* is delivered again (Amazon SQS; AMQP does so when the consumer's connection
//! closes). A producer waits until its message is *confirmed*, and publishes it again after a timeout, up to
//! `retries` times.
//!
//! ```text
//! producer          broker                consumer
//!    | Publish        |                      |
//!    |--------------->| log Accepted         |
//!    |      Confirmed |                      |
//!    |<---------------|                      |
//!    |                | Deliver              |
//!    |                |--------------------->| (service) log the effect
//!    |                |          Acknowledge |
//!    |                |<---------------------|
//! ```
//!
//! A node that waits for an answer can give up or repeat its message. The three guarantees differ in this:
//!
//! - **At most once**: nothing is repeated. The producer publishes once, and the broker forgets a message before it
//!   delivers it. The messages of a crashed consumer are lost.
//! - **At least once**: both repeat, and a repetition counts as a new message. The broker forgets a message when it
//!   is acknowledged, and the consumer acknowledges after processing. If a consumer crashes in between, or is only
//!   slow, the message is processed twice.
//! - **Exactly once**: both repeat, and *a repetition keeps its number*, so that the receiver recognises it. The
//!   message may be delivered several times, but takes effect once. The receiver must store the number as safely as
//!   the effect, so the consumer writes both as one log entry. Only that consumer knows whether it has processed the
//!   message, so the broker writes to its log which consumer gets a message before it delivers it. If the consumer
//!   crashes, the message waits until it is back, like a transaction that is blocked in two-phase commit. (Consumers
//!   could share a database instead of having a log each. Then all would wait for the database.)
//!
//! Copies that the *network* makes are discarded by number under all three guarantees, as in TCP. A receiver
//! remembers a number until the sender says that it is settled (RIFL: Lee et al., "Implementing Linearizability at
//! Large Scale and Low Latency", SOSP 2015); see [`Window`]. In a crash it may lose its numbers. Therefore the broker
//! has an *incarnation* and the consumer a *session*, a number that grows with each restart and is always stable, and
//! they refuse messages for an earlier one. Otherwise this could happen: a message is published, delivered and
//! processed; the broker crashes and forgets it; a late copy of the publication arrives and is taken for a new one.
//!
//! **Durability.** A durable broker has a message in stable storage before it confirms it. A volatile one only keeps
//! its incarnation through a crash, and loses confirmed messages. Exactly once needs a durable broker. With *group commit*,
//! publications that arrive during a sync share the next one, so the latency of a sync does not bound the throughput.
//!
//! **Liveness.** Once the producers stop, every confirmed message is processed, however long the backlog is. While they go on,
//! the broker and one consumer are enough for progress, except with exactly once and a `capacity`.
//!
//! [`MessageQueue`] adds the broker to your own simulation.
//!
//! No process reads a clock, so exhaustive search applies, with one message and few timers and crashes.
//!
//! Left out: priorities and the truncation of the broker's log. The model [`rabbitmq`](crate::rabbitmq) has routing, time
//! to live, dead letters, negative acknowledgements and replication.
//!
//! Messages are delivered in the order in which the broker accepts them; a message that is taken back from a consumer
//! goes to the front. The broker notices the crash of a consumer only by the visibility timeout. It then sends that consumer
//! nothing until it hears from it, unless all consumers are silent. An acknowledgement after the visibility timeout
//! does not count (as in SQS, where it needs the receipt of the last delivery). So with at least once, a timeout
//! shorter than the service of `prefetch` messages starves the line, and the liveness check reports it.
//! Producers are not expected to crash: one that does publishes no more.

mod checks;
mod guarantees;
mod handle;
mod mistake;
#[cfg(feature = "stories")]
mod model;
mod node;
mod options;
#[cfg(feature = "stories")]
mod outcome;
pub mod parameters;
mod protocol;
mod status;
mod steps;
mod subscription;
mod text;

pub use checks::{
    Order, Processed, count_lost, count_repeated, lost, nothing_is_processed_twice, processed_in_order,
};
pub use handle::{Full, MessageQueue, Publication};
pub use node::{Broker, Consumer, HANDED_OUT, LINE, Producer};
pub use options::{BrokerOptions, ConsumerOptions, ProducerOptions};
pub use parameters::{Cluster, Mistake, Parameters, Queue, add_cluster};
#[doc(inline)]
pub use protocol::broker::BrokerTimer;
pub use protocol::consumer::ConsumerTimer;
pub use protocol::producer::ProducerTimer;
pub use protocol::window::{Known, Window};
pub use steps::QueueSteps;
pub use subscription::{Delivery, Subscription};

use netsplit::client::RequestId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Identifies a message, however often it is published and delivered, by its producer and the number there.
pub type MessageId = RequestId;

/// How often a message may take effect.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(clippy::enum_variant_names, reason = "the guarantees are called that")]
pub enum Guarantee {
    /// Never twice, but perhaps never.
    AtMostOnce,
    /// Always, once a durable broker has confirmed it, but perhaps twice.
    AtLeastOnce,
    /// Always, once it is confirmed, and never twice.
    ExactlyOnce,
}

/// What the broker keeps through a crash.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Durability {
    /// Only its incarnation.
    Volatile,
    /// Every message that it has confirmed.
    Durable,
}

/// When the broker confirms a message to its producer.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Confirm {
    /// When it has accepted it.
    Accepted,
    /// When a consumer has acknowledged it. The latency of the operation is then the sojourn time of the message.
    Processed,
}

/// The number of a delivery, greater than all earlier ones of the broker. Displayed as `2#7`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Tag {
    /// The broker's incarnation; compared first.
    pub incarnation: u64,
    /// The number of the delivery in this incarnation, from one.
    pub number: u64,
}

impl fmt::Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.incarnation, self.number)
    }
}

/// The messages between producers, broker and consumers.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A producer publishes a message, for the first time or again.
    Publish {
        /// The message.
        id: MessageId,
        /// The number of the publication. A repetition only has the same number with exactly once.
        number: u64,
        /// The producer has settled all publications below this one.
        first_open: u64,
        /// The incarnation of the broker that this is for.
        incarnation: u64,
    },
    /// The broker has accepted the message, or a consumer has processed it; see [`Confirm`].
    Confirmed(MessageId),
    /// The broker is full, and has not accepted this publication of the message.
    Rejected(MessageId),
    /// The broker has this incarnation: it refuses a publication for another one, or asks a consumer to subscribe again.
    Restarted(u64),
    /// A consumer in this session wants messages. Sent again and again.
    Subscribe(u64),
    /// The broker delivers a message.
    Deliver {
        /// The message.
        id: MessageId,
        /// The number of the delivery. A repetition only has the same tag with exactly once.
        tag: Tag,
        /// The broker has settled all deliveries to this consumer below this one.
        first_open: Tag,
        /// The session of the consumer that this is for.
        session: u64,
    },
    /// The consumer has processed this delivery, now or earlier.
    Acknowledge(Tag),
}
