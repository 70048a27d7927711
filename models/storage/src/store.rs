//! Two replicated key-value stores: a consistent one and an available one.
//!
//! Gilbert and Lynch ("Brewer's Conjecture and the Feasibility of Consistent, Available, Partition-Tolerant Web
//! Services", SIGACT News 2002) proved that no store can both answer on each side of a partition and let every read
//! see the last write. Both stores here are the same process, [`Replica`], with different options:
//!
//! | | [`Abd`]: consistent | [`Dynamo`]: available |
//! |---|---|---|
//! | a write or a read waits for | a majority | W or R of N replicas |
//! | the number of a write | one more than the highest at a majority | the time by the clock: the last writer wins |
//! | before a read answers | it writes the value back to a majority | |
//! | after a read has answered | | it repairs replicas with an older value |
//!
//! The first is the register of Attiya, Bar-Noy and Dolev ("Sharing Memory Robustly in Message-Passing Systems",
//! JACM 1995) with many writers (Lynch and Shvartsman, FTCS 1997). The second is the store of DeCandia et al.
//! ("Dynamo: Amazon's Highly Available Key-value Store", SOSP 2007) without hinted hand-off, anti-entropy,
//! vector clocks and a ring: every replica holds every key. With R + W > N a read sees all writes that were complete
//! when it began. Even so, the store is not linearizable: of two reads that overlap a write, the first may see it and
//! the second not. For example, a write has reached one replica of three; a read asks that one and another, and
//! returns the new value; the next read asks the other two, and returns the old one.
//!
//! In the second store only reads bring a write to replicas that have missed it. It therefore promises that all reads of a key
//! agree a second and twenty reads after the last write and the last fault. Once clients stop, replicas may differ for ever. So the
//! check that all replicas store the same runs under load: each value, or a newer one, must reach all of them.
//!
//! ```text
//! client          replica (coordinates)      other replicas
//!   | Request          |                          |
//!   |----------------->| Get                      |
//!   |                  |------------------------->|    a read, and a write that needs a number
//!   |                  |                      Got |
//!   |                  |<-------------------------|
//!   |                  | Put                      |    a write, and a read that writes back
//!   |                  |------------------------->| (durable before the answer)
//!   |                  |                   Stored |
//!   |             Done |<-------------------------|
//!   |<-----------------|                          |
//! ```
//!
//! The replica that a client asks coordinates the operation; nodes that store nothing can coordinate, too. The
//! coordinator repeats its questions until it gives up. Replicas have a value in stable storage before they
//! acknowledge it. A coordinator that crashes forgets its operations.
//!
//! A copy of a request can arrive after its coordinator has crashed and restarted. A consistent store ignores a write that
//! it finds in its own log: the coordinator stores a value before it asks others to. A client tries each operation only
//! once, as a write that is retried at another replica may take effect twice.
//!
//! Exhaustive search applies to [`Abd`], but not to [`Dynamo`], which reads clocks.
//!
//! This file has the messages, and `store/protocol.rs` the rules. `store/node.rs` runs those in a simulation.

pub mod abd;
mod checks;
mod cluster;
pub mod dynamo;
mod mistake;
mod node;
mod options;
mod outcome;
mod protocol;
mod seen;
mod status;
mod text;

pub use abd::{Abd, AbdParameters};
pub use checks::converged;
pub use cluster::{Requests, add_replicas};
pub use dynamo::{Dynamo, DynamoParameters};
pub use mistake::Mistake;
pub use node::Replica;
pub use options::{AfterRead, Contact, Numbers, Options};
pub use protocol::Timer;

use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use serde::{Deserialize, Serialize};

/// A value with its number: the higher one is newer. Values are unique, so they break ties.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Numbered {
    /// Compared first.
    pub number: u64,
    /// The write that stored it.
    pub value: RequestId,
}

/// The messages between clients, coordinators and replicas.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// From a client.
    Request { id: RequestId, operation: KeyValueOperation },
    /// To a client: the result of its request.
    Done { id: RequestId, response: KeyValueResponse },
    /// To a replica, for operation `id`: asks for the stored value.
    Get { id: RequestId, key: u64 },
    /// The stored value.
    Got { id: RequestId, stored: Option<Numbered> },
    /// To a replica: stores this value, unless it has a newer one.
    Put { id: RequestId, key: u64, value: Numbered },
    /// This value, or a newer one, is stored. After a restart, the coordinator may have begun again with a higher number.
    Stored { id: RequestId, value: Numbered },
}
