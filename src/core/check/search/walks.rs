//! Random walks: short runs in which the nemesis reacts to events; see [`Reactive`].
//!
//! Under a seed, most of a run is quiet, and a fault rarely falls between two steps of a protocol. A walk has several faults for
//! each timeout, and most follow rare events. Most walks also lose or delay single messages, as far as the nemesis
//! could; see [`Mishaps`]. A walk is an ordinary timed run, so its faults and edits are the case that shows a violation.
//! Some walks go on through the liveness phases.

use super::goal::Goal;
use super::profile::Habits;
use super::remark::Remark;
use super::runs::{
    GoesOn, Sampler, Seen, Watchdog, first_unsafe, is_patient, is_unsafe, timeless, violated_by,
};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::sorted::{LargeMap, Map};
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::check::experiment::{Experiment, NO_PANIC, Stop, Trial};
use crate::check::faults::servers;
use crate::check::pulse::Pulse;
use crate::check::run::{Judgement, Started, observe_promises};
use crate::check::shrink::{Case, Spell};
use crate::faults::fault::Change;
use crate::faults::nemesis::table::{self, Use};
use crate::faults::nemesis::{AllowedFaults, Mishaps, Nemesis, Occasion, Reactive, magnitude};
use crate::judging::judge::{Checked, Haste, Judge, first_violated};
use crate::judging::property::Phase;
use crate::judging::property::When;
use crate::observe::record::{Observer, Record, What, write_kind};
use crate::protocol::process::AnyValue;
use crate::simulation::Engine;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// Setting up a run takes about as long as so many events for each node.
const EVENTS_PER_NODE: u64 = 16;
/// The shortest and the longest walk, in timeouts.
const LENGTHS: (u64, u64) = (4, 63);
/// A fault that follows an event comes this much later, so that a case replays both in this order.
const INSTANT: Duration = Duration::from_nanos(1);
/// Further kinds of events count as one. Messages that are numbers would each be a kind.
const MAX_KINDS: usize = 64;

/// Counts the events of each kind, and keeps the latest.
#[derive(Default)]
struct Occasions {
    /// For each kind of message or timer, how often it was handled, and how often a sync has ended after it.
    kinds: Vec<(String, [u64; 2])>,
    /// The number of counts above zero.
    distinct: u64,
    /// The kind that each node has handled last.
    handled: Vec<usize>,
    /// The kind that has begun the sync of each node. An async node handles other events meanwhile.
    syncing: Map<NodeId, usize>,
    /// The number of events, and the latest.
    latest: Option<(u64, Occasion)>,
    buffer: String,
}

impl Occasions {
    fn handle(&mut self, node: NodeId, peer: NodeId, value: &dyn AnyValue) {
        self.buffer.clear();
        self.buffer.push(if node == peer { 't' } else { 'm' });
        write_kind(value, &mut self.buffer);
        let known = self.kinds.iter().position(|(kind, _)| *kind == self.buffer);
        if known.is_none() && self.kinds.len() < MAX_KINDS {
            self.kinds.push((self.buffer.clone(), [0; 2]));
        }
        self.handled.resize(self.handled.len().max(node.index() + 1), 0);
        self.handled[node.index()] = known.unwrap_or(self.kinds.len() - 1);
        self.count(node, peer, 0);
    }

    fn count(&mut self, node: NodeId, peer: NodeId, phase: usize) {
        let began = if phase == 1 { self.syncing.get(&node) } else { None };
        let Some(kind) = began.or(self.handled.get(node.index())) else { return };
        let count = &mut self.kinds[*kind].1[phase];
        self.distinct += u64::from(*count == 0);
        *count += 1;
        let number = self.latest.map_or(0, |(number, _)| number) + 1;
        self.latest = Some((number, Occasion { node, peer, frequency: *count * self.distinct }));
    }
}

impl Observer for Occasions {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Delivered { address, message, .. } => self.handle(address.to, address.from, message),
            What::Fired { node, timer } => self.handle(node, node, timer),
            What::Syncing { node, .. } => {
                self.syncing.extend(self.handled.get(node.index()).map(|kind| (node, *kind)))
            }
            What::Synced { node } => self.count(node, node, 1),
            _ => {}
        }
    }
}

#[derive(Clone, Copy, Default)]
struct Events {
    all: u64,
    /// Those after the end of the walks, for liveness.
    of_tails: u64,
}

/// The walks of a scenario.
pub(crate) struct Walks<'e> {
    experiment: &'e Experiment<'e>,
    nemesis: &'e Nemesis,
    /// The goal of the next walks.
    goal: Goal,
    /// The durations that a walk may take for the timeout of the protocol, in nanoseconds, in ascending order.
    timeouts: Vec<u64>,
    /// Whether messages may be late. Processes and properties that read the time may rely on a bound.
    may_be_late: bool,
    /// The events of the walks before the current batch.
    spent: Events,
    /// The number of these walks that have gone on for liveness.
    tails: u64,
    /// The events of each walk of the current batch. Threads may take one twice, which must not change what follows.
    batch: Mutex<LargeMap<u64, Events>>,
}

