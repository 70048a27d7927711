//! The event loop: takes events from the scheduler in order, and defers those whose node is not ready.

use super::Engine;
use super::bounds::MOST_NOW;
use super::pending::{Message, Pending};
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::event::Verb;
use crate::observe::record::{Record, What, kind_of};
use crate::observe::trace::Deferred;
use crate::world::Event;

impl Engine {
    /// Handles the next event if it is due at `end` or before. Returns `false` if there is none.
    pub(crate) fn step_before(&mut self, end: Time) -> bool {
        if !self.stepped {
            self.stepped = true;
            self.transmission.sent_before.drain(..).for_each(|(_, _, letter)| self.mail.discard(letter));
        }
        // Deferred events of nodes that became ready are due before those in the scheduler.
        let pending = if let Some(pending) = self.next_deferred() {
            pending
        } else {
            let Some((time, pending)) = self.scheduler.next_until(end) else { return false };
            if time > self.now {
                self.bounds.events_now = 0;
            }
            self.now = time;
            self.world.set_now(time);
            if self.scheduler.knows_more() {
                self.prefetch();
            }
            pending
        };
        if self.stage.is_some() && self.intercept(pending) {
            return true;
        }
        self.dispatch(pending);
        self.bounds.events_now += 1;
        if self.bounds.events_now > MOST_NOW {
            self.check_progress();
        }
        if !self.faults.triggers.is_empty() {
            self.check_triggers();
        }
        true
    }

    /// Prefetches the nodes of the next events, so that their cache misses overlap.
    #[cold]
    fn prefetch(&mut self) {
        self.next_nodes.clear();
        self.next_nodes.extend(self.scheduler.coming().filter_map(Pending::about));
        self.world.touch(&self.next_nodes);
    }

    /// Removes and returns the next deferred event of a node that can handle it now.
    #[inline(always)]
    fn next_deferred(&mut self) -> Option<Pending> {
        self.backlogs.released()?;
        self.find_deferred()
    }

    #[inline(never)]
    fn find_deferred(&mut self) -> Option<Pending> {
        while let Some(node) = self.backlogs.released() {
            let can_continue = match self.backlogs.first(node) {
                Some(Pending::Synced(_) | Pending::Processed(_)) => !self.world.is_paused(node),
                first => first.is_some() && !self.must_wait(node),
            };
            if !can_continue {
                if self.world.is_paused(node) {
                    self.record(What::Waits { node });
                }
                self.backlogs.hold_back();
                continue;
            }
            match self.backlogs.pop(node) {
                // The timer was cancelled or set again while it was deferred.
                Some(Pending::Fire { slot, order, .. })
                    if self.world.alarm(node, slot).is_none_or(|alarm| alarm.order != order) => {}
                pending => return pending,
            }
        }
        None
    }

    #[inline(always)]
    fn dispatch(&mut self, pending: Pending) {
        match pending {
            Pending::Message(message) => self.arrive(message),
            Pending::Fire { node, slot, order, .. } => self.fire(node, slot, order),
            Pending::Fault(number) => {
                let fault = self.faults.planned[number].clone();
                self.apply(&fault);
            }
            Pending::Aim(number) => self.apply_aimed(number),
            Pending::AdaptiveFault(number) => self.end_adaptive_fault(number),
            Pending::GraceEnds(node) => self.end_grace(node),
            Pending::Reseed(seed) => self.reseed(seed),
            Pending::Periodic(interval) => self.send_periodic(interval),
            Pending::Synced(node) => {
                self.backlogs.of(node).sync = None;
                self.handle_awaited(node, pending);
            }
            Pending::Start(node) | Pending::Processed(node) => {
                *self.backlogs.awaited(node) = None;
                self.handle_awaited(node, pending);
            }
        }
    }

    fn fire(&mut self, node: NodeId, slot: usize, order: u64) {
        if self.must_wait(node) {
            if let Some(alarm) = self.world.alarm(node, slot) {
                alarm.handle = None;
            }
            return self.defer(node, Pending::Fire { node, slot, order, is_work: false });
        }
        *self.world.alarm(node, slot) = None;
        if let Some(operations) = &mut self.checking.operations {
            operations.wake(node);
        }
        if !self.observers.is_empty() {
            let timer = self.world.timer(node, slot).expect("a scheduled timer is set");
            Self::notify(&mut self.observers, Record { time: self.now, what: What::Fired { node, timer } });
            if self.event_triggers.are_waiting() {
                self.trigger_on_local(Verb::Fires, node, kind_of(timer));
            }
        }
        self.transition_of(node, Event::Fire { node, slot });
    }

    /// Handles what a node has waited for: its start, the end of a sync, or the end of processing a message.
    fn handle_awaited(&mut self, node: NodeId, pending: Pending) {
        let must_wait = match pending {
            Pending::Start(_) => self.must_wait(node),
            _ => self.world.is_paused(node),
        };
        if must_wait {
            return self.defer(node, pending);
        }
        match pending {
            Pending::Start(_) => {
                self.record(What::Started { node });
                self.transition(Event::Start(node));
            }
            Pending::Synced(_) => {
                self.record(What::Synced { node });
                self.transition(Event::Synced(node));
                self.backlogs.release(node);
            }
            _ => {
                let message = self.backlogs.of(node).in_process.take();
                self.deliver(message.expect("a message is in process"));
                self.backlogs.release(node);
            }
        }
    }

    /// Defers an event until its node is ready.
    pub(super) fn defer(&mut self, node: NodeId, pending: Pending) {
        let is_paused = self.world.is_paused(node);
        if is_paused {
            self.record(What::Waits { node });
        }
        if self.detail.wants_states
            && let Pending::Message(Message { address, is_copy, .. }) = pending
        {
            self.record_fact(node, &Deferred { address, is_copy, is_paused });
        }
        self.backlogs.defer(node, pending);
        self.check_pending();
    }

    /// Returns whether a node cannot handle an event now: it is crashed, paused, busy, or waits for a sync.
    #[inline(always)]
    pub(super) fn must_wait(&self, node: NodeId) -> bool {
        !self.world.is_ready(node) || self.backlogs.is_busy(node)
    }

    #[inline]
    pub(super) fn record(&mut self, what: What<'_>) {
        if !self.observers.is_empty() {
            Self::notify(&mut self.observers, Record { time: self.now, what });
        }
    }
}
