//! The search with which a sweep begins: every order of the first events, under few faults, then random walks, and then runs
//! with spread delays. (Feature `explorer`.)
//!
//! What it finds counts only if a timed run shows it, so that a sweep never reports what the delays rule out.

use super::experiment::{Experiment, NO_PANIC, Stop, Trial};
use super::shrink::{Base, Case};
use super::spread::may_spread;
use super::timed::{self, Conditions, Obstacle};
use super::walks::walks_beside;
use super::{Sweep, Violation, Way};
use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::explorer::{Counterexample, Explored, Verdict, explore};
use crate::faults::fault::{Change, Edit, Fault, FaultKind};
use crate::judging::judge::Checked;
use crate::judging::promise::Promise;
use crate::judging::property::{Property, When};
use crate::simulation::Engine;
use std::ops::Range;

/// The budgets of one search. The searches share the number of states, so one with smaller budgets gets deeper.
#[derive(Clone, Copy)]
struct Budget {
    timers: u32,
    crashes: u32,
    drops: u32,
}

const BUDGETS: [Budget; 4] = [
    Budget { timers: 1, crashes: 0, drops: 0 },
    Budget { timers: 3, crashes: 0, drops: 0 },
    Budget { timers: 1, crashes: 1, drops: 0 },
    Budget { timers: 3, crashes: 0, drops: 1 },
];

/// A search that needs more states, but finds a vote that a crash has erased. Long sweeps have the time for it.
const DEEPER: [Budget; 1] = [Budget { timers: 2, crashes: 1, drops: 0 }];
/// A state takes about as long as three events of a timed run. This search takes about a sixtieth of the time of the seeds.
const EVENTS_PER_STATE: u64 = 200;
/// The most states of this search. They take about 140 bytes each.
const MOST_STATES: u64 = 1_000_000;

/// Two runs measure the scenario for the further searches. So that they stay within a tenth of a short sweep, too, so many seeds
/// earn no time for searching.
const SEEDS_FOR_MEASURING: u64 = 25;

/// Why there is neither a search nor a walk. A walk would give each node a time of its own, which real programs do not survive.
const READS_CLOCK: &str = "no exhaustive search and no random walks, because a process reads its clock";

impl Sweep<'_> {
    /// Returns the violation that the search before the seeds finds.
    #[track_caller]
    pub(super) fn opening(&self) -> Option<Violation> {
        let say = |why: &str| self.coverage.say(why);
        let found =
            self.experiment.beside_seeds(self.search_states, &self.seeds, self.threads, &|| true, &say)?;
        Some(Violation { way: found.way, ..self.violation(&Trial::case(&found.case)) })
    }
}

/// A violation that was found before the seeds.
pub struct Found {
    /// The run.
    pub case: Case,
    /// What it violates.
    pub violated: Checked,
    /// How it was found.
    pub way: Way,
}

