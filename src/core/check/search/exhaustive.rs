//! The exhaustive search of a sweep: every order of the first events, under few faults. (Feature `explorer`.)
//!
//! A finding fails the sweep only if a timed run with its faults and delays shows it, or if the same search does not find
//! it again. Other findings are described in a remark.

use super::remark::{Remark, Untimed};
use super::runs::{GoesOn, Seen};
use crate::base::caught::caught;
use crate::base::node::{Names, NodeId};
use crate::base::sorted::Set;
use crate::base::time::Time;
use crate::check::experiment::{Experiment, NO_PANIC, PANICS};
use crate::check::shrink::{Base, Case};
use crate::check::timed::{self, Obstacle};
use crate::explorer::{Cause, Counterexample, Exploration, Explored, Messages, Verdict};
use crate::faults::fault::{Change, Edit, Fault};
use crate::judging::judge::Checked;
use crate::judging::promise::Promise;
use crate::judging::property::{Property, When};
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
        goes_on: GoesOn<'_>,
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
        goes_on: GoesOn<'_>,
        say: &dyn Fn(Remark),
    ) -> Option<(Case, Checked)> {
        let experiment = self.experiment;
        let sim = caught(|| (experiment.scenario)(0)).ok().filter(|_| !self.is_impossible)?;
        let may_crash = experiment.spared(&sim).len() < sim.world().count();
        let is_possible = |Budget { crashes, drops, .. }: &&mut Budget| {
            (*crashes == 0 || may_crash) && (*drops == 0 || sim.loses_messages())
        };
        let budgets: Vec<&mut Budget> = budgets.iter_mut().filter(is_possible).collect();
        let share = states / budgets.len();
        for budget in budgets.into_iter().take_while(|_| goes_on()) {
            let mut left = share;
            // A scenario that cannot be searched panics.
            let verdict = caught(|| {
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
            if path.needs_time() {
                say(Remark::ReadsClock);
                self.is_impossible = true;
                return None;
            }

            let timed = experiment.timed_run_while(&path, goes_on).map_err(Untimed::NotFound);
            let why = match timed.and_then(|seen| experiment.possible(seen, &sim, goes_on)) {
                Ok(found) => return Some(found),
                Err(why) => why,
            };
            if !self.remarked.insert(path.property.clone()) {
                continue;
            }

            let again = caught(|| experiment.search(*budget, &sim, left, threads, goes_on).verdict);
            let repeats =
                matches!(again, Ok(Verdict::Violated(again)) if again.steps.len() == path.steps.len());
            let why = match goes_on() {
                true if !repeats => return Some(unrepeated(&path)),
                true => why,
                false => Untimed::Interrupted,
            };
            say(Remark::NoTimedRun { check: path.property, why, steps: path.steps });
        }
        None
    }
}

/// Returns the name of the check that a timed run along `path` violates.
fn check_of(path: &Counterexample) -> String {
    match &path.cause {
        Cause::Property => path.property.clone(),
        Cause::PropertyPanics(name) => format!("{name}{PANICS}"),
        Cause::HandlerPanics | Cause::Limit(_) => NO_PANIC.to_string(),
    }
}

/// Returns the violation of a scenario that is not deterministic. No run is known to show it, so its case is empty.
fn unrepeated(path: &Counterexample) -> Seen {
    let reason = match path.cause {
        Cause::Property if path.reason.is_empty() => "it does not hold",
        Cause::Property => &path.reason,
        _ => &path.property,
    };
    let how = format!("{reason}, after {} steps of exhaustive search", path.steps.len());
    (Case::default(), Checked::violated(&check_of(path), When::Always.word(), how, Time::ZERO))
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
        goes_on: GoesOn<'_>,
    ) -> Explored {
        let messages = if sim.has_ordered_links() { Messages::Ordered } else { Messages::Multiset };
        Exploration::new((self.scenario)(0))
            .messages(messages)
            .timers(timers)
            .crashes(crashes)
            .sparing(self.spared(sim))
            .drops(drops)
            .max_states(states.max(1))
            .threads(threads)
            .watch(|_| goes_on())
            .properties(self.timeless(sim).into_iter().map(Property::borrowed))
            .promises(self.promises.iter().map(Promise::borrowed))
            .run()
    }

    /// Returns the nodes that the sweep never crashes.
    fn spared(&self, sim: &Engine) -> Vec<NodeId> {
        let allowed = self.faults.allowed(sim.world());
        sim.world().ids().filter(|node| !allowed.permits(&Fault::Crash(*node))).collect()
    }

    /// Restricts a case to faults and delays that the sweep could draw.
    ///
    /// # Errors
    /// Returns what else the violation needs.
    fn possible(&self, (case, violated): Seen, sim: &Engine, goes_on: GoesOn<'_>) -> Result<Seen, Untimed> {
        let allowed = self.faults.allowed(sim.world());
        if let Some(spell) = case.faults.iter().find(|spell| !allowed.permits(&spell.fault)) {
            return Err(Untimed::NeedsFault(Names::of(sim.world()).show(&spell.fault)));
        }

        let nearest_delay = |from, to, delay| {
            if allowed.permits_edit(from, to, Change::Delay(delay)) || allowed.permits_waiting(to) {
                return delay;
            }
            let delays = sim.delays(from, to);
            delay.clamp(*delays.start(), *delays.end())
        };
        if let Base::Constant(delay) = case.base {
            let nodes = || sim.world().ids();
            if !nodes().all(|from| nodes().all(|to| nearest_delay(from, to, delay) == delay)) {
                return Err(Untimed::NeedsDelays);
            }
        }

        let mut restricted = case.clone();
        for Edit { address, change, .. } in &mut restricted.edits {
            let (from, to) = (address.from, address.to);
            match change {
                Change::Delay(delay) | Change::Duplicate(delay) => *delay = nearest_delay(from, to, *delay),
                Change::Drop if sim.is_lossy(from, to) || allowed.permits_edit(from, to, Change::Drop) => {}
                Change::Drop => return Err(Untimed::NeedsLoss),
            }
        }
        if restricted == case {
            return Ok((case, violated));
        }

        let violated = self.violated_by(&restricted, &violated.name, goes_on).ok_or(Untimed::NeedsDelays)?;
        Ok((restricted, violated))
    }

    /// Returns a timed run that takes the steps of `path` and violates the same property.
    ///
    /// # Errors
    /// Returns the last obstacle if there is no such run.
    pub fn timed_run(&self, path: &Counterexample) -> Result<(Case, Checked), Obstacle> {
        self.timed_run_while(path, &|| true)
    }

    fn timed_run_while(&self, path: &Counterexample, goes_on: GoesOn<'_>) -> Result<Seen, Obstacle> {
        let name = check_of(path);
        let mut violated = None;
        let violates = |case: &Case| {
            violated = self.violated_by(case, &name, goes_on);
            violated.is_some()
        };
        let case = timed::case_while(path, &self.scenario, violates, goes_on)?;
        Ok((case, violated.expect("the last run violates the check")))
    }
}
