//! Shows the moments of programs to the [ambushes](Ambush) of a nemesis, and schedules their faults.

use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::faults::nemesis::{Ambush, Drawn, Moment, Seen, Sighting};
use crate::simulation::Engine;
use crate::simulation::pending::Pending;

/// The ambushes of a run.
#[derive(Clone, Default)]
pub(in crate::timed_simulation) struct Ambushes {
    waiting: Map<usize, Ambush>,
    seen: Seen,
    /// The faults of those that have struck, at their times in the run.
    struck: Drawn,
}

impl Ambushes {
    pub(in crate::timed_simulation) fn are_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(in crate::timed_simulation) fn close(&mut self) {
        self.waiting.clear();
    }
}

impl Engine {
    /// Sets the ambushes, before the first step. They wait for the end of the start-up.
    pub(crate) fn set_ambushes(&mut self, ambushes: Vec<Ambush>) {
        self.programs.ambushes.waiting = ambushes.into_iter().enumerate().collect();
        self.keep_cues_informed();
        self.schedule_ambushes();
    }

    /// Schedules the end of each wait, if the start-up has ended.
    pub(in crate::timed_simulation) fn schedule_ambushes(&mut self) {
        let Some(ready) = self.world.ready else { return };
        for (number, ambush) in &self.programs.ambushes.waiting {
            self.scheduler.plan(ready + (ambush.latest - Time::ZERO), Pending::Ambush(*number));
        }
    }

    /// Returns the faults of the ambushes that have struck.
    pub(crate) fn ambushed(&self) -> &Drawn {
        &self.programs.ambushes.struck
    }

    /// Notes a moment of `node`. At most one ambush strikes at it.
    #[cold]
    pub(in crate::timed_simulation) fn sight(&mut self, node: NodeId, moment: Moment) {
        let Ambushes { waiting, seen, .. } = &mut self.programs.ambushes;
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
            let ambush = waiting.remove(&number).expect("it was just found");
            waiting.values_mut().for_each(Ambush::forget_reconnect);
            self.strike(&ambush, delay);
        }
    }

    /// Ends the wait of an ambush, unless it has struck already.
    #[cold]
    pub(in crate::timed_simulation) fn end_ambush(&mut self, number: usize) {
        if let Some(ambush) = self.programs.ambushes.waiting.remove(&number).filter(|ambush| ambush.is_timed)
        {
            self.strike(&ambush, Duration::ZERO);
        }
    }

    fn strike(&mut self, ambush: &Ambush, delay: Duration) {
        let drawn = ambush.strike(&self.programs.ambushes.seen).at(self.now + delay);
        self.schedule_plan(&drawn.plan);
        drawn.plan.iter().for_each(|planned| self.cues.expect_fault(planned.at));
        self.programs.ambushes.struck.extend(drawn);
    }
}