impl<'e> Walks<'e> {
    /// Returns `None` without a nemesis, and for programs, which take too long to start.
    pub(in crate::check) fn new(experiment: &'e Experiment<'e>, habits: &Habits) -> Option<Self> {
        let nemesis = experiment.faults.nemesis.as_ref().filter(|_| !habits.is_costly)?;
        let end = nanoseconds_of(nemesis.end());
        let mut timeouts: Vec<u64> = habits.timeouts().filter(|it| *it > end / 1_000).collect();
        if timeouts.is_empty() {
            timeouts = vec![end / 500 + 1, end / 50 + 1];
        }
        let is_timeless = || {
            let always = experiment.properties.iter().filter(|property| property.when == When::Always);
            caught(|| timeless(experiment, &(experiment.scenario)(0)).len()) == Ok(always.count())
        };
        let is_slow = AllowedFaults::new(Some(nemesis), habits.nodes.clone()).has_delays();
        let may_be_late = is_slow && !habits.reads_clock && is_timeless();
        Some(Walks {
            experiment,
            nemesis,
            goal: Goal::Safety,
            timeouts,
            may_be_late,
            spent: Events::default(),
            tails: 0,
            batch: Mutex::default(),
        })
    }

    /// Takes the walks after those that were `taken`, until each goal has its share of so many events.
    pub(super) fn spend(
        &mut self,
        events: u64,
        taken: &mut Range<u64>,
        threads: usize,
        goes_on: GoesOn<'_>,
        say: &dyn Fn(Remark),
    ) -> Option<Seen> {
        let for_liveness = Goal::Liveness.share(events, self.experiment);
        let for_both = Goal::Safety.share(events, self.experiment) + for_liveness;

        while self.spent.all < for_both && goes_on() {
            let mut more = affordable(for_both, self.spent.all, taken.end - taken.start);
            self.goal = if self.spent.of_tails < for_liveness { Goal::Liveness } else { Goal::Safety };
            if self.goal == Goal::Liveness {
                // One tail may take as long as a seed, so the first ones come alone.
                more =
                    more.min(affordable(for_liveness, self.spent.of_tails, self.tails)).min(self.tails + 1);
                self.tails += more;
            }

            let next = taken.end..taken.end + more;
            taken.end = next.end;
            if let Some(run) = self.first_violation(next, threads, goes_on, say) {
                return Some(run);
            }

            let batch = std::mem::take(self.batch.get_mut().unwrap_or_else(PoisonError::into_inner));
            self.spent.all += batch.values().map(|events| events.all).sum::<u64>();
            self.spent.of_tails += batch.values().map(|events| events.of_tails).sum::<u64>();
        }
        None
    }

    fn count(&self, walk: u64, events: Events) {
        self.batch.lock().unwrap_or_else(PoisonError::into_inner).insert(walk, events);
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

    /// Takes a walk on through all phases, and returns its violation. Adds the faults that last to its case.
    /// The phase of faults ends by `latest`.
    fn go_on(
        &self,
        sim: &mut Engine,
        case: &mut Case,
        judge: &Judge<'_>,
        seen: &[usize],
        latest: Time,
        watchdog: &Watchdog<'_>,
    ) -> Option<Checked> {
        let experiment = self.experiment;
        let now = sim.now();

        // As under a seed, a repair could rescue a system that is stuck.
        if experiment.has_phase(Phase::Faults) && table::walks_into_lasting_faults(case.seed) {
            for planned in experiment.faults.draw_lasting(sim, case.seed).iter() {
                sim.schedule(INSTANT, planned.fault.clone());
                case.faults.push(Spell { at: now + INSTANT, until: None, fault: planned.fault.clone() });
            }
        }

        // The phases are short, since only a complete run confirms a violation anyway.
        let healed =
            case.faults.iter().map(|spell| spell.until.unwrap_or(spell.at)).fold(now, Time::max).min(latest);
        let mut judge = judge.healed_at(healed);
        judge.haste = Haste::ToHold;

        let tick = || watchdog.tick();
        let trial = Trial { stop: Stop::AtFirst, interrupted: Some(&tick), ..Trial::case(case) };
        let checks = Judgement::with_ids(experiment, sim, &trial, healed, judge, seen, None).checks;

        // Late messages may be to blame for a missed deadline.
        let has_delays = case.edits.iter().any(|edit| matches!(edit.change, Change::Delay(_)));
        let has_no_deadline =
            |check: &Checked| experiment.properties.iter().any(|it| it.name == check.name && is_patient(it));
        let counts = |check: &&Checked| !has_delays || is_unsafe(experiment, check) || has_no_deadline(check);
        first_violated(checks.iter().filter(counts)).filter(|_| !watchdog.has_fired()).cloned()
    }
}

/// Returns how many more walks fit into a `budget`, if so many have `spent` a part of it.
fn affordable(budget: u64, spent: u64, count: u64) -> u64 {
    let each = (spent / count.max(1)).max(1);
    ((budget - spent) / each).clamp(1, 8 * count + 4)
}

impl Sampler for Walks<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let (experiment, random) = (self.experiment, Random::new(seed));
        let stream = &mut Use::Walk.stream(&random);
        let mut case = Case::new(seed, &experiment.faults.plan, &[]);
        self.count(seed, Events { all: EVENTS_PER_NODE, of_tails: 0 });
        let Started { mut sim, healed, .. } =
            Started::new(experiment, &Trial::case(&case), &mut Engine::detach_all).ok()?;
        let nodes = servers(sim.world());
        let occasions = sim.observe(Occasions::default());
        let seen = observe_promises(experiment, &mut sim);

