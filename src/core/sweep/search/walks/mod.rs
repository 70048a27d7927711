//! Random walks: short runs in which the nemesis reacts to events.
//!
//! Under a seed, most of a run is quiet, and a fault rarely falls between two steps of a protocol. A walk has a [`Style`] of dense
//! faults. It is an ordinary timed run, so its faults and edits are the case that shows a violation.

mod steps;
mod walk;

use super::goal::has_safety;
use super::profile::Habits;
use super::runs::{Caller, GoesOn, Sampler, Seen, Timeless, Watchdog, violated_by};
use crate::base::random::Random;
use crate::base::sorted::LargeMap;
use crate::base::time::nanoseconds_of;
use crate::faults::nemesis::table::{self, Use};
use crate::faults::nemesis::{AllowedFaults, Style};
use crate::run::experiment::Experiment;
use crate::sweep::tally::Coverage;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use walk::Walked;

/// The set-up and the faults of a seed take about as long as so many events.
const EVENTS_OF_SET_UP: u64 = 250;

/// The kinds of walk. Each has an effort of its own, since long walks would otherwise take most of it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Family {
    Dense,
    Holding,
    Long,
}

impl Family {
    /// Returns the events of its walks in percent of those of the seeds, and its walks in the smallest sweep, which then has most styles.
    fn effort(self) -> (u64, u64) {
        match self {
            Family::Dense => (128, 16),
            Family::Holding => (15, 2),
            Family::Long => (6, 1),
        }
    }
}

/// Which walks go through all liveness phases.
#[derive(Clone, Copy)]
pub(crate) enum Phases {
    Always,
    IfStuck,
    /// Also a sample of the others. The phases take about so many events, so a short walk seldom gets them.
    Sampled(u64),
}

/// The walks of a scenario.
pub(crate) struct Walks<'e> {
    experiment: &'e Experiment<'e>,
    /// The durations that a walk may take for the timeout of the protocol, in nanoseconds, in ascending order.
    timeouts: Vec<u64>,
    timeless: Timeless,
    habits: Habits,
    phases: Phases,
    /// The end of the nemesis.
    end: u64,
    family: Family,
    /// The numbers of the walks that were taken.
    taken: Range<u64>,
    /// The seeds of the simulations, if not every seed will do.
    seeds: Option<Range<u64>>,
    /// The kinds of fault that have had no effect before the current batch.
    inert: BTreeSet<String>,
    /// The events of the walks before the current batch.
    spent: u64,
    pub(super) coverage: Coverage,
    /// The events and the coverage of each walk of the current batch. Threads may take one twice, which must not count.
    batch: Mutex<LargeMap<u64, (u64, Coverage)>>,
}

impl<'e> Walks<'e> {
    /// Returns `None` without a nemesis, and for programs, which take too long to start.
    pub(crate) fn new(experiment: &'e Experiment<'e>, habits: &Habits, phases: Phases) -> Option<Self> {
        if habits.is_costly {
            return None;
        }
        let nemesis = experiment.faults.searched()?;
        let end = nanoseconds_of(nemesis.end());
        let mut timeouts: Vec<u64> = habits.timeouts().filter(|it| *it > end / 1_000).collect();
        if timeouts.is_empty() {
            timeouts = vec![end / 500 + 1, end / 50 + 1];
        }

        Some(Walks {
            experiment,
            timeouts,
            timeless: Timeless::of(experiment)?,
            habits: habits.clone(),
            phases: if has_safety(experiment) { phases } else { Phases::Always },
            end,
            family: Family::Dense,
            taken: 0..0,
            seeds: None,
            inert: nemesis.kinds(),
            spent: 0,
            coverage: Coverage::default(),
            batch: Mutex::default(),
        })
    }

