//! The search strategies beside the seeds, and how they share the effort of a sweep.
//!
//! A sweep runs in rounds of growing size. Each has some seeds, and then about as many events of random walks, of delay
//! perturbation and of exhaustive search. So a bug that one strategy finds quickly does not wait for the others. Effort is counted
//! in events, never in time, so the result is the same on every machine and for any number of threads.

use super::perturbation::Spread;
use super::remark::Remark;
use super::walks::Walks;
use crate::check::Way;
use crate::check::experiment::{Experiment, NO_PANIC, PANICS, Stop, Trial};
use crate::check::shrink::Case;
use crate::judging::judge::Checked;
use crate::judging::property::When;
use crate::simulation::Engine;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// The seeds of the first round have about so many events, and those of the largest so many.
const FIRST_EVENTS: u64 = 1 << 19;
const MAX_EVENTS: u64 = 1 << 23;
/// The first round has at least so many seeds, and the largest so many, to keep threads busy.
const FIRST_SEEDS: u64 = 16;
const MAX_SEEDS: u64 = 256;
/// The seeds of the first round without a nemesis. The second has all others.
const FIRST_SEEDS_WITHOUT_NEMESIS: u64 = 1_000;
/// The number of seeds whose events are counted, in long sweeps.
const SAMPLES: u64 = 4;

/// A violation that no seed has shown.
pub struct Found {
    /// The run.
    pub case: Case,
    /// The violated check.
    pub violated: Checked,
    /// How it was found.
    pub way: Way,
}

/// The rounds of a sweep. The caller runs the [`seeds`](Self::seeds) of a round, and then calls [`search`](Self::search).
pub struct Rounds<'e> {
    threads: usize,
    /// The seeds of this round and of all later ones.
    left: Range<u64>,
    /// The number of seeds of this round.
    size: u64,
    /// The events of a seed, on average.
    events: u64,
    /// The walks, and the numbers of those that were taken.
    walks: Option<(Walks<'e>, Range<u64>)>,
    spread: Option<Spread<'e>>,
    #[cfg(feature = "explorer")]
    exhaustive: Option<super::exhaustive::Exhaustive<'e>>,
    /// The events of all seeds so far.
    earned: u64,
}

