//! Exhaustive search: explores every order of events, within budgets. (Feature `explorer`.)
//!
//! The search chooses which message to deliver next, from a multiset, a set, or a queue for each link. A timer may
//! fire at any moment after it is set; there is no time. Within budgets, messages are lost and duplicated, the
//! network splits and heals, and nodes crash, losing any suffix of their unsynced writes, of which the first may be
//! torn. Nodes are not paused, and clients neither crash nor get cut off.
//!
//! States are distinguished by the 128-bit fingerprint of the nodes, the messages in flight, the partition, the
//! budgets used, and, if requested, the history of client operations.
//!
//! The search drives the same [`World`] as the simulation. `catalogue.rs` runs every handler once for each distinct
//! input and caches the result, `successors.rs` computes steps from it, and `search.rs` and `liveness.rs`
//! are the search algorithms.

mod catalogue;
mod checker;
mod choices;
mod history;
mod level;
mod liveness;
mod memory;
#[cfg(all(test, debug_assertions))]
mod naive;
mod outcome;
mod path;
mod pool;
mod reduction;
mod search;
mod successors;
mod symmetry;
mod table;
// These tests need the whole search, which takes long to optimize. So only debug builds have them, as in `.ci/run assertions`.
#[cfg(all(test, debug_assertions))]
mod tests;
mod worker;

use crate::base::names::quoted;
use crate::base::outlined::Outlined;
use crate::base::warning::warn;
pub(crate) use catalogue::envelope_fingerprint;
pub use history::{History, Operation};
pub use outcome::{Bound, Budgets, Counterexample, Explored, Progress, Verdict};
pub(crate) use outcome::{PathEnd, PathEvent, PathStep, Trail};
pub use symmetry::{Rename, Renaming};

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::process::{Process, Value};
use crate::properties::promise::{Ended, Promise};
use crate::properties::property::{Answer, Property, When};
use crate::simulation::Engine;
use crate::world::World;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// How messages in flight are stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Messages {
    /// A message is removed when it is delivered. Equal messages are counted.
    #[default]
    Multiset,
    /// A message stays after its delivery and can be delivered again, as in many TLA+ specifications. If a process
    /// counts or stores received messages, as a [`Mailbox`](crate::simulation::Mailbox) does, the number of states is
    /// infinite.
    Set,
    /// A message is removed when it is delivered, and each link delivers its messages in the order of sending.
    Ordered,
}

/// The maximum number of nodes, without clients, in a search with partitions.
pub const MOST_SPLIT: usize = 16;

/// The rules that determine the steps of a search. See the methods of [`Exploration`].
#[derive(Clone, Debug, Default)]
struct Rules {
    messages: Messages,
    /// The links that are exempt from [`Messages::Ordered`], as a matrix. It may be empty.
    unordered: Vec<bool>,
    /// Whether to skip deliveries without an effect.
    skips_idle: bool,
    drops: u32,
    duplicates: u32,
    crashes: u32,
    /// The nodes that never crash, in addition to clients.
    spared: Vec<NodeId>,
    timers: Option<u32>,
    partitions: u32,
    keeps_history: bool,
    /// The largest number of random outcomes of an event, and of the start of all nodes together.
    most_outcomes: usize,
}

impl Rules {
    /// Returns the rules without faults, under which the ordered links of a simulation keep their order.
    fn of(sim: &Engine) -> Rules {
        if !sim.has_ordered_links() {
            return Rules::default();
        }
        let nodes = || sim.world().ids();
        let unordered = nodes().flat_map(|from| nodes().map(move |to| !sim.keeps_order(from, to))).collect();
        Rules { messages: Messages::Ordered, unordered, ..Rules::default() }
    }
}

type HistoryProperty<'a> = (String, Box<dyn Fn(&History) -> Result<(), String> + Send + Sync + 'a>);
type Watch<'a> = Box<dyn Fn(&Progress) -> bool + 'a>;

