//! Fail-over: Sentinel makes a replica the master when the old one does not answer (Redis documentation, "High availability with
//! Redis Sentinel").
//!
//! ```text
//! worker-0         store-0          store-1          sentinel
//!   | Acquire        | (master)       | (replica)      |
//!   |--------------->| Replicate      |                |
//!   |        Granted |----------- - - |                |
//!   |<---------------|                |                |
//!   |                x (crashes)      |         Master |
//!   |<---------------------------------<---------------| (no answer for `down_after`)
//!   |                                 | (master, without the key)
//! ```
//!
//! Replication is asynchronous, so the new master may lack the last key, and grants the lock again. A worker can ask with `WAIT` until
//! replicas have the key.
//!
//! There are usually three Sentinels, which decide by majority. One stands for them here. Workers ask it for the master once a second,
//! as Redisson does.

use super::{Message, Parameters};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::sync::Arc;

/// The master, and the number of fail-overs so far.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Master {
    pub epoch: u64,
    pub node: NodeId,
}

/// How much a store has of a master's writes: the epoch of the master, and the number of the write. A master that has restarted
/// counts on from the time.
pub type Offset = (u64, u64);

/// The timers of Sentinel.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Asks all stores for their offsets.
    Ping,
    /// The master has left a ping unanswered for too long.
    Down,
}

/// The name of the record with the master.
const MASTER: &str = "master";

/// A replica can become the master if it has answered one of the last pings.
const PINGS: u64 = 5;

/// Sentinel.
#[derive(Clone, Debug, Hash)]
pub struct Sentinel {
    options: Arc<Parameters>,
    /// All stores and workers.
    others: Vec<NodeId>,
    master: Master,
    pings: u64,
    /// Whether the master has answered all pings.
    is_up: bool,
    /// The last offset of each store, and the ping that it has answered.
    answers: Map<NodeId, (u64, Offset)>,
}

impl Sentinel {
    pub(super) fn new(options: Arc<Parameters>, others: Vec<NodeId>) -> Self {
        let master = Master { epoch: 0, node: others[0] };
        Sentinel { options, others, master, pings: 0, is_up: true, answers: Map::new() }
    }

    /// Makes the replica the master that has most of the old one's writes.
    fn fail_over(&mut self, ctx: &mut Context<Self>) {
        let replicas = self
            .answers
            .iter()
            .filter(|(store, (ping, _))| **store != self.master.node && ping + PINGS > self.pings);
        if let Some((&node, _)) = replicas.max_by_key(|(_, (_, offset))| *offset) {
            self.master = Master { epoch: self.master.epoch + 1, node };
            ctx.write(MASTER, &self.master);
            ctx.sync();
            ctx.broadcast(&self.others, Message::Master(self.master));
        }
    }
}

impl Process for Sentinel {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Ping, (self.options.down_after / 2).min(seconds(1)));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Offset(offset) = message else { return };
        self.answers.insert(from, (self.pings, offset));
        if from == self.master.node {
            self.is_up = true;
            ctx.cancel_timer(&Timer::Down);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Ping => {
                self.pings += 1;
                ctx.broadcast(&self.others, Message::Master(self.master));
                if std::mem::take(&mut self.is_up) {
                    ctx.set_timer(Timer::Down, self.options.down_after);
                }
                self.on_start(ctx);
            }
            Timer::Down => {
                self.fail_over(ctx);
                self.is_up = true;
            }
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.master = ctx.read(MASTER).expect("it was written as a master").unwrap_or(self.master);
        self.on_start(ctx);
    }
}
