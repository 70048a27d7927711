//! Follows the operations that are open at the end of a run.

use super::{Engine, Observed};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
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
    let mut count = metrics.operations().len();

    sim.close_event_triggers();
    let others = std::mem::take(&mut sim.observers);
    sim.observers.push(Box::new(metrics));
    let ran = caught(|| {
        let last_unfinished =
            |sim: &Engine, count| sim.observer_at(0).downcast_ref::<Metrics>()?.last_unfinished(count);
        while let Some((index, overdue)) = last_unfinished(sim, count).filter(|_| !is_stopped()) {
            count = index + 1;
            if overdue < sim.now || !sim.step_before(overdue) {
                return overdue.max(sim.now);
            }
        }
        sim.now
    });

    let drained: Box<dyn Any> = std::mem::replace(&mut sim.observers, others).remove(0);
    let mut metrics: Metrics = *drained.downcast().expect("the metrics are the only observer");
    let until = *ran.as_ref().unwrap_or(&sim.now);
    metrics.drain = Some(Drain { until, panic: ran.err().map(|panic| panic.text) });
    metrics
}
