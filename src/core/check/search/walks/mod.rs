//! Random walks: short runs in which the nemesis reacts to events.
//!
//! Under a seed, most of a run is quiet, and a fault rarely falls between two steps of a protocol. A walk has a [`Style`] of dense
//! faults. It is an ordinary timed run, so its faults and edits are the case that shows a violation.

mod steps;
mod walk;

use super::goal::has_safety;
use super::profile::Habits;
use super::remark::Remark;
use super::runs::{GoesOn, Sampler, Seen, Timeless, Watchdog, violated_by};
use crate::base::random::Random;
use crate::base::sorted::LargeMap;
use crate::base::time::nanoseconds_of;
use crate::check::experiment::Experiment;
use crate::check::tally::Coverage;
use crate::faults::nemesis::Style;
use crate::faults::nemesis::table::Use;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use walk::Walked;

/// The set-up and the faults of a seed take about as long as so many events.
const EVENTS_OF_SET_UP: u64 = 250;
/// The smallest sweep takes so many walks, so that it has most styles.
const MIN_WALKS: u64 = 16;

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
    /// The events of the walks before the current batch.
    spent: u64,
    pub(super) coverage: Coverage,
    /// The events and the coverage of each walk of the current batch. Threads may take one twice, which must not count.
    batch: Mutex<LargeMap<u64, (u64, Coverage)>>,
}

impl<'e> Walks<'e> {
    /// Returns `None` without a nemesis, and for programs, which take too long to start.
    pub(in crate::check) fn new(
        experiment: &'e Experiment<'e>,
        habits: &Habits,
        phases: Phases,
    ) -> Option<Self> {
        if habits.is_costly {
            return None;
        }
        let end = nanoseconds_of(experiment.faults.nemesis.as_ref()?.end());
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
            spent: 0,
            coverage: Coverage::default(),
            batch: Mutex::default(),
        })
    }

    /// Takes the walks after those that were `taken`, until all of them have had the effort that so many seeds earn.
    pub(super) fn spend(
        &mut self,
        seeds: u64,
        events_of_seed: u64,
        taken: &mut Range<u64>,
        threads: usize,
        goes_on: GoesOn<'_>,
        say: &dyn Fn(Remark),
    ) -> Option<Seen> {
        let events = seeds.saturating_mul((events_of_seed + EVENTS_OF_SET_UP) * 4 / 3);
        while (self.spent < events || taken.end - taken.start < MIN_WALKS) && goes_on() {
            // Walks differ in length, so a batch is never larger than the sample that predicts its events.
            let count = taken.end - taken.start;
            let each = (self.spent / count.max(1)).max(1);
            let next = taken.end..taken.end + (events.saturating_sub(self.spent) / each).clamp(1, count + 4);
            taken.end = next.end;
            if let Some(run) = self.first_violation(next, threads, goes_on, say) {
                return Some(run);
            }

            let batch = std::mem::take(self.batch.get_mut().unwrap_or_else(PoisonError::into_inner));
            for (events, coverage) in batch.values() {
                self.spent += events.max(&1);
                self.coverage.merge(coverage);
            }
        }
        None
    }

    pub(crate) fn style(&self, random: &Random) -> Style {
        Style::draw(&self.timeouts, self.end, &mut Use::Style.stream(random))
    }

    /// Takes the walks with these numbers, and returns the first violation.
    pub(in crate::check) fn search(
        &self,
        walks: Range<u64>,
        threads: usize,
        goes_on: GoesOn<'_>,
    ) -> Option<Seen> {
        self.first_violation(walks, threads, goes_on, &|why| eprintln!("netsplit: {why}"))
    }
}

impl Sampler for Walks<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let random = Random::new(seed);
        let style = self.style(&random);
        let watchdog = Watchdog::new(goes_on);
        let Walked { events, coverage, seen } =
            self.take(seed, style, &random, &watchdog).unwrap_or_default();

        self.batch.lock().unwrap_or_else(PoisonError::into_inner).insert(seed, (events, coverage));
        if watchdog.has_fired() { None } else { seen }
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), violated_by(self.experiment, case, &violated.name, goes_on)?))
    }
}
