//! Events that the reader of a run causes: manual requests, and timers that fire early.

use super::Engine;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::nodes::client::renamed_request;
use crate::observe::record::{What, is_minor};
use crate::world::Event;

impl Engine {
    /// Returns the slots and names of timers. Readers never see minor ones, and a name must fit into one line of a case.
    fn named_timers(&mut self, node: NodeId) -> Vec<(usize, String)> {
        if !can_act(self, node) {
            return Vec::new();
        }
        let named = |slot| {
            let timer = self.world.timer(node, slot).filter(|timer| !is_minor(*timer))?;
            Some((slot, format!("{timer:?}").replace('\n', " ")))
        };
        self.world.timers(node).into_iter().filter_map(named).collect()
    }

    pub(super) fn make_request(&mut self, fault: &Fault, node: NodeId, request: &str) {
        let names = [request, renamed_request(request)];
        let Some(index) = manual_requests(self, node).iter().position(|known| names.contains(known)) else {
            return;
        };
        self.record(What::Fault { fault, lost_writes: 0, lost_state: false });
        self.transition(Event::Request { node, index });
    }

    /// Moves the event of a timer to this instant, so that it fires like any other.
    pub(super) fn fire_early(&mut self, fault: &Fault, node: NodeId, timer: &str) {
        let Some((slot, _)) = self.named_timers(node).into_iter().find(|(_, name)| name == timer) else {
            return;
        };
        let due = self.world.clock(node).monotonic(self.now);
        let Some(alarm) = self.world.alarm(node, slot) else { return };
        let Some(handle) = alarm.handle else { return };

        let event = self.scheduler.cancel(handle);
        alarm.handle = Some(self.scheduler.schedule(self.now, event));
        alarm.due = due;

        self.world.begin_fault(self.now);
        self.faults.last_change = self.now;
        self.record(What::Fault { fault, lost_writes: 0, lost_state: false });
    }
}

/// Returns whether a node has started, and is not down, paused or busy.
pub fn can_act(sim: &mut Engine, node: NodeId) -> bool {
    !sim.must_wait(node) && sim.backlogs.awaited(node).is_none()
}

/// Returns the requests with which a [`Fault::Request`] has an effect now.
pub fn manual_requests(sim: &mut Engine, node: NodeId) -> &'static [&'static str] {
    if can_act(sim, node) { sim.world.manual_requests(node) } else { &[] }
}

/// Returns the timers with which a [`Fault::FireEarly`] has an effect now, by when they are due.
pub fn running_timers(sim: &mut Engine, node: NodeId) -> Vec<(Time, String)> {
    let clock = sim.world.clock(node);
    let mut timers = Vec::new();
    for (slot, name) in sim.named_timers(node) {
        timers.extend(sim.world.alarm(node, slot).map(|alarm| (clock.instant(alarm.due), name)));
    }
    timers.cold_sort();
    timers
}
