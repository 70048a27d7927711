//! A deterministic simulator for distributed systems.
//!
//! A protocol is written as a state machine. netsplit runs it over a simulated network with delay, loss, partitions and
//! crashes, and every run is reproduced from its seed.
//!
//! ```
//! use netsplit::prelude::*;
//!
//! #[derive(Clone, Debug, Hash, PartialEq)]
//! enum Message { Ping, Pong }
//!
//! #[derive(Clone, Debug, Hash, Default)]
//! struct Responder { pings: u32 }
//!
//! impl Process for Responder {
//!     type Message = Message;
//!     type Timer = ();
//!     fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
//!         if message == Message::Ping {
//!             self.pings += 1;
//!             ctx.send(from, Message::Pong);
//!         }
//!     }
//! }
//!
//! let mut sim = Simulation::new(7);
//! let server = sim.add("server", Responder::default());
//! let client = sim.add_mailbox("client");
//!
//! sim.partition(client, server);
//! sim.send(client, server, Message::Ping);
//! sim.run();                                   // until nothing is pending
//! assert!(sim.received(client).is_empty());
//!
//! sim.heal();
//! sim.send(client, server, Message::Ping);
//! sim.run();
//! assert_eq!(sim.received(client), [Message::Pong]);
//! assert_eq!(sim[server].pings, 1);
//! ```
//!
//! The [`guide`] has a page for each task: write a protocol, test it, sweep seeds, replay a failure, search every order of
//! events, draw figures, add a model to the command.
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | none | the simulation, sweeps with [`check()`], shrinking |
//! | `checker` | [`history`] and [`checker`]: are the answers that clients got consistent? |
//! | `explorer` | [`explore()`]: exhaustive search (includes `checker`) |
//! | `files` | recorded histories of other systems, [checked by name](checker::files::CheckedFile) (includes `checker`) |
//! | `plot` | [`plot`]: figures as SVG and PNG |
//! | `data` | serde's traits for faults, plans and links |
//! | `graph` | [`Topology::from_graph`](topology::Topology::from_graph): topologies from a graph of cables |
//! | `proptest` | [`strategies`]: fault plans and workloads as proptest strategies |
//!
//! The command line is a crate of its own, `netsplit-command`, and runs the models of your crate, too: see
//! [`guide::model`].
//!
//! # Architecture
//!
//! Each folder of `src/` is a layer and imports only those above it in this table; `tests/layers.rs` enforces that.
//!
//! | folder | what it holds | public modules |
//! |---|---|---|
//! | `base` | time, clocks, random numbers, distributions, names of nodes, small maps | [`time`], [`clock`], [`random`], [`distribution`], [`node`], [`fingerprint`], [`sorted`], [`table`] |
//! | `network` | delay and loss of links, regions, message addresses | [`network`], [`links`], [`topology`] |
//! | `faults` | faults, plans of faults, and nemeses that draw plans | [`fault`], [`nemesis`] |
//! | `protocol` | what a protocol is written against | [`process`], [`storage`], [`client`], [`foreign`], [`driver`] |
//! | `observe` | records of a run, and everything that reads them | [`record`], [`digest`], [`story`], [`metrics`], [`impact`], [`staleness`] |
//! | `consistency` | histories of what clients saw, and their checkers | [`history`], [`checker`] |
//! | `world` | the state of all nodes and links, and its one transition function | [`world`] |
//! | `judging` | what must hold of a run, and the one judge | [`judge`], [`property`], [`promise`] |
//! | `page` | the HTML page of a run | [`page`] |
//! | `simulation` | runs the world with time and randomness | [`simulation`] |
//! | `explorer` | runs the world in every order of events | [`explorer`] |
//! | `check` | sweeps over seeds, shrinking, regressions | [`mod@check`], [`shrink`], [`timed`], [`strategies`] |
//! | `plot` | figures | [`plot`] |
//! | `command` | the command line, and the interface to models | the crate `netsplit-command` |
//!
//! **One transition function.** `World::apply` changes the state of nodes and links, and appends effects: send a message,
//! set a timer, wait for the disk. It draws no random numbers and schedules nothing. The simulation gives each
//! effect a time; the explorer tries them in every order. So a protocol is written once.
//!
//! **Messages have no type in the engine.** Handlers are compiled for each protocol. Everything else is compiled once: a
//! message lies in a typed `Mail` from sending until its handler takes it, and the engine passes on its number.
//!
//! **Randomness is addressed.** A message's address is its link and its number on that link, `n3>n1#4`. Its random numbers
//! are a function of the seed and this address, so one message can be changed by an [`Edit`](fault::Edit) while all others
//! keep their fate. See [`random`].
//!
//! **Observers read records, never the world.** Metrics, histories, digests and drawings are made from the same stream of
//! [records](record). A run without observers records nothing.
//!
//! **A run has a [`digest`]** over its records. It is equal in debug and release builds, on any number of threads, and on all
//! little-endian 64-bit platforms and WebAssembly. [`ENGINE`] is raised when a pinned digest changes.
//!
//! # Words
//!
//! | word | meaning |
//! |---|---|
//! | sweep | a scenario under many seeds; the function [`check()`] creates one |
//! | property | a condition on the state of a run |
//! | promise | a condition on the history of the clients |
//! | check | a property or a promise, by its name; [`Checked`](judge::Checked) adds the verdict on one run |
//! | checker | an algorithm that decides whether a history is consistent |
//! | case | everything that a run of a scenario depends on: a seed, faults and edits |
//! | part | one of several equal shares of a sweep, such as `7/100` |
//! | driver | runs a process with real sockets, clocks and disks; the simulation and the explorer are not drivers |

#![cfg_attr(docsrs, feature(doc_cfg))]

mod base;
pub mod check;
#[cfg(feature = "checker")]
mod consistency;
#[cfg(feature = "explorer")]
pub mod explorer;
mod faults;
pub mod guide;
mod judging;
pub mod network;
mod observe;
pub mod page;
#[cfg(feature = "plot")]
pub mod plot;
mod protocol;
pub mod simulation;
pub mod world;

pub use base::{ENGINE, InvalidValue, clock, distribution, fingerprint, node, random, sorted, table, time};
#[cfg(feature = "proptest")]
pub use check::strategies;
#[cfg(feature = "explorer")]
pub use check::timed;
pub use check::{check, shrink};
#[cfg(feature = "checker")]
pub use consistency::{checker, history};
#[cfg(feature = "explorer")]
pub use explorer::{explore, explore_from};
pub use faults::{fault, nemesis};
pub use judging::{judge, promise, property};
pub use network::{links, topology};
pub use observe::{digest, impact, metrics, record, staleness, story};
pub use protocol::{client, driver, foreign, process, storage};
pub use simulation::Simulation;

/// What a model or a test needs at its top: `use netsplit::prelude::*;`.
pub mod prelude {
    pub use crate::base::node::NodeId;
    pub use crate::base::time::{microseconds, milliseconds, nanoseconds, seconds};
    pub use crate::protocol::process::{Context, Process, Status};
    pub use crate::simulation::Simulation;
    pub use crate::world::World;
}
