//! Timed simulation. `lib.rs` publishes this module as `simulation`, with the trace viewer.
//!
//! A scenario calls `engine.rs` and `faults.rs`. `event_loop.rs` takes the events in order, `effects.rs` applies
//! them, and `transmission.rs` is the path of a message from sending to delivery.

mod aims;
mod backlog;
mod bounds;
mod checking;
mod disks;
pub(crate) mod drain;
mod effects;
pub(crate) mod engine;
mod environment;
mod event_loop;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub(crate) mod event_triggers;
pub(crate) mod explicit;
pub(crate) mod failures;
mod fates;
mod faults;
mod fork;
mod gauges;
mod liveness;
#[cfg(feature = "tracing")]
mod logs;
pub(crate) mod manual;
mod notices;
pub(crate) mod observers;
pub(crate) mod operations;
mod parts;
pub(crate) mod pattern;
mod pauses;
pub(crate) mod pending;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub(crate) mod programs;
#[cfg(feature = "explorer")]
mod search;
pub(crate) mod stage;
pub(crate) mod start_up;
pub(crate) mod transmission;

pub use crate::base::names::{Names, Place, prints_names, role_of};
pub use crate::base::node::{Group, Handle, NodeId, Nodes, place_of};
use crate::base::outlined::Outlined;
pub use crate::base::{clock, time};
pub use crate::world::{Checkpoint, World};
pub use engine::Engine;
pub use observers::Observed;
pub use parts::{Checks, Finder};
pub use pending::Target;
pub use programs::caveats::Caveats;
#[cfg(feature = "explorer")]
pub(crate) use search::SearchStart;

use crate::nodes::mail::Mail;
use crate::nodes::process::{AnyMessage, Context, Process, Value};
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};

/// A simulation of nodes that exchange messages of type `M`.
///
/// A run is a function of the scenario and the seed: the same calls with the same seed give the same run. See
/// the [crate documentation](crate) for an example.
///
/// `Simulation` dereferences to [`Engine`], which has the methods that [run](Engine::run) the simulation,
/// configure its network, inject [faults](Engine::crash) and attach [observers](Engine::observe).
pub struct Simulation<M: Value = AnyMessage> {
    engine: Outlined<Engine>,
    messages: PhantomData<fn(M) -> M>,
}

impl<M: Value> fmt::Debug for Simulation<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.debug_as("Simulation", f)
    }
}

/// The process of a client that is controlled by the scenario. It keeps the messages that it receives.
#[derive(Clone, Debug, Hash)]
pub struct Mailbox<M> {
    received: Vec<M>,
}

impl<M> Mailbox<M> {
    /// Returns the messages received so far, oldest first.
    pub fn received(&self) -> &[M] {
        &self.received
    }
}

impl<M: Value> Process for Mailbox<M> {
    type Message = M;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, message: M, _: &mut Context<Self>) {
        self.received.push(message);
    }
}

impl<M: Value> Simulation<M> {
    /// Creates a simulation without nodes. All random numbers of the run are derived from `seed`.
    pub fn new(seed: u64) -> Self {
        let engine = Engine::new(seed, Box::new(Mail::<M>::new()));
        Simulation { engine: Outlined::new(engine), messages: PhantomData }
    }

    /// Adds a node called `name` that runs `process`. The node starts when the simulation next runs.
    pub fn add<P: Process<Message = M>>(&mut self, name: &str, process: P) -> Handle<P> {
        self.add_single(name, false, process)
    }

    /// Adds `count` nodes called `role-0`, `role-1` and so on. `make` creates each process from its own id and
    /// the ids of the whole group.
    pub fn add_group<P: Process<Message = M>>(
        &mut self,
        role: &str,
        count: usize,
        make: impl FnMut(NodeId, &[NodeId]) -> P,
    ) -> Vec<Handle<P>> {
        self.add_nodes(role, count, false, make)
    }

    /// Adds a client without a process: the test sends for it with [`send`](Simulation::send), and reads its messages with
    /// [`received`](Simulation::received). For a client that acts on its own, use [`add_client_running`](Self::add_client_running).
    ///
    /// Clients are not part of the system under test: by default, a nemesis hits at most their links.
    pub fn add_mailbox(&mut self, name: &str) -> Handle<Mailbox<M>> {
        self.add_single(name, true, Mailbox { received: Vec::new() })
    }

    /// Adds a client called `name` that runs a process: an [`Async`](crate::service::Async) node, a state machine, or the load
    /// generator [`Client`](crate::client::Client). Further clients of the same name are called `name-1`, `name-2` and so on.
    pub fn add_client_running<P: Process<Message = M>>(&mut self, name: &str, process: P) -> Handle<P> {
        self.add_single(name, true, process)
    }

    /// Adds `count` clients of one role, as [`add_group`](Self::add_group) adds servers. For a single client, use
    /// [`add_client_running`](Self::add_client_running).
    pub fn add_clients<P: Process<Message = M>>(
        &mut self,
        role: &str,
        count: usize,
        make: impl FnMut(NodeId, &[NodeId]) -> P,
    ) -> Vec<Handle<P>> {
        self.add_nodes(role, count, true, make)
    }

    fn add_nodes<P: Process<Message = M>>(
        &mut self,
        role: &str,
        count: usize,
        client: bool,
        mut make: impl FnMut(NodeId, &[NodeId]) -> P,
    ) -> Vec<Handle<P>> {
        let first = self.world().ids().count();
        let all: Vec<NodeId> = (first..first + count).map(NodeId::new).collect();
        let processes: Vec<P> = all.iter().map(|&id| make(id, &all)).collect();
        self.add_processes(role, client, false, Box::new(processes));
        all.into_iter().map(Handle::new).collect()
    }

    /// Adds a node whose name is its role, if it is the first of the role.
    fn add_single<P: Process<Message = M>>(&mut self, role: &str, client: bool, process: P) -> Handle<P> {
        let id = NodeId::new(self.world().ids().count());
        self.add_processes(role, client, true, Box::new(vec![process]));
        Handle::new(id)
    }

    /// Sends a message from `from` to `to`, now.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn send(&mut self, from: impl Into<NodeId>, to: impl Into<NodeId>, message: M) {
        self.send_value(from.into(), to.into(), message);
    }

    /// Returns the messages that a client has received, oldest first.
    pub fn received(&self, client: Handle<Mailbox<M>>) -> &[M] {
        &self[client].received
    }
}

impl<M: Value> Deref for Simulation<M> {
    type Target = Engine;
    fn deref(&self) -> &Engine {
        &self.engine
    }
}

impl<M: Value> DerefMut for Simulation<M> {
    fn deref_mut(&mut self) -> &mut Engine {
        &mut self.engine
    }
}

impl<M: Value> From<Simulation<M>> for Engine {
    fn from(sim: Simulation<M>) -> Engine {
        sim.engine.into_inner()
    }
}
