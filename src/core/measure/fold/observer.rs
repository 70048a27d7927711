//! Folds a long run while it goes on, so that its metrics stay small.
//!
//! A partition between clients, a start-up or a very late mark changes how earlier operations count. The caller
//! then repeats the run, and keeps all its operations.

use super::{Fold, Folded, Frame, Wanted};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time};
use crate::nodes::client::RequestId;
use crate::nodes::process::{AnyValue, Mark};
use crate::nodes::timing::Timing;
use crate::observe::metrics::Metrics;
use crate::observe::record::{Observer, Record};
use crate::simulation::drain::drain_unless;
use crate::simulation::{Engine, Observed};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Runs with fewer operations are folded at their end.
const MIN_OPERATIONS: usize = 4_096;
const RECORDS_PER_POLL: u64 = 4_096;

/// The observer that has the metrics of a run.
#[derive(Default)]
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub struct Folding {
    /// They lack all that is folded.
    pub metrics: Metrics,
    seed: u64,
    /// `None` if the metrics keep the whole run.
    early: Option<Wanted>,
    fold: Option<Box<Fold>>,
    /// The number of operations that the last fold has left.
    left: usize,
    records: u64,
    progress: Arc<AtomicU64>,
}

impl Folding {
    /// Observes a run, and folds it `early` if that is wanted. Now and then, `progress` gets the simulated nanoseconds.
    pub fn attach(
        sim: &mut Engine,
        mut metrics: Metrics,
        early: Option<Wanted>,
        progress: Arc<AtomicU64>,
    ) -> Observed<Folding> {
        if early.is_some() {
            metrics.regions = sim.regions_of_nodes();
        }
        sim.observe(Folding { metrics, seed: sim.seed(), early, progress, ..Folding::default() })
    }

    /// Takes the observer, and [drains](Engine::drain) its run until `is_stopped` returns true.
    pub fn drain(sim: &mut Engine, observed: Observed<Folding>, is_stopped: &dyn Fn() -> bool) -> Folding {
        let folding = std::mem::take(sim.observer_mut(observed));
        Folding { metrics: drain_unless(sim, folding.metrics, is_stopped), ..folding }
    }

    /// Folds the rest of the run. Returns `None` if it was folded too early.
    pub fn finish(&mut self, wanted: Wanted, start_up: Duration, counts: &[(&str, u64)]) -> Option<Folded> {
        let frame = Frame::new(wanted, self.seed, &self.metrics, start_up);
        let fold = match self.fold.take() {
            None => Fold::new(frame, &self.metrics),
            Some(fold) if fold.frame == frame && !self.metrics.has_missed_change() => *fold,
            Some(_) => return None,
        };
        Some(Folded { events: self.records, ..fold.finish(&self.metrics, counts) })
    }

    #[cold]
    fn poll(&mut self) {
        let metrics = &mut self.metrics;
        self.progress.store(metrics.end().as_nanoseconds(), Relaxed);

        // An operation that stays open holds back all later ones. Waiting for as many new ones keeps the time linear.
        let Some(wanted) = self.early else { return };
        if metrics.operations().len() < MIN_OPERATIONS.max(2 * self.left) {
            return;
        }

        // The outcomes of sides come from the list.
        if self.fold.is_none() && metrics.each_sides().next().is_some() {
            self.early = None;
            return;
        }

        let fold = self.fold.get_or_insert_with(|| {
            let frame = Frame::new(wanted, self.seed, metrics, Duration::ZERO);
            Box::new(Fold::new(Frame { last: frame.measured.end, ..frame }, metrics))
        });
        let count = metrics.settled_operations();
        fold.add(metrics, count, metrics.end());
        metrics.forget(count);
        self.left = metrics.operations().len();
    }
}

impl Observer for Folding {
    fn observe(&mut self, record: Record<'_>) {
        self.records += 1;
        if self.records.is_multiple_of(RECORDS_PER_POLL) {
            self.poll();
        }
        self.metrics.add(&record);
    }

    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        self.metrics.observe_mark(time, operation, mark);
    }

    fn observe_timing(&mut self, time: Time, node: NodeId, timing: Timing) {
        self.metrics.observe_timing(time, node, timing);
    }

    fn observe_fact(&mut self, time: Time, node: NodeId, fact: &dyn AnyValue) {
        self.metrics.observe_fact(time, node, fact);
    }
}
