//! Simulations that are made of parts with message types of their own, and async clients of tests.

use super::{Engine, Simulation, Target};
use crate::judging::promise::Promise;
use crate::judging::property::Property;
use crate::protocol::mail::Mail;
use crate::protocol::process::Value;
use crate::protocol::service::{Async, Node};
use std::any::TypeId;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, PoisonError};

/// The checks that a part brings into a simulation. See [`Engine::add_checks`].
#[derive(Default)]
#[non_exhaustive]
pub struct Checks {
    /// The properties of its nodes.
    pub properties: Vec<Property<'static>>,
    /// The guarantees for the history of calls to it.
    pub promises: Vec<Promise<'static>>,
    /// The targets of faults. The target `leader` of the part `store` is called `store-leader`.
    pub targets: Vec<(String, Target)>,
}

/// A part with checks.
#[derive(Clone)]
pub(super) struct CheckedPart {
    name: String,
    kind: TypeId,
    checks: Arc<dyn Fn() -> Checks>,
}

impl Engine {
    /// Calls `add` with this simulation as one of another message type, to add processes of that type:
    /// `sim.add_part(|sim| sim.add("cache", Cache::default()))`.
    ///
    /// Async nodes, calls and processes with [`AnyMessage`](crate::process::AnyMessage) reach processes of all types. Any other process
    /// that receives a message of another type panics. Messages of the simulation's own type are the fastest.
    pub fn add_part<M: Value, T>(&mut self, add: impl FnOnce(&mut Simulation<M>) -> T) -> T {
        let mut sim =
            Simulation { engine: Engine::new(0, Box::new(Mail::<()>::new())), messages: PhantomData };
        std::mem::swap(self, &mut sim.engine);
        let added = add(&mut sim);
        std::mem::swap(self, &mut sim.engine);
        added
    }

    /// Adds the checks of the part called `name`. [Sweeps](crate::check()) and exhaustive searches take them from the simulation of
    /// seed 0, in addition to their own.
    ///
    /// # Panics
    /// Panics if another part has the same function `checks`: properties find nodes by their type, and would mix up the two parts.
    #[track_caller]
    pub fn add_checks<F: Fn() -> Checks + 'static>(&mut self, name: &str, checks: F) {
        if let Some(other) = self.parts.iter().find(|other| other.kind == TypeId::of::<F>()) {
            panic!(
                "`{}` and `{name}` are parts of the same kind, which their checks cannot tell apart",
                other.name
            );
        }
        self.parts.push(CheckedPart {
            name: name.to_string(),
            kind: TypeId::of::<F>(),
            checks: Arc::new(checks),
        });
    }

    /// Returns the checks of all parts.
    pub(crate) fn checks(&self) -> Checks {
        let mut all = Checks::default();
        for CheckedPart { name, checks, .. } in &self.parts {
            let Checks { properties, promises, targets } = checks();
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
