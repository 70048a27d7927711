//! [`Engine`]: everything in a simulation that does not depend on the type of its messages.

use super::backlog::Backlogs;
use super::bounds::{Bounds, STEP_LIMIT};
use super::checking::Checking;
use super::environment::External;
use super::event_triggers::EventTriggers;
use super::fates::Edits;
use super::faults::Faults;
use super::observers::Detail;
use super::pending::Pending;
use super::programs::ProgramState;
use super::programs::caveats::Caveats;
use super::stage::Stage;
use super::start_up::StartUp;
use super::transmission::Transmission;
use crate::base::distribution::Distribution;
use crate::base::node::{Handle, NodeId, Nodes};
use crate::base::random::Random;
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::network::{Link, Network, Probability};
use crate::nodes::effect::Effect;
use crate::nodes::mail::AnyMail;
use crate::nodes::process::Process;
use crate::observe::record::Observer;
use crate::observe::story::Story;
use crate::scheduler::Scheduler;
use crate::world::{InitialProcesses, World};
use std::fmt;
use std::ops::Index;
use std::time::Duration;

/// The part of a simulation that does not depend on the type of its messages: the network, faults, time and observers.
///
/// A [`Simulation`](super::Simulation) dereferences to its engine, so all of these methods can be called on it.
pub struct Engine {
    // The simulated system.
    pub(super) random: Random,
    pub(super) mail: Box<dyn AnyMail>,
    pub(super) world: World,
    pub(crate) network: Network,
    pub(super) transmission: Transmission,
    pub(super) external: External,

    // Time, and the events that wait for it or for their node.
    pub(super) now: Time,
    pub(super) scheduler: Scheduler<Pending>,
    pub(super) backlogs: Backlogs,
    /// The number of timers that were set.
    pub(super) timers_set: u64,
    pub(crate) stepped: bool,
    pub(super) bounds: Bounds,

    // Faults, and what they wait for.
    pub(crate) faults: Faults,
    pub(super) edits: Edits,
    pub(super) event_triggers: EventTriggers,
    pub(super) start_up: StartUp,

    // The readers of records.
    pub(super) observers: Vec<Box<dyn Observer>>,
    pub(crate) detail: Detail,

    // Only runs under checks, scripts and real programs need these, one each.
    pub(crate) checking: Checking,
    pub(crate) stage: Option<Box<Stage>>,
    pub(super) programs: ProgramState,

    // Buffers: for the effects of a handler, and for the nodes of the next events.
    pub(super) effects: Vec<Effect>,
    pub(super) next_nodes: Vec<NodeId>,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.debug_as("Engine", f)
    }
}

impl Engine {
    pub(super) fn debug_as(&self, name: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct(name)
            .field("seed", &self.seed())
            .field("now", &self.now())
            .field("nodes", &self.world.ids().count())
            .field("pending_events", &self.pending_events())
            .finish_non_exhaustive()
    }

    /// Creates a simulation without nodes. `mail` determines the type of its messages.
    pub(super) fn new(seed: u64, mail: Box<dyn AnyMail>) -> Self {
        #[cfg(feature = "tracing")]
        super::logs::install();

        let mut sim = Engine {
            random: Random::new(seed),
            mail,
            world: World::new(),
            network: Network::default(),
            transmission: Transmission::default(),
            external: External::new(),
            now: Time::ZERO,
            scheduler: Scheduler::new(),
            backlogs: Backlogs::default(),
            timers_set: 0,
            stepped: false,
            bounds: Bounds::default(),
            faults: Faults::default(),
            edits: Edits::default(),
            event_triggers: EventTriggers::default(),
            start_up: StartUp::default(),
            observers: Vec::new(),
            detail: Detail::default(),
            checking: Checking::default(),
            stage: None,
            programs: ProgramState::default(),
            effects: Vec::new(),
            next_nodes: Vec::new(),
        };
        // The first observer draws the end of the run if a test fails.
        sim.observe(Story::default());
        sim
    }

    /// Returns the seed.
    pub fn seed(&self) -> u64 {
        self.random.seed()
    }

    /// Returns the current time.
    pub fn now(&self) -> Time {
        self.now
    }

    /// Returns the state of all nodes and links.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns the limits of the simulation that nodes have met so far, such as system calls that are not simulated.
    pub fn caveats(&self) -> &Caveats {
        &self.programs.caveats
    }

