//! The exhaustive search of a sweep: every order of the first events, under few faults. (Feature `explorer`.)
//!
//! A finding fails the sweep only if a timed run with its faults and delays shows it. Other findings are described in a remark.

use super::remark::{Remark, Untimed};
use crate::base::caught::caught;
use crate::base::sorted::Set;
use crate::check::experiment::{Experiment, NO_PANIC};
use crate::check::shrink::{Base, Case};
use crate::check::timed::{self, Obstacle};
use crate::explorer::{Counterexample, Exploration, Explored, Verdict};
use crate::faults::fault::{Change, Edit, Fault, FaultKind};
use crate::judging::judge::Checked;
use crate::judging::promise::Promise;
use crate::judging::property::Property;
use crate::simulation::Engine;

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

/// Later searches, which have more states. The first finds a vote that a crash has erased. Each gets one more timer whenever it has
/// visited all its states.
const DEEPER: [Budget; 2] =
    [Budget { timers: 2, crashes: 1, drops: 0 }, Budget { timers: 4, crashes: 0, drops: 0 }];
/// A state takes about as long as so many events of a timed run.
const EVENTS_PER_STATE: u64 = 12;
/// The max number of timers of a search.
const MAX_TIMERS: u32 = 32;
/// The most states of a search. They take about 140 bytes each.
const MAX_STATES: u64 = 2_000_000;

/// The exhaustive searches of a sweep. Each begins anew, with at least twice the states of the last.
pub(crate) struct Exhaustive<'e> {
    experiment: &'e Experiment<'e>,
    /// The states of the first search, until it has run.
    first: Option<usize>,
    /// The states of the last search, and of all.
    last: u64,
    spent: u64,
    /// The budgets of the later searches.
    deeper: [Budget; 2],
    is_impossible: bool,
    /// The properties whose violation was described.
    remarked: Set<String>,
}

impl<'e> Exhaustive<'e> {
    pub(crate) fn new(experiment: &'e Experiment<'e>, states: usize) -> Self {
        let (first, last) = (Some(states), states as u64);
        Exhaustive {
            experiment,
            first,
            last,
            spent: last,
            deeper: DEEPER,
            is_impossible: false,
            remarked: Set::new(),
        }
    }

    /// Runs the searches that are due after seeds with so many `events` in all.
    pub(crate) fn search(
        &mut self,
        events: u64,
        threads: usize,
        goes_on: &dyn Fn() -> bool,
        say: &dyn Fn(Remark),
    ) -> Option<(Case, Checked)> {
        let first = self
            .first
            .take()
            .and_then(|states| self.within(&mut { BUDGETS }, 0, states, threads, goes_on, say));
        let states = (events / EVENTS_PER_STATE).saturating_sub(self.spent).min(MAX_STATES);
        if first.is_some() || states / 2 < self.last {
            return first;
        }
        (self.last, self.spent) = (states, self.spent + states);
        let mut deeper = self.deeper;
        let found = self.within(&mut deeper, MAX_TIMERS, states as usize, threads, goes_on, say);
        self.deeper = deeper;
        found
    }

