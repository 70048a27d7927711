//! The engine's part in exhaustive search: the state in which it begins, and dry runs that find times for its paths.

use super::Engine;
use super::environment::{NextDraw, NodeEnvironment};
use super::pending::{Message, Pending};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::network::{Address, Fate};
use crate::nodes::effect::Effect;
use crate::nodes::mail::{AnyMail, Letter};
use crate::nodes::process::AnyValue;
use crate::scheduler::Scheduler;
use crate::world::{Event, World};
use std::ops::RangeInclusive;
use std::time::Duration;

/// The state in which an exhaustive search begins.
pub(crate) struct SearchStart<'s> {
    pub(crate) world: &'s World,
    pub(crate) mail: &'s dyn AnyMail,
    /// The messages in flight, including those that the network would lose.
    pub(crate) in_flight: &'s [(NodeId, NodeId, Letter)],
    /// Whether the nodes have started.
    pub(crate) has_started: bool,
}

/// The number of delays that are drawn to find their range.
const SAMPLES: u64 = 1_000;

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
        let in_flight = &self.transmission.sent_before;
        SearchStart { world: &self.world, mail: &*self.mail, in_flight, has_started: self.stepped }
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

    /// Returns whether the network loses messages of this link.
    pub(crate) fn is_lossy(&self, from: NodeId, to: NodeId) -> bool {
        self.network.fate(from, to, [0; 2], || [0; 2]) == Fate::Lost
    }

    /// Returns about the shortest and the longest delay that the network can draw for a message.
    pub(crate) fn delays(&self, from: NodeId, to: NodeId) -> RangeInclusive<Duration> {
        let drawn = |delay| match self.network.fate(from, to, [u64::MAX, delay], || [u64::MAX; 2]) {
            Fate::Arrives { after, .. } => Duration::from_nanos(after),
            Fate::Lost => Duration::ZERO,
        };
        // In a mixture, the extremes can belong to any random number.
        let delays = || (0..=SAMPLES).map(|sample| drawn(u64::MAX / SAMPLES * sample));
        delays().min().unwrap_or_default()..=delays().max().unwrap_or_default()
    }

    /// Sets the time that the next handler reads.
    pub(crate) fn turn_to(&mut self, now: Time) {
        self.now = now;
    }

    /// Applies an event outside of the schedule, with the random numbers that the node would draw next. Returns
    /// the effects without performing them.
    ///
    /// # Errors
    /// Returns the panic message if the handler panics.
    pub(crate) fn rehearse(&mut self, node: NodeId, event: Event) -> Result<Vec<Effect>, String> {
        let mut effects = Vec::new();
        let Engine { now, world, random, external, .. } = self;
        let next_draw = NextDraw::default();
        let mut environment = NodeEnvironment::new(node, *now, world, random, external, next_draw, false);
        environment.is_rehearsal = true;
        let happened = caught(|| self.world.apply(event, &mut *self.mail, &mut environment, &mut effects));
        self.world.counters_mut(node).draws = environment.draws;
        happened.map(|()| effects).map_err(|panic| panic.text)
    }

    pub(crate) fn message(&self, letter: Letter) -> &dyn AnyValue {
        self.mail.stored(letter)
    }

    pub(crate) fn copy_letter(&mut self, letter: Letter) -> Letter {
        self.mail.copy(letter)
    }

    pub(crate) fn node_fingerprint(&self, node: NodeId) -> u128 {
        self.world.node_fingerprint(node, &*self.mail)
    }

    /// Like [`rehearse`](Self::rehearse) for a crash. Draws which writes survive.
    pub(crate) fn rehearse_crash(&mut self, node: NodeId) -> Result<Vec<Effect>, String> {
        let (kept, torn) = self.draw_crash(node);
        self.rehearse(node, Event::Crash { node, kept, torn })
    }

    /// Returns the address of the next message from `from` to `to`.
    pub(crate) fn rehearse_send(&mut self, from: NodeId, to: NodeId) -> Address {
        let number = self.next_number(from, to).0;
        Address { from, to, number }
    }
}
