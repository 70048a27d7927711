//! A deterministic simulator for distributed systems.
//!
//! A node is a state machine, or an [`async fn`](service). netsplit runs it over a simulated network with delay, loss, partitions and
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
//! events, draw figures, add a model to the command. It also has the [limits](guide::limits) and a [glossary](guide::glossary).
//!
//! # Where to find what
//!
//! | to | use |
//! |---|---|
//! | write a node | [`service`] for an `async fn`, [`process`] for a state machine |
//! | add servers | [`Simulation::add`], or [`add_group`](Simulation::add_group) if they know each other |
//! | add a client | [`Simulation::add_client_running`], with a node of your own or the load generator of [`client`] |
//! | act from the test itself | [`Simulation::run_client`] for calls, a [mailbox](Simulation::add_mailbox) for single messages |
//! | set delays, loss and regions | [`network`], [`distribution`] |
//! | inject faults | [`nemesis`] for random ones, [`fault`] for planned ones |
//! | test under many seeds | [`check()`] |
//! | test every order of events | [`explore()`] |
//! | check linearizability or isolation | [`checker`] |
//! | measure and draw | [`observe`], [`plot`] |
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | none | the simulation, sweeps with [`check()`], shrinking |
//! | `checker` | [`checker`]: consistency checks of client histories |
//! | `explorer` | [`explore()`]: exhaustive search (includes `checker`) |
//! | `files` | recorded histories of other systems, [checked by name](checker::files::CheckedFile) (includes `checker`) |
//! | `plot` | [`plot`]: figures as SVG, PNG and PDF |
//! | `data` | serde's traits for faults, plans and links |
//! | `graph` | [`Topology::from_graph`](network::topology::Topology::from_graph): topologies from a graph of cables |
//! | `proptest` | [`check::strategies`]: fault plans and workloads as proptest strategies |
//! | `tracing` | events of `tracing` and `log` in reports and the trace viewer |
//!
//! The command line is a crate of its own, `netsplit-command`, and runs the models of your crate, too: see
//! [`guide::model`].
//!
//! `docs/architecture.md`, which `netsplit guide architecture` prints, describes the layers and invariants of the source.

#![warn(missing_debug_implementations)]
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
pub mod observe;
#[cfg(feature = "plot")]
pub mod plot;
mod protocol;
pub mod simulation;

// `simulation` shows their items. Rustdoc's JSON would lose those, so `.ci/compatibility` needs the modules visible.
#[cfg_attr(not(api_listing), doc(hidden))]
pub mod page;
#[cfg_attr(not(api_listing), doc(hidden))]
pub mod world;

pub use base::{ENGINE, InvalidValue, distribution};
pub use check::check;
#[cfg(feature = "checker")]
pub use consistency::checker;
#[cfg(feature = "explorer")]
pub use explorer::{explore, explore_from};
pub use faults::{fault, nemesis};
pub use protocol::{client, service};
pub use simulation::Simulation;

// Released paths of modules that are internal, or are documented under another path.
#[cfg(feature = "formulas")]
#[doc(hidden)]
pub use base::variables;
#[cfg(feature = "proptest")]
#[doc(hidden)]
pub use check::strategies;
#[cfg(feature = "explorer")]
#[doc(hidden)]
pub use check::timed;
#[cfg(feature = "checker")]
#[doc(hidden)]
pub use consistency::history;
#[doc(hidden)]
pub use {
    base::{clock, fingerprint, node, random, sorted, table, time, units},
    check::shrink,
    judging::{judge, promise, property},
    network::{links, topology},
    observe::{digest, impact, metrics, record, staleness, story},
    protocol::{driver, foreign, storage},
};

pub mod process {
    //! Nodes as state machines: [`Process`] and its [`Context`].
    //!
    //! A process does no I/O and reads no clock of its own. It sees its surroundings only through [`Context`], so
    //! the same process runs in timed simulation and under exhaustive search.

    pub use crate::base::sorted;
    pub use crate::protocol::process::*;
    pub use crate::protocol::{driver, foreign, station, storage};
}

/// The usual imports of a model or a test: `use netsplit::prelude::*;`.
pub mod prelude {
    #[doc(no_inline)]
    pub use crate::{
        process::{Context, Process, Status},
        simulation::time::{microseconds, milliseconds, minutes, nanoseconds, seconds},
        simulation::{NodeId, Simulation, World},
    };
    #[doc(no_inline)]
    pub use std::time::Duration;
}
