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

#![warn(missing_debug_implementations, unreachable_pub)]
// The build with all features finds unused and unreachable items.
#![cfg_attr(
    not(all(feature = "data", feature = "explorer", feature = "files", feature = "plot")),
    allow(dead_code, unreachable_pub)
)]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod base;
#[cfg(feature = "checker")]
mod consistency;
#[cfg(feature = "explorer")]
pub mod explorer;
mod faults;
pub mod guide;
#[doc(hidden)]
pub mod internal;
#[cfg(feature = "plot")]
mod measure;
pub mod network;
mod nodes;
pub mod observe;
#[cfg(feature = "plot")]
pub mod plot;
mod properties;
mod replay;
mod run;
mod scheduler;
mod stored;
mod sweep;
mod tables;
mod testing;
#[path = "simulation/mod.rs"]
mod timed_simulation;
mod viewer;
mod world;

// The rest of this file has the public paths that differ from the directories. The crate itself imports from the
// directories, except that it reaches `simulation/` through the facade `simulation` below, which adds `page`.

pub use base::{ENGINE, InvalidValue, distribution};
#[cfg(feature = "checker")]
pub use consistency::checker;
#[cfg(feature = "explorer")]
pub use explorer::{explore, explore_from};
pub use faults::{fault, nemesis};
pub use nodes::{client, service};
pub use simulation::Simulation;
pub use testing::check;

pub mod check {
    //! Sweeps: one scenario under many seeds.
    //!
    //! Start with [`check()`]. Each run has two phases. First, faults happen. Then everything heals, and the run
    //! continues until its [liveness](crate::guide::liveness) is decided.
    //!
    //! Seeds run in parallel and without observers. The lowest failing seed is run again to describe and shrink the
    //! failure, so the report is the same for any number of threads.

    pub use crate::properties::promise::Promise;
    pub use crate::properties::property::{Answer, Phase, Property, When};
    pub use crate::replay::explain;
    pub use crate::replay::scene::Scene;
    pub use crate::run::script::{Applied, Script};
    pub use crate::sweep::Way;
    pub use crate::testing::execution::script::Played;
    pub use crate::testing::report::{Report, Small, Violation};
    #[cfg(feature = "proptest")]
    pub use crate::testing::strategies;
    pub use crate::testing::{Sweep, check};

    pub mod seeds {
        //! Dividing the seeds of a sweep among machines.

        pub use crate::sweep::seeds::Part;
    }

    pub mod shrink {
        //! Shrinking: reducing a failing run to a small [`Case`].
        //!
        //! The run is first made *explicit*. Every lost or duplicated message becomes an [`Edit`](crate::fault::Edit), and so does every
        //! delay if necessary. Every fault is paired with its repair, as a [`FaultInterval`]. The workload
        //! becomes a list of operations with their times. The rest of the network is described by a [`Base`],
        //! ideally a constant delay.
        //!
        //! Then delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", TSE 2002) removes
        //! faults, edits, clients, operations and nodes, and rounds times and delays, as long as the run still fails in the
        //! same way: it violates the same check, with the same [kind and site](Origin).
        //! In the result, no single item can be removed, except perhaps the program that violates the
        //! property, which always stays.
        //! A fault that must hit a short window is moved along with the events, so that it does not pin the operations before it.
        //! If more than a few faults and edits remain, small subsets of the original ones are tried, too.
        //!
        //! Random numbers are addressed, so removing one item does not change the others. The seed still determines the random
        //! choices of processes, the duration of syncs and processing, and which unsynced writes survive a crash.

        pub use crate::base::site::Site;
        pub use crate::properties::origin::{Origin, ViolationKind};
        pub use crate::replay::shrink::{Options, Shrunk, Size};
        pub use crate::run::case::{Base, Case, Drawn, Failure, FaultInterval, ParseCaseError, Redraw};
        pub use crate::run::heard::Message;
    }
}

pub mod process {
    //! Nodes as state machines: [`Process`] and its [`Context`].
    //!
    //! A process does no I/O and reads no clock of its own. It sees its surroundings only through [`Context`], so
    //! the same process runs in timed simulation and under exhaustive search.

    pub use crate::base::fingerprint::fingerprint;
    pub use crate::base::sorted;
    pub use crate::nodes::process::{AnyMessage, AnyValue, Caveat, Context, Disk, DiskEvent, Mark};
    pub use crate::nodes::process::{Notice, Outcome, Process, Status, Value};
    pub use crate::nodes::{driver, foreign, station, storage};
}

pub mod simulation {
    //! Timed simulation: one seed, one run.
    //!
    //! [`Simulation`] knows the type of the messages: it adds nodes and sends messages. Everything else is in
    //! [`Engine`], which is not generic and therefore compiled only once.
    //!
    //! [How a run works](crate::guide::how_a_run_works) has the rules for time, randomness, the network,
    //! crashes, pauses and disks.

    pub use crate::timed_simulation::*;

    pub mod page {
        //! The page of a run: one HTML file with everything that happened, to step through, filter and share.
        //!
        //! ```
        //! use netsplit::prelude::*;
        //! use netsplit::simulation::page::{Page, Recording, Run};
        //!
        //! let mut sim = Simulation::<()>::new(7);
        //! let recording = sim.observe(Recording::default());
        //! sim.add_mailbox("client");
        //! sim.run();
        //! let run = Run { seed: 7, recording: sim.observer(recording).clone(), ..Run::default() };
        //! let page = Page { title: "My run".to_string(), runs: vec![run], ..Page::default() };
        //! assert!(page.to_html().starts_with("<!doctype html>"));
        //! ```
        //!
        //! The page holds the runs as JSON and needs no server. A program can also
        //! [write a run](Run::to_json) for a page that is already open.
        //!
        #![doc = include_str!("viewer/format.md")]

        pub use crate::viewer::{Format, Page, Recording, Run};
    }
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
