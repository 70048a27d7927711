//! `omnipaxos` 0.2.0: after a network partition, replicas of one log have decided different entries at the same index. Some
//! of them have lost writes or applied them twice, and nothing reports it.
//!
//! A new leader sends a follower the entries that it lacks, but starts beyond the end of the follower's log. [Fixed in
//! 0.2.4](https://github.com/haraldng/omnipaxos/pull/121).

#[cfg(not(feature = "fixed"))]
mod memory;

use crate::common::agree;
use crate::connection::{Connection, Packet};
use netsplit::prelude::*;
use netsplit::process::foreign::{ByDebug, Foreign, Replayed};
use netsplit::{check::Sweep, nemesis};
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry, Snapshot};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
#[cfg(feature = "fixed")]
use omnipaxos_storage::memory_storage as memory;
use serde::{Deserialize, Serialize};
use std::fmt::{self, Debug};
use std::hash::Hash;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Write(u64);

impl Entry for Write {
    type Snapshot = NoSnapshot;
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct NoSnapshot;

impl Snapshot<Write> for NoSnapshot {
    fn create(_: &[Write]) -> Self {
        NoSnapshot
    }
    fn merge(&mut self, _: Self) {}
    fn use_snapshots() -> bool {
        false
    }
}

/// A message, which prints without the names of its sender and receiver.
#[derive(Clone)]
struct Sent(Message<Write>);

impl Debug for Sent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Message::SequencePaxos(message) => message.msg.fmt(f),
            Message::BLE(message) => message.msg.fmt(f),
        }
    }
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Wake {
    Tick,
    Write,
    Ping,
}

struct Replica {
    paxos: OmniPaxos<Write, memory::MemoryStorage<Write>>,
    connections: Vec<Connection>,
    decided: Vec<u64>,
    writes: u64,
}

impl Replica {
    fn start(replicas: u64, ctx: &mut Context<Replayed<Self>>) -> Self {
        let pid = ctx.id().index() as u64 + 1;
        let nodes = (1..=replicas).collect();
        let cluster_config = ClusterConfig { configuration_id: 1, nodes, ..ClusterConfig::default() };
        let (election_tick_timeout, resend_message_tick_timeout) = (5, 50);
        let server_config = ServerConfig {
            pid,
            election_tick_timeout,
            resend_message_tick_timeout,
            ..ServerConfig::default()
        };
        let config = OmniPaxosConfig { cluster_config, server_config };
        ctx.set_timer(Wake::Tick, milliseconds(10));
        ctx.set_timer(Wake::Write, milliseconds(100 + 7 * pid));
        ctx.set_timer(Wake::Ping, milliseconds(50));
        Replica {
            paxos: config.build(memory::MemoryStorage::default()).expect("a valid configuration"),
            connections: (0..replicas).map(|_| Connection::default()).collect(),
            decided: Vec::new(),
            writes: 0,
        }
    }

    /// Takes what the crate has decided, and what it wants to send.
    fn carry_out(&mut self, ctx: &mut Context<Replayed<Self>>) {
        let decided = self.paxos.read_decided_suffix(self.decided.len() as _).unwrap_or_default();
        self.decided.extend(decided.into_iter().filter_map(|entry| match entry {
            LogEntry::Decided(Write(write)) => Some(write),
            _ => None,
        }));
        #[cfg(not(feature = "fixed"))]
        let messages = self.paxos.outgoing_messages();
        #[cfg(feature = "fixed")]
        let mut messages = Vec::new();
        #[cfg(feature = "fixed")]
        self.paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            let to = message.get_receiver() as usize - 1;
            ctx.send(NodeId::new(to), self.connections[to].pack(Some(ByDebug(Sent(message)))));
        }
    }
}

impl Foreign for Replica {
    type Message = Packet<ByDebug<Sent>>;
    type Timer = Wake;

    fn on_message(&mut self, from: NodeId, packet: Self::Message, ctx: &mut Context<Replayed<Self>>) {
        let (is_new, message) = self.connections[from.index()].unpack(packet);
        if is_new {
            self.paxos.reconnected(from.index() as u64 + 1);
        }
        if let Some(message) = message {
            self.paxos.handle_incoming(message.0.0);
        }
        self.carry_out(ctx);
    }

    fn on_timer(&mut self, wake: Wake, ctx: &mut Context<Replayed<Self>>) {
        match wake {
            Wake::Tick => {
                self.paxos.tick();
                ctx.set_timer(Wake::Tick, milliseconds(10));
            }
            Wake::Write => {
                self.writes += 1;
                let write = Write(1000 * ctx.id().index() as u64 + self.writes);
                // A replica without a leader refuses it.
                let _ = self.paxos.append(write);
                ctx.set_timer(Wake::Write, milliseconds(40));
            }
            Wake::Ping => {
                for (to, connection) in self.connections.iter_mut().enumerate() {
                    if to != ctx.id().index() {
                        ctx.send(NodeId::new(to), connection.pack(None));
                    }
                }
                ctx.set_timer(Wake::Ping, milliseconds(50));
            }
        }
        self.carry_out(ctx);
    }

    fn view(&self) -> impl Debug + Hash {
        #[derive(Debug, Hash)]
        struct Replica<'a> {
            decided: &'a [u64],
        }
        Replica { decided: &self.decided }
    }
}

fn cluster(seed: u64) -> Simulation<Packet<ByDebug<Sent>>> {
    let mut sim = Simulation::new(seed);
    // Links keep the order, as the crate asks.
    sim.set_delay(milliseconds(5));
    sim.add_group("replica", 3, |_, _| Replayed::new(|ctx| Replica::start(3, ctx)));
    sim
}

fn logs(world: &World) -> Vec<&[u64]> {
    world.each::<Replayed<Replica>>().filter_map(Replayed::node).map(|replica| &replica.decided[..]).collect()
}

pub fn check() -> Sweep<'static> {
    netsplit::check(cluster)
        .faults(nemesis::partitions().and(nemesis::isolations()).until(seconds(5)))
        .eventually_after_heal("all have decided the same", |world| {
            let logs = logs(world);
            logs[0].len() > 10 && logs.iter().all(|log| *log == logs[0])
        })
        .always("replicas decide the same entries in the same order", |world| {
            let logs = logs(world);
            logs.iter().all(|one| logs.iter().all(|other| agree(one, other)))
        })
}

pub fn overhead() -> f64 {
    crate::common::overhead::<Replica>(cluster)
}