/// Configures and runs an exhaustive search; see [`explore`].
pub struct Exploration<'a> {
    start: Outlined<Engine>,
    rules: Rules,
    max_states: usize,
    max_depth: usize,
    max_memory: usize,
    threads: usize,
    properties: Vec<Property<'a>>,
    eventual: Vec<Property<'a>>,
    history_properties: Vec<HistoryProperty<'a>>,
    promises: Vec<Arc<Promised<'a>>>,
    symmetry: Option<symmetry::Symmetry>,
    reduces: bool,
    /// The names of the properties that a partial-order reduction preserves.
    reducible: Vec<String>,
    watch: Option<Watch<'a>>,
    /// The names of the checks that need time.
    left_out: Vec<String>,
}

impl fmt::Debug for Exploration<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Exploration")
            .field("start", &self.start)
            .field("max_states", &self.max_states)
            .field("properties", &self.properties)
            .field("eventual", &self.eventual)
            .finish_non_exhaustive()
    }
}

/// Creates a search of every run of the simulation that `scenario` returns. The seed passed to it is 0 and has no
/// effect. (Feature `explorer`.)
///
/// By default no faults happen, and timers fire without a limit.
pub fn explore<'a, S: Into<Engine>>(scenario: impl FnOnce(u64) -> S) -> Exploration<'a> {
    explore_from(scenario(0))
}

/// Creates a search that starts from the current state of a run, which may be rare or hard to construct. (Feature
/// `explorer`.)
///
/// This state includes messages in flight, timers, unsynced writes, crashed nodes and partitions. The partitions never
/// heal: call [`heal`](Engine::heal) first to remove them. Scheduled faults do not happen: set budgets instead.
///
/// # Panics
/// Panics if a node has not started yet or is paused, or if an async node is not [replayable](crate::service::Async::replayable).
#[track_caller]
pub fn explore_from<'a>(sim: impl Into<Engine>) -> Exploration<'a> {
    let sim = sim.into();
    let checks = sim.checks();
    Exploration::new(sim).properties(checks.properties).promises(checks.promises)
}

/// A promise, and what the states so far have given it to check.
struct Promised<'a> {
    promise: Promise<'a>,
    is_exercised: AtomicBool,
    /// Whether the calls of servers would have exercised it.
    omits_calls: AtomicBool,
}

impl<'a> Exploration<'a> {
    #[track_caller]
    pub(crate) fn new(start: Engine) -> Self {
        Exploration {
            rules: Rules::of(&start),
            start: Outlined::new(start.without_time()),
            max_states: 1_000_000,
            max_depth: usize::MAX,
            max_memory: usize::MAX,
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            properties: Vec::new(),
            eventual: Vec::new(),
            history_properties: Vec::new(),
            promises: Vec::new(),
            symmetry: None,
            reduces: false,
            reducible: Vec::new(),
            watch: None,
            left_out: Vec::new(),
        }
    }

    /// Sets how the messages in flight on all links are stored. The default is [`Messages::Ordered`] on the links that
    /// [keep order](Engine::keep_order) in the simulation, and [`Messages::Multiset`] on the others.
    #[must_use]
    pub fn messages(mut self, messages: Messages) -> Self {
        self.rules.messages = messages;
        self.rules.unordered.clear();
        self
    }

    /// Sets how many messages may be lost in a run. Has no effect on [`Messages::Set`], where any message may never
    /// be delivered.
    #[must_use]
    pub fn drops(mut self, budget: u32) -> Self {
        self.rules.drops = budget;
        self
    }

    /// Sets how many messages may be duplicated in a run. Has no effect on [`Messages::Set`], where any message may
    /// be delivered again.
    #[must_use]
    pub fn duplicates(mut self, budget: u32) -> Self {
        self.rules.duplicates = budget;
        self
    }

