//! Shows the moments of programs to the [adaptive faults](AdaptiveFault) of a nemesis, and injects them.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::faults::nemesis::{AdaptiveFault, Drawn, Moment, Seen, Sighting};
use crate::simulation::Engine;
use crate::simulation::pending::Pending;

#[derive(Clone, Default)]
pub(in crate::timed_simulation) struct AdaptiveFaults {
    waiting: Map<usize, AdaptiveFault>,
    seen: Seen,
    /// The faults of those that have struck, at their times in the run.
    struck: Drawn,
}

impl AdaptiveFaults {
    pub(in crate::timed_simulation) fn are_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(in crate::timed_simulation) fn close(&mut self) {
        self.waiting.clear();
    }
}

impl Engine {
    /// Sets the adaptive faults, before the first step. They wait for the end of the start-up.
    pub(crate) fn set_adaptive_faults(&mut self, adaptive_faults: Vec<AdaptiveFault>) {
        self.programs.adaptive_faults.waiting = adaptive_faults.into_iter().enumerate().collect();
        self.keep_triggers_informed();
        self.schedule_adaptive_faults();
    }

    /// Schedules the end of each wait, if the start-up has ended.
    pub(in crate::timed_simulation) fn schedule_adaptive_faults(&mut self) {
        let Some(ready) = self.world.ready else { return };
        for (number, adaptive) in &self.programs.adaptive_faults.waiting {
            self.scheduler.plan(ready + (adaptive.latest - Time::ZERO), Pending::AdaptiveFault(*number));
        }
    }

    /// Returns the adaptive faults that have struck.
    pub(crate) fn injected_adaptive_faults(&self) -> &Drawn {
        &self.programs.adaptive_faults.struck
    }

    /// Notes a moment of `node`. At most one adaptive fault strikes at it.
    #[cold]
    pub(in crate::timed_simulation) fn sight(&mut self, node: NodeId, moment: Moment) {
        let AdaptiveFaults { waiting, seen, .. } = &mut self.programs.adaptive_faults;
        let previous = seen.insert((node, moment), self.now);
        let Some(ready) = self.world.ready.filter(|ready| *ready <= self.now) else { return };

        let is_first_since_fault = self.faults.last_change > previous.unwrap_or(ready).max(ready);
        let is_reconnect = matches!(moment, Moment::Connect(_)) && is_first_since_fault;
        let sighting = Sighting { node, moment, is_reconnect };
        // No fault can fall between the packets of one turn, and those to a node that is down are no exchange.
        if previous == Some(self.now) || !sighting.ends().iter().all(|end| self.world.is_up(*end)) {
            return;
        }

        let now = Time::ZERO + (self.now - ready);
        let due = waiting.iter_mut().find_map(|(number, it)| Some((*number, it.count(now, sighting, seen)?)));
        if let Some((number, delay)) = due {
            let adaptive = waiting.remove(&number).expect("it was just found");
            waiting.values_mut().for_each(AdaptiveFault::forget_reconnect);
            self.strike(&adaptive, delay);
        }
    }

    /// Ends the wait of an adaptive fault, unless it has struck already.
    #[cold]
    pub(in crate::timed_simulation) fn end_adaptive_fault(&mut self, number: usize) {
        let Some(adaptive) = self.programs.adaptive_faults.waiting.remove(&number) else { return };
        if adaptive.is_timed {
            self.strike(&adaptive, Duration::ZERO);
        }
    }

    fn strike(&mut self, adaptive: &AdaptiveFault, delay: Duration) {
        let drawn = adaptive.strike(&self.programs.adaptive_faults.seen).at(self.now + delay);
        self.schedule_plan(&drawn.plan);
        drawn.plan.iter().for_each(|planned| self.event_triggers.expect_fault(planned.at));
        self.programs.adaptive_faults.struck.extend(drawn);
    }
}
