//! Read access to single nodes, for properties, pages and failure reports.

use super::World;
use crate::base::names::{Names, Prefixes};
use crate::base::node::NodeId;
use crate::faults::fault::{FaultKind, Lasting, describe, smaller_side};
use crate::nodes::mail::{AnyMail, Letter};
use crate::nodes::process::{Status, Style, Unfinished};
use crate::nodes::storage::StorageError;
use crate::observe::state;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::sync::Arc;

impl Names {
    /// Returns the names of the nodes of a world.
    pub fn of(world: &World) -> Names {
        Names::new(world.roster.clone())
    }
}

impl World {
    pub(crate) fn prefixes(&self) -> &Prefixes {
        &self.roster.prefixes
    }

    pub(crate) fn keep_writes(&mut self) {
        Arc::make_mut(&mut self.roster).prefixes.1.get_or_insert_default();
    }

    pub(crate) fn set_prefix(&mut self, role: &str, prefix: &'static str) {
        Arc::make_mut(&mut self.roster).prefixes.0.insert(role.to_string(), prefix);
    }

    /// Returns the log entries of `node` from `position` on, and moves `position` to the end. For properties that
    /// [remember](crate::check::Property::always_remembering) how much of a log they have read.
    ///
    /// Returns nothing while the node waits for a sync: a crash can still lose the entries, and no other node knows of
    /// them. An async node can go from one sync to the next, so its durable entries are returned meanwhile.
    #[track_caller]
    pub fn log_from<T: DeserializeOwned>(
        &self,
        node: impl Into<NodeId>,
        position: &mut usize,
    ) -> impl Iterator<Item = Result<T, StorageError>> {
        self.unread(node.into(), position)
    }

