//! The state of all nodes and links, and the transition function.
//!
//! `World::apply` changes nodes, storage and links, and appends the effects that follow. It draws no random
//! numbers, schedules nothing and holds no queue: these belong to the simulation and the explorer, which call it.
//! A world is a value. Copies of it can share nodes until they change.

mod changes;
mod clocks;
mod event;
mod health;
mod inspect;
mod links;
mod lookups;
mod memory;
mod node;
mod process;
mod roster;
#[cfg(feature = "explorer")]
mod saved_node;

use crate::base::clock::{Clock, Offset};
use crate::base::node::{Handle, NodeId, NodeKey};
use crate::base::sorted::{Map, Set};
use crate::base::time::{Duration, Time};
use crate::faults::fault::{FaultKind, LinkFault};
use crate::network::links::Links;
use crate::nodes::effect::{Core, Effect, Environment, Synced};
use crate::nodes::mail::{AnyMail, Letter};
use crate::nodes::process::{AnyMessage, AnyValue, Notice, Process};
use crate::nodes::storage::Storage;
use crate::nodes::timers::Alarm;
use changes::Changes;
pub use changes::Checkpoint;
pub(crate) use event::Event;
pub(crate) use lookups::{Lookups, record_lookups};
use node::{Node, NodeCounters};
use process::{CowProcess, Input};
pub(crate) use roster::InitialProcesses;
use roster::Roster;
#[cfg(feature = "explorer")]
pub(crate) use saved_node::SavedNode;
use std::cell::Cell;
use std::hint::black_box;
use std::ops::Index;
use std::sync::Arc;

/// The state of all nodes and links at one moment. Properties of a simulation are functions of a world.
///
/// Methods that take a node panic if there is no such node.
#[derive(Clone, Debug)]
pub struct World {
    roster: Arc<Roster>,
    nodes: Vec<Node>,
    /// How many nodes are crashed or paused.
    absent: usize,
    /// The storage of nodes that have never written, which they share.
    empty: Arc<Storage>,
    ignores_syncs: bool,
    partitions: Vec<Links>,
    slow: Vec<(Links, Duration)>,
    /// Links, and their bytes per second.
    throttles: Vec<(Links, u32)>,
    link_faults: Vec<(Links, LinkFault)>,
    /// The nodes that were asked to exit, and are not killed yet.
    terminating: Set<NodeId>,
    /// The faults of disks and names in force. Always empty under exhaustive search.
    impaired: Vec<(NodeId, FaultKind)>,
    /// The clocks that faults have changed and that were not reset. Always empty under exhaustive search.
    clocks: Map<NodeId, Clock>,
    /// The offset that past drifts have left on each monotonic clock.
    gains: Map<NodeId, Offset>,
    /// The nodes whose process was killed, and whose operating system runs. Always empty under exhaustive search.
    killed: Set<NodeId>,
    /// What restarts on nodes that are down, if it is not the process that was added.
    successors: Map<NodeId, CowProcess>,
    changes: Changes,
    now: Option<Time>,
    last_fault: Option<Time>,
    pub(crate) ready: Option<Time>,
}

impl World {
    pub(crate) fn new() -> Self {
        World {
            now: Some(Time::ZERO),
            last_fault: None,
            ready: Some(Time::ZERO),
            roster: Arc::default(),
            nodes: Vec::new(),
            absent: 0,
            empty: Arc::default(),
            ignores_syncs: false,
            partitions: Vec::new(),
            slow: Vec::new(),
            throttles: Vec::new(),
            link_faults: Vec::new(),
            terminating: Set::new(),
            impaired: Vec::new(),
            clocks: Map::new(),
            gains: Map::new(),
            killed: Set::new(),
            successors: Map::new(),
            changes: Changes::new(),
        }
    }

    /// Returns the processes of type `P` on nodes that are up, in the order in which they were added.
    #[inline]
    pub fn each<P: Process>(&self) -> impl Iterator<Item = &P> {
        self.look_up::<P>();
        self.roster.running::<P>().filter_map(|at| self.nodes[at].process.as_ref()?.get().downcast::<P>())
    }

    /// Returns the nodes that run a process of type `P`, up or crashed, in the order in which they were added.
    pub fn nodes_of<P: Process>(&self) -> impl Iterator<Item = Handle<P>> {
        self.look_up::<P>();
        self.roster.running::<P>().map(NodeId::new).map(Handle::new)
    }

