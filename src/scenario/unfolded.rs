//! Takes the place of the core's fold without the feature `plot`. No sums can then be wanted, so a run only has its metrics.

use netsplit::internal::engine;
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::{Engine, Observed};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub enum Wanted {}

#[derive(Debug, Default)]
pub struct Folded {}

pub(crate) struct Folding {
    pub(crate) metrics: Metrics,
}

impl Folding {
    pub(crate) fn attach(
        sim: &mut Engine,
        metrics: Metrics,
        _: Option<Wanted>,
        _: Arc<AtomicU64>,
    ) -> Observed<Metrics> {
        sim.observe(metrics)
    }

    pub(crate) fn drain(
        sim: &mut Engine,
        observed: Observed<Metrics>,
        is_stopped: &dyn Fn() -> bool,
    ) -> Folding {
        let metrics = sim.observer(observed).clone();
        Folding { metrics: engine::drain_unless(sim, metrics, is_stopped) }
    }

    pub(crate) fn finish(&mut self, wanted: Wanted, _: Duration, _: &[(&str, u64)]) -> Option<Folded> {
        match wanted {}
    }
}