    pub(super) fn add_processes(
        &mut self,
        role: &str,
        client: bool,
        single: bool,
        processes: Box<dyn InitialProcesses>,
    ) {
        let before = self.world.count_of(role);
        self.scheduler.reserve(processes.count());
        self.backlogs.reserve(processes.count());
        for (index, id) in (before..).zip(self.world.add(role, client, single, processes)) {
            self.world.prepare(id, &*self.mail);
            self.network.add(id, role, index);
            self.transmission.counters.add();
            let start = self.scheduler.schedule(self.now, Pending::Start(id));
            self.backlogs.add(start);
            if let Some(processing) = self.backlogs.processing_of_roles.get(role) {
                self.backlogs.of(id).processing = Some(processing.clone());
            }
            if !self.observers.is_empty() {
                let record = Self::added(self.now, &self.world, id);
                Self::notify(&mut self.observers, record);
            }
        }
    }

    // ---- Network and storage ----

    /// Returns the network, to change its settings.
    pub fn network_mut(&mut self) -> &mut Network {
        &mut self.network
    }

    /// Makes each [`Client`](crate::client::Client) ask its nearest server first, and the next nearest after a timeout. Servers with
    /// equal round-trip times keep their order. Call it after adding and placing the nodes, and before the run.
    ///
    /// # Panics
    /// Panics if there is no `Client` whose distance to a server is set by regions or by a link.
    #[track_caller]
    pub fn use_nearest_servers(&mut self) {
        assert!(
            try_use_nearest_servers(self),
            "use_nearest_servers: no `Client` has a distance to a server; add and place the nodes first"
        );
    }

    /// Sets the delay of messages, on links without settings of their own.
    pub fn set_delay(&mut self, delay: impl Into<Distribution>) {
        self.network.default_link_mut().delay = delay.into();
        self.network.has_own_delay = true;
    }

    /// Sets the probability that a message is lost, on links without settings of their own.
    ///
    /// # Panics
    /// Panics if `probability` is not between 0 and 1.
    #[track_caller]
    pub fn set_loss(&mut self, probability: f64) {
        self.network.default_link_mut().loss_probability = checked(probability);
    }

    /// Sets the probability that a message is duplicated, on links without settings of their own.
    ///
    /// # Panics
    /// Panics if `probability` is not between 0 and 1.
    #[track_caller]
    pub fn set_duplication(&mut self, probability: f64) {
        self.network.default_link_mut().duplication_probability = checked(probability);
    }

    /// Sets the properties of the links from each node in `from` to each node in `to`, in this direction only.
    pub fn set_links(&mut self, from: impl Nodes, to: impl Nodes, link: &Link) {
        for from in from.ids() {
            for to in to.ids() {
                self.network.set_link(from, to, link.clone());
            }
        }
    }

    /// Sets how long a sync takes. One millisecond by default.
    pub fn set_sync_latency(&mut self, latency: impl Into<Distribution>) {
        self.external.disks.sync_latency = latency.into();
    }

    /// Makes every sync return at once without making anything durable, like a disk that acknowledges writes
    /// from its cache.
    ///
    /// Use it to find out whether a protocol that survives crashes does so because of its syncs.
    pub fn ignore_syncs(&mut self) {
        self.world.ignore_syncs();
        self.external.disks.ignores_syncs = true;
    }

