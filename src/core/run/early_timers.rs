//! Tests whether timers are too short or too long, with a run that has no faults.

use super::experiment::{End, Experiment, Faults, Trial};
use super::start::Started;
use crate::base::caught::caught;
use crate::faults::fault::FaultPlan;
use crate::observe::early_timers::{EarlyTimer, EarlyTimers};

/// Enough for hundreds of operations, and few enough to take milliseconds.
const MAX_EVENTS: usize = 20_000;

impl Experiment<'_> {
    /// Begins the run of a seed without faults and loss. If it serves too few operations, or the caller knows that it `is_stuck`,
    /// returns the timers that fire before their answers come, or the one that keeps the whole run waiting.
    pub fn early_timers(&self, seed: u64, is_stuck: bool) -> Vec<EarlyTimer> {
        let no_faults = FaultPlan::default();
        let trial = Trial { faults: Faults::Plan(&no_faults), ..Trial::of(seed) };
        let Ok(Started { mut sim, .. }) = Started::unobserved(self, &trial) else {
            return Vec::new();
        };

        // A lost message makes a timer fire at the right time.
        sim.set_loss(0.0);
        let observed = sim.observe(EarlyTimers::default());

        // The run that is checked reports a panic.
        let goes_on = |_: &usize| sim.step() && (is_stuck || !sim.observer(observed).is_healthy());
        let ran = caught(|| (0..MAX_EVENTS).take_while(goes_on).count());
        if ran.is_err() {
            return Vec::new();
        }

        let timers = sim.observer(observed);
        let early = timers.found(is_stuck);
        if !early.is_empty() {
            return early;
        }
        let (End::At(end) | End::Settled { heal: end, .. }) = self.end;
        Vec::from_iter(timers.too_long(end))
    }
}