    /// Sets how many crashes may happen in a run. A crashed node may restart at any later moment.
    #[must_use]
    pub fn crashes(mut self, budget: u32) -> Self {
        self.rules.crashes = budget;
        self
    }

    /// Exempts `nodes` from crashes.
    pub(crate) fn sparing(mut self, nodes: Vec<NodeId>) -> Self {
        self.rules.spared = nodes;
        self
    }

    /// Sets how many timers may fire in a run. There is no limit by default.
    #[must_use]
    pub fn timers(mut self, budget: u32) -> Self {
        self.rules.timers = Some(budget);
        self
    }

    /// Sets how many partitions may happen in a run, one at a time. Each splits the nodes other than clients into two
    /// sides, and may heal at any later moment. Messages sent between the sides are lost. Those in flight between
    /// them are lost or arrive after the partition.
    #[must_use]
    pub fn partitions(mut self, budget: u32) -> Self {
        self.rules.partitions = budget;
        self
    }

    /// Sets whether a delivery that changes nothing and sends nothing is a step, which is the default. Otherwise,
    /// such a message stays in flight.
    #[must_use]
    pub fn idle_deliveries(mut self, are_steps: bool) -> Self {
        self.rules.skips_idle = !are_steps;
        self
    }

    /// Sets the maximum number of distinct states. The default is a million. It also bounds the random outcomes of one event,
    /// of which up to 10,000 are always tried.
    #[must_use]
    pub fn max_states(mut self, bound: usize) -> Self {
        self.max_states = bound;
        self
    }

    /// Sets the maximum depth, where initial states are at depth 1. There is no limit by default.
    ///
    /// # Panics
    /// Panics if `bound` is zero.
    #[must_use]
    #[track_caller]
    pub fn max_depth(mut self, bound: usize) -> Self {
        assert!(bound > 0, "max_depth is 0: the initial state is at depth 1");
        self.max_depth = bound;
        self
    }

    /// Sets the maximum memory in bytes, which the search estimates. There is no limit by default.
    #[must_use]
    pub fn max_memory(mut self, bytes: usize) -> Self {
        self.max_memory = bytes;
        self
    }

    /// Sets the number of threads. The default is the number of cores. The result does not depend on it.
    #[must_use]
    pub fn threads(mut self, threads: usize) -> Self {
        self.threads = threads;
        self
    }

    /// Reports progress to `watch` from time to time. The search stops when `watch` returns false.
    #[must_use]
    pub fn watch(mut self, watch: impl Fn(&Progress) -> bool + 'a) -> Self {
        self.watch = Some(Box::new(watch));
        self
    }