    /// Sets how long each message occupies its node before it is handled. Zero by default.
    ///
    /// Other events for the node queue up meanwhile, so that load shows up as latency.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn set_processing_time(&mut self, nodes: impl Nodes, time: impl Into<Distribution>) {
        let time = time.into();
        for id in nodes.ids() {
            self.assert_exists(id);
            self.backlogs.of(id).processing = Some(time.clone());
        }
    }

    /// Sets the processing time of all nodes of `role` that have none yet, and of those that are added later.
    pub fn set_processing_time_of_role(&mut self, role: &str, time: impl Into<Distribution>) {
        let time = time.into();
        for id in self.world.ids().filter(|id| self.world.role_of(*id) == role) {
            self.backlogs.of(id).processing.get_or_insert_with(|| time.clone());
        }
        self.backlogs.processing_of_roles.insert(role.to_string(), time);
    }

    /// See [`World::isolate_memory`].
    pub(crate) fn isolate_memory(&mut self, twin: &dyn Fn() -> Engine, is_volatile: bool) {
        self.world.isolate_memory(&|| twin().world.clone(), is_volatile, &*self.mail);
    }

    // ---- Running ----

    /// Handles the next event. Returns `false` if nothing is pending.
    pub fn step(&mut self) -> bool {
        self.step_before(Time::MAX)
    }

    /// Runs until nothing is pending.
    ///
    /// # Panics
    /// Panics after ten million events and names what is still pending. Processes that always set another timer
    /// never come to rest: use [`run_for`](Self::run_for) or [`run_until`](Self::run_until) with them.
    #[track_caller]
    pub fn run(&mut self) {
        for _ in 0..STEP_LIMIT {
            if !self.step() {
                return;
            }
        }
        panic!(
            "run() handled {STEP_LIMIT} events, up to {}, and more are pending: {}. Use run_for or \
             run_until for processes that always set another timer.",
            self.now,
            self.describe_pending()
        );
    }

    /// Runs for `span` of virtual time, including the events that are due at its end.
    pub fn run_for(&mut self, span: Duration) {
        let end = self.now + span;
        while self.step_before(end) {}
        self.now = end;
        self.world.set_now(end);
    }

    /// Runs until `condition` holds. It is checked before the first event and after each one.
    ///
    /// # Panics
    /// Panics if nothing is pending and the condition does not hold, or after ten million events.
    #[track_caller]
    pub fn run_until(&mut self, condition: impl Fn(&World) -> bool) {
        self.run_until_some(|world| condition(world).then_some(()));
    }

    /// Runs until `find` returns a value, and returns it: `let leader = sim.run_until_some(leader);`
    ///
    /// # Panics
    /// Panics if nothing is pending and there is no value, or after ten million events.
    #[track_caller]
    pub fn run_until_some<T>(&mut self, find: impl Fn(&World) -> Option<T>) -> T {
        for _ in 0..STEP_LIMIT {
            if let Some(found) = find(&self.world) {
                return found;
            }
            if !self.step() {
                panic!(
                    "run_until: nothing is pending at {}, and the condition does not hold{}",
                    self.now,
                    self.world.waiting_tasks().map(|list| format!("\n{list}")).unwrap_or_default()
                );
            }
        }
        panic!(
            "run_until: the condition does not hold after {STEP_LIMIT} events, at {}; pending: {}{}",
            self.now,
            self.describe_pending(),
            self.world.waiting_tasks().map(|list| format!("\n{list}")).unwrap_or_default()
        );
    }

    /// Returns the number of pending events: messages in flight, timers, and scheduled faults.
    pub fn pending_events(&self) -> usize {
        self.backlogs.due() + self.scheduler.len()
    }

    /// Returns whether nothing is pending.
    pub fn is_at_rest(&self) -> bool {
        self.pending_events() == 0
    }

    #[track_caller]
    pub(super) fn assert_exists(&self, id: NodeId) {
        let _ = self.world.is_client(id);
    }
}

/// Like [`use_nearest_servers`](Engine::use_nearest_servers), but returns false where that panics.
pub fn try_use_nearest_servers(sim: &mut Engine) -> bool {
    let default = sim.network.default_link_mut().delay.mean();
    let mut applies = false;
    for client in (0..sim.world.ids().count()).map(NodeId::new) {
        let delays = |server| [sim.network.distance(client, server), sim.network.distance(server, client)];
        let servers = sim.world.servers_to_ask(client);
        applies |= servers.iter().any(|&server| delays(server) != [None, None]);
        servers.cold_sort_by_key(|&server| {
            let [there, back] = delays(server).map(|delay| delay.unwrap_or(default));
            there.saturating_add(back)
        });
    }
    applies
}

#[track_caller]
fn checked(probability: f64) -> Probability {
    Probability::try_from(probability).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the process on a node that is up.
///
/// # Panics
/// Panics if the node is crashed: its process is gone until it restarts.
impl<P: Process> Index<Handle<P>> for Engine {
    type Output = P;
    #[track_caller]
    fn index(&self, handle: Handle<P>) -> &P {
        &self.world[handle]
    }
}

/// Warns of scripted events that never came. Prints the seed, the time and the last events if a test panics.
impl Drop for Engine {
    fn drop(&mut self) {
        if self.stepped {
            self.warn_of_missed_events();
        }
        if std::thread::panicking() && !crate::base::caught::is_catching() {
            eprintln!(
                "netsplit: the simulation with seed {} was at {} (engine {}); its last faults and events:\n{}",
                self.seed(),
                self.now,
                crate::ENGINE,
                self.last_events()
            );
        }
    }
}
