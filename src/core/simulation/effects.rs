//! Applies events to the world and performs their effects: sends messages, sets timers and starts syncs.

use super::Engine;
use super::environment::NodeEnvironment;
use super::pending::Pending;
use crate::base::clock::Clock;
use crate::base::node::NodeId;
use crate::base::random::Domain;
use crate::base::sort::ColdSort;
use crate::faults::event::Verb;
use crate::faults::nemesis::Moment;
use crate::nodes::disk::DiskEvent;
use crate::nodes::effect::{Effect, Mark, Other};
use crate::nodes::storage::Write;
use crate::nodes::timers::Alarm;
use crate::observe::early_timers::IsWork;
use crate::observe::record::{Record, What};
use crate::world::Event;
use std::time::Duration;

impl Engine {
    /// Applies an event and performs its effects. Events that change only links, clocks or disks have none.
    pub(super) fn transition(&mut self, event: Event) {
        if let Some(node) = event.node() {
            return self.transition_of(node, event);
        }
        let mut nobody = NodeEnvironment::of_no_node(self.now, &self.random, &self.external);
        self.world.apply(event, &mut *self.mail, &mut nobody, &mut self.effects);
    }

    /// Applies an event of `node` and performs its effects.
    #[inline(always)]
    pub(super) fn transition_of(&mut self, node: NodeId, event: Event) {
        let (observed, next_draw) = (!self.observers.is_empty(), self.backlogs.next_draw(node));
        let mut environment = NodeEnvironment::new(
            node,
            self.now,
            &self.world,
            &self.random,
            &self.external,
            next_draw,
            observed,
        );
        environment.compared = self.detail.is_compared;
        environment.traced = self.detail.wants_states;
        environment.host_faults = Some(&self.programs.faults);
        environment.pauses = Some(&self.faults.pauses);
        {
            #[cfg(feature = "tracing")]
            let _capture = super::logs::Capture::begin(&mut self.observers, node, self.now);
            self.world.apply(event, &mut *self.mail, &mut environment, &mut self.effects);
        }
        let draws = std::mem::replace(&mut self.world.counters_mut(node).draws, environment.draws);
        if let Some(next_draw) = self.backlogs.next_draw_mut(node) {
            environment.draw_ahead(next_draw);
        }
        let (count, misled) = (environment.draws, environment.misled.get());
        if self.detail.wants_states {
            self.record_state(node);
        }
        if observed && count > draws {
            self.record(What::Drew { node, count });
        }
        if misled {
            self.record(What::Misled { node, by_timer: false });
        }
        self.perform_effects(node);
    }

    #[inline(always)]
    fn perform_effects(&mut self, node: NodeId) {
        // Most handlers send one message.
        if let [Effect::Send { to, letter }] = self.effects[..] {
            // Skip the destructor: a `Send` has nothing to drop, but the compiler does not know the variant.
            std::mem::forget(self.effects.pop());
            self.transmit(node, to, letter);
        } else if !self.effects.is_empty() {
            self.perform_in_order(node);
        }
    }

    #[inline(never)]
    fn perform_in_order(&mut self, node: NodeId) {
        let mut effects = std::mem::take(&mut self.effects);
        for effect in &effects {
            match *effect {
                Effect::Send { to, letter } => self.transmit(node, to, letter),
                Effect::SetTimer { slot, after, is_work } => self.set_timer(node, slot, after, is_work),
                Effect::CancelTimer { slot } => self.cancel_timer(node, slot),
                Effect::Sync { writes: 0 } => {}
                Effect::Sync { writes } => self.start_sync(node, writes),
                Effect::Other(ref other) => self.perform_other(node, other),
            }
        }

        // Most effects own nothing, nor does the placeholder of their list. Calling a destructor costs more than these tests.
        while let Some(last) = effects.last() {
            if last.is_plain() {
                std::mem::forget(effects.pop());
            } else {
                effects.truncate(effects.len() - 1);
            }
        }
        let placeholder = std::mem::replace(&mut self.effects, effects);
        if placeholder.capacity() == 0 {
            std::mem::forget(placeholder);
        }
        self.check_pending();
    }

    fn start_sync(&mut self, node: NodeId, writes: usize) {
        self.record(What::Syncing { node, writes });
        self.record_disk(node, DiskEvent::Sync);
        let end = self.now + self.draw_sync_latency(node);
        self.backlogs.of(node).sync = Some(self.scheduler.schedule(end, Pending::Synced(node)));
    }

