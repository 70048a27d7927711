//! The options of the three kinds of node.

use super::{Confirm, Durability, Guarantee};
use netsplit::client::Arrivals;
use netsplit::distribution::Distribution;
use std::time::Duration;

/// The options of a broker.
#[derive(Clone, Debug, Hash)]
pub struct BrokerOptions {
    /// How often a message may take effect.
    pub guarantee: Guarantee,
    /// Which messages are durable, and so survive a crash.
    pub durability: Durability,
    /// Whether publications that arrive during a sync share the next one.
    pub group_commit: bool,
    /// When it confirms a message.
    pub confirm: Confirm,
    /// The largest number of messages in line and unacknowledged; zero for no limit.
    pub capacity: usize,
    /// The largest number of unacknowledged messages of a consumer.
    pub prefetch: usize,
    /// How long a consumer has to acknowledge a message.
    pub visibility_timeout: Duration,
    /// Puts a message that is taken back from a consumer at the end of the line, and not at the front.
    pub requeues_last: bool,
}

/// The options of a consumer.
#[derive(Clone, Debug, Hash)]
pub struct ConsumerOptions {
    /// The service time of a message.
    pub service: Distribution,
    /// The interval between its subscriptions.
    pub heartbeat_interval: Duration,
    /// With exactly once, it recognises messages after a restart that it has processed before.
    pub guarantee: Guarantee,
    /// Writes effects to the log. With exactly once, they are always written.
    pub audit: bool,
    /// Acknowledges a message when it arrives, before processing it (AMQP calls that automatic acknowledgement).
    pub acknowledges_first: bool,
}

/// The options of a producer.
#[derive(Clone, Debug, Hash)]
pub struct ProducerOptions {
    /// When it publishes new messages.
    pub arrivals: Arrivals,
    /// The number of messages; zero for no limit.
    pub messages: u64,
    /// How long it waits for a confirmation.
    pub timeout: Duration,
    /// How often it publishes a message again.
    pub retries: u32,
    /// With at most once, it publishes nothing again; with exactly once, under the same number.
    pub guarantee: Guarantee,
    /// Remembers the confirmed messages, for checks.
    pub audit: bool,
}
