//! Aimed faults: their targets or times depend on the state of the run. An example is a crash of the leader.

use super::Engine;
use super::parts::Finder;
use super::pending::{AimedFaults, Pending, Resolve, Trigger};
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::nemesis::{AimedFault, describe_target};
use crate::world::World;
use std::panic::Location;
use std::time::Duration;

impl Engine {
    /// Schedules faults that are determined when they happen, `after` from now. `aim` then returns them, given
    /// the state of the world. They are repaired after `lasting`, if it is given.
    ///
    /// If the nodes are known in advance, use [`schedule`](Self::schedule).
    ///
    /// `sim.schedule_aimed(seconds(5), Some(seconds(1)), |world| leader(world).map(Fault::Crash))`
    ///
    /// # Panics
    /// The simulation panics at that time if a fault names a node that does not exist or is invalid, such as a
    /// partition of a node from itself.
    #[track_caller]
    pub fn schedule_aimed<I: IntoIterator<Item = Fault>>(
        &mut self,
        after: Duration,
        lasting: Option<Duration>,
        aim: impl FnOnce(&World) -> I + 'static,
    ) {
        let target = format!("the target of `schedule_aimed` at {}", Location::caller());
        self.aim(target, after, lasting, Box::new(|world| aim(world).into_iter().collect()));
    }

    /// Schedules faults that happen once a condition holds. `find` is called after every event until it returns
    /// faults, which happen a nanosecond later. They are repaired after `lasting`, if it is given.
    ///
    /// If the time is known in advance, use [`schedule`](Self::schedule).
    ///
    /// `sim.schedule_when(Some(seconds(1)), |world| leader(world).map(Fault::Crash))`
    ///
    /// # Panics
    /// See [`schedule_aimed`](Engine::schedule_aimed).
    #[track_caller]
    pub fn schedule_when<I: IntoIterator<Item = Fault>>(
        &mut self,
        lasting: Option<Duration>,
        mut find: impl FnMut(&World) -> I + 'static,
    ) {
        let target = format!("the condition of `schedule_when` at {}", Location::caller());
        let find = Box::new(move |world: &World| find(world).into_iter().collect());
        self.faults.triggers.push(Trigger { target, caller: Location::caller(), lasting, find });
    }

    /// Cancels the faults that [`schedule_aimed`](Self::schedule_aimed), [`schedule_when`](Self::schedule_when) and
    /// [`schedule_at_event`](Self::schedule_at_event) still wait for. A shrunk failure lists those that it needs instead.
    pub(crate) fn cancel_triggers(&mut self) {
        self.faults.triggers.clear();
        self.faults.aimed.iter_mut().for_each(|aimed| aimed.resolve = None);
        self.event_triggers.cancel_faults();
    }

    /// Returns whether the set-up has scheduled faults that depend on the run.
    pub(crate) fn has_triggers(&self) -> bool {
        !self.faults.triggers.is_empty() || !self.faults.aimed.is_empty() || self.event_triggers.have_faults()
    }

    /// Like [`resolved`](Self::resolved), with only the aimed faults, whether or not a case lists them.
    pub(crate) fn into_triggered(mut self) -> FaultPlan {
        self.checking.replayed.clear();
        self.with_resolved(FaultPlan::default())
    }

    /// Calls all triggers after an event, and schedules the faults that they return.
    pub(super) fn check_triggers(&mut self) {
        let mut due = Vec::new();
        self.faults.triggers.retain_mut(|Trigger { target, lasting, find, .. }| {
            let faults = find(&self.world);
            let stays = faults.is_empty();
            if !stays {
                due.push((std::mem::take(target), *lasting, faults));
            }
            stays
        });
        for (target, lasting, faults) in due {
            // Not at this instant: replayed from a plan, they would come before the event that triggered them.
            self.aim(target, Duration::from_nanos(1), lasting, Box::new(|_| faults));
        }
    }

    pub(super) fn aim(
        &mut self,
        target: String,
        after: Duration,
        lasting: Option<Duration>,
        resolve: Resolve,
    ) {
        if self.stage.is_some() && !self.stepped {
            self.expect_faults_for(after + lasting.unwrap_or_default());
            let after = after + Duration::from_nanos(1);
            return self.after_script(move |sim| sim.aim(target, after, lasting, resolve));
        }

        let at = self.now + after;
        let until = lasting.map(|span| at + span);
        let number = self.faults.aimed.len();
        let aimed = AimedFaults { target, at, until, resolve: Some(resolve), resolved: Vec::new() };
        self.faults.aimed.push(aimed);
        // Schedule the repair now, so that it comes in the same order as in a plan.
        for time in [at].into_iter().chain(until) {
            self.scheduler.plan(time, Pending::Aim(number));
        }
    }

