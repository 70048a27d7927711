//! The options of a store: which quorums it asks, and what it does with the answers.

use super::Mistake;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The options of a store.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Options {
    /// The number of replicas that a query waits for.
    pub read_quorum: usize,
    /// The number of replicas that a write waits for.
    pub write_quorum: usize,
    /// Where the number of a write comes from.
    pub numbers: Numbers,
    /// What a read does with the value that it has read.
    pub after_read: AfterRead,
    /// The replicas that a coordinator asks.
    pub contact: Contact,
    /// Replicas write values to stable storage before they acknowledge them. Otherwise they lose them in a crash.
    pub durable: bool,
    /// The time after which a coordinator asks replicas again that have not answered.
    pub resend_interval: Duration,
    /// The time after which a coordinator gives up a request.
    pub give_up: Duration,
    /// An injected bug.
    pub mistake: Mistake,
}

/// Where the number of a write comes from.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Numbers {
    /// One more than the highest number at a quorum.
    Quorum,
    /// The coordinator's clock, in nanoseconds.
    Clock,
}

/// What a read does with the value that it has read.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum AfterRead {
    /// Stores it at a write quorum, and then answers.
    WriteBack,
    /// Answers, and then stores it at every replica with an older value.
    Repair,
    /// Only answers.
    Nothing,
}

/// The replicas that a coordinator asks.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Contact {
    /// All replicas. The first ones to answer are the quorum.
    All,
    /// A random quorum for each operation.
    Quorum,
}