    /// Returns the walks of a sweep, of each family that its nemesis allows.
    pub(super) fn of_sweep(
        experiment: &'e Experiment<'e>,
        habits: &Habits,
        seeds: &Range<u64>,
        events_of_seed: u64,
    ) -> Vec<Self> {
        // Sweeps of other seeds take other walks.
        let first = seeds.start.wrapping_mul(1 << 10) & (u64::MAX >> 1);
        // A script may not pass under other seeds than those of its sweep.
        let seeds = if habits.has_script { Some(seeds.clone()) } else { None };

        let mut families = vec![Family::Dense];
        if let Some(nemesis) = experiment.faults.searched() {
            if AllowedFaults::new(Some(nemesis), Vec::new()).has_delays() {
                families.push(Family::Holding);
            }
            if nemesis.has_long_runs() {
                families.push(Family::Long);
            }
        }

        let walks = |family| {
            let walks = Walks::new(experiment, habits, Phases::Sampled(events_of_seed))?;
            Some(Walks { family, taken: first..first, seeds: seeds.clone(), ..walks })
        };
        families.into_iter().filter_map(walks).collect()
    }

    /// Takes further walks, until all of them have had the effort that so many seeds earn.
    pub(super) fn spend(&mut self, seeds: u64, events_of_seed: u64, caller: Caller<'_>) -> Option<Seen> {
        let (percent, min_walks) = self.family.effort();
        let events = seeds.saturating_mul((events_of_seed + EVENTS_OF_SET_UP) * percent / 100);
        while (self.spent < events || self.taken.end - self.taken.start < min_walks) && (caller.goes_on)() {
            // Walks differ in length, so a batch is never larger than the sample that predicts its events.
            let count = self.taken.end - self.taken.start;
            let each = (self.spent / count.max(1)).max(1);
            let size = (events.saturating_sub(self.spent) / each).clamp(1, count + min_walks.div_ceil(4));
            let next = self.taken.end..self.taken.end + size;
            self.taken.end = next.end;
            if let Some(run) = self.first_violation(next, caller) {
                return Some(run);
            }

            let batch = std::mem::take(self.batch.get_mut().unwrap_or_else(PoisonError::into_inner));
            for (events, coverage) in batch.values() {
                self.spent += events.max(&1);
                self.coverage.merge(coverage);
                self.inert.retain(|kind| !coverage.effective.contains(kind));
            }
        }
        None
    }

    pub(crate) fn style(&self, random: &Random) -> Style {
        Style::draw(&self.timeouts, self.end, &mut Use::Style.stream(random))
    }

    /// Returns the seed of a walk's simulation.
    fn seed_of(&self, number: u64) -> u64 {
        let seeds = self.seeds.clone().unwrap_or(0..u64::MAX);
        let seed = seeds.start + number % (seeds.end - seeds.start);

        // Only a long seed has a first phase that is long enough.
        let long = table::next_long(seed);
        if self.family == Family::Long && seeds.contains(&long) { long } else { seed }
    }

    fn long_style(&self, seed: u64) -> Style {
        let horizon = self.experiment.faults.searched().map(|it| it.horizon_in(seed)).unwrap_or_default();
        Style::long(self.timeouts[self.timeouts.len() - 1], self.end.max(nanoseconds_of(horizon)))
    }
}

impl Sampler for Walks<'_> {
    fn sample(&self, number: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let seed = self.seed_of(number);
        let random = Random::new(number);
        let style = match self.family {
            Family::Dense => self.style(&random),
            Family::Holding => Style::holding(&self.timeouts, self.end, &mut Use::Style.stream(&random)),
            Family::Long => self.long_style(seed),
        };
        let watchdog = Watchdog::new(goes_on);
        let Walked { events, coverage, seen } =
            self.take(seed, style, &random, &watchdog).unwrap_or_default();

        self.batch.lock().unwrap_or_else(PoisonError::into_inner).insert(number, (events, coverage));
        if watchdog.has_fired() { None } else { seen }
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), violated_by(self.experiment, case, &violated.name, goes_on)?))
    }
}
