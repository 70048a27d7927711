//! Runs of real programs with stalled threads, for sweeps without a nemesis. The seeds themselves stay undisturbed, with their figures.

use super::runs::{Caller, GoesOn, Sampler, Seen, Watchdog, violated_by};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::Time;
use crate::faults::nemesis::{self, Drawn, table};
use crate::run::case::Case;
use crate::run::experiment::{End, Experiment, Stop, Trial};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// Each seed gets a run with stalls until these runs have had so many events. Then one in so many seeds does.
const EVENTS: u64 = 50_000;
const SEEDS_PER_RUN: u64 = 4;

pub(super) struct Stalls<'e> {
    experiment: &'e Experiment<'e>,
    /// Whether some run has stalled a thread.
    has_effect: AtomicBool,
    events: AtomicU64,
}

impl<'e> Stalls<'e> {
    /// Returns `None` if a nemesis decides about stalls, or no node can have any.
    pub(super) fn new(experiment: &'e Experiment<'e>, seed: u64) -> Option<Self> {
        if experiment.faults.nemesis.is_some() {
            return None;
        }
        let sim = caught(|| (experiment.scenario)(seed)).ok()?;
        let may_stall = sim.world().ids().any(|node| (sim.programs().may_stall)(sim.world(), node));
        may_stall.then(|| Stalls { experiment, has_effect: false.into(), events: 0.into() })
    }

    /// Searches for the seeds of a round.
    pub(super) fn search(&self, seeds: Range<u64>, caller: Caller<'_>) -> Option<Seen> {
        let split = seeds.start + (seeds.end - seeds.start).div_ceil(SEEDS_PER_RUN);
        if let Some(found) = self.first_violation(seeds.start..split, caller) {
            return Some(found);
        }
        let is_worthwhile = self.has_effect.load(Relaxed) && self.events.load(Relaxed) < EVENTS;
        if is_worthwhile { self.first_violation(split..seeds.end, caller) } else { None }
    }
}

impl Sampler for Stalls<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let (End::At(end) | End::Settled { heal: end, within: _ }) = self.experiment.end;
        let lasting = match self.experiment.end {
            End::Settled { within, .. } if end == Time::ZERO => within / 2,
            _ => end.since(Time::ZERO),
        };

        let mut added = Default::default();
        let trial = Trial { stop: Stop::AtFirst, ..Trial::of(seed) };
        let watchdog = Watchdog::new(goes_on);
        let mut run = watchdog.run(self.experiment, &trial, &mut |sim| {
            sim.detach_all();
            let world = sim.world();
            let may_stall = |node: &NodeId| (sim.programs().may_stall)(world, *node);
            let nodes: Vec<NodeId> = world.ids().filter(may_stall).collect();

            let Drawn { plan, mut before_start, .. } =
                nemesis::stalls().until(lasting).draw(&Random::new(seed), &nodes);
            match world.ready_at() {
                None if sim.spares_start_up() || !table::strikes_start_up(seed) => sim.postpone(&plan),
                _ => before_start.extend(&plan),
            }
            sim.schedule_plan(&before_start);
            added = before_start;
        })?;

        let stalled = (run.sim.programs().stalled)(run.sim.world());
        self.has_effect.fetch_or(!stalled.is_zero(), Relaxed);
        self.events.fetch_add(watchdog.events(), Relaxed);
        run.plan.extend(&added);
        Some((Case::new(seed, &run.plan, &[]), run.violated()?.clone()))
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), violated_by(self.experiment, case, &violated.name, goes_on)?))
    }
}
