//! The engine's part in liveness: quorums, and the controls for running on after the end of a run.

use super::Engine;
use crate::base::node::{NodeId, Nodes};
use crate::base::time::{Duration, Time};
use crate::faults::quorum::Quorum;

impl Engine {
    /// Declares that the system makes progress as long as `size` of `nodes` are healthy and connected. Nodes in no quorum are all
    /// needed, except for clients. See [`liveness`](crate::guide::liveness#faults-that-last).
    ///
    /// `sim.add_quorum(&replicas, replicas.len() / 2 + 1)`
    ///
    /// # Panics
    /// Panics if a node does not exist or already is in a quorum, or if `size` exceeds the number of nodes.
    #[track_caller]
    pub fn add_quorum(&mut self, nodes: impl Nodes, size: usize) {
        let mut nodes = nodes.ids();
        nodes.sort_unstable();
        nodes.dedup();
        assert!(size <= nodes.len(), "add_quorum: the size is {size}, but there are {} nodes", nodes.len());

        for node in &nodes {
            self.assert_exists(*node);
            let is_taken = self.checking.quorums.iter().any(|quorum| quorum.has(*node));
            assert!(!is_taken, "add_quorum: {} already is in a quorum", self.world.name(*node));
        }
        self.checking.quorums.push(Quorum { nodes, size });
    }

    /// Ends the faults that have no repair: random losses, random duplicates, and waiting for the event of a fault.
    pub(crate) fn end_random_faults(&mut self) {
        self.close_event_triggers();
        self.network.end_random_faults();
    }

    /// Keeps later events from causing faults.
    pub(crate) fn close_event_triggers(&mut self) {
        self.event_triggers.close();
        self.programs.adaptive_faults.close();
    }

    /// Returns a copy for running on, if the simulation can be copied. No later event causes a fault, in either of them.
    pub(crate) fn fork_at_end(&mut self) -> Option<Engine> {
        self.close_event_triggers();
        self.fork()
    }

    /// See [`Context::is_draining`](crate::process::Context::is_draining).
    pub(crate) fn stop_clients(&mut self) {
        self.external.schedules.is_draining = true;
    }

    pub(crate) fn are_clients_stopped(&self) -> bool {
        self.external.schedules.is_draining
    }

    /// Returns the time of the next event.
    pub(crate) fn next_time(&mut self) -> Option<Time> {
        if self.backlogs.due() > 0 { Some(self.now) } else { self.scheduler.next_time() }
    }

    /// Returns the time of the last pending fault or repair.
    pub(crate) fn last_planned(&self) -> Option<Time> {
        self.scheduler.last_planned()
    }

    /// Returns how long each pending timer, message and sync still takes.
    pub(crate) fn pending_waits(&self) -> impl Iterator<Item = Duration> {
        self.scheduler.times().map(|time| time.since(self.now))
    }

    /// Returns the node of each pending event.
    pub(crate) fn busy_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.all_pending().filter_map(|pending| pending.about())
    }

    /// Returns whether any message was sent, or any timer set.
    pub(crate) fn has_been_active(&self) -> bool {
        self.timers_set > 0 || self.world.ids().any(|node| self.world.counters(node).sent > 0)
    }
}
