//! The search strategies beside the seeds, and how they share the effort of a sweep.
//!
//! A sweep runs in rounds of growing size. Each has some seeds, and then a proportional effort of random walks, of delay
//! perturbation and of exhaustive search. So a bug that one strategy finds quickly does not wait for the others. Effort is counted in events,
//! never in time, so the result is the same on every machine and for any number of threads.

use super::perturbation::Spread;
use super::profile::{Habits, confirm_profile};
use super::remark::Remark;
use super::runs::{Caller, GoesOn, Sampler, Seen, Watchdog, is_flaky, is_unsafe};
use super::stalls::Stalls;
use super::tolerated::Tolerated;
use super::walks::Walks;
use crate::base::caught::caught;
use crate::properties::judge::Checked;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::simulation::Engine;
use crate::sweep::Way;
use crate::sweep::tally::Coverage;
use std::ops::Range;

/// The seeds of the first round have about so many events, and those of the largest so many.
const FIRST_EVENTS: u64 = 1 << 19;
const MAX_EVENTS: u64 = 1 << 23;
/// The first round has at least so many seeds, and the largest so many, to keep threads busy.
pub(crate) const FIRST_SEEDS: u64 = 16;
const MAX_SEEDS: u64 = 256;
/// The seeds of the first round without a nemesis. The second has all others.
const FIRST_SEEDS_WITHOUT_NEMESIS: u64 = 1_000;
/// The number of seeds whose events are counted, in long sweeps.
const SAMPLES: u64 = 4;

/// A violation under a seed, or one that a search strategy has found.
pub struct Found {
    /// The run.
    pub case: Case,
    /// The violated check.
    pub violated: Checked,
    /// How it was found.
    pub way: Way,
}

/// The rounds of a sweep. The caller runs the [`seeds`](Self::seeds) of a round, and then calls [`search`](Self::search).
pub(crate) struct Rounds<'e> {
    experiment: &'e Experiment<'e>,
    threads: usize,
    first_seed: u64,
    /// The seeds of this round and of all later ones.
    left: Range<u64>,
    /// The number of seeds of this round.
    size: u64,
    /// The events of a seed, on average.
    events: u64,
    tolerated: Option<Tolerated<'e>>,
    /// Whether it has run seeds under the tolerated faults.
    has_tolerated: bool,
    walks: Vec<Walks<'e>>,
    spread: Option<Spread<'e>>,
    stalls: Option<Stalls<'e>>,
    spares_start_up: bool,
    #[cfg(feature = "explorer")]
    exhaustive: Option<super::exhaustive::Exhaustive<'e>>,
    /// A violation in the profile, with its seed.
    in_profile: Option<(u64, Checked)>,
    /// A violation in a seed whose events were counted.
    in_sample: Option<Seen>,
}

