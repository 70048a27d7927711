//! Nodes that speak the protocol of [Maelstrom](https://github.com/jepsen-io/maelstrom): JSON lines on their standard streams.
//!
//! A [`Test`] adds its nodes, the services that they can ask, and clients to a simulation.
//!
//! | file | what it holds |
//! |---|---|
//! | `client.rs`, `workload.rs` | clients and what they ask |
//! | `reply.rs` | whether a reply fits its request |
//! | `service.rs` | `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso` |
//! | `seen.rs`, `judge.rs`, `kafka.rs`, `lock.rs` | what must be true of the answers |
//! | `window.rs` | when nodes must answer |

mod client;
mod judge;
mod kafka;
mod lock;
mod reply;
mod seen;
mod service;
mod window;
mod workload;

pub use window::Window;
pub use workload::Workload;

use crate::message::line;
use crate::node::Host;
use crate::packet::Packet;
use crate::streams::{SETUP, Streams};
use client::Client;
use netsplit::check::{Promise, Property, When};
use netsplit::checker::transactions::Isolation;
use netsplit::distribution::{Decimal, uniform};
use netsplit::network::Link;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use netsplit_linux::find_program;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use service::{SERVICES, Service};
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// How long nobody asks anything before the last reads.
const QUIET: Duration = Duration::from_secs(10);
/// The time for the last reads, unless the timeout of clients is longer.
const LAST: Duration = Duration::from_secs(2);
/// When a node must have answered the opening.
const OPENING: Duration = Duration::from_secs(10);

/// Starts a program unless the files in its directory have more than `$0` bytes.
const WITH_LIMIT: &str = r#"bytes=$(find . -xdev -type f -exec cat {} + | wc -c)
[ "$bytes" -le "$0" ] && exec "$@"
echo "cannot restart with $bytes bytes in its files; the limit is $0" >&2
exit 1"#;

/// The neighbours of each node, as the message `topology` tells them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[allow(missing_docs, reason = "the names say it")]
pub enum Topology {
    #[default]
    Grid,
    Line,
    Total,
    Tree,
    Tree2,
    Tree3,
    Tree4,
}

/// A test of a program that speaks the protocol.
#[derive(Clone, Debug)]
pub struct Test {
    /// What clients ask.
    pub workload: Workload,
    /// The number of nodes.
    pub nodes: usize,
    /// The number of clients, each of which asks one thing at a time.
    pub clients: usize,
    /// The average time between two requests of all clients together.
    pub interval: Duration,
    /// When the last request begins, but for the last reads.
    pub time_limit: Duration,
    /// How long a client waits for an answer.
    pub time_out: Duration,
    /// For the workload `broadcast`.
    pub topology: Topology,
    /// What transactions promise.
    pub consistency: Isolation,
    /// The share of requests that must succeed.
    pub availability: Decimal,
    /// The number of keys that are in use at a time.
    pub key_count: u64,
    /// The largest number of steps of a transaction.
    pub max_txn_length: u64,
    /// About how many writes a key gets before another one takes its place.
    pub max_writes_per_key: u64,
    /// Whether nodes can ask `lin-kv` and the other services.
    pub services: bool,
    /// When nodes must answer.
    pub must_answer: Vec<Window>,
    /// For the workload `lock`: how long a client holds the lock unless it releases it.
    pub lease: Duration,
    /// For the workload `sharded-kv`: the number of nodes of a group.
    pub group_size: usize,
    /// For the workload `sharded-kv`: when clients stop moving keys.
    pub moves_until: Duration,
    /// The most bytes in the files of its directory with which a node can restart. See [`Test::program`].
    pub max_stored_bytes: Option<u64>,
    /// The most messages that a node may send to nodes and services in one second. Without a limit, a run in which messages multiply
    /// would never end.
    pub max_message_rate: u64,
}

impl Default for Test {
    fn default() -> Self {
        Test {
            workload: Workload::default(),
            nodes: 5,
            clients: 5,
            interval: milliseconds(200),
            time_limit: seconds(60),
            time_out: seconds(5),
            topology: Topology::default(),
            consistency: Isolation::StrictSerializable,
            availability: Decimal::default(),
            key_count: 10,
            max_txn_length: 4,
            max_writes_per_key: 16,
            services: true,
            must_answer: Vec::new(),
            lease: seconds(1),
            group_size: 3,
            moves_until: seconds(60),
            max_stored_bytes: None,
            max_message_rate: 20_000,
        }
    }
}

impl Test {
    /// Returns how long a run takes.
    pub fn duration(&self) -> Duration {
        self.time_limit
            + if self.workload.reads_last() { QUIET + LAST.max(self.time_out) } else { seconds(1) }
    }

    /// Returns a node that runs the program `name`, within [`Test::max_stored_bytes`].
    ///
    /// # Errors
    /// Fails if there is a limit and no such program.
    pub fn program(&self, name: &str) -> io::Result<Host> {
        let Some(limit) = self.max_stored_bytes else { return Ok(Host::program(name)) };
        let program = find_program(name)?.display().to_string();
        Ok(Host::program("/bin/sh").args(["-c", WITH_LIMIT, &limit.to_string(), &program]))
    }