        // The longest timers are the most likely to be timeouts.
        let mut place = || stream.below(self.timeouts.len() as u64) as usize;
        let timeout = self.timeouts[place().max(place())];
        let length = Time::from_nanoseconds(timeout.saturating_mul(magnitude(stream, LENGTHS.0, LENGTHS.1)));
        let end_of_faults = experiment.end.of_faults(&sim, healed);
        let end = length.min(Time::ZERO + self.nemesis.end()).min(end_of_faults);
        let nemesis = experiment.faults.nemesis_in(sim.world(), seed)?;
        let mut reactive = Reactive::new(&nemesis, &nodes, timeout, stream);
        let allowed = AllowedFaults::new(Some(&nemesis), nodes.clone());
        if (self.may_be_late || allowed.has_losses()) && stream.below(4) > 0 {
            sim.mishaps = Some(Box::new(Mishaps::new(allowed, self.may_be_late, timeout, stream)));
        }

        let mut judge = Judge::new(&experiment.properties, healed);
        let setup = EVENTS_PER_NODE * sim.world().count() as u64;
        let watchdog = Watchdog::new(goes_on);
        let mut answered = 0;
        let walked = caught(|| {
            let pulse = Pulse::of_run(&sim, &Trial::case(&case), end_of_faults);
            let mut published = case.items();
            sim.become_ready();
            loop {
                if let Some(mishaps) = &mut sim.mishaps {
                    case.edits.append(&mut mishaps.edits);
                }
                if let Some(pulse) = &pulse {
                    if std::mem::replace(&mut published, case.items()) < case.items() {
                        pulse.follow(&case);
                    }
                    pulse.begin_step(sim.now());
                }
                if !sim.step_before(end) || watchdog.tick() || judge.ask(sim.world(), sim.now()) {
                    return;
                }
                sim.become_ready();

                let latest = sim.observer(occasions).latest.filter(|(number, _)| *number > answered);
                let Some((number, occasion)) = latest else { continue };
                answered = number;
                let (known, now) = (case.faults.len(), sim.now());
                let find = |name: &str| sim.target(name, &experiment.faults.targets)?(sim.world());
                let mut add = |at, until, fault| case.faults.push(Spell { at, until: Some(until), fault });
                reactive.react(now, occasion, stream, &find, &mut add);
                for Spell { at, until, fault } in &case.faults[known..] {
                    sim.schedule(*at - now, fault.clone());
                    if let (Some(until), Some(repair)) = (until, fault.repair()) {
                        sim.schedule(*until - now, repair);
                    }
                }
            }
        });
        case.edits.extend(sim.mishaps.take().map(|mishaps| mishaps.edits).unwrap_or_default());

        let of_walk = watchdog.events();
        let violated = match walked {
            Err(panic) => Some(Checked::violated(NO_PANIC, When::Always.word(), panic, sim.now())),
            Ok(()) if watchdog.has_fired() => None,
            Ok(()) if self.goal == Goal::Safety || judge.has_violation() => {
                // Repairs do not begin, since they are due after the limit.
                let trial = Trial { limit: sim.now(), stop: Stop::AtFirst, ..Trial::case(&case) };
                let checks =
                    Judgement::with_ids(experiment, &mut sim, &trial, healed, judge, &seen, None).checks;
                checks.into_iter().find(|check| is_unsafe(experiment, check))
            }
            Ok(()) => self.go_on(&mut sim, &mut case, &judge, &seen, end_of_faults, &watchdog),
        };
        let all = EVENTS_PER_NODE + setup + watchdog.events();
        self.count(seed, Events { all, of_tails: watchdog.events() - of_walk });
        Some((case, violated?))
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        let confirmed = match self.goal {
            Goal::Safety => first_unsafe(self.experiment, case, goes_on),
            Goal::Liveness => violated_by(self.experiment, case, &violated.name, goes_on),
        };
        Some((case.clone(), confirmed?))
    }
}
