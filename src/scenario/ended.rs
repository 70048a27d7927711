//! A run at its end, for a model to describe.

use netsplit::check::Property;
use netsplit::internal::experiment::{Experiment, Trial};
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::{Engine, NodeId, World};
use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

/// A run at the end of its duration; see [`Model::outcome`](crate::model::Model::outcome).
pub struct Ended<'r> {
    pub(crate) sim: &'r Engine,
    pub(crate) metrics: &'r Metrics,
    pub(crate) experiment: &'r Experiment<'r>,
    /// Repeats the run, whichever checks the experiment has.
    pub(crate) trial: Trial<'r>,
}

impl Ended<'_> {
    /// Returns the final state.
    pub fn world(&self) -> &World {
        self.sim.world()
    }

    /// Returns the metrics of the run, including its warm-up. Operations that are open at the end have no outcome.
    pub fn metrics(&self) -> Metrics {
        let mut metrics = self.metrics.clone().with_warm_up(Duration::ZERO);
        metrics.ended(self.sim.now());
        metrics
    }

    /// Returns whether `from` can get an answer from `to`: that node is neither down nor paused, and neither direction of their link
    /// is cut or loses every message.
    pub fn reaches(&self, from: impl Into<NodeId>, to: impl Into<NodeId>) -> bool {
        let (from, to) = (from.into(), to.into());
        let is_running = self.world().is_up(to) && !self.world().is_paused(to);
        is_running && self.sim.may_deliver(from, to) && self.sim.may_deliver(to, from)
    }

    /// Repeats the run, and calls `visit` after each event. Use it for facts that the final state no longer shows.
    ///
    /// # Panics
    /// Panics if `visit` does, or if the run cannot be repeated.
    pub fn each_state(&self, mut visit: impl FnMut(&World) + Send) {
        self.repeat(&mut visit);
    }

    /// Is not generic, so that the crates of models do not compile it.
    fn repeat(&self, visit: &mut (dyn FnMut(&World) + Send)) {
        let visit = Mutex::new(visit);
        let visitor = Property::always("each state is visited", |world| {
            visit.lock().map(|mut visit| visit(world)).is_ok()
        });
        let experiment = Experiment {
            scenario: Box::new(&self.experiment.scenario),
            faults: self.experiment.faults.clone(),
            properties: vec![visitor],
            promises: Vec::new(),
            end: self.experiment.end,
        };

        let is_repeated = experiment.run(&self.trial, &mut Engine::detach_all).is_ok();
        assert!(is_repeated, "each_state: the run cannot be repeated");
        assert!(!visit.is_poisoned(), "each_state: the closure has panicked");
    }
}

impl fmt::Debug for Ended<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ended").field("seed", &self.trial.seed).finish_non_exhaustive()
    }
}