    /// Declares a target such as `@leader`, at which faults can aim. `find` returns its node at the time of a fault.
    pub fn add_target(&mut self, name: &str, find: Finder) {
        self.checking.finders.push((name.to_string(), find));
    }

    pub(crate) fn target_names(&self) -> impl Iterator<Item = &str> {
        self.checking.finders.iter().map(|(name, _)| name.as_str())
    }

    /// Returns the first target that was [added](Self::add_target) under this name.
    pub(crate) fn target(&self, name: &str) -> Option<Finder> {
        let (_, find) = self.checking.finders.iter().find(|(other, _)| other == name)?;
        Some(find.clone())
    }

    /// Schedules the aimed faults that a nemesis has drawn, before the first step.
    ///
    /// # Panics
    /// Panics if a fault is aimed at an unknown target.
    #[track_caller]
    pub(crate) fn schedule_at_targets(&mut self, aimed: &[AimedFault]) {
        for fault in aimed.iter().cloned() {
            let Some(find) = self.target(&fault.target) else {
                panic!("the nemesis is aimed at `{}`: no target has this name", fault.target);
            };
            let (after, lasting) = (fault.at - self.now, fault.until - fault.at);
            let target = describe_target(&fault.target);
            let hit = move |world: &World| find(world).map(|node| fault.hitting(node)).into_iter().collect();
            self.aim(target, after, Some(lasting), Box::new(hit));
        }
    }

    /// Returns a description of each target and each condition of faults, and whether it has matched so far.
    pub(crate) fn targets(&self) -> impl Iterator<Item = (String, bool)> {
        let aimed = self.faults.aimed.iter().map(|aimed| (aimed.target.clone(), !aimed.resolved.is_empty()));
        aimed
            .chain(self.faults.triggers.iter().map(|trigger| (trigger.target.clone(), false)))
            .chain(self.event_triggers.targets())
    }

    /// Returns whether nothing has disturbed the run so far, and neither the schedule nor the network will.
    pub(crate) fn is_fault_free(&self) -> bool {
        let has_had_faults = self.faults.last_change > Time::ZERO || !self.resolved().is_empty();
        !has_had_faults && !self.has_faults() && !self.network.is_unreliable() && self.stage.is_none()
    }

    /// Returns whether a fault or an edit has been scheduled.
    pub(crate) fn has_faults(&self) -> bool {
        !self.faults.planned.is_empty() || !self.edits.waiting.is_empty() || self.event_triggers.are_waiting()
    }

    /// Returns the aimed faults that have happened so far, and those that count from the end of the start-up, as a plan, with their repairs. Scheduling this plan
    /// instead of the aimed faults gives the same run.
    pub fn resolved(&self) -> FaultPlan {
        let mut plan = self.postponed();
        plan.extend(&self.injected_adaptive_faults().plan);
        self.with_resolved(plan)
    }

    fn with_resolved(&self, mut plan: FaultPlan) -> FaultPlan {
        for AimedFaults { at, until, resolved, .. } in &self.faults.aimed {
            let is_own = |it: &&Fault| !self.checking.replayed.contains(&(*at, *until, it.normalized()));
            for fault in resolved.iter().filter(is_own) {
                plan.add(*at, fault.clone());
                if let (Some(until), Some(repair)) = (until, fault.repair()) {
                    plan.add(*until, repair);
                }
            }
        }
        plan
    }

    /// Notes the faults of a case. Those that the set-up aims are in the case, too.
    pub(crate) fn set_replayed(&mut self, faults: impl Iterator<Item = (Time, Option<Time>, Fault)>) {
        if self.targets().next().is_some() {
            self.checking.replayed = faults.collect();
        }
    }

    /// Applies aimed faults when their time has come, or their repairs.
    pub(super) fn apply_aimed(&mut self, number: usize) {
        let AimedFaults { at, until, resolve, resolved, .. } = &mut self.faults.aimed[number];
        let begins = resolve.is_some();
        if let Some(resolve) = resolve.take() {
            *resolved = resolve(&self.world);
        }

        let is_own = |it: &&Fault| !self.checking.replayed.contains(&(*at, *until, it.normalized()));
        let own = resolved.iter().filter(is_own);
        let faults: Vec<Fault> =
            if begins { own.cloned().collect() } else { own.filter_map(Fault::repair).collect() };
        for fault in &faults {
            self.apply(fault);
        }
    }
}
