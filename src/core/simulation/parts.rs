//! Simulations that are made of parts with message types of their own, and async clients of tests.

use super::{Engine, Simulation};
use crate::base::node::{NodeId, Nodes};
use crate::base::outlined::Outlined;
use crate::nodes::mail::Mail;
use crate::nodes::process::Value;
use crate::nodes::service::{Async, Node};
use crate::properties::promise::Promise;
use crate::properties::property::Property;
use crate::world::World;
use std::fmt;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, PoisonError};

/// A [`Target`](super::Target) that can capture.
/// Finds the node of a [target](Engine::add_target), if it has one now.
pub type Finder = Arc<dyn Fn(&World) -> Option<NodeId> + Send + Sync>;

/// The checks that a part brings into a simulation. See [`Engine::declare_part`].
#[derive(Default)]
#[non_exhaustive]
pub struct Checks {
    /// The properties of its nodes.
    pub properties: Vec<Property<'static>>,
    /// The guarantees for the history of calls to it.
    pub promises: Vec<Promise<'static>>,
    /// The targets at which faults can aim, by their names.
    pub targets: Vec<(String, Finder)>,
}

impl fmt::Debug for Checks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Checks")
            .field("properties", &self.properties)
            .field("promises", &self.promises)
            .finish_non_exhaustive()
    }
}

impl Checks {
    /// Adds a target of faults. The target `leader` of the part `store` is called `store-leader`.
    pub fn add_target(
        &mut self,
        name: &str,
        find: impl Fn(&World) -> Option<NodeId> + Send + Sync + 'static,
    ) {
        self.targets.push((name.to_string(), Arc::new(find)));
    }

    fn has(&self, name: &str) -> bool {
        self.properties.iter().any(|it| it.name == name) || self.promises.iter().any(|it| it.name == name)
    }
}

#[derive(Clone)]
pub(super) struct CheckedPart {
    name: String,
    nodes: Vec<NodeId>,
    checks: Arc<dyn Fn() -> Checks>,
}

impl Engine {
    /// Calls `add` with this simulation as one of another message type, to add processes of that type:
    /// `sim.add_part(|sim| sim.add("cache", Cache::default()))`.
    ///
    /// Async nodes, calls and processes with [`AnyMessage`](crate::process::AnyMessage) reach processes of all types. Any other process
    /// that receives a message of another type panics. Messages of the simulation's own type are the fastest.
    pub fn add_part<M: Value, T>(&mut self, add: impl FnOnce(&mut Simulation<M>) -> T) -> T {
        let mut sim = Simulation {
            engine: Outlined::new(Engine::new(0, Box::new(Mail::<()>::new()))),
            messages: PhantomData,
        };
        std::mem::swap(self, &mut *sim);
        let added = add(&mut sim);
        std::mem::swap(self, &mut *sim);
        added
    }

    /// Declares that `nodes` form the part `name`, and adds its checks, which must look only at these nodes. [Sweeps](crate::check())
    /// and exhaustive searches take them from the simulation of seed 0, in addition to their own.
    ///
    /// If several parts have a check of the same name, each gets the name of its part as a prefix: `store: ..`.
    ///
    /// # Panics
    /// Panics if other nodes form a part of this name.
    #[track_caller]
    pub fn declare_part<F: Fn() -> Checks + 'static>(&mut self, name: &str, nodes: impl Nodes, checks: F) {
        let nodes = nodes.ids();
        let is_free = nodes.is_empty() || self.parts().all(|(other, _)| other != name);
        assert!(is_free, "there is a part `{name}` already: expected another name");

        self.checking.parts.push(CheckedPart { name: name.to_string(), nodes, checks: Arc::new(checks) });
    }

    /// Returns the name and the nodes of each part that has declared them.
    pub(crate) fn parts(&self) -> impl Iterator<Item = (&str, &[NodeId])> {
        let declared = self.checking.parts.iter().filter(|part| !part.nodes.is_empty());
        declared.map(|part| (&*part.name, &*part.nodes))
    }

    /// Returns the checks of all parts.
    pub fn checks(&self) -> Checks {
        let unprefixed: Vec<Checks> = self.checking.parts.iter().map(|part| (part.checks)()).collect();
        let is_shared = |check: &str| unprefixed.iter().filter(|checks| checks.has(check)).count() > 1;

        let mut all = Checks::default();
        for CheckedPart { name, checks, .. } in &self.checking.parts {
            let Checks { mut properties, mut promises, targets } = checks();
            let labels = properties.iter_mut().map(|it| (&mut it.name, &mut it.part));
            for (check, part) in labels.chain(promises.iter_mut().map(|it| (&mut it.name, &mut it.part))) {
                *part = Some(name.clone());
                if is_shared(check) {
                    *check = format!("{name}: {check}");
                }
            }

            all.properties.extend(properties);
            all.promises.extend(promises);
            all.targets.extend(targets.into_iter().map(|(target, find)| (format!("{name}-{target}"), find)));
        }
        all
    }
}

impl Simulation {
    /// Adds an async client called `name`, runs the simulation until `main` returns, and returns its output.
    ///
    /// In the scenario of a sweep, use [`add_client_running`](Self::add_client_running): checks do not see the events of a set-up.
    ///
    /// ```
    /// use netsplit::{prelude::*, service::*};
    ///
    /// let mut sim = Simulation::new(1);
    /// let echo = sim.add("echo", Async::new(async |node| loop {
    ///     let (from, text) = node.recv::<&str>().await;
    ///     node.send(from, text.len());
    /// }));
    /// let length = sim.run_client("client", async move |node| {
    ///     node.send(echo, "hello");
    ///     node.recv::<usize>().await.1
    /// });
    /// assert_eq!(length, 5);
    /// ```
    ///
    /// # Panics
    /// Panics like [`run_until`](Engine::run_until) if `main` never returns, and lists the tasks that still wait.
    #[track_caller]
    pub fn run_client<T, F>(&mut self, name: &str, main: impl FnOnce(Node) -> F + Send + 'static) -> T
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let (main, output) = (Arc::new(Mutex::new(Some(main))), Arc::new(Mutex::new(None)));
        let slot = output.clone();
        let client = Async::new(async move |node| {
            let main = take(&main).expect("the client of `run_client` cannot restart");
            let output = main(node).await;
            *slot.lock().unwrap_or_else(PoisonError::into_inner) = Some(output);
        });
        self.add_client_running(name, client);
        self.run_until_some(|_| take(&output))
    }
}

fn take<T>(slot: &Mutex<Option<T>>) -> Option<T> {
    slot.lock().unwrap_or_else(PoisonError::into_inner).take()
}