impl Experiment<'_> {
    /// Searches at most `states` states. Then searches further, takes random walks and spreads delays, for at most about a tenth of the time
    /// that these seeds take. Returns a run that violates a property and that could have been one of the sweep. Does nothing with zero
    /// states, and ends when `goes_on` returns false.
    pub fn before_seeds(
        &self,
        states: usize,
        seeds: &Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<Found> {
        self.beside_seeds(states, seeds, threads, goes_on, &|why| eprintln!("netsplit: {why}"))
    }

    /// Like [`before_seeds`](Self::before_seeds), which prints to stderr why it leaves out a way of searching. This calls `say`
    /// instead.
    pub fn beside_seeds(
        &self,
        states: usize,
        seeds: &Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
        say: &dyn Fn(&str),
    ) -> Option<Found> {
        if states == 0 {
            return None;
        }
        let seeds = &(seeds.start..seeds.end.saturating_sub(SEEDS_FOR_MEASURING).max(seeds.start));
        self.without_time(states, seeds, threads, goes_on).map_err(say).ok().flatten().or_else(|| {
            let spread = may_spread(seeds).then(|| self.spread(seeds.start))??;
            let found = spread.search(spread.beside(seeds), threads, goes_on)?;
            let (case, violated) = spread.earliest(found, seeds.end, threads, goes_on);
            Some(Found { case, violated, way: Way::Spread })
        })
    }

    /// Searches, and takes random walks.
    ///
    /// # Errors
    /// Returns why it does neither.
    fn without_time(
        &self,
        states: usize,
        seeds: &Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Result<Option<Found>, &'static str> {
        let mut found = self.search_within(&BUDGETS, states, threads, goes_on)?;
        let events = if found.is_none() { self.events_of(seeds) } else { 0 };
        if found.is_none() && self.faults.kinds().contains(&FaultKind::Crash) {
            let states = (events / EVENTS_PER_STATE).min(MOST_STATES) as usize;
            found = self.search_within(&DEEPER, states, threads, goes_on).ok().flatten();
        }
        if let Some((case, violated)) = found {
            return Ok(Some(Found { case, violated, way: Way::Search }));
        }
        let found = self.walk(walks_beside(seeds.start, events), threads, goes_on);
        Ok(found.map(|(case, violated)| Found { case, violated, way: Way::Walk }))
    }

    /// Searches at most `states` states, and returns a run that violates a property and that could have been one of the sweep.
    /// Returns `None` if there is none, or if the scenario cannot be searched: because it has scheduled faults, or because a
    /// process reads its clock.
    pub fn opening(&self, states: usize, threads: usize) -> Option<(Case, Checked)> {
        self.search_within(&BUDGETS, states, threads, &|| true).ok().flatten()
    }

    /// Searches within each budget for its share of the states. Finds nothing with zero states.
    ///
    /// # Errors
    /// Returns why the scenario cannot be searched, if a process reads its clock.
    fn search_within(
        &self,
        budgets: &[Budget],
        states: usize,
        threads: usize,
        goes_on: &dyn Fn() -> bool,
    ) -> Result<Option<(Case, Checked)>, &'static str> {
        let Some(sim) = caught(|| (self.scenario)(0)).ok().filter(|_| states > 0) else { return Ok(None) };
        let kinds = self.faults.kinds();
        let is_possible = |Budget { crashes, drops, .. }: &&Budget| {
            (*crashes == 0 || kinds.contains(&FaultKind::Crash)) && (*drops == 0 || sim.loses_messages())
        };
        let budgets: Vec<&Budget> = budgets.iter().filter(is_possible).collect();
        for budget in &budgets {
            // A scenario that cannot be searched panics.
            let explored = caught(|| self.search(**budget, &sim, states / budgets.len(), threads, goes_on));
            let Ok(explored) = explored else { return Ok(None) };
            let Verdict::Violated(path) = explored.verdict else { continue };
            if path.reads_clock() {
                return Err(READS_CLOCK);
            }
            let timed = if path.needs_time() { None } else { self.timed_run(&path).ok() };
            let found = timed.and_then(|(case, violated)| self.possible(case, &violated, &sim, &kinds));
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// Returns the properties that must hold in every state, without those that read the time.
    fn timeless(&self, sim: &Engine) -> Vec<&Property<'_>> {
        let mut world = sim.world().clone();
        world.forget_time();
        let always = self.properties.iter().filter(|property| property.when == When::Always);
        always.filter(|property| !property.reads_time(&world)).collect()
    }

    /// Returns the checks that must hold at every moment, whatever the delays are.
    pub(super) fn conditions(&self, sim: &Engine) -> Conditions<'_> {
        Conditions {
            properties: self.timeless(sim).into_iter().map(Property::borrowed).collect(),
            promises: self.promises.iter().filter(|it| it.holds_before()).map(Promise::borrowed).collect(),
            most_down: self.faults.most_down(),
        }
    }

    fn search(
        &self,
        Budget { timers, crashes, drops }: Budget,
        sim: &Engine,
        states: usize,
        threads: usize,
        goes_on: &dyn Fn() -> bool,
    ) -> Explored {
        explore(&self.scenario)
            .timers(timers)
            .crashes(crashes)
            .drops(drops)
            .max_states(states.max(1))
            .threads(threads)
            .watch(|_| goes_on())
            .properties(self.timeless(sim).into_iter().map(Property::borrowed))
            .promises(self.promises.iter().map(Promise::borrowed))
            .run()
    }

    /// Restricts a case to faults and delays that the sweep could draw. Returns `None` if it then holds.
    pub(super) fn possible(
        &self,
        mut case: Case,
        violated: &Checked,
        sim: &Engine,
        kinds: &Set<FaultKind>,
    ) -> Option<(Case, Checked)> {
        if !case.faults.iter().all(|spell| spell.fault.kind().is_some_and(|kind| kinds.contains(&kind))) {
            return None;
        }
        let crashes = || case.faults.iter().filter(|spell| matches!(spell.fault, Fault::Crash(_)));
        let down_at =
            |time| crashes().filter(|it| it.at <= time && it.until.is_none_or(|end| time < end)).count();
        if crashes().any(|crash| down_at(crash.at) > self.faults.most_down()) {
            return None;
        }
        // Pauses and slow links delay messages by any time.
        if !kinds.contains(&FaultKind::Pause) && !kinds.contains(&FaultKind::SlowLinks) {
            if let Base::Constant(delay) = case.base {
                let nodes = || sim.world().ids();
                let mut links = nodes().flat_map(|from| nodes().map(move |to| (from, to)));
                if !links.all(|(from, to)| sim.delays(from, to).contains(&delay)) {
                    return None;
                }
            }
            for Edit { address, change, .. } in &mut case.edits {
                let delays = sim.delays(address.from, address.to);
                if let Change::Delay(delay) | Change::Duplicate(delay) = change {
                    *delay = (*delay).clamp(*delays.start(), *delays.end());
                }
            }
        }
        let run = self.run(&self.trial_of(&case, violated), &mut Engine::detach_all).ok()?;
        let same = run.checks.into_iter().find(|check| check.name == violated.name && !check.holds())?;
        Some((case, same))
    }

    /// Returns a timed run that takes the steps of `path` and violates the same property.
    ///
    /// # Errors
    /// Returns the last obstacle if there is no such run.
    pub fn timed_run(&self, path: &Counterexample) -> Result<(Case, Checked), Obstacle> {
        let mut names = self.properties.iter().map(|property| &*property.name);
        let is_check = names.any(|name| name == path.property)
            || self.promises.iter().any(|promise| promise.name() == path.property);
        let name = if is_check { &path.property } else { NO_PANIC };
        let mut violated = None;
        let violates = |case: &Case| {
            violated = self.violated_by(case, name);
            violated.is_some()
        };
        let case = timed::case(path, &self.scenario, violates)?;
        Ok((case, violated.expect("the last run violates the check")))
    }

    /// Returns the verdict on the property called `name`, if a run of this case violates it.
    pub(super) fn violated_by(&self, case: &Case, name: &str) -> Option<Checked> {
        let trial = Trial { stop: Stop::At(name), ..Trial::case(case) };
        let run = self.run(&trial, &mut Engine::detach_all).ok()?;
        run.checks.into_iter().find(|check| !check.holds() && check.name == name)
    }
}