impl<'e> Rounds<'e> {
    /// Plans the rounds of `seeds`. The first exhaustive search visits at most `states` states. With zero states, there is one
    /// round, which has only seeds.
    pub fn new(
        experiment: &'e Experiment<'e>,
        states: usize,
        seeds: Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Self {
        let nemesis = experiment.faults.nemesis.as_ref().filter(|_| states > 0 && !seeds.is_empty());
        let habits = nemesis.and_then(|nemesis| experiment.habits(seeds.start, nemesis.end() / 2));
        let events = if habits.is_some() { experiment.events_of(&seeds, goes_on) } else { 0 };
        // Sweeps of other seeds take other walks.
        let first = seeds.start.wrapping_mul(1 << 10) & (u64::MAX >> 1);
        let walks = habits.as_ref().and_then(|habits| Some((Walks::new(experiment, habits)?, first..first)));
        Rounds {
            threads,
            left: seeds,
            size: match events {
                _ if states == 0 => u64::MAX,
                0 => FIRST_SEEDS_WITHOUT_NEMESIS,
                events => (FIRST_EVENTS / events).max(FIRST_SEEDS),
            },
            events,
            walks,
            spread: habits.and_then(|habits| Spread::new(experiment, habits)),
            #[cfg(feature = "explorer")]
            exhaustive: (states > 0).then(|| super::exhaustive::Exhaustive::new(experiment, states)),
            earned: 0,
        }
    }

    /// Leaves out the exhaustive search, which is the same in all parts of a sweep.
    pub(crate) fn skip_exhaustive(&mut self) {
        #[cfg(feature = "explorer")]
        self.exhaustive.take();
    }

    /// Leaves out all further searches but the first exhaustive one, which is short and may find a smaller cause. For a sweep that
    /// goes on after a seed has failed.
    pub fn curtail(&mut self) {
        (self.walks, self.spread, self.events) = (None, None, 0);
    }

    /// Returns why it has no walks or no delay perturbation, if it searches at all.
    pub(crate) fn left_out(&self) -> Option<Remark> {
        match (&self.walks, &self.spread) {
            (Some(_), Some(_)) => None,
            (Some(_), None) => Some(Remark::NoSlowLinks),
            _ if self.events > 0 => Some(Remark::RunsPrograms),
            _ => Some(Remark::NoNemesis),
        }
    }

    /// Returns the seeds of this round, or `None` after the last.
    pub fn seeds(&self) -> Option<Range<u64>> {
        let seeds = self.left.start..self.left.start.saturating_add(self.size).min(self.left.end);
        (!seeds.is_empty()).then_some(seeds)
    }

    /// Searches for as long as the seeds of this round take, or until `goes_on` returns false, and moves on to the next round.
    /// Returns a run that violates a check and that could have been one of the sweep. Calls `say` with other violations, and with
    /// the reason if the exhaustive search is impossible.
    pub fn search(&mut self, goes_on: &(dyn Fn() -> bool + Sync), say: &dyn Fn(Remark)) -> Option<Found> {
        let (seeds, threads) = (self.seeds()?, self.threads);
        self.left.start = seeds.end;
        self.earned = self.earned.saturating_add(self.events.saturating_mul(seeds.end - seeds.start));
        self.size = match self.events {
            0 => u64::MAX,
            events => (2 * self.size).min((MAX_EVENTS / events).max(MAX_SEEDS)),
        };
        let found = |way| move |(case, violated)| Found { case, violated, way };
        #[cfg(feature = "explorer")]
        if let Some(exhaustive) = &mut self.exhaustive
            && let Some(run) = exhaustive.search(self.earned, threads, goes_on, say)
        {
            return Some(found(Way::Search)(run));
        }
        self.walk(goes_on, say).map(found(Way::Walk)).or_else(|| {
            let spread = self.spread.as_ref()?;
            let run = spread.search(seeds, threads, goes_on)?;
            Some(found(Way::Spread)(spread.earliest(run, self.left.end, threads, goes_on)))
        })
    }

    /// Takes walks until they have as many events as the seeds.
    fn walk(&mut self, goes_on: &(dyn Fn() -> bool + Sync), say: &dyn Fn(Remark)) -> Option<(Case, Checked)> {
        let (walks, taken) = self.walks.as_mut()?;
        while walks.events() < self.earned && goes_on() {
            // The walks so far tell how many more there is time for.
            let (count, events) = (taken.end - taken.start, walks.events());
            let more = (self.earned - events) / (events / count.max(1)).max(1);
            let next = taken.end..taken.end + more.clamp(1, 8 * count + 4);
            taken.end = next.end;
            if let Some(run) = walks.search(next, self.threads, goes_on, say) {
                return Some(run);
            }
        }
        None
    }
}

impl Experiment<'_> {
    /// Searches with each strategy for about as long as these seeds take, without running them; see [`Rounds`]. Returns a run that
    /// violates a property and that could have been one of the sweep. Does nothing with zero states, and ends when `goes_on` returns
    /// false.
    pub fn before_seeds(
        &self,
        states: usize,
        seeds: &Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<Found> {
        self.beside_seeds(states, seeds, threads, goes_on, &|why| eprintln!("netsplit: {why}"))
    }

    /// Like [`before_seeds`](Self::before_seeds), which prints remarks to stderr. This calls `say` instead.
    pub fn beside_seeds(
        &self,
        states: usize,
        seeds: &Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
        say: &dyn Fn(&str),
    ) -> Option<Found> {
        let mut rounds = Rounds::new(self, states, seeds.clone(), threads, goes_on);
        while rounds.seeds().is_some() && goes_on() {
            if let Some(found) = rounds.search(goes_on, &|remark| say(&remark.to_string())) {
                return Some(found);
            }
        }
        None
    }

    /// Estimates how many events a run of `seeds` has. Runs the first few.
    fn events_of(&self, seeds: &Range<u64>, goes_on: &dyn Fn() -> bool) -> u64 {
        let (samples, events) = (((seeds.end - seeds.start) / 50).clamp(1, SAMPLES), AtomicU64::new(0));
        let count = || {
            events.fetch_add(1, Ordering::Relaxed);
            false
        };
        for seed in (seeds.start..seeds.start + samples).take_while(|_| goes_on()) {
            let _ =
                self.run(&Trial { interrupted: Some(&count), ..Trial::of(seed) }, &mut Engine::detach_all);
        }
        events.into_inner() / samples + 1
    }

    /// Returns whether `check` is violated, and must hold at every moment. A run that was cut short says nothing about the others.
    pub(crate) fn is_unsafe(&self, check: &Checked) -> bool {
        let name = check.name.strip_suffix(PANICS).unwrap_or(&check.name);
        !check.holds()
            && (name == NO_PANIC
                || self.properties.iter().any(|it| it.when == When::Always && it.name == name)
                || self.promises.iter().any(|it| it.holds_before() && it.name() == name))
    }

    /// Returns the verdict on the property called `name`, if a run of this case violates it.
    pub(crate) fn violated_by(&self, case: &Case, name: &str) -> Option<Checked> {
        let trial = Trial { stop: Stop::At(name), ..Trial::case(case) };
        let run = self.run(&trial, &mut Engine::detach_all).ok()?;
        run.checks.into_iter().find(|check| !check.holds() && check.name == name)
    }
}
