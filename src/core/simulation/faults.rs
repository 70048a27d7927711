//! Faults: applied now, or scheduled.

use super::Engine;
use super::failures::Failing;
use super::pauses::Pauses;
use super::pending::{AimedFaults, Pending, Trigger};
use crate::base::clock::Offset;
use crate::base::node::{NodeId, Nodes};
use crate::base::random::{Domain, scale};
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultKind, FaultPlan, LinkFault, Nesting};
use crate::network::links::Links;
use crate::nodes::process::Notice;
use crate::observe::record::{DropReason, What};
use crate::observe::trace::Stopped;
use crate::world::Event;
use std::time::Duration;

/// The faults of a run: those that are to come, and the state of those in force.
#[derive(Default)]
pub(crate) struct Faults {
    /// All faults that were ever scheduled.
    pub(super) planned: Vec<Fault>,
    pub(super) aimed: Vec<AimedFaults>,
    pub(super) triggers: Vec<Trigger>,
    pub(super) failing: Failing,
    pub(super) nesting: Nesting,
    /// See [`Context::work_clock`](crate::process::Context::work_clock).
    pub(super) pauses: LargeMap<NodeId, Pauses>,
    /// The end of the latest grace period of each node.
    pub(super) graces: Map<NodeId, Time>,
    /// See [`Engine::leave_out`].
    pub(crate) left_out: Vec<NodeId>,
    /// The last time at which a fault began or ended, or zero.
    pub(crate) last_change: Time,
}

impl Faults {
    /// Returns a copy, or `None` if a closure still has to aim or trigger a fault.
    pub(super) fn fork(&self) -> Option<Faults> {
        if !self.triggers.is_empty() {
            return None;
        }
        Some(Faults {
            planned: self.planned.clone(),
            aimed: self.aimed.iter().map(AimedFaults::fork).collect::<Option<_>>()?,
            triggers: Vec::new(),
            failing: self.failing.clone(),
            nesting: self.nesting.clone(),
            pauses: self.pauses.clone(),
            graces: self.graces.clone(),
            left_out: self.left_out.clone(),
            last_change: self.last_change,
        })
    }
}

impl Engine {
    /// Cuts all links between the nodes in `a` and those in `b`, in both directions, until [`heal`](Self::heal).
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn partition(&mut self, a: impl Nodes, b: impl Nodes) {
        self.apply(&Fault::Partition(Links::between(a.ids(), b.ids())));
    }

    /// Cuts all links between `nodes` and all other nodes that exist now, until [`heal`](Self::heal).
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn isolate(&mut self, nodes: impl Nodes) {
        let inside = nodes.ids();
        let outside: Vec<NodeId> = self.world.ids().filter(|id| !inside.contains(id)).collect();
        self.partition(inside, outside);
    }

    /// Adds `span` to the delay of every message between the nodes in `a` and those in `b`, in both directions,
    /// until [`heal`](Self::heal).
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn slow_links(&mut self, a: impl Nodes, b: impl Nodes, span: Duration) {
        self.apply(&Fault::SlowLinks { links: Links::between(a.ids(), b.ids()), by: span });
    }

    /// Loses or duplicates messages between the nodes in `a` and those in `b`, in both directions, until [`heal`](Self::heal).
    ///
    /// `sim.degrade_links(client, &servers, LinkFault::loss(0.3))`
    ///
    /// # Panics
    /// Panics if there is no such node, or the probability is not from 0 to 1.
    #[track_caller]
    pub fn degrade_links(&mut self, a: impl Nodes, b: impl Nodes, fault: LinkFault) {
        self.apply(&Fault::Link { links: Links::between(a.ids(), b.ids()), fault });
    }

    /// Ends all faults of links.
    pub fn heal(&mut self) {
        self.apply(&Fault::Heal);
    }

    /// Crashes each of `nodes`. The process is lost, and possibly some unsynced writes.
    ///
    /// # Panics
    /// Panics if there is no such node, or it is already crashed.
    #[track_caller]
    pub fn crash(&mut self, nodes: impl Nodes) {
        self.apply_to_each(nodes, "crashed already", |sim, id| sim.world.is_up(id), Fault::Crash);
    }

    /// Kills the process of each of `nodes`, as `kill -9` does. All its writes survive, and its connections close: see
    /// [`Fault::Kill`].
    ///
    /// # Panics
    /// Panics if there is no such node, or it has no process.
    #[track_caller]
    pub fn kill(&mut self, nodes: impl Nodes) {
        self.apply_to_each(nodes, "crashed or killed already", |sim, id| sim.world.is_up(id), Fault::Kill);
    }

    /// Restarts each of `nodes` with what is left of its storage. See
    /// [`Process::on_restart`](crate::process::Process::on_restart).
    ///
    /// # Panics
    /// Panics if there is no such node, or it is not crashed.
    #[track_caller]
    pub fn restart(&mut self, nodes: impl Nodes) {
        self.apply_to_each(nodes, "not crashed", |sim, id| !sim.world.is_up(id), Fault::Restart);
    }