    /// Returns the log entries of several nodes as [`log_from`](Self::log_from) does, without torn ones. `positions` is
    /// indexed by node and grows as needed.
    ///
    /// # Panics
    /// Panics if an entry was written as another type.
    pub fn logs_from<'w, T: DeserializeOwned + 'w>(
        &'w self,
        nodes: impl Iterator<Item: Into<NodeId>> + 'w,
        positions: &'w mut Vec<usize>,
    ) -> impl Iterator<Item = (NodeId, T)> + 'w {
        nodes.flat_map(|node| {
            let node = node.into();
            if positions.len() <= node.index() {
                positions.resize(node.index() + 1, 0);
            }
            self.unread(node, &mut positions[node.index()]).filter_map(move |entry| match entry {
                Ok(entry) => Some((node, entry)),
                Err(StorageError::Torn) => None,
                Err(error) => panic!("the log of {node}: {error}"),
            })
        })
    }

    #[track_caller]
    fn unread<'w, T: DeserializeOwned>(
        &'w self,
        node: NodeId,
        position: &mut usize,
    ) -> impl Iterator<Item = Result<T, StorageError>> + use<'w, T> {
        let (storage, start) = (self.storage(node), *position);
        if storage.is_syncing() {
            *position = start.max(storage.durable_log_len());
        } else if !self.is_syncing(node) {
            // A crash may have made the log shorter.
            *position = storage.log_len();
        }
        storage.log_from(start).take(position.saturating_sub(start))
    }

    /// Returns which faults are in force, such as `crash of replica-2 lasts to the end`, or `None` if there are none. To be
    /// called at the end of a run.
    pub fn lasting_faults(&self) -> Option<String> {
        let mut faults: Vec<Lasting> = Vec::new();
        for (node, id) in self.nodes.iter().zip(self.ids()) {
            let kind = match node.process {
                None if self.killed.contains(&id) => Some(FaultKind::Kill),
                None => Some(FaultKind::Crash),
                Some(_) if self.is_terminating(id) => Some(FaultKind::Terminate),
                Some(_) => node.is_paused().then_some(FaultKind::Pause),
            };
            faults.extend(kind.map(|kind| (kind, vec![id])));
        }
        faults.extend(self.partitions.iter().map(|links| (FaultKind::Partition, smaller_side(links))));
        faults.extend(self.slow.iter().map(|(links, _)| (FaultKind::SlowLinks, smaller_side(links))));
        faults.extend(self.throttles.iter().map(|(links, _)| (FaultKind::Throttle, smaller_side(links))));
        faults.extend(self.link_faults.iter().map(|(links, fault)| (fault.kind(), smaller_side(links))));
        faults.extend(self.faulty_clocks().map(|node| (FaultKind::Clock, vec![node])));
        faults.extend(self.impaired.iter().map(|(node, kind)| (*kind, vec![*node])));
        describe(faults, &|node| self.name(node).to_string())
    }

    /// Returns the state of the process on `node` as text, or `None` if the node is crashed.
    pub(crate) fn state(&self, node: NodeId) -> Option<String> {
        let process = self.nodes[node.index()].process.as_ref()?;
        Some(format!("{:?}", process.get().process()))
    }

    /// Returns the process on `node` and its status, or `None` if the node is crashed.
    pub(crate) fn watched(&self, node: NodeId, has_started: bool) -> Option<(&dyn Debug, Option<Status>)> {
        let process = self.nodes[node.index()].process.as_ref()?.get();
        Some((process.process(), if has_started { Names::of(self).scope(|| process.status()) } else { None }))
    }

    /// See [`Process::shown_log`](crate::process::Process::shown_log).
    pub(crate) fn shown_log(&self, node: NodeId) -> Option<String> {
        Names::of(self).scope(|| self.nodes[node.index()].process.as_ref()?.get().shown_log())
    }

    /// See [`Process::manual_requests`](crate::process::Process::manual_requests).
    pub(crate) fn manual_requests(&self, node: NodeId) -> &'static [&'static str] {
        self.nodes[node.index()].process.as_ref().map_or(&[], |process| process.get().manual_requests())
    }

    /// See [`Process::load_timer`](crate::process::Process::load_timer).
    pub(crate) fn load_timer(&self, node: NodeId) -> Option<&'static str> {
        self.nodes[node.index()].process.as_ref()?.get().load_timer()
    }

    /// Returns the state of an async client whose function has not returned.
    pub(crate) fn running_client(&self, node: NodeId) -> Option<Unfinished> {
        if !self.is_client(node) {
            return None;
        }
        self.nodes[node.index()].process.as_ref()?.get().unfinished()
    }

    /// Returns the state of an async client whose function is still to return.
    pub(crate) fn unfinished_client(&self, node: NodeId) -> Option<Unfinished> {
        self.running_client(node).filter(|state| !state.is_endless)
    }

    /// Lists where the tasks of async nodes wait, or returns `None` if there are none.
    pub(crate) fn waiting_tasks(&self) -> Option<String> {
        let waits = self.nodes.iter().zip(self.ids()).flat_map(|(node, id)| {
            let waits = node.process.iter().flat_map(|process| process.get().waiting_tasks());
            waits.map(move |wait| (self.name(id).to_string(), wait))
        });
        state::list("tasks that still wait", &Vec::from_iter(waits.map(|(node, tasks)| (node, vec![tasks]))))
    }

    /// Returns whether a node runs the library's [`Client`](crate::client::Client), whose state explains no failure.
    pub(crate) fn is_workload(&self, node: NodeId) -> bool {
        self.roster.type_of(node.index()).starts_with(crate::nodes::client::MODULE)
    }

    pub(crate) fn is_async(&self, node: NodeId) -> bool {
        matches!(self.roster.style_of(node.index()), Style::Async)
    }

    /// Returns the names of the types of processes that nodes run.
    pub(crate) fn types(&self) -> impl Iterator<Item = &'static str> {
        self.roster.types()
    }

    /// Returns the styles of the processes that nodes run.
    pub(crate) fn styles(&self) -> impl Iterator<Item = Style> {
        self.roster.styles()
    }

    pub(crate) fn style_of(&self, node: NodeId) -> Style {
        self.roster.style_of(node.index())
    }

    pub(crate) fn role_of(&self, node: NodeId) -> &str {
        self.roster.role_of(node.index())
    }

    pub(crate) fn has_async_nodes(&self) -> bool {
        self.styles().any(|style| matches!(style, Style::Async))
    }

    /// Returns the state of the process as it was added.
    pub(crate) fn initial_state(&self, node: NodeId) -> String {
        format!("{:?}", self.roster.process(node.index()).process())
    }

    /// Returns the nodes that are down.
    pub(crate) fn crashed(&self) -> impl Iterator<Item = NodeId> {
        let count = if self.absent == 0 { 0 } else { self.count() };
        self.ids().take(count).filter(|node| !self.is_up(*node))
    }

    /// Returns the world as if these nodes were down.
    pub(crate) fn while_down(&self, nodes: &[NodeId]) -> World {
        let mut world = self.clone();
        world.changes.note_all();
        nodes.iter().for_each(|node| world.nodes[node.index()].crash(0, false));
        world
    }

    /// Returns the world as if `node` had crashed and lost its storage.
    pub(crate) fn without(&self, node: NodeId) -> World {
        let mut world = self.while_down(&[node]);
        world.nodes[node.index()].storage = world.empty.clone();
        world
    }

    /// Returns the answer of a node's operating system to a message for a killed process, if there is any.
    pub(crate) fn refuse(&self, id: NodeId, letter: Letter, mail: &mut dyn AnyMail) -> Option<Letter> {
        self.killed.contains(&id).then(|| self.roster.refuse(id.index(), letter, mail))?
    }
}
