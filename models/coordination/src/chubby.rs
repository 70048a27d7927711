//! A lock by consensus: the calls of a lock service are ordered by a replicated log.
//!
//! Burrows, "The Chubby lock service for loosely-coupled distributed systems", OSDI 2006. ZooKeeper and etcd work alike. A worker
//! keeps a *session* with the service: it calls at intervals, and the session is over if it is silent for longer than its *lease*.
//! Then the lock is free again, after a *lock-delay* in which late writes of the old holder arrive. The replicas run [`raft`], where
//! Chubby runs Paxos.
//!
//! How do replicas agree that a session is over? The leader adds its time to each call, and all of them compare the leases with
//! this time when they apply it (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.3).
//!
//! ```text
//! worker-0         leader             followers        store
//!   | Acquire        |                  |                |
//!   |--------------->| AppendEntries    |                |
//!   |                |----------------->|                |
//!   |                |         Appended |                |
//!   |         Answer |<-----------------|                |
//!   |<---------------|                  |                |
//!   | Write          |                  |                |
//!   |--------------------------------------------------->| unless a higher sequencer was seen
//! ```
//!
//! - **Fenced**: if a worker pauses for longer than its lease, two workers may believe that they hold the lock. So each acquisition
//!   has a *sequencer*, greater than all before, and the store refuses writes with a lower one.
//! - **Fair**: `Acquire` waits in line. `TryAcquire` does not, and the worker tries again later.
//! - **Re-entrant**: a holder that enters again only counts, as in Apache Curator. It releases the lock when it has left as often.
//!
//! **A session outlives its leader** (section 2.9). While nobody leads, no call is answered, and all leases run out. So a worker whose
//! lease is over stops its work, and goes on if it hears within a *grace period* that it still has the lock. And a new leader extends
//! all sessions. etcd and ZooKeeper do that, too.
//!
//! **Progress is checked only after all faults are repaired.** A connected majority is not enough: a worker that reaches the leader,
//! and does not hear it, keeps its session and the lock without knowing.
//!
//! Leases take a second here and the grace period four, instead of 12 s and 45 s.

mod locks;
#[cfg(feature = "models")]
mod model;
pub mod parameters;
pub mod part;
#[cfg(feature = "models")]
mod worker;

pub use locks::{Locks, Received};
pub use parameters::{Chubby, Mistake, Parameters};
#[cfg(feature = "models")]
pub use worker::Worker;

use crate::raft;
use netsplit::prelude::*;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A call of a worker. Each keeps its session alive.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub enum Call {
    /// Only keeps the session alive.
    KeepAlive,
    /// The lock, as soon as it is free.
    Acquire,
    /// The lock, if it is free.
    TryAcquire,
    /// To give the lock back.
    Release,
}

/// A call. Those of a worker are numbered, so that late copies are recognised.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Request {
    pub worker: NodeId,
    pub number: u64,
    pub call: Call,
    pub lease: Duration,
}

/// The messages between workers, replicas and the store.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// To the leader.
    Call(Request),
    /// To a worker: its last call, and the sequencer if it holds the lock.
    Answer { number: u64, sequencer: Option<u64> },
    /// To the store.
    Write { sequencer: u64 },
}

/// The store that only the holder of the lock may write to. Its log has the sequencer of each write.
#[derive(Clone, Debug, Default, Hash)]
pub struct Store {
    /// The highest sequencer that it has seen.
    highest: u64,
}

impl Process for Store {
    type Message = raft::Message<Locks>;
    type Timer = ();

    /// Enabled unless a higher sequencer has been seen.
    fn on_message(&mut self, _: NodeId, message: Self::Message, ctx: &mut Context<Self>) {
        if let raft::Message::Client(Message::Write { sequencer }) = message
            && sequencer >= self.highest
        {
            self.highest = sequencer;
            ctx.append(&sequencer);
            ctx.sync();
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.highest = ctx.log().flatten().last().unwrap_or(0);
    }
}
