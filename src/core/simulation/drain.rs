//! Follows the operations that are open at the end of a run.

use super::{Engine, Observed};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::observe::metrics::{Drain, Metrics};
use std::any::Any;

impl Engine {
    /// Ends the measured part of a run, and runs on until each of its operations has an outcome or is overdue. Returns the metrics
    /// with these outcomes. See [`measures`](crate::guide::measures).
    ///
    /// Faults stay in force and clients go on, so the last operations meet the same conditions as the others. Observers see
    /// nothing of this, so do not use the simulation afterwards.
    ///
    /// # Panics
    /// Panics if `metrics` is not attached to this simulation.
    #[track_caller]
    pub fn drain(&mut self, metrics: Observed<Metrics>) -> Metrics {
        drain_unless(self, self.observer(metrics).clone(), &|| false)
    }

    /// Returns the region of each node that has one.
    pub(crate) fn regions_of_nodes(&self) -> Map<NodeId, String> {
        let region = |node| Some((node, self.network.region(node)?.to_string()));
        self.world.ids().filter_map(region).collect()
    }
}

/// Like [`drain`](Engine::drain), but stops early once `is_stopped` returns true.
pub fn drain_unless(sim: &mut Engine, mut metrics: Metrics, is_stopped: &dyn Fn() -> bool) -> Metrics {
    metrics.ended(sim.now);
    metrics.drain = Some(Drain::default());
    metrics.regions = sim.regions_of_nodes();

    sim.close_event_triggers();
    let count = metrics.operations().len();
    let others = std::mem::replace(&mut sim.observers, vec![Box::new(metrics)]);
    let ran = caught(|| finish_operations(sim, count, is_stopped));

    let drained: Box<dyn Any> = std::mem::replace(&mut sim.observers, others).remove(0);
    let mut metrics: Metrics = *drained.downcast().expect("the metrics are the only observer");
    let until = *ran.as_ref().unwrap_or(&sim.now);
    metrics.drain = Some(Drain { until, panic: ran.err().map(|panic| panic.text) });
    metrics
}

/// Runs until each of the first `count` operations has an outcome or is overdue. Returns that time.
fn finish_operations(sim: &mut Engine, mut count: usize, is_stopped: &dyn Fn() -> bool) -> Time {
    loop {
        let metrics =
            sim.observer_at(0).downcast_ref::<Metrics>().expect("the metrics are the only observer");
        let Some((index, overdue)) = metrics.last_unfinished(count) else { return sim.now };
        if is_stopped() {
            return sim.now;
        }
        if overdue < sim.now || !sim.step_before(overdue) {
            return overdue.max(sim.now);
        }
        count = index + 1;
    }
}