    /// Adds a property that must hold in every state.
    #[must_use]
    pub fn always<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        self.properties([Property::always(name, holds)])
    }

    /// Adds a property that must hold in every state, and that remembers a value from one state to the next. Each run
    /// begins with `start`; see [`Sweep::always_remembering`](crate::check::Sweep::always_remembering).
    ///
    /// The value is part of the state: two ways to the same state are searched further if the property remembers
    /// different things.
    #[must_use]
    pub fn always_remembering<T: Value, A: Answer>(
        self,
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::always_remembering(name, start, holds)])
    }

    /// Adds a property that must hold for each process of type `P` in every state. It reads one node at a time, so it
    /// can be combined with [`reduced`](Exploration::reduced).
    #[must_use]
    pub fn always_of_each<P: Process>(
        self,
        name: &str,
        holds: impl Fn(&P) -> bool + Send + Sync + 'a,
    ) -> Self {
        self.always_stable(name, move |world| world.each::<P>().all(&holds))
    }

    /// Adds a property that must hold in every state, and that never holds again once it is violated, so that it can
    /// be combined with [`reduced`](Exploration::reduced). The caller has to make sure of that.
    #[must_use]
    pub fn always_stable<A: Answer>(
        mut self,
        name: &str,
        holds: impl Fn(&World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.reducible.push(name.to_string());
        self.always(name, holds)
    }

    /// Enables partial-order reduction: the search skips orders of independent steps that the properties cannot tell
    /// apart. The verdict stays the same, but the path to a violation may not be a shortest one.
    ///
    /// All properties must be added with [`always_of_each`](Exploration::always_of_each) or
    /// [`always_stable`](Exploration::always_stable). If the search keeps histories or has a budget other
    /// than `timers(0)`, nothing is skipped.
    #[must_use]
    pub fn reduced(mut self) -> Self {
        self.reduces = true;
        self
    }

    /// Adds a property of the history of client operations that must hold in every state. The history becomes part of
    /// the state.
    #[must_use]
    pub fn always_of_history<A: Answer>(
        mut self,
        name: &str,
        holds: impl Fn(&History) -> A + Send + Sync + 'a,
    ) -> Self {
        let holds = Box::new(move |history: &History| holds(history).into_result());
        self.history_properties.push((name.to_string(), holds));
        self.rules.keeps_history = true;
        self
    }

    /// Adds promises that must be kept in every state. The history of client operations becomes part of the state.
    /// Promises about the end of a run are left out, with a warning: [convergence](Promise::converges) and [custom ones](Promise::of).
    #[must_use]
    pub fn promises(mut self, promises: impl IntoIterator<Item = Promise<'a>>) -> Self {
        for promise in promises {
            let name = promise.name().to_string();
            if !promise.holds_before() {
                self.left_out.push(name);
                continue;
            }
            let shared =
                Arc::new(Promised { promise, is_exercised: false.into(), omits_calls: false.into() });
            self.promises.push(shared.clone());
            self = self.always_of_history(&name, move |history| {
                let Promised { promise, is_exercised, omits_calls } = &*shared;
                let mut observer = promise.observer();
                history.replay(&mut *observer);

                if !is_exercised.load(Ordering::Relaxed) {
                    is_exercised.fetch_or(promise.is_exercised(&*observer, Time::ZERO), Ordering::Relaxed);
                    let has_calls = promise.has_enough_with_server_calls(|all| history.replay(all));
                    omits_calls.fetch_or(has_calls, Ordering::Relaxed);
                }

                let (world, now, healed) = (&World::new(), Time::ZERO, Time::ZERO);
                promise.judge(&*observer, &Ended { world, now, healed, skips_minimizing: true }) == Ok(None)
            });
        }
        self
    }

    /// Adds a property that must hold at some moment of every fair run.
    ///
    /// A run is fair if no delivery, timer, sync, restart or heal stays possible forever without happening (weak
    /// fairness for each message and each timer). Lost messages need not be delivered, and random choices need not
    /// have every result. Losses, duplicates, crashes and partitions never have to happen. The property is violated
    /// by a path on which it never holds and which ends in a state where nothing has to happen, or in a cycle that a
    /// fair run can repeat forever. If only the budget of timers ends such a path, the verdict is [`Unknown`](Verdict::Unknown).
    ///
    /// Eventual properties are checked after all others hold, in a separate search that keeps the states in which the
    /// property has not held yet. That search has the same bounds on states and memory, and reports progress at depth
    /// 0.
    #[must_use]
    pub fn eventually<A: Answer>(
        mut self,
        name: &str,
        holds: impl Fn(&World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.eventual.push(Property::reachable(name, holds));
        self
    }

    /// Adds a property that must hold in at least one state.
    #[must_use]
    pub fn reachable<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        self.properties([Property::reachable(name, holds)])
    }

    /// Adds properties. Those about [liveness](crate::guide::liveness) are left out with a warning, because there is no time. Use
    /// [`eventually`](Self::eventually) in their place.
    #[must_use]
    pub fn properties(mut self, properties: impl IntoIterator<Item = Property<'a>>) -> Self {
        for property in properties {
            match property.when {
                When::EventuallyAfterHeal => self.left_out.push(property.name),
                When::Always | When::Reachable => self.properties.push(property),
            }
        }
        self
    }

    /// Enables symmetry reduction, which searches states once if they differ only by a permutation of the nodes with
    /// this role. Call [`renaming`](Exploration::renaming) for each type of process in the simulation as well.
    ///
    /// Handlers and properties must treat these nodes alike: renaming nodes in a state and an event must rename them
    /// in the result, and change nothing else. Symmetry requires a breadth-first search without partitions, histories,
    /// storage, and properties that remember. It does not speed up eventual properties, and has no effect on more than
    /// eight nodes.
    ///
    /// # Panics
    /// Panics if the search has such a role already.
    #[must_use]
    #[track_caller]
    pub fn symmetric(mut self, role: &str) -> Self {
        assert!(
            self.symmetry.is_none(),
            "symmetric: `{role}` is a second role, but a search can have only one"
        );
        self.symmetry = Some(symmetry::Symmetry::new(role));
        self
    }

    /// Declares that processes of type `P` can be renamed.
    ///
    /// # Panics
    /// Panics if [`symmetric`](Exploration::symmetric) has not been called.
    #[must_use]
    #[track_caller]
    pub fn renaming<P>(mut self) -> Self
    where
        P: Process + Rename,
        P::Message: Rename,
        P::Timer: Rename,
    {
        self.symmetry.as_mut().expect("renaming: call `symmetric` first").add::<P>();
        self
    }

    /// Runs the search as a test.
    ///
    /// # Panics
    /// Panics with the counterexample if a property is violated, and also if the search has no verdict or a reachable property is not
    /// reached, or if it leaves out all its checks. Otherwise it panics as [`run`](Self::run) does.
    #[track_caller]
    pub fn assert_holds(self) {
        let has_checks =
            !(self.properties.is_empty() && self.eventual.is_empty() && self.history_properties.is_empty());
        assert!(has_checks || self.left_out.is_empty(), "{}", self.describe_left_out());
        self.run().assert_holds();
    }

    /// Runs the search, and returns its verdict. [`assert_holds`](Self::assert_holds) fails a test instead.
    ///
    /// # Panics
    /// Panics if a node is paused, if a scenario that has not run has scheduled faults (set budgets instead), or if
    /// [`reduced`](Self::reduced) or [`symmetric`](Self::symmetric) cannot be combined with the other settings.
    #[track_caller]
    pub fn run(self) -> Explored {
        if !self.left_out.is_empty() {
            warn(&self.describe_left_out());
        }
        self.search()
    }

    fn describe_left_out(&self) -> String {
        let checks = quoted(self.left_out.iter().map(String::as_str));
        format!("exhaustive search has no time, and leaves out {checks}; `eventually` checks liveness in it")
    }

    /// Searches for a state in which nothing is pending and one of the properties does not hold.
    pub(crate) fn dead_end(self, properties: &[&Property<'_>]) -> Option<Counterexample> {
        let single = self.threads(1);
        let mut search = search::StateSearch::new(&single);
        let initial = search.initial().ok()?;
        search.dead_end(properties, &initial)
    }

    /// Like [`run`](Self::run), for a caller that has other ways to check what it leaves out.
    #[track_caller]
    pub(crate) fn search(self) -> Explored {
        if self.reduces {
            for Property { name, .. } in self.properties.iter().chain(&self.eventual) {
                assert!(
                    self.reducible.contains(name),
                    "reduced: `{name}` reads whole states; use always_of_each or always_stable"
                );
            }
        }

        let mut explored = search::StateSearch::new(&self).run();
        for Promised { promise, is_exercised, omits_calls } in self.promises.iter().map(|shared| &**shared) {
            if !is_exercised.load(Ordering::Relaxed) && omits_calls.load(Ordering::Relaxed) {
                let (name, advice) = (promise.name(), "to check those of servers, call with_server_calls()");
                explored.unreached.push(format!("an operation of a client for `{name}`; {advice}"));
            }
        }
        explored
    }
}