    /// Adds the nodes, which run `program`, with the services and the clients.
    ///
    /// # Panics
    /// Panics if there are no nodes or no clients.
    #[track_caller]
    pub fn add_to(&self, sim: &mut Simulation<Packet>, program: &Host) {
        assert!(self.nodes > 0 && self.clients > 0, "a test needs nodes and clients");
        let nodes: Vec<NodeId> = (0..self.nodes)
            .map(|index| sim.add(&node(index), program.clone().speaking(self.opening(index))).id())
            .collect();
        for service in self.service_names() {
            sim.add_client_running(service, Service::new(service));
        }
        // As if each client were beside its node: delays would hide what is inconsistent.
        let near = Link { delay: uniform(microseconds(50)..=microseconds(150)), ..Link::default() };
        let test = Arc::new(self.clone());
        for number in 0..self.clients {
            let (server, index) =
                (nodes[number % nodes.len()], self.nodes + self.service_names().len() + number);
            let client =
                sim.add_client_running(&format!("c{index}"), Client::new(test.clone(), number, server));
            sim.set_links(client, server, &near);
            sim.set_links(server, client, &near);
        }
    }

    /// Returns what a node is told before anybody else speaks to it.
    fn opening(&self, index: usize) -> Streams {
        let names: Vec<String> = (0..self.nodes).map(node).collect();
        let mut init = json!({"type": "init", "msg_id": 1, "node_id": names[index], "node_ids": names});
        if self.workload == Workload::ShardedKv {
            init["groups"] = json!(names.chunks(self.group_size.max(1)).collect::<Vec<_>>());
        }
        let topology = json!({"type": "topology", "msg_id": 2, "topology": self.neighbours()});
        let bodies = [Some(init), (self.workload == Workload::Broadcast).then_some(topology)];
        let lines = bodies.into_iter().flatten().map(|body| line(SETUP, &names[index], body));
        Streams::new(lines.collect(), self.max_message_rate)
    }

    fn neighbours(&self) -> Value {
        let side = (1..).find(|side| side * side >= self.nodes).unwrap_or(1);
        let in_tree = |width: usize, a: usize, b: usize| a != b && (a.max(b) - 1) / width == a.min(b);
        let near = |a: usize, b: usize| match self.topology {
            Topology::Grid => (a / side == b / side && a.abs_diff(b) == 1) || a.abs_diff(b) == side,
            Topology::Line => a.abs_diff(b) == 1,
            Topology::Total => a != b,
            Topology::Tree | Topology::Tree2 => in_tree(2, a, b),
            Topology::Tree3 => in_tree(3, a, b),
            Topology::Tree4 => in_tree(4, a, b),
        };
        let of = |a: usize| (0..self.nodes).filter(|b| near(a, *b)).map(node).collect::<Vec<_>>();
        (0..self.nodes).map(|a| (node(a), json!(of(a)))).collect()
    }

    fn service_names(&self) -> &'static [&'static str] {
        if self.services { &SERVICES } else { &[] }
    }

    fn groups(&self) -> u64 {
        self.nodes.div_ceil(self.group_size.max(1)) as u64
    }

    /// Returns the index of the node that a client asks.
    fn server(&self, client: usize) -> usize {
        client.saturating_sub(self.nodes + self.service_names().len()) % self.nodes
    }

    /// Returns what must be true of the answers that clients get.
    pub fn promises(&self) -> Vec<Promise<'static>> {
        judge::promises(self)
    }

    /// Returns what must be true of the programs.
    pub fn properties(&self) -> Vec<Property<'static>> {
        let without = |flaw: fn(&Streams) -> Option<&str>| {
            move |world: &World| {
                let flaw = world.ids().find_map(|node| {
                    let flaw = flaw(world.get::<Host>(node)?.streams.as_ref()?)?;
                    Some(format!("{} {flaw}", world.name(node)))
                });
                flaw.map_or(Ok(()), Err)
            }
        };
        let answers = |client: &Client| client.flaw.clone().map_or(Ok(()), Err);
        vec![
            Property::blaming(When::Always, "no node ends", (), |(), world| {
                let ended = world.ids().find_map(|node| Some((node, world.get::<Host>(node)?.read_exit()?)));
                let Some((node, exit)) = ended else { return Ok(()) };
                Err((exit.origin, format!("{} {}", world.name(node), exit.text)))
            }),
            Property::always("nodes print messages only", without(|streams| streams.flaw.as_deref())),
            Property::always("no node floods the network", without(|streams| streams.flood.as_deref())),
            Property::always_of_each("answers are as documented", answers),
            Property::always("nodes answer the first message", |world: &World| {
                if world.now() < Time::ZERO + OPENING {
                    return Ok(());
                }
                let silent = world.ids().find(|node| {
                    let streams = world.get::<Host>(*node).and_then(|host| host.streams.as_ref());
                    streams.is_some_and(|streams| !streams.has_opened)
                });
                let Some(node) = silent else { return Ok(()) };
                Err(format!("{} has not answered \"init\" after {} s", world.name(node), OPENING.as_secs()))
            }),
        ]
    }
}

fn node(index: usize) -> String {
    format!("n{index}")
}