    /// Erases the disk of each of `nodes`. See [`Fault::Wipe`].
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn wipe(&mut self, nodes: impl Nodes) {
        nodes.ids().into_iter().for_each(|node| self.apply(&Fault::Wipe(node)));
    }

    /// Pauses each of `nodes`. Its events wait until it resumes, and its [work](crate::process::Context::start_work) stands still.
    ///
    /// # Panics
    /// Panics if there is no such node, or it is crashed or already paused.
    #[track_caller]
    pub fn pause(&mut self, nodes: impl Nodes) {
        let can = |sim: &Self, id| sim.world.is_up(id) && !sim.world.is_paused(id);
        self.apply_to_each(nodes, "crashed, or paused already", can, Fault::Pause);
    }

    /// Resumes each of `nodes`. The events that waited are handled first, in order.
    ///
    /// # Panics
    /// Panics if there is no such node, or it is not paused.
    #[track_caller]
    pub fn resume(&mut self, nodes: impl Nodes) {
        self.apply_to_each(nodes, "not paused", |sim, id| sim.world.is_paused(id), Fault::Resume);
    }

    /// Returns the time on the wall clock of `node`.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn clock(&self, node: impl Into<NodeId>) -> Time {
        let node = node.into();
        self.assert_exists(node);
        self.world.clock(node).wall(self.now)
    }

    /// Makes the wall clock of each of `nodes` jump now. Before the first step, this sets clock skew.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn jump_clock(&mut self, nodes: impl Nodes, by: Offset) {
        nodes.ids().into_iter().for_each(|node| self.apply(&Fault::JumpClock { node, by }));
    }

    /// Makes the clocks and timers of each of `nodes` run fast by `parts_per_million`, or slow if it is negative.
    ///
    /// # Panics
    /// Panics if there is no such node, or the drift is zero or at most -1,000,000.
    #[track_caller]
    pub fn drift_clock(&mut self, nodes: impl Nodes, parts_per_million: i32) {
        let drift = |node| Fault::DriftClock { node, parts_per_million };
        nodes.ids().into_iter().for_each(|node| self.apply(&drift(node)));
    }

    /// Resets the clocks of each of `nodes` to the true time and rate.
    ///
    /// # Panics
    /// Panics if there is no such node.
    #[track_caller]
    pub fn set_clock(&mut self, nodes: impl Nodes) {
        nodes.ids().into_iter().for_each(|node| self.apply(&Fault::SetClock(node)));
    }

    #[track_caller]
    fn apply_to_each(
        &mut self,
        nodes: impl Nodes,
        otherwise: &str,
        can: impl Fn(&Self, NodeId) -> bool,
        fault: impl Fn(NodeId) -> Fault,
    ) {
        for id in nodes.ids() {
            self.assert_exists(id);
            assert!(can(self, id), "{}: {id} ({}) is {otherwise}", fault(id), self.world.name(id));
            (0..self.faults.nesting.depth(&fault(id)).max(1)).for_each(|_| self.apply(&fault(id)));
        }
    }

    /// Schedules `fault` to happen `after` from now, before all other events at that instant.
    ///
    /// The manual has [an example](crate::guide::faults#your-own-faults-in-rust), and says when another method fits better.
    ///
    /// Faults of one node nest: after two crashes, it is down until the second restart. A repair without a fault is ignored.
    ///
    /// # Panics
    /// Panics if the fault names a node that does not exist, or a drift that is out of range.
    #[track_caller]
    pub fn schedule(&mut self, after: Duration, fault: Fault) {
        self.check_fault(&fault);
        self.scheduler.plan(self.now + after, Pending::Fault(self.faults.planned.len()));
        self.faults.planned.push(fault);
    }

    /// Schedules all faults of `plan`. For faults that you write yourself, [`schedule`](Self::schedule) is simpler.
    ///
    /// # Panics
    /// Panics if a fault is in the past or names a node that does not exist.
    #[track_caller]
    pub fn schedule_plan(&mut self, plan: &FaultPlan) {
        for planned in plan.iter() {
            assert!(planned.at >= self.now, "{planned}: it is {} already", self.now);
            self.schedule(planned.at - self.now, planned.fault.clone());
        }
    }

    /// Applies a fault now, in a test that steps through its simulation. In the scenario of a sweep, use
    /// [`schedule`](Self::schedule). Faults nest in the same way.
    ///
    /// # Panics
    /// Panics if the fault names a node that does not exist, or a drift that is out of range.
    #[track_caller]
    pub fn apply(&mut self, fault: &Fault) {
        self.check_fault(fault);
        if !self.faults.nesting.admit(fault) {
            return;
        }

        if let Fault::Restart(node) = *fault
            && self.world.is_terminating(node)
        {
            self.kill_terminated(node);
        }
        let (mut lost_writes, mut lost_state) = (0, false);
        let clock = |node| self.world.clock(node);
        let event = match fault.normalized() {
            Fault::Partition(links) => Event::Partition(links),
            Fault::SlowLinks { links, by } => Event::Slow(links, by),
            Fault::Heal => Event::Heal,
            Fault::HealPartition(links) => Event::HealPartition(links),
            Fault::HealSlowLinks { links, by } => Event::HealSlow(links, by),
            Fault::Throttle { links, bytes_per_second } => Event::Throttle(links, bytes_per_second),
            Fault::HealThrottle { links, bytes_per_second } => Event::HealThrottle(links, bytes_per_second),
            Fault::Link { links, fault } => Event::LinkFault(links, fault),
            Fault::HealLink { links, fault } => Event::HealLink(links, fault),
            Fault::Crash(node)
            | Fault::Kill(node)
            | Fault::Pause(node)
            | Fault::Wipe(node)
            | Fault::Terminate { node, .. }
                if self.is_finished_job(node) =>
            {
                return;
            }
            Fault::Wipe(node) if self.world.is_up(node) => {
                return [Fault::Crash, Fault::Wipe, Fault::Restart]
                    .iter()
                    .for_each(|step| self.apply(&step(node)));
            }
            Fault::Wipe(node) => {
                lost_state = self.world.has_data(node);
                Event::Wipe(node)
            }
            Fault::Reset(node) if self.world.is_ready(node) => Event::Notice(node, Notice::Reset),
            Fault::Terminate { node, grace }
                if self.world.is_ready(node) && !self.world.is_terminating(node) =>
            {
                self.begin_grace(node, grace);
                Event::Notice(node, Notice::Terminate)
            }
            Fault::Reset(_) | Fault::Terminate { .. } => return,
            Fault::Dns { .. } | Fault::RepairDns { .. } => return self.apply_host_fault(fault),
            Fault::Readdress(_) | Fault::Silence(_) | Fault::Threads { .. } => {
                return self.apply_host_fault(fault);
            }
            Fault::Request { node, request } => return self.make_request(fault, node, &request),
            Fault::FireEarly { node, timer } => return self.fire_early(fault, node, &timer),
            Fault::JumpClock { node, by } => Event::Clock { node, clock: Some(clock(node).jumped(by)) },
            Fault::DriftClock { node, parts_per_million } => {
                let clock = clock(node).drifting(parts_per_million, self.now);
                Event::Clock { node, clock: Some(clock) }
            }
            Fault::SetClock(node) if !self.world.wrong_clocks().any(|wrong| wrong == node) => return,
            Fault::SetClock(node) => Event::Clock { node, clock: None },
            Fault::Disk { node, fault } => {
                self.external.disks.faults.push((node, fault));
                Event::Impair(node, FaultKind::Disk)
            }
            Fault::RepairDisk { node, fault } => match self.external.disks.repair(node, fault) {
                true => Event::Repair(node, FaultKind::Disk),
                false => return,
            },
            Fault::Crash(node) if self.world.is_up(node) => {
                let (kept, torn) = self.draw_crash(node);
                lost_writes = self.world.storage(node).unsynced() - kept;
                lost_state = !self.observers.is_empty() && self.world.has_state(node);
                Event::Crash { node, kept, torn }
            }
            Fault::Kill(node) if self.world.is_up(node) => {
                lost_state = !self.observers.is_empty() && self.world.has_state(node);
                Event::Kill(node)
            }
            Fault::Restart(node) if !self.world.is_up(node) && !self.faults.left_out.contains(&node) => {
                Event::Restart(node)
            }
            Fault::Pause(node) if self.world.is_up(node) && !self.world.is_paused(node) => Event::Pause(node),
            Fault::Resume(node) if self.world.is_paused(node) => Event::Resume(node),
            Fault::Crash(_) | Fault::Kill(_) | Fault::Restart(_) | Fault::Pause(_) | Fault::Resume(_) => {
                return;
            }
        };
        self.record_fault(fault, lost_writes, lost_state);
        self.transition_by_fault(event);
    }

    /// Records a fault or a repair, before it changes the world.
    pub(super) fn record_fault(&mut self, fault: &Fault, lost_writes: usize, lost_state: bool) {
        if fault.kind().is_some() {
            self.world.begin_fault(self.now);
        }
        if fault.kind().is_some() || !self.world.is_whole() || matches!(fault, Fault::SetClock(_)) {
            self.faults.last_change = self.now;
        }
        // A fault of links disturbs only through the messages that it hits.
        if fault.links().is_none() && *fault != Fault::Heal {
            self.disturb_until(self.now);
        }
        self.record(What::Fault { fault, lost_writes, lost_state });
    }

    /// Applies the event of a fault to the world, and adapts what is scheduled to it.
    fn transition_by_fault(&mut self, event: Event) {
        let was_throttled = self.world.has_throttles();
        match event {
            Event::Crash { node, .. } | Event::Kill(node) => {
                self.cancel_events(node);
                self.transition(event);
                self.reset_volatile_gauges(node);
            }
            Event::Wipe(node) => {
                self.transition(event);
                self.reset_all_gauges(node);
            }
            Event::Pause(node) => {
                self.transition(event);
                self.suspend_work(node);
            }
            Event::Resume(node) => {
                self.transition(event);
                self.resume_work(node);
                self.backlogs.release(node);
            }
            Event::Clock { node, .. } => {
                let before = self.world.clock(node);
                self.transition(event);
                self.world.keep_monotonic(node, before, self.now);
                self.reschedule_timers(node, before);
                if self.world.is_up(node) && self.has_kernel(node) {
                    self.transition(Event::Notice(node, Notice::Clock));
                }
            }
            _ => self.transition(event),
        }
        self.transmission.has_unusual_links = self.has_ordered_links()
            || self.world.alters_messages()
            || self.transmission.filter.is_some()
            || !self.transmission.kind_delays.is_empty();
        if was_throttled || self.world.has_throttles() {
            self.tell_bandwidths();
        }
    }

    /// Schedules repairs of all links, clocks, disks, names and nodes at the current time. The loss rate of the network stays.
    pub(crate) fn schedule_repairs(&mut self) {
        self.close_event_triggers();
        self.faults.nesting = Nesting::default();
        self.schedule(Duration::ZERO, Fault::Heal);
        for node in self.world.faulty_clocks().collect::<Vec<_>>() {
            self.schedule(Duration::ZERO, Fault::SetClock(node));
        }
        for (node, fault) in self.external.disks.faults.clone() {
            self.schedule(Duration::ZERO, Fault::RepairDisk { node, fault });
        }
        for repair in Vec::from_iter(self.programs.faults.ip.iter().filter_map(Fault::repair)) {
            self.schedule(Duration::ZERO, repair);
        }
        for node in self.world.ids() {
            if !self.world.is_up(node) || self.world.is_terminating(node) {
                self.schedule(Duration::ZERO, Fault::Restart(node));
            } else if self.world.is_paused(node) {
                self.schedule(Duration::ZERO, Fault::Resume(node));
            }
        }
    }

    /// Draws how many unsynced writes survive a crash, uniformly, and whether the next one is torn.
    pub(super) fn draw_crash(&mut self, node: NodeId) -> (usize, bool) {
        let storage = self.world.storage(node);
        let unsynced = storage.unsynced();
        // The sync of a paused node may be complete and only wait to be handled. Then its writes are not lost.
        let safe = match self.backlogs.first(node) {
            Some(Pending::Synced(_)) if storage.is_syncing() => storage.syncing,
            Some(Pending::Synced(_)) => unsynced,
            _ => 0,
        };
        if safe == unsynced {
            return (unsynced, false);
        }
        let crashes = &mut self.backlogs.of(node).crashes;
        *crashes += 1;
        let count = *crashes;
        let number = self.random.at(Domain::Crash, self.world.key(node).place(), count)[0];
        (safe + scale(number, (unsynced - safe) as u64 + 1) as usize, number & 1 == 1)
    }

    /// Removes everything that a crash cancels: the node's timers, its sync, and its deferred events.
    pub(super) fn cancel_events(&mut self, node: NodeId) {
        self.record_fact(node, &Stopped);
        if let Some(stage) = &mut self.stage {
            stage.unstarted.retain(|other| *other != node);
        }
        self.checking.operations.iter_mut().for_each(|operations| operations.abandon(node));
        let timers = self.world.alarms(node).into_iter().filter_map(Option::take);
        let awaited = [self.backlogs.awaited(node).take(), self.backlogs.of(node).sync.take()];
        for handle in timers.filter_map(|alarm| alarm.handle).chain(awaited.into_iter().flatten()) {
            self.scheduler.cancel(handle);
        }
        self.world.held_letters(node).for_each(|letter| self.mail.discard(letter));
        let in_process = self.backlogs.of(node).in_process.take().map(Pending::Message);
        let lost: Vec<Pending> = in_process.into_iter().chain(self.backlogs.clear(node)).collect();
        for pending in lost {
            if let Pending::Message(message) = pending {
                self.drop_message(message, DropReason::Crash);
            }
        }
    }

    #[track_caller]
    pub(super) fn check_fault(&self, fault: &Fault) {
        fault.each_node().for_each(|node| self.assert_exists(node));
        if let Some(flaw) = fault.flaw() {
            panic!("{fault}: {flaw}");
        }
    }
}