    /// Returns the process on `node`, or `None` if the node is crashed or runs another type of process.
    #[track_caller]
    #[inline]
    pub fn get<P: Process>(&self, node: impl Into<NodeId>) -> Option<&P> {
        self.look_up::<P>();
        self.node(node.into()).process.as_ref()?.get().downcast::<P>()
    }

    /// Returns all nodes, in the order in which they were added.
    #[inline]
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.nodes.len()).map(NodeId::new)
    }

    /// Returns the node's name: its role, followed by an index if the role has several nodes.
    #[track_caller]
    pub fn name(&self, node: impl Into<NodeId>) -> &str {
        self.roster.name(self.index(node.into()))
    }

    /// Returns the node with this name, such as `replica-0`, or this id, such as `n0`.
    pub fn find(&self, name: &str) -> Option<NodeId> {
        let named = self.ids().find(|&id| self.name(id) == name);
        named.or_else(|| name.parse().ok().filter(|id: &NodeId| id.index() < self.nodes.len()))
    }

    /// Returns the nodes of a role, in the order in which they were added.
    pub fn role(&self, role: &str) -> impl Iterator<Item = NodeId> {
        self.roster.role(role)
    }

    /// Returns whether the node is a client. Clients are not part of the system under test, so a nemesis hits at
    /// most their links.
    #[track_caller]
    pub fn is_client(&self, node: impl Into<NodeId>) -> bool {
        self.roster.is_client(self.index(node.into()))
    }

    /// Returns whether the node is up, that is, not crashed. A paused node is up.
    #[track_caller]
    #[inline]
    pub fn is_up(&self, node: impl Into<NodeId>) -> bool {
        self.node(node.into()).process.is_some()
    }

    /// Returns whether the node is paused.
    #[track_caller]
    pub fn is_paused(&self, node: impl Into<NodeId>) -> bool {
        self.node(node.into()).is_paused()
    }

    /// Returns whether the node was [asked to exit](crate::fault::Fault::Terminate), and is not killed yet.
    pub(crate) fn is_terminating(&self, node: NodeId) -> bool {
        self.terminating.contains(&node)
    }

    /// Returns when the system [became ready](crate::simulation::Engine::set_ready_when), or `None` while it starts.
    pub fn ready_at(&self) -> Option<Time> {
        self.ready
    }

    /// Returns whether the node waits for a sync.
    #[track_caller]
    pub fn is_syncing(&self, node: impl Into<NodeId>) -> bool {
        let node = self.node(node.into());
        node.held().is_some() || node.storage.is_syncing()
    }

    /// Returns whether no fault is in force: no node is crashed or paused, no link has a fault, every clock is
    /// right, and no disk or name has a fault.
    ///
    /// With real programs, a clock that has only jumped counts as right.
    pub fn is_whole(&self) -> bool {
        self.absent == 0
            && self.partitions.is_empty()
            && self.slow.is_empty()
            && self.throttles.is_empty()
            && self.link_faults.is_empty()
            && self.terminating.is_empty()
            && self.faulty_clocks().next().is_none()
            && self.impaired.is_empty()
    }

    /// Returns the storage of the node.
    #[track_caller]
    pub fn storage(&self, node: impl Into<NodeId>) -> &Storage {
        &self.node(node.into()).storage
    }

    /// Adds a node for each process, called `role-0`, `role-1` and so on. If `is_single`, the first node of the
    /// role is called `role`.
    pub(crate) fn add(
        &mut self,
        role: &str,
        client: bool,
        is_single: bool,
        processes: Box<dyn InitialProcesses>,
    ) -> impl Iterator<Item = NodeId> + use<> {
        self.changes.note_all();
        let roster = Arc::make_mut(&mut self.roster);
        let added = roster.add(role, client, is_single, processes);
        let node = |at| Node::new(CowProcess::Owned(roster.process(at)), self.empty.clone(), roster.key(at));
        self.nodes.extend(added.clone().map(node));
        added.map(NodeId::new)
    }

    pub(crate) fn get_mut<P: Process>(&mut self, id: NodeId) -> Option<&mut P> {
        self.nodes[id.index()].process.as_mut()?.get_mut().downcast_mut()
    }

    /// See [`Process::servers_to_ask`].
    pub(crate) fn servers_to_ask(&mut self, id: NodeId) -> &mut [NodeId] {
        self.nodes[id.index()].process.as_mut().map_or(&mut [], |process| process.get_mut().servers_to_ask())
    }

    /// Prepares the new process of a node for a simulation with this mail.
    pub(crate) fn prepare(&mut self, id: NodeId, mail: &dyn AnyMail) {
        let Node { process, storage, .. } = &mut self.nodes[id.index()];
        process.iter_mut().for_each(|process| process.get_mut().prepare(mail, storage.past_calls.count > 0));
    }

    /// Returns whether a copy of the world goes on like the original.
    pub(crate) fn is_copyable(&self) -> bool {
        self.nodes.iter().flat_map(|node| &node.process).all(|process| process.get().is_copyable())
    }

    pub(crate) fn count(&self) -> usize {
        self.nodes.len()
    }

    pub(crate) fn count_of(&self, role: &str) -> usize {
        self.roster.count(role)
    }

    /// Makes syncs do nothing on all nodes, including those added later.
    pub(crate) fn ignore_syncs(&mut self) {
        self.ignores_syncs = true;
    }

    #[inline(always)]
    pub(crate) fn key(&self, node: NodeId) -> NodeKey {
        self.roster.key(node.index())
    }

    /// Returns the same key from the node's own memory: faster than `key` if the node is in the cache.
    #[inline(always)]
    pub(crate) fn own_key(&self, node: NodeId) -> NodeKey {
        self.nodes[node.index()].key
    }

    /// Returns the simulation's counters of `node`.
    #[inline(always)]
    pub(crate) fn counters(&self, node: NodeId) -> NodeCounters {
        self.nodes[node.index()].counters
    }

    #[inline(always)]
    pub(crate) fn counters_mut(&mut self, node: NodeId) -> &mut NodeCounters {
        &mut self.nodes[node.index()].counters
    }

    /// Returns whether the node can handle an event now: it is not crashed, paused or waiting for a sync.
    #[inline(always)]
    pub(crate) fn is_ready(&self, node: NodeId) -> bool {
        self.nodes[node.index()].is_ready()
    }

    /// Returns whether a crash would lose more than unsynced writes: the process has changed since it was
    /// added, a timer is set, or a handler waits for its sync.
    pub(crate) fn has_state(&self, node: NodeId) -> bool {
        let node_now = &self.nodes[node.index()];
        let initial = self.roster.process(node.index());
        let changed = |process: &CowProcess| process.get().fingerprint() != initial.fingerprint();
        node_now.held().is_some() || node_now.process.as_ref().is_some_and(changed)
    }

    /// Returns whether a node that is down has something on its disk.
    pub(crate) fn has_data(&self, node: NodeId) -> bool {
        self.successors.contains_key(&node) || self.nodes[node.index()].storage.has_data()
    }

    /// Returns the messages that are held back by a sync of `node`.
    pub(crate) fn held_letters(&self, node: NodeId) -> impl Iterator<Item = Letter> {
        let held = self.nodes[node.index()].held().into_iter().flatten();
        held.filter_map(|effect| match effect {
            Effect::Send { letter, .. } => Some(*letter),
            _ => None,
        })
    }

    pub(crate) fn timer(&self, node: NodeId, slot: usize) -> Option<&dyn AnyValue> {
        self.nodes[node.index()].process.as_ref()?.get().timer(slot)
    }

    /// Returns the slots of the timers that are set on `node`.
    pub(crate) fn timers(&self, node: NodeId) -> Vec<usize> {
        let process = self.nodes[node.index()].process.as_ref();
        process.map_or_else(Vec::new, |process| process.get().timers())
    }

    /// Returns the simulation's entry for the timer in `slot` of `node`, which must be up.
    #[inline]
    pub(crate) fn alarm(&mut self, node: NodeId, slot: usize) -> &mut Option<Alarm> {
        let process = self.nodes[node.index()].process.as_mut();
        process.expect("only a node that is up has alarms").get_mut().alarm(slot)
    }

    pub(crate) fn alarms(&mut self, node: NodeId) -> Vec<&mut Option<Alarm>> {
        let process = self.nodes[node.index()].process.as_mut();
        process.map_or_else(Vec::new, |process| process.get_mut().alarms())
    }

    /// Prefetches these nodes. Each step visits all of them, so that their cache misses overlap.
    pub(crate) fn touch(&self, nodes: &[NodeId]) {
        let near: usize = nodes.iter().map(|node| usize::from(self.nodes[node.index()].is_ready())).sum();
        let processes = || nodes.iter().filter_map(|node| self.nodes[node.index()].process.as_ref());
        if black_box(processes().fold(near, |sum, process| sum + process.get().touch())) > near {
            black_box(processes().fold(0, |sum, process| sum + process.get().touch_timers()));
        }
    }

    /// The transition function. Appends the effects of the event to `effects`.
    #[inline(always)]
    pub(crate) fn apply(
        &mut self,
        event: Event,
        mail: &mut dyn AnyMail,
        environment: &mut dyn Environment,
        effects: &mut Vec<Effect>,
    ) {
        match event {
            Event::Message { from, to, letter } => {
                self.run_handler(to, Input::Message { from, letter }, mail, environment, effects);
            }
            Event::Fire { node, slot } => {
                self.run_handler(node, Input::Fire { slot }, mail, environment, effects)
            }
            event => self.apply_rare(event, mail, environment, effects),
        }
    }

    fn apply_rare(
        &mut self,
        event: Event,
        mail: &mut dyn AnyMail,
        environment: &mut dyn Environment,
        effects: &mut Vec<Effect>,
    ) {
        let changed = event.node();
        if let Some(id) = changed {
            self.changes.note(id);
            self.absent -= usize::from(self.nodes[id.index()].is_absent());
        }
        match event {
            Event::Message { .. } | Event::Fire { .. } => unreachable!("`apply` handles these"),
            Event::Start(id) => self.run_handler(id, Input::Start, mail, environment, effects),
            Event::Synced(id) if self.nodes[id.index()].storage.is_syncing() => {
                Arc::make_mut(&mut self.nodes[id.index()].storage).end_sync();
                let letter = mail.put_any(AnyMessage::new(Synced));
                self.run_handler(id, Input::Message { from: id, letter }, mail, environment, effects);
            }
            Event::Synced(id) => {
                let node = &mut self.nodes[id.index()];
                Arc::make_mut(&mut node.storage).sync();
                let held = node.synced().expect("a sync completes on a node that waits for it");
                let first = effects.len();
                effects.extend(held);
                self.apply_writes(id, first, mail, environment, effects);
            }
            Event::Crash { node: id, kept, torn } => self.crash(id, kept, torn),
            Event::Kill(id) => {
                Arc::make_mut(&mut self.nodes[id.index()].storage).sync();
                let first = effects.len();
                self.run_handler(id, Input::Kill, mail, environment, effects);
                effects.extract_if(first.., |effect| !matches!(effect, Effect::Send { .. })).for_each(drop);
                self.crash(id, 0, false);
                self.killed.insert(id);
            }
            Event::Notice(id, notice) => {
                if notice == Notice::Terminate {
                    self.terminating.insert(id);
                }
                self.run_handler(id, Input::Notice(notice), mail, environment, effects);
            }
            Event::Request { node, index } => {
                self.run_handler(node, Input::Request { index }, mail, environment, effects);
            }
            Event::Restart(id) => {
                self.killed.remove(&id);
                let successor = self.successors.remove(&id);
                let process = successor.unwrap_or_else(|| CowProcess::Owned(self.roster.process(id.index())));
                self.nodes[id.index()].process = Some(process);
                self.prepare(id, mail);
                self.run_handler(id, Input::Restart, mail, environment, effects);
            }
            Event::Pause(id) => self.nodes[id.index()].set_paused(true),
            Event::Resume(id) => self.nodes[id.index()].set_paused(false),
            Event::Clock { node, clock: Some(clock) } => _ = self.clocks.insert(node, clock),
            Event::Clock { node, clock: None } => _ = self.clocks.remove(&node),
            Event::Impair(id, kind) => self.impaired.push((id, kind)),
            Event::Repair(id, kind) => end_one(&mut self.impaired, &(id, kind)),
            Event::Partition(links) => self.partitions.push(links),
            Event::Slow(links, by) => self.slow.push((links, by)),
            Event::Heal => {
                self.partitions.clear();
                self.slow.clear();
                self.throttles.clear();
                self.link_faults.clear();
            }
            Event::Throttle(links, rate) => self.throttles.push((links, rate)),
            Event::HealThrottle(links, rate) => end_one(&mut self.throttles, &(links, rate)),
            Event::LinkFault(links, fault) => self.link_faults.push((links, fault)),
            Event::HealLink(links, fault) => end_one(&mut self.link_faults, &(links, fault)),
            Event::Wipe(id) => Arc::make_mut(&mut self.nodes[id.index()].storage).wipe(),
            Event::HealPartition(links) => end_one(&mut self.partitions, &links),
            Event::HealSlow(links, by) => end_one(&mut self.slow, &(links, by)),
        }
        self.absent += usize::from(changed.is_some_and(|id| self.nodes[id.index()].is_absent()));
    }

    fn crash(&mut self, id: NodeId, kept: usize, torn: bool) {
        self.terminating.remove(&id);
        let node = &mut self.nodes[id.index()];
        if let Some(successor) = node.process.as_ref().and_then(|process| process.get().after_crash(self.now))
        {
            self.successors.insert(id, CowProcess::Owned(successor));
        }
        node.crash(kept, torn);
    }

    #[inline(always)]
    fn run_handler(
        &mut self,
        id: NodeId,
        input: Input,
        mail: &mut dyn AnyMail,
        environment: &mut dyn Environment,
        effects: &mut Vec<Effect>,
    ) {
        let first = effects.len();
        if self.call_handler(id, input, mail, environment, effects) {
            self.apply_writes(id, first, mail, environment, effects);
        }
    }

    /// Applies the writes among the effects from `first` on. Resumes a process whose sync has nothing to wait for.
    #[inline(never)]
    fn apply_writes(
        &mut self,
        id: NodeId,
        mut first: usize,
        mail: &mut dyn AnyMail,
        environment: &mut dyn Environment,
        effects: &mut Vec<Effect>,
    ) {
        loop {
            self.nodes[id.index()].apply_writes(effects, first, self.ignores_syncs);
            if effects.pop_if(|last| last.is_resume()).is_none() {
                return;
            }
            first = effects.len();
            let letter = mail.put_any(AnyMessage::new(Synced));
            self.call_handler(id, Input::Message { from: id, letter }, mail, environment, effects);
        }
    }

    /// Returns whether the handler has written or requested a sync.
    #[inline(always)]
    fn call_handler(
        &mut self,
        id: NodeId,
        input: Input,
        mail: &mut dyn AnyMail,
        environment: &mut dyn Environment,
        effects: &mut Vec<Effect>,
    ) -> bool {
        self.changes.note(id);
        let count = self.nodes.len();
        let node = &mut self.nodes[id.index()];
        let process = node.process.as_mut().expect("only a node that is up handles an event");
        let (storage, stores) = (&mut node.storage, &Cell::new(false));
        let core = &mut Core { id, environment, storage, effects, count, names: &self.roster, stores };
        process.get_mut().handle(input, mail, core);
        stores.get()
    }

    #[track_caller]
    #[inline]
    fn node(&self, id: NodeId) -> &Node {
        &self.nodes[self.index(id)]
    }

    #[track_caller]
    #[inline]
    fn index(&self, id: NodeId) -> usize {
        let count = self.nodes.len();
        assert!(id.index() < count, "there is no node {id}: there are {count}");
        id.index()
    }
}

/// Ends one of several equal faults, if there is any.
fn end_one<T: PartialEq>(faults: &mut Vec<T>, fault: &T) {
    if let Some(place) = faults.iter().position(|other| other == fault) {
        faults.swap_remove(place);
    }
}

/// Returns the process on a node that is up.
///
/// # Panics
/// Panics if the node is crashed: its process is gone until it restarts.
impl<P: Process> Index<Handle<P>> for World {
    type Output = P;
    #[track_caller]
    fn index(&self, handle: Handle<P>) -> &P {
        let Some(process) = self.get::<P>(handle) else {
            panic!("{handle:?} ({}) is crashed: it has no process until it restarts", self.name(handle))
        };
        process
    }
}
