//! The exhaustive search of a sweep: every order of the first events, under few faults. (Feature `explorer`.)
//!
//! A finding fails the sweep if a timed run shows it, or if the same search does not find it again. Otherwise its check is
//! undecided, unless the settings rule the finding out. For liveness, it looks for a state at rest in which a check is false.

use super::goal::Goal;
use super::remark::Remark;
use super::runs::{Caller, GoesOn, Seen, is_patient, timeless, violated_by};
use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::time::Time;
use crate::explorer::{Counterexample, Exploration, Explored, PathEnd, Verdict};
use crate::faults::fault::{Change, Edit, Fault};
use crate::properties::judge::{Breach, Checked, name_of_panic};
use crate::properties::origin::Origin;
use crate::properties::promise::Promise;
use crate::properties::property::{Property, When};
use crate::run::case::{Base, Case};
use crate::run::experiment::{Experiment, NO_PANIC};
use crate::run::pulse::Pulse;
use crate::simulation::Engine;
use crate::sweep::timed::{self, Obstacle};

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

/// The budget of the search for liveness. Only a system that is at rest after so few timers can show a violation.
const TO_REST: Budget = Budget { timers: 3, crashes: 1, drops: 1 };

/// Divides the share of the search for liveness, which has only one budget, and runs on one thread.
const STATES_PER_STATE_AT_REST: usize = 8;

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
    /// The properties whose violation was described, each with whether that was ruled out.
    remarked: Set<(String, bool)>,
}

/// Why no run of a sweep shows a violation that exhaustive search has found.
enum Untimed {
    /// It needs this, which the settings of the sweep or the assumptions of the protocol rule out.
    RuledOut(String),
    /// Nothing rules it out, but no timed run was found.
    NotFound(Obstacle),
    Interrupted,
}

impl Untimed {
    fn remark(self, path: Counterexample) -> Remark {
        let check = check_of(&path);
        let steps = path.steps;
        match self {
            Untimed::RuledOut(needs) => Remark::RuledOut { check, needs, steps },
            // The explorer has given up, so there is no violation to confirm.
            _ if matches!(path.cause, PathEnd::Limit(_)) => Remark::Unsearchable { why: path.property },
            Untimed::NotFound(obstacle) => Remark::NoTimedRun { check, why: obstacle.to_string(), steps },
            Untimed::Interrupted => {
                Remark::NoTimedRun { check, why: "the sweep ended first".to_string(), steps }
            }
        }
    }
}

impl<'e> Exhaustive<'e> {
    pub(crate) fn new(experiment: &'e Experiment<'e>, states: usize) -> Self {
        Exhaustive {
            experiment,
            first: Some(states),
            last: states as u64,
            spent: states as u64,
            deeper: DEEPER,
            is_impossible: false,
            remarked: Set::new(),
        }
    }

    /// Runs the searches that are due after seeds with so many `events` in all.
    pub(crate) fn search(&mut self, events: u64, caller: Caller<'_>) -> Option<Seen> {
        let experiment = self.experiment;
        if let Some(states) = self.first.take() {
            // The first search also finds panics, so it never has less than the states that the user has set.
            let for_liveness =
                Goal::Liveness.share(states as u64, experiment) as usize / STATES_PER_STATE_AT_REST;
            let found = self.within(&mut { BUDGETS }, 0, states, caller);
            if let Some(found) = found.or_else(|| self.at_rest(for_liveness, caller)) {
                return Some(found);
            }
        }

        let earned = Goal::Safety.share(events / EVENTS_PER_STATE, experiment);
        let states = earned.saturating_sub(self.spent).min(MAX_STATES);
        if states / 2 < self.last {
            return None;
        }
        self.last = states;
        self.spent += states;
        let mut deeper = self.deeper;
        let found = self.within(&mut deeper, MAX_TIMERS, states as usize, caller);
        self.deeper = deeper;
        found
    }

    /// Searches for a state in which nothing is pending, and in which a liveness check does not hold.
    fn at_rest(&self, states: usize, Caller { goes_on, say, .. }: Caller<'_>) -> Option<Seen> {
        let experiment = self.experiment;
        let checks =
            Vec::from_iter(experiment.properties.iter().filter(|it| is_patient(it) && !it.is_progress()));
        if self.is_impossible || checks.is_empty() {
            return None;
        }

        let sim = caught(|| (experiment.scenario)(0)).ok()?;
        let budget =
            Budget { drops: if sim.network.loses_messages() { TO_REST.drops } else { 0 }, ..TO_REST };
        let searched = caught(|| exploration(experiment, budget, &sim, states, goes_on).dead_end(&checks));
        let path = searched.map_err(|panic| say(Remark::Unsearchable { why: panic.text })).ok()??;

        confirm(experiment, &path, &sim, goes_on).map_err(|why| say(why.remark(path))).ok()
    }

