//! The state that the nodes of a harness share outside of the simulated network.

use super::assertion::Kind;
use netsplit::check::shrink::Origin;
use netsplit::process::sorted::{Map, Set};
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use netsplit_linux::Event;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How often nodes look at the shared state while they wait for each other.
pub(super) const TICK: Duration = Duration::from_millis(10);
/// The same for a load and a final check, which wait only once.
pub(super) const SLOW_TICK: Duration = Duration::from_millis(100);

/// The assertions and test commands of one run. Copies share them, so make a new one for each simulation.
#[derive(Clone, Default)]
pub struct Harness(Arc<Mutex<State>>);

impl fmt::Debug for Harness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Harness").finish_non_exhaustive()
    }
}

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
    /// The first failure of each assertion and test command, in their order, with its kind and its name.
    failures: Vec<(Kind, String, FailedAssertion)>,
    /// The names that have a check of their own.
    checked: Set<String>,
    /// When the run's start-up has ended.
    pub(super) ready_at: Option<Time>,
    pub(super) is_set_up: bool,
    /// The `first_` command has ended, or there is none.
    pub(super) is_prepared: bool,
    /// The start-up has ended, so drivers and faults begin.
    pub(super) has_begun: bool,
    /// The time from which loads run.
    pub(super) loads_from: Option<Time>,
    /// All nodes were found healthy after the faults, so final checks run.
    pub(super) is_checking: bool,
    /// For each node that may have test commands, its paths `TEMPLATE/NAME` once it has looked.
    pub(super) found: Map<NodeId, Option<Vec<String>>>,
    /// The commands to start and to kill.
    pub(super) orders: Map<NodeId, VecDeque<Order>>,
    /// The commands that were ordered to be killed.
    pub(super) killed: Set<u64>,
    /// The commands that have ended, each with its status, or with `None` if it was killed.
    pub(super) ended: Vec<(u64, Option<i32>)>,
    /// The running commands that expect a system without faults, and until when.
    sheltered: Map<u64, Time>,
    /// The commands that have met a fault all the same, so their failures prove nothing.
    pub(super) disturbed: Set<u64>,
}

/// The origin of the failure of an assertion or a test command, and the reason.
type FailedAssertion = (Origin, String);

/// The assertions or test commands that a check is about.
#[derive(Clone)]
pub(crate) enum Selection {
    Assertions,
    Commands,
    /// The assertion with this message, or the test command with this path.
    Named(String),
}

impl Selection {
    pub(crate) fn contains(&self, kind: Kind, name: &str) -> bool {
        match self {
            Selection::Assertions => kind != Kind::Command,
            Selection::Commands => kind == Kind::Command,
            Selection::Named(selected) => name == selected,
        }
    }
}

pub(super) enum Order {
    /// The id of a command, and its path `TEMPLATE/NAME`.
    Start(u64, String),
    /// The id of a command that is in no template, and its words.
    Run(u64, Vec<String>),
    Kill(u64),
}

impl Order {
    pub(super) fn into_event(self, directory: &str) -> Event {
        match self {
            Order::Start(id, path) => {
                Event::Spawn { id, command: vec![format!("{directory}/{path}")], environment: Vec::new() }
            }
            Order::Run(id, command) => Event::Spawn { id, command, environment: Vec::new() },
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
        result: Option<Result<(), FailedAssertion>>,
        process: Option<u64>,
    ) {
        let results = self.results.entry((kind, name.to_string())).or_default();
        match result {
            None => {}
            Some(Ok(())) => results.has_passed = true,
            Some(Err(_)) if results.has_failed || process.is_some_and(|id| self.disturbed.contains(&id)) => {}
            Some(Err(failure)) => {
                results.has_failed = true;
                self.failures.push((kind, name.to_string(), failure));
            }
        }
    }

    /// Records that a command expects no faults until a time.
    pub(super) fn shelter(&mut self, command: u64, until: Time) {
        let end = self.sheltered.entry(command).or_insert(until);
        *end = until.max(*end);
    }

    /// Records the end of a command. Its status is `None` if it was killed.
    pub(super) fn end(&mut self, command: u64, status: Option<i32>) {
        self.sheltered.remove(&command);
        self.ended.push((command, status));
    }
}

impl Harness {
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns each assertion and test command that the run has declared or reached.
    pub fn results(&self) -> BTreeMap<(Kind, String), Results> {
        let state = self.lock();
        let checked = state.checked.iter().map(|name| {
            let has_passed = state.results.keys().any(|(_, known)| known == name);
            let key = (Kind::Reachable, format!("there is an assertion {name:?}"));
            (key, Results { has_passed, has_failed: false })
        });
        state.results.clone().into_iter().chain(checked).collect()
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

    /// Lets the loads begin. Call it when the start-up ends.
    pub fn begin_loads(&self, now: Time) {
        self.lock().loads_from.get_or_insert(now);
    }

    /// Lets the final checks begin, unless `is_due` fails before they have begun.
    pub(crate) fn begin_final_checks<E>(&self, is_due: impl FnOnce() -> Result<(), E>) -> Result<(), E> {
        if !self.lock().is_checking {
            is_due()?;
            self.lock().is_checking = true;
        }
        Ok(())
    }

    pub(crate) fn first_failure(&self, selection: &Selection, world: &World) -> Option<FailedAssertion> {
        let state = &mut *self.lock();
        state.ready_at = world.ready_at();
        if !world.is_whole() {
            let sheltered = state.sheltered.iter().filter(|(_, until)| world.now() < **until);
            state.disturbed.extend(sheltered.map(|(command, _)| *command));
        }
        if let Selection::Named(name) = selection {
            state.checked.insert(name.clone());
        }

        let first = state.failures.iter().find(|(kind, name, _)| selection.contains(*kind, name));
        first.map(|(.., failure)| failure.clone())
    }
}
