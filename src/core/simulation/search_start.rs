//! The start of an exhaustive search: a simulation before its first step, or the current state of a run.

use super::Engine;
use super::pending::{Message, Pending};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::nodes::mail::{AnyMail, Letter};
use crate::scheduler::Scheduler;
use crate::world::World;

/// The state in which an exhaustive search begins.
pub(crate) struct SearchStart<'s> {
    pub(crate) world: &'s World,
    pub(crate) mail: &'s dyn AnyMail,
    /// The messages in flight, including those that the network would lose.
    pub(crate) in_flight: &'s [(NodeId, NodeId, Letter)],
    /// Whether the nodes have started.
    pub(crate) has_started: bool,
}

impl Engine {
    /// Returns whether a fault is still to come, which a search does not allow.
    pub(crate) fn schedules_faults(&self) -> bool {
        let is_fault = |pending: &Pending| matches!(pending, Pending::Fault(_) | Pending::Aim(_));
        !self.faults.triggers.is_empty() || self.scheduler.pending().into_iter().any(is_fault)
    }

    /// Returns the state in which an exhaustive search begins.
    ///
    /// # Panics
    /// Panics if a node is paused. Before the first step, also panics if a node is down or a fault is scheduled.
    #[track_caller]
    pub(crate) fn search_start(&self) -> SearchStart<'_> {
        assert!(self.faults.triggers.is_empty(), "explore: `schedule_when` was called; set a budget instead");
        for pending in self.scheduler.pending() {
            match pending {
                Pending::Fault(number) => {
                    let fault = &self.faults.planned[*number];
                    panic!("explore: `{fault}` is scheduled; set a budget instead");
                }
                Pending::Aim(_) => panic!("explore: an aimed fault is scheduled; set a budget instead"),
                _ => {}
            }
        }
        for id in self.world.ids() {
            let name = self.world.name(id);
            assert!(
                (self.stepped || self.world.is_up(id)) && !self.world.is_paused(id),
                "explore: {id} ({name}) is down or paused"
            );
        }
        let (world, mail, in_flight) = (&self.world, &*self.mail, &self.transmission.sent_before);
        SearchStart { world, mail, in_flight, has_started: self.stepped }
    }

    /// Removes time from a simulation that has run, so that a search can start from its state. Discards scheduled
    /// faults.
    ///
    /// # Panics
    /// Panics if a node has not started yet.
    #[track_caller]
    pub(crate) fn without_time(mut self) -> Engine {
        self.world.forget_time();
        self.external.disks.faults.clear();
        if !self.stepped {
            return self;
        }
        let mut in_flight: Vec<Message> = self.backlogs.in_process().copied().collect();
        for pending in self.scheduler.pending().chain(self.backlogs.all_deferred()) {
            match pending {
                Pending::Message(message) => in_flight.push(*message),
                Pending::Start(node) => {
                    panic!("explore_from: {} ({node}) has not started yet", self.world.name(*node))
                }
                _ => {}
            }
        }
        // Links that deliver in order do so in the order of sending.
        in_flight.cold_sort_by_key(|message| (message.address, message.is_copy));
        let envelope = |Message { address, letter, .. }: Message| (address.from, address.to, letter);
        self.transmission.sent_before = in_flight.into_iter().map(envelope).collect();
        self.scheduler = Scheduler::new();
        self.faults.triggers.clear();
        self
    }
}