    /// Searches within each budget for its share of the states. Raises the budgets that need fewer, up to `max_timers`.
    fn within(
        &mut self,
        budgets: &mut [Budget],
        max_timers: u32,
        states: usize,
        Caller { threads, goes_on, say }: Caller<'_>,
    ) -> Option<Seen> {
        let experiment = self.experiment;
        let sim = caught(|| (experiment.scenario)(0)).ok()?;
        if self.is_impossible {
            return None;
        }
        if let Some(why) = why_unsearchable(&sim) {
            return self.give_up(Remark::Unsearchable { why: why.to_string() }, say);
        }

        let may_crash = spared(experiment, &sim).len() < sim.world().count();
        let is_possible = |Budget { crashes, drops, .. }: &&mut Budget| {
            (*crashes == 0 || may_crash) && (*drops == 0 || sim.network.loses_messages())
        };
        let budgets: Vec<&mut Budget> = budgets.iter_mut().filter(is_possible).collect();
        let share = states / budgets.len();
        let search = |budget, states| search(experiment, budget, &sim, states, threads, goes_on);
        for budget in budgets.into_iter().take_while(|_| goes_on()) {
            let mut left = share;
            let path = match caught(|| deepen(budget, max_timers, &mut left, search)) {
                Ok(Verdict::Violated(path)) => path,
                Ok(_) => continue,
                // A scenario that cannot be searched panics.
                Err(panic) => return self.give_up(Remark::Unsearchable { why: panic.text }, say),
            };
            if path.needs_time() {
                return self.give_up(Remark::ReadsClock, say);
            }

            let why = match confirm(experiment, &path, &sim, goes_on) {
                Ok(found) => return Some(found),
                Err(why) => why,
            };
            let is_ruled_out = matches!(why, Untimed::RuledOut(_));
            let is_new = self.remarked.insert((path.property.clone(), is_ruled_out));
            if !is_new {
                continue;
            }

            let again = caught(|| search(*budget, left).verdict);
            let repeats =
                matches!(again, Ok(Verdict::Violated(again)) if again.steps.len() == path.steps.len());
            if !repeats && goes_on() {
                return Some(unrepeated(&path));
            }
            say(why.remark(path));
        }
        None
    }

    /// Says why the scenario cannot be searched, and prevents further searches.
    fn give_up(&mut self, why: Remark, say: &dyn Fn(Remark)) -> Option<Seen> {
        say(why);
        self.is_impossible = true;
        None
    }
}

/// Searches with one more timer each time that all states hold. Takes these states from those that are `left`.
fn deepen(
    budget: &mut Budget,
    max_timers: u32,
    left: &mut usize,
    search: impl Fn(Budget, usize) -> Explored,
) -> Verdict {
    loop {
        let Explored { verdict, distinct, .. } = search(*budget, *left);
        if !matches!(verdict, Verdict::Holds) || budget.timers >= max_timers {
            return verdict;
        }
        budget.timers += 1;
        *left = left.saturating_sub(distinct);
    }
}

fn why_unsearchable(sim: &Engine) -> Option<&'static str> {
    if sim.programs().are_costly {
        Some("nodes are programs")
    } else if sim.stage.is_some() {
        Some("it cannot begin at the end of a script")
    } else if sim.schedules_faults() {
        Some("the scenario schedules faults itself")
    } else {
        None
    }
}

/// Returns the name of the check that a timed run along `path` violates.
fn check_of(path: &Counterexample) -> String {
    match &path.cause {
        PathEnd::Property => path.property.clone(),
        PathEnd::PropertyPanics(name) => name_of_panic(name),
        PathEnd::HandlerPanics | PathEnd::Limit(_) => NO_PANIC.to_string(),
    }
}

/// Returns the violation of a scenario that is not deterministic. No run is known to show it, so its case is empty.
fn unrepeated(path: &Counterexample) -> Seen {
    let reason = match path.cause {
        PathEnd::Property if path.reason.is_empty() => "it does not hold",
        PathEnd::Property => &path.reason,
        _ => &path.property,
    };
    let how = format!("{reason}, after {} steps of exhaustive search", path.steps.len());
    let breach = Breach::new(Origin::default(), how, Time::ZERO);
    let violated = match &path.cause {
        PathEnd::PropertyPanics(name) => Checked::of_panic(name, breach),
        _ => Checked::violated(&check_of(path), When::Always, breach),
    };
    (Case::default(), violated)
}

