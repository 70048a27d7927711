//! The start-up of a system: the time until it is ready, for which faults wait.

use super::Engine;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::FaultPlan;
use crate::properties::property::{Answer, Property};
use crate::world::World;
use std::sync::Arc;
use std::time::Duration;

/// The max duration of a start-up without faults, unless it is extended.
const LIMIT: Duration = Duration::from_secs(300);

#[derive(Clone, Default)]
pub(super) struct StartUp {
    conditions: Vec<Arc<Property<'static>>>,
    /// Faults whose times count from the end of the start-up.
    postponed: FaultPlan,
    extension: Duration,
    is_spared: bool,
    /// See [`Engine::start_after_script`].
    pub(super) after_script: Vec<NodeId>,
    /// The min time from its end to the end of all faults.
    min_faulty: Duration,
}

impl Engine {
    /// Makes a [sweep](crate::check()) or a scenario wait until `condition` holds, and those of earlier calls, too. Its duration, and
    /// its faults other than aimed ones, count from that moment. In one of eight seeds, the nemesis strikes during the start-up.
    ///
    /// A run that is not ready five minutes after its last fault violates "all nodes become ready".
    pub fn set_ready_when<A: Answer>(&mut self, condition: impl Fn(&World) -> A + Send + Sync + 'static) {
        self.start_up.conditions.push(Arc::new(Property::always("ready", condition)));
        self.world.ready = None;
    }

    /// Returns the max duration of the start-up after its last fault.
    pub(crate) fn start_up_limit(&self) -> Duration {
        LIMIT + self.start_up.extension
    }

    pub(crate) fn spares_start_up(&self) -> bool {
        self.start_up.is_spared
    }

    pub(crate) fn is_in_spared_start_up(&self) -> bool {
        self.start_up.is_spared && self.world.ready.is_none()
    }

    /// Returns why the system is not ready, or `None` if it is.
    pub(crate) fn why_not_ready(&self) -> Option<String> {
        self.start_up.conditions.iter().find_map(|it| it.ask(&mut it.start(), &self.world).err())
    }

    /// Returns whether the system is ready. This ends the start-up, unless a script comes first.
    pub(crate) fn become_ready(&mut self) -> bool {
        if self.world.ready.is_some() {
            return true;
        }
        let is_ready = self.why_not_ready().is_none();
        if is_ready && self.stage.is_none() {
            self.end_start_up();
        }
        is_ready
    }

    pub(super) fn end_start_up(&mut self) {
        // Not at this instant: replayed from a plan, a fault would come before the event that made the system ready.
        self.world.ready = Some(self.now.after(1));
        self.schedule_plan(&self.postponed());
        self.schedule_adaptive_faults();
    }

    /// Lets the time for faults last at least so long after the start-up.
    pub(crate) fn expect_faults_for(&mut self, duration: Duration) {
        self.start_up.min_faulty = self.start_up.min_faulty.max(duration);
    }

    /// Schedules faults whose times count from the end of the start-up, which must still last.
    pub(crate) fn postpone(&mut self, plan: &FaultPlan) {
        self.start_up.postponed.extend(plan);
    }

    /// Returns the postponed faults at their times in the run. There are none during the start-up.
    pub(super) fn postponed(&self) -> FaultPlan {
        let moved = |ready: Time| self.start_up.postponed.moved(|at| ready + (at - Time::ZERO));
        self.world.ready.map(moved).unwrap_or_default()
    }

    /// Returns when the start-up and all faults are over, if those that do not wait are repaired at `healed`.
    pub(crate) fn quiet_from(&self, healed: Time) -> Time {
        let last = self.postponed().iter().last().map(|planned| planned.at);
        let Some(ready) = self.world.ready else { return Time::MAX };
        healed.max(last.unwrap_or(ready)).max(ready + self.start_up.min_faulty)
    }
}

/// Gives the start-up more than five minutes, for a system that declares long waits.
pub fn extend_start_up(sim: &mut Engine, by: Duration) {
    sim.start_up.extension += by;
}

/// Makes the nemesis wait for the end of the start-up in all seeds.
pub fn spare_start_up(sim: &mut Engine) {
    sim.start_up.is_spared = true;
}
