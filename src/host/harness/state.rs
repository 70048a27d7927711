//! The state that the nodes of a harness share outside of the simulated network.

use super::assertion::Kind;
use netsplit::node::NodeId;
use netsplit::world::World;
use netsplit_linux::internal::Event;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How often nodes look at the shared state while they wait for each other.
pub(super) const TICK: Duration = Duration::from_millis(10);

/// The assertions and test commands of one run. Copies share them, so make a new one for each simulation.
#[derive(Clone, Default)]
pub struct Harness(Arc<Mutex<State>>);

/// The results of one assertion or test command in a run.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Results {
    /// Whether it has passed at least once.
    pub has_passed: bool,
    /// Whether it has failed at least once.
    pub has_failed: bool,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) results: BTreeMap<(Kind, String), Results>,
    /// The first failure of an assertion, and of a test command.
    failures: [Option<String>; 2],
    pub(super) is_set_up: bool,
    /// The `first_` command has ended, or there is none.
    pub(super) is_prepared: bool,
    /// The start-up has ended, so drivers and faults begin.
    pub(super) has_begun: bool,
    /// For each node that may have test commands, its paths `TEMPLATE/NAME` once it has looked.
    pub(super) found: BTreeMap<NodeId, Option<Vec<String>>>,
    /// The commands to start and to kill.
    pub(super) orders: BTreeMap<NodeId, VecDeque<Order>>,
    /// The commands that were ordered to be killed.
    pub(super) killed: BTreeSet<u64>,
    /// The commands that have ended, each with its status, or with `None` if it was killed.
    pub(super) ended: Vec<(u64, Option<i32>)>,
    /// The command that expects a system without faults, while it runs.
    pub(super) sheltered: Option<u64>,
    /// A fault was in force while that command ran, so its failures prove nothing.
    pub(super) is_disturbed: bool,
}

pub(super) enum Order {
    /// The id of a command, and its path `TEMPLATE/NAME`.
    Start(u64, String),
    Kill(u64),
}

impl Order {
    pub(super) fn into_event(self, directory: &str) -> Event {
        match self {
            Order::Start(id, path) => {
                Event::Spawn { id, command: vec![format!("{directory}/{path}")], environment: Vec::new() }
            }
            Order::Kill(id) => Event::Signal { process: Some(id), signal: 9 },
        }
    }
}

impl State {
    /// Records that an assertion or a command exists, passes or fails. `process` is the command that reports it.
    pub(super) fn record(
        &mut self,
        kind: Kind,
        name: &str,
        result: Option<Result<(), String>>,
        process: Option<u64>,
    ) {
        let results = self.results.entry((kind, name.to_string())).or_default();
        match result {
            None => {}
            Some(Ok(())) => results.has_passed = true,
            Some(Err(_)) if self.is_disturbed && process.is_some() && process == self.sheltered => {}
            Some(Err(reason)) => {
                results.has_failed = true;
                self.failures[usize::from(kind == Kind::Command)].get_or_insert(reason);
            }
        }
    }
}

impl Harness {
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns each assertion and test command that the run has declared or reached.
    pub fn results(&self) -> BTreeMap<(Kind, String), Results> {
        self.lock().results.clone()
    }

    /// Lets the drivers begin if the `first_` command has ended. Make it the last condition of
    /// [`set_ready_when`](netsplit::simulation::Engine::set_ready_when).
    ///
    /// # Errors
    /// Says what the test commands still wait for.
    pub fn end_start_up(&self) -> Result<(), String> {
        let mut state = self.lock();
        state.has_begun = state.is_prepared;
        match (state.is_set_up, state.is_prepared) {
            (false, _) => Err("no program has reported setup_complete".into()),
            (_, false) => Err("the first_ command has not ended".into()),
            _ => Ok(()),
        }
    }

    /// Returns the first failure of an assertion. Call it after each event, since it also watches the faults of `world`.
    pub fn failed_assertion(&self, world: &World) -> Option<String> {
        self.watch(world).failures[0].clone()
    }

    /// Like [`Harness::failed_assertion`], for test commands.
    pub fn failed_command(&self, world: &World) -> Option<String> {
        self.watch(world).failures[1].clone()
    }

    fn watch(&self, world: &World) -> MutexGuard<'_, State> {
        let mut state = self.lock();
        state.is_disturbed |= state.sheltered.is_some() && !world.is_whole();
        state
    }
}