fn exploration<'e>(
    experiment: &'e Experiment<'e>,
    Budget { timers, crashes, drops }: Budget,
    sim: &Engine,
    states: usize,
    goes_on: GoesOn<'e>,
) -> Exploration<'e> {
    let pulse = Pulse::of_search(sim);
    Exploration::new((experiment.scenario)(0))
        .timers(timers)
        .crashes(crashes)
        .sparing(spared(experiment, sim))
        .drops(drops)
        .max_states(states.max(1))
        .watch(move |_| {
            if let Some(pulse) = &pulse {
                pulse.begin_step(Time::ZERO);
            }
            goes_on()
        })
}

fn search(
    experiment: &Experiment<'_>,
    budget: Budget,
    sim: &Engine,
    states: usize,
    threads: usize,
    goes_on: GoesOn<'_>,
) -> Explored {
    // The histories of the search would lack the operations of the set-up.
    let promises = if sim.checking.has_invoked { &[][..] } else { &experiment.promises };
    exploration(experiment, budget, sim, states, goes_on)
        .threads(threads)
        .properties(timeless(experiment, sim).into_iter().map(Property::borrowed))
        .promises(promises.iter().map(Promise::borrowed))
        .search()
}

/// Returns the nodes that the sweep never crashes.
fn spared(experiment: &Experiment<'_>, sim: &Engine) -> Vec<NodeId> {
    let allowed = experiment.faults.allowed(sim.world());
    sim.world().ids().filter(|node| !allowed.permits(&Fault::Crash(*node))).collect()
}

/// Returns a timed run along `path` that the settings of the sweep allow.
fn confirm(
    experiment: &Experiment<'_>,
    path: &Counterexample,
    sim: &Engine,
    goes_on: GoesOn<'_>,
) -> Result<Seen, Untimed> {
    let confirmed = match timed_run(experiment, path, goes_on) {
        Ok(seen) => possible(experiment, seen, sim, goes_on),
        Err(Obstacle::Timers) => Err(Untimed::RuledOut("timers of other durations".to_string())),
        Err(obstacle) => Err(Untimed::NotFound(obstacle)),
    };

    // A run that was cut off rules nothing out.
    confirmed.map_err(|why| if goes_on() { why } else { Untimed::Interrupted })
}

/// Restricts a case to the faults of the sweep, and to the delays that the user has set.
///
/// # Errors
/// Returns what else the violation needs.
fn possible(
    experiment: &Experiment<'_>,
    (case, violated): Seen,
    sim: &Engine,
    goes_on: GoesOn<'_>,
) -> Result<Seen, Untimed> {
    let allowed = experiment.faults.allowed(sim.world());
    if let Some(interval) = case.faults.iter().find(|interval| !allowed.permits(&interval.fault)) {
        let fault = Names::of(sim.world()).show(&interval.fault);
        return Err(Untimed::RuledOut(format!("the fault `{fault}`")));
    }

    // Default delays are no claim about the user's network.
    let is_unbounded =
        |from, to| !experiment.faults.limits_slow_links() && sim.network.has_default_delay(from, to);
    let needs_delays = || Untimed::RuledOut("other delays".to_string());
    let nearest_delay = |from, to, delay| {
        if is_unbounded(from, to)
            || allowed.permits_edit(from, to, Change::Delay(delay))
            || allowed.permits_waiting(to)
        {
            return delay;
        }
        let delays = sim.delays(from, to);
        delay.clamp(*delays.start(), *delays.end())
    };
    if let Base::Constant(delay) = case.base {
        let nodes = || sim.world().ids();
        if !nodes().all(|from| nodes().all(|to| nearest_delay(from, to, delay) == delay)) {
            return Err(needs_delays());
        }
    }

    let mut restricted = case.clone();
    for Edit { address, change, .. } in &mut restricted.edits {
        let (from, to) = (address.from, address.to);
        match change {
            Change::Delay(delay) | Change::Duplicate(delay) => *delay = nearest_delay(from, to, *delay),
            Change::Drop if sim.is_lossy(from, to) || allowed.permits_edit(from, to, Change::Drop) => {}
            Change::Drop => return Err(Untimed::RuledOut("a lost message".to_string())),
        }
    }
    if restricted == case {
        return Ok((case, violated));
    }

    let violated = violated_by(experiment, &restricted, &violated.name, goes_on).ok_or_else(needs_delays)?;
    Ok((restricted, violated))
}

/// Returns a timed run that takes the steps of `path` and violates the same property, or the last obstacle.
pub(crate) fn timed_run(
    experiment: &Experiment<'_>,
    path: &Counterexample,
    goes_on: GoesOn<'_>,
) -> Result<Seen, Obstacle> {
    let name = check_of(path);
    let mut violated = None;
    let violates = |case: &Case| {
        violated = violated_by(experiment, case, &name, goes_on);
        violated.is_some()
    };
    let case = timed::case(path, &experiment.scenario, violates, goes_on)?;
    Ok((case, violated.expect("the last run violates the check")))
}