impl<'e> Rounds<'e> {
    /// Plans the rounds of `seeds`. The first exhaustive search visits at most `states` states.
    pub(crate) fn new(
        experiment: &'e Experiment<'e>,
        #[cfg_attr(not(feature = "explorer"), allow(unused_variables))] states: usize,
        seeds: Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Self {
        let tolerated = Tolerated::new(experiment, goes_on);
        let nemesis = if seeds.is_empty() { None } else { experiment.faults.searched() };
        let sim = nemesis.and_then(|_| caught(|| (experiment.scenario)(seeds.start)).ok());
        // No strategy suits such programs, and the runs that plan one take as long as five seeds.
        let spares_start_up =
            sim.as_ref().is_some_and(|sim| sim.is_in_spared_start_up() && sim.stage.is_none());
        let habits = (nemesis.zip(sim).filter(|_| !spares_start_up))
            .and_then(|(nemesis, sim)| Habits::observe(experiment, &sim, nemesis.end() / 2, goes_on));
        let stalls = Stalls::new(experiment, seeds.start);
        let (events, in_sample) = match &habits {
            // Programs have no strategy whose effort is counted in events, so no seed runs twice for that.
            Some(habits) if habits.is_costly => (FIRST_EVENTS / FIRST_SEEDS, None),
            Some(_) => events_of(experiment, tolerated.as_ref(), &seeds, goes_on),
            None if stalls.is_some() => (FIRST_EVENTS / FIRST_SEEDS, None),
            None => (0, None),
        };
        let walks =
            habits.iter().flat_map(|habits| Walks::of_sweep(experiment, habits, &seeds, events)).collect();

        Rounds {
            experiment,
            in_profile: habits.as_ref().and_then(|habits| Some((seeds.start, habits.violated.clone()?))),
            in_sample,
            threads,
            first_seed: seeds.start,
            left: seeds,
            size: match events {
                0 => FIRST_SEEDS_WITHOUT_NEMESIS,
                events => (FIRST_EVENTS / events).max(FIRST_SEEDS),
            },
            events,
            tolerated,
            has_tolerated: false,
            walks,
            stalls,
            spread: habits.and_then(|habits| Spread::new(experiment, habits)),
            spares_start_up,
            #[cfg(feature = "explorer")]
            exhaustive: Some(super::exhaustive::Exhaustive::new(experiment, states)),
        }
    }

    /// Makes the first round as small as possible. Under a time limit, its seeds could otherwise leave no time for any strategy.
    pub(crate) fn begin_small(&mut self) {
        self.size = FIRST_SEEDS;
    }

    /// Leaves out the exhaustive search, which is the same in all parts of a sweep.
    pub(crate) fn skip_exhaustive(&mut self) {
        #[cfg(feature = "explorer")]
        self.exhaustive.take();
    }

    /// Leaves out all further searches but the first exhaustive one, which is short and may find a smaller cause. For a sweep that
    /// goes on after a seed has failed.
    pub(crate) fn curtail(&mut self) {
        (self.walks, self.spread, self.stalls, self.events) = (Vec::new(), None, None, 0);
        (self.in_profile, self.in_sample) = (None, None);
        self.tolerated = None;
    }

    /// Returns why it has no walks or no delay perturbation, if it searches at all.
    pub(crate) fn left_out(&self) -> Option<Remark> {
        match (self.walks.first(), &self.spread) {
            (Some(_), Some(_)) => None,
            (Some(_), None) => Some(Remark::NoSlowLinks),
            _ if self.stalls.is_some() && cfg!(target_arch = "aarch64") => Some(Remark::StallsAtSyscalls),
            _ if self.spares_start_up => Some(Remark::SparesStartUp),
            _ if self.events > 0 && self.stalls.is_none() => Some(Remark::RunsPrograms),
            _ => None,
        }
    }

    /// Returns the coverage of the walks since the last call.
    pub(crate) fn take_coverage(&mut self) -> Coverage {
        let mut coverage = Coverage::default();
        coverage.has_tolerated_faults = self.has_tolerated;
        for walks in &mut self.walks {
            coverage.merge(&std::mem::take(&mut walks.coverage));
        }
        coverage
    }

    /// Returns the seeds of this round, or `None` after the last.
    pub(crate) fn seeds(&self) -> Option<Range<u64>> {
        let seeds = self.left.start..self.left.start.saturating_add(self.size).min(self.left.end);
        (!seeds.is_empty()).then_some(seeds)
    }

    /// Searches for as long as the seeds of this round take, or until `goes_on` returns false, and moves on to the next round.
    /// Returns a run that violates a check and that could have been one of the sweep. If the scenario is not deterministic,
    /// the violation may not repeat.
    pub(crate) fn search(&mut self, goes_on: GoesOn<'_>, say: &dyn Fn(Remark)) -> Option<Found> {
        let seeds = self.seeds()?;
        let caller = Caller { threads: self.threads, goes_on, say };
        self.left.start = seeds.end;
        let so_far = seeds.end - self.first_seed;
        self.size = match self.events {
            0 => u64::MAX,
            events => (2 * self.size).min((MAX_EVENTS / events).max(MAX_SEEDS)),
        };
        let found = |way| move |(case, violated)| Found { case, violated, way };
        if let Some(tolerated) = &self.tolerated {
            self.has_tolerated = true;
            if let Some(run) = tolerated.first_violation(seeds.clone(), caller) {
                return Some(found(Way::Tolerated)(run));
            }
        }
        #[cfg(feature = "explorer")]
        if let Some(exhaustive) = &mut self.exhaustive
            && let Some(run) = exhaustive.search(self.events.saturating_mul(so_far), caller)
        {
            return Some(found(Way::Search)(run));
        }
        for walks in &mut self.walks {
            if let Some(run) = walks.spend(so_far, self.events, caller) {
                return Some(found(Way::Walk)(run));
            }
        }
        if let Some(run) = self.stalls.as_ref().and_then(|it| it.search(seeds.clone(), caller)) {
            return Some(found(Way::Stalls)(run));
        }
        if let Some(spread) = &self.spread
            && let Some(run) = spread.spend(seeds, self.events, self.left.end, caller)
        {
            return Some(found(Way::Spread)(run));
        }
        self.found_in_planning(goes_on)
    }

    /// Returns the other violations in the run of a finding of stalls. A race often makes a program both complain and exit, and no
    /// seed shows either.
    pub(crate) fn beside(&self, found: &Found, goes_on: GoesOn<'_>) -> Vec<Found> {
        if self.stalls.is_none() {
            return Vec::new();
        }
        let trial = Trial { stop: Stop::At(&found.violated.name), ..Trial::case(&found.case) };
        let run = Watchdog::new(goes_on).run(self.experiment, &trial, &mut Engine::detach_all);
        let checks = run.into_iter().flat_map(|run| run.checks);
        let others = checks.filter(|it| it.name != found.violated.name && is_unsafe(self.experiment, it));
        others.map(|violated| Found { case: found.case.clone(), violated, way: found.way }).collect()
    }

    /// Returns a violation in the runs of [`new`](Self::new), unless the caller sees it in its seeds.
    fn found_in_planning(&mut self, goes_on: GoesOn<'_>) -> Option<Found> {
        let experiment = self.experiment;
        if let Some((case, violated)) = self.in_sample.take() {
            let repeat = || Some(violation_of(experiment, case.seed, &Watchdog::new(goes_on))?.1);
            if is_flaky(&violated, goes_on, &repeat) {
                return Some(Found { case, violated, way: Way::Seed });
            }
        }

        // The profile is a walk without faults.
        let (seed, violated) = self.in_profile.take()?;
        let (case, violated) = confirm_profile(experiment, seed, violated, goes_on)?;
        Some(Found { case, violated, way: Way::Walk })
    }
}

/// Estimates how many events a run of `seeds` has under faults. Runs the first few, and also returns their first violation.
fn events_of(
    experiment: &Experiment<'_>,
    tolerated: Option<&Tolerated<'_>>,
    seeds: &Range<u64>,
    goes_on: GoesOn<'_>,
) -> (u64, Option<Seen>) {
    let samples = ((seeds.end - seeds.start) / 50).clamp(1, SAMPLES);
    let watchdog = Watchdog::new(goes_on);

    let mut first = None;
    let is_usual = |seed: &u64| experiment.faults.searched().is_none_or(|it| it.horizon_in(*seed).is_zero());
    let has_several = seeds.end - seeds.start > 1;
    let usual = seeds.clone().filter(|seed| is_usual(seed) || !has_several);
    for seed in usual.take(samples as usize).take_while(|_| goes_on()) {
        match tolerated {
            // The search runs this seed again, and then reports its violation.
            Some(tolerated) => _ = tolerated.run(seed, &watchdog),
            None => first = first.or(violation_of(experiment, seed, &watchdog)),
        }
    }
    (watchdog.events() / samples + 1, first)
}

fn violation_of(experiment: &Experiment<'_>, seed: u64, watchdog: &Watchdog<'_>) -> Option<Seen> {
    let run = watchdog.run(experiment, &Trial::of(seed), &mut Engine::detach_all)?;
    let violated = run.violated()?.clone();
    Some((Case::new(seed, &run.plan, &[]), violated))
}