    /// Searches within each budget for its share of the states. Raises the budgets that need fewer, up to `max_timers`.
    fn within(
        &mut self,
        budgets: &mut [Budget],
        max_timers: u32,
        states: usize,
        threads: usize,
        goes_on: &dyn Fn() -> bool,
        say: &dyn Fn(Remark),
    ) -> Option<(Case, Checked)> {
        let experiment = self.experiment;
        let sim = caught(|| (experiment.scenario)(0)).ok().filter(|_| !self.is_impossible)?;
        let kinds = experiment.faults.kinds();
        let is_possible = |Budget { crashes, drops, .. }: &&mut Budget| {
            (*crashes == 0 || kinds.contains(&FaultKind::Crash)) && (*drops == 0 || sim.loses_messages())
        };
        let budgets: Vec<&mut Budget> = budgets.iter_mut().filter(is_possible).collect();
        let share = states / budgets.len();
        for budget in budgets.into_iter().take_while(|_| goes_on()) {
            // A scenario that cannot be searched panics.
            let verdict = caught(|| {
                let mut left = share;
                loop {
                    let Explored { verdict, distinct, .. } =
                        experiment.search(*budget, &sim, left, threads, goes_on);
                    if !matches!(verdict, Verdict::Holds) || budget.timers >= max_timers {
                        return verdict;
                    }
                    (budget.timers, left) = (budget.timers + 1, left.saturating_sub(distinct));
                }
            });
            self.is_impossible = verdict.is_err();
            let Verdict::Violated(path) = verdict.map_err(|why| say(Remark::Unsearchable { why })).ok()?
            else {
                continue;
            };
            if path.reads_clock() {
                say(Remark::ReadsClock);
            } else if path.needs_time() {
                say(Remark::Unsearchable { why: path.property.clone() });
            }
            if path.reads_clock() || path.needs_time() {
                self.is_impossible = true;
                return None;
            }
            let timed = experiment.timed_run(&path).map_err(Untimed::NotFound);
            match timed.and_then(|(case, violated)| experiment.possible(case, &violated, &sim, &kinds)) {
                Ok(found) => return Some(found),
                Err(why) if self.remarked.insert(path.property.clone()) => {
                    say(Remark::NoTimedRun { check: path.property, why, steps: path.steps });
                }
                Err(_) => {}
            }
        }
        None
    }
}

impl Experiment<'_> {
    /// Searches at most `states` states, and returns a run that violates a property and that could have been one of the sweep.
    /// Returns `None` if there is none, or if the scenario cannot be searched: because it has scheduled faults, or because a
    /// process reads its clock.
    pub fn opening(&self, states: usize, threads: usize) -> Option<(Case, Checked)> {
        (states > 0).then(|| Exhaustive::new(self, states).search(0, threads, &|| true, &|_| {}))?
    }

    fn search(
        &self,
        Budget { timers, crashes, drops }: Budget,
        sim: &Engine,
        states: usize,
        threads: usize,
        goes_on: &dyn Fn() -> bool,
    ) -> Explored {
        Exploration::new((self.scenario)(0))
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

    /// Restricts a case to faults and delays that the sweep could draw.
    ///
    /// # Errors
    /// Returns what else the violation needs.
    fn possible(
        &self,
        mut case: Case,
        violated: &Checked,
        sim: &Engine,
        kinds: &Set<FaultKind>,
    ) -> Result<(Case, Checked), Untimed> {
        let is_foreign = |fault: &&Fault| !fault.kind().is_some_and(|kind| kinds.contains(&kind));
        if let Some(fault) = case.faults.iter().map(|spell| &spell.fault).find(is_foreign) {
            return Err(Untimed::NeedsFault(fault.to_string()));
        }
        let slower = || Untimed::NeedsDelays;
        let crashes = || case.faults.iter().filter(|spell| matches!(spell.fault, Fault::Crash(_)));
        let down_at =
            |time| crashes().filter(|it| it.at <= time && it.until.is_none_or(|end| time < end)).count();
        if crashes().any(|crash| down_at(crash.at) > self.faults.most_down()) {
            return Err(Untimed::NeedsCrashes);
        }
        // Pauses and slow links delay messages by any time.
        if !kinds.contains(&FaultKind::Pause) && !kinds.contains(&FaultKind::SlowLinks) {
            if let Base::Constant(delay) = case.base {
                let nodes = || sim.world().ids();
                let mut links = nodes().flat_map(|from| nodes().map(move |to| (from, to)));
                if !links.all(|(from, to)| sim.delays(from, to).contains(&delay)) {
                    return Err(slower());
                }
            }
            for Edit { address, change, .. } in &mut case.edits {
                let delays = sim.delays(address.from, address.to);
                if let Change::Delay(delay) | Change::Duplicate(delay) = change {
                    *delay = (*delay).clamp(*delays.start(), *delays.end());
                }
            }
        }
        let run = self.run(&self.trial_of(&case, violated), &mut Engine::detach_all).map_err(|_| slower())?;
        let same = run.checks.into_iter().find(|check| check.name == violated.name && !check.holds());
        Ok((case, same.ok_or_else(slower)?))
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
}
