//! Tests whether timers are too short, with a run that has no faults.

use super::experiment::{Experiment, Faults, Trial};
use crate::faults::fault::FaultPlan;
use crate::observe::early_timers::{EarlyTimer, EarlyTimers};
use crate::simulation::Engine;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Enough for hundreds of operations, and few enough to take milliseconds.
const MAX_EVENTS: u64 = 20_000;

impl Experiment<'_> {
    /// Begins the run of a seed without faults and loss. If it serves too few operations, or the caller knows that it `is_stuck`, returns
    /// the timers that fire before their answers come.
    pub fn early_timers(&self, seed: u64, is_stuck: bool) -> Vec<EarlyTimer> {
        let events = AtomicU64::new(0);
        let is_over = || events.fetch_add(1, Relaxed) >= MAX_EVENTS;
        let no_faults = FaultPlan::default();
        let trial =
            Trial { faults: Faults::Plan(&no_faults), interrupted: Some(&is_over), ..Trial::of(seed) };

        let mut observed = None;
        let run = self.run(&trial, &mut |sim: &mut Engine| {
            sim.detach_all();
            // A lost message makes a timer fire at the right time.
            sim.set_loss(0.0);
            observed = Some(sim.observe(EarlyTimers::default()));
        });
        run.ok()
            .zip(observed)
            .map(|(run, observed)| run.sim.observer(observed).found(is_stuck))
            .unwrap_or_default()
    }
}