    #[inline(always)]
    fn perform_other(&mut self, node: NodeId, other: &Other) {
        match *other {
            Other::Write(ref write) => {
                let record = if let Write::Record(name, _) = *write { Some(name) } else { None };
                self.observers.iter_mut().for_each(|observer| observer.observe_write(self.now, node, record));
                if self.event_triggers.are_waiting() {
                    self.trigger_on_local(Verb::Writes, node, record.unwrap_or("log").to_string());
                }
            }
            Other::Caveat(kind, ref what) => {
                self.programs.caveats.add(kind, what.clone(), self.world.name(node))
            }
            Other::Resume => unreachable!("the world resumes processes"),
            Other::Disk(event) => self.record_disk(node, event),
            Other::Note(ref text) => self.record(What::Noted { node, text }),
            Other::Timing(timing) => {
                self.observers
                    .iter_mut()
                    .for_each(|observer| observer.observe_timing(self.now, node, timing));
            }
            Other::Fact(ref fact) => {
                self.record_fact(node, &**fact);
                if let Some(stage) = &mut self.stage {
                    stage.facts.push(fact.clone());
                }
                if self.programs.adaptive_faults.are_waiting()
                    && let Some(moment) = fact.downcast_ref()
                {
                    self.sight(node, *moment);
                }
            }
            Other::Gauge { name, value, is_durable } => self.set_gauge(node, name, value, is_durable),
            Other::Mark(operation, mark) => {
                if let (Some(operations), Mark::Refused) = (&mut self.checking.operations, mark) {
                    operations.refuse((operation.client, operation.operation));
                }
                self.observers
                    .iter_mut()
                    .for_each(|observer| observer.observe_mark(self.now, operation, mark));
            }
            Other::Timeout(timeout) => self.record_fact(node, &timeout),
            Other::Invoke { operation, ref value } => {
                self.checking.has_invoked = true;
                self.number_write(value.get());
                self.record(What::Invoked { client: node, operation, value: value.get() });
                if let Some(operations) = &mut self.checking.operations {
                    operations.invoke((node, operation), value.shared(), self.now);
                }
            }
            Other::Respond { operation, outcome, ref value } => {
                self.record(What::Responded { client: node, operation, outcome, value: value.get() });
                if let Some(operations) = &mut self.checking.operations {
                    operations.respond((node, operation), outcome, value.shared(), &self.world);
                }
            }
        }
    }

    fn record_disk(&mut self, node: NodeId, event: DiskEvent) {
        if event == DiskEvent::Sync && self.programs.adaptive_faults.are_waiting() {
            self.sight(node, Moment::Sync);
        }
        // A sync that is ignored does not wait for a slow disk.
        let is_ignored = event == DiskEvent::Sync && self.external.disks.ignores_syncs;
        if !is_ignored && !self.external.disks.faults.is_empty() {
            self.observers.iter_mut().for_each(|observer| observer.observe_disk(node, event));
        }
    }

    pub(crate) fn draw_sync_latency(&mut self, node: NodeId) -> Duration {
        let syncs = &mut self.backlogs.of(node).syncs;
        *syncs += 1;
        let number = self.random.at(Domain::Sync, self.world.key(node).place(), *syncs)[0];
        let latency = self.external.disks.of(node, number).sync_latency;
        if !self.external.disks.faults.is_empty() {
            self.disturb_until(self.now + latency);
        }
        latency
    }

    fn set_timer(&mut self, node: NodeId, slot: usize, after: Duration, is_work: bool) {
        let mut due = self.now + after;
        let mut instant = due;
        if self.world.has_wrong_clocks() {
            let clock = self.world.clock(node);
            due = clock.monotonic(self.now) + after;
            instant = clock.instant(due);
            if clock.drifts() {
                self.record(What::Misled { node, by_timer: true });
            }
        }
        self.timers_set += 1;
        if self.detail.wants_states
            && let Some(timer) = self.world.timer(node, slot)
        {
            let what = What::Set { node, timer, after };
            Self::notify(&mut self.observers, Record { time: self.now, what });
            if is_work {
                self.record_fact(node, &IsWork);
            }
        }
        let order = self.timers_set;
        let handle = Some(self.scheduler.schedule(instant, Pending::Fire { node, slot, order, is_work }));
        let alarm = Alarm { handle, due, order };
        let before = self.world.alarm(node, slot).replace(alarm);
        self.disarm(before);
    }

    fn cancel_timer(&mut self, node: NodeId, slot: usize) {
        let before = self.world.alarm(node, slot).take();
        self.disarm(before);
    }

    /// Removes the event of a timer. An overdue timer has left the scheduler, and is skipped when it is its turn.
    #[inline]
    fn disarm(&mut self, alarm: Option<Alarm>) {
        if let Some(handle) = alarm.and_then(|alarm| alarm.handle) {
            self.scheduler.cancel(handle);
        }
    }

    /// Adjusts the timers of `node` after its clock has changed from `before`: they run on at the new rate.
    pub(super) fn reschedule_timers(&mut self, node: NodeId, before: Clock) {
        let clock = self.world.clock(node);
        if clock.drift() == before.drift() {
            return;
        }
        let mut running: Vec<&mut Alarm> =
            self.world.alarms(node).into_iter().filter_map(Option::as_mut).collect();
        // Timers that expire at the same instant stay in the order in which they were set.
        running.cold_sort_by_key(|alarm| alarm.order);
        let mut misled = false;
        for alarm in running {
            alarm.due = self.now + (alarm.due - before.monotonic(self.now));
            // An overdue or suspended timer waits with its node and has left the scheduler.
            if let Some(handle) = alarm.handle {
                let event = self.scheduler.cancel(handle);
                alarm.handle = Some(self.scheduler.schedule(clock.instant(alarm.due), event));
                misled = clock.drifts();
            }
        }
        if misled {
            self.record(What::Misled { node, by_timer: true });
        }
    }
}
