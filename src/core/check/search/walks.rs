//! Random walks: short runs in which the nemesis reacts to events; see [`Reactive`].
//!
//! Under a seed, most of a run is quiet, and a fault rarely falls between two steps of a protocol. A walk has several faults for
//! each timeout, and most follow rare events. Most walks also lose or delay single messages, as far as the nemesis
//! could; see [`Mishaps`]. A walk is an ordinary timed run, so its faults and edits are the case that shows a violation.

use super::profile::Habits;
use super::runs::{GoesOn, Sampler, Seen, Watchdog};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::{Domain, Random, Stream};
use crate::base::sorted::Map;
use crate::base::time::{Time, nanoseconds_of};
use crate::check::experiment::{Experiment, NO_PANIC, Stop, Trial};
use crate::check::faults::servers;
use crate::check::shrink::{Case, Spell};
use crate::faults::nemesis::{AllowedFaults, Mishaps, Nemesis, Occasion, Reactive, magnitude};
use crate::judging::judge::{Checked, Judge};
use crate::judging::property::When;
use crate::observe::record::{Observer, Record, What, write_kind};
use crate::protocol::process::AnyValue;
use crate::simulation::Engine;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// Setting up a run takes about as long as so many events for each node.
const EVENTS_PER_NODE: u64 = 16;
/// The shortest and the longest walk, in timeouts.
const LENGTHS: (u64, u64) = (4, 63);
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

/// The walks of a scenario.
pub(crate) struct Walks<'e> {
    experiment: &'e Experiment<'e>,
    nemesis: &'e Nemesis,
    /// The durations that a walk may take for the timeout of the protocol, in nanoseconds, in ascending order.
    timeouts: Vec<u64>,
    /// Whether messages may be late. Processes and properties that read the time may rely on a bound.
    may_be_late: bool,
    /// The number of events of all walks so far.
    events: AtomicU64,
}

impl Experiment<'_> {
    /// Takes the random walks with these numbers, while `goes_on` returns true. Returns a run that violates a property and that could
    /// have been one of the sweep.
    pub fn walk(
        &self,
        walks: Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<(Case, Checked)> {
        let habits = self.habits(walks.start, self.faults.nemesis.as_ref()?.end() / 2, goes_on)?;
        Walks::new(self, &habits)?
            .first_violation(walks, threads, goes_on, &|why| eprintln!("netsplit: {why}"))
    }
}

impl<'e> Walks<'e> {
    /// Returns `None` without a nemesis, and for programs, which take too long to start.
    pub(crate) fn new(experiment: &'e Experiment<'e>, habits: &Habits) -> Option<Self> {
        let nemesis = experiment.faults.nemesis.as_ref().filter(|_| !habits.has_programs)?;
        let end = nanoseconds_of(nemesis.end());
        let mut timeouts: Vec<u64> = habits.timers.values().copied().filter(|it| *it > end / 1_000).collect();
        if timeouts.is_empty() {
            timeouts = vec![end / 500 + 1, end / 50 + 1];
        }
        let is_timeless = || {
            let always = experiment.properties.iter().filter(|property| property.when == When::Always);
            caught(|| experiment.timeless(&(experiment.scenario)(0)).len()) == Ok(always.count())
        };
        let is_slow = AllowedFaults::new(Some(nemesis), habits.nodes.clone()).has_delays();
        let may_be_late = is_slow && !habits.reads_clock && is_timeless();
        Some(Walks { experiment, nemesis, timeouts, may_be_late, events: AtomicU64::new(0) })
    }

    pub(crate) fn events(&self) -> u64 {
        self.events.load(Ordering::Relaxed)
    }
}

impl Sampler for Walks<'_> {
    fn confirm(&self, (case, _): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), self.experiment.first_unsafe(case, goes_on)?))
    }

    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let (experiment, random) = (self.experiment, Random::new(seed));
        let stream = &mut Stream::new(&random, Domain::Nemesis, u64::MAX);
        let mut case = Case::new(seed, &experiment.faults.plan, &[]);
        self.events.fetch_add(EVENTS_PER_NODE, Ordering::Relaxed);
        let (mut sim, _, _, healed) = experiment.start(&Trial::case(&case), &mut Engine::detach_all).ok()?;
        let nodes = servers(sim.world());
        let occasions = sim.observe(Occasions::default());
        let seen: Vec<usize> = experiment.promises.iter().map(|it| sim.observe_any(it.observer())).collect();

        // The longest timers are the most likely to be timeouts.
        let mut place = || stream.below(self.timeouts.len() as u64) as usize;
        let timeout = self.timeouts[place().max(place())];
        let length = Time::from_nanoseconds(timeout.saturating_mul(magnitude(stream, LENGTHS.0, LENGTHS.1)));
        let end = length.min(Time::ZERO + self.nemesis.end()).min(experiment.end_of_faults(&sim, healed));
        let nemesis = experiment.faults.nemesis_in(sim.world())?;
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
            sim.become_ready();
            while sim.step_before(end) {
                if watchdog.tick() || judge.ask(sim.world(), sim.now()) {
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
        self.events.fetch_add(setup + watchdog.events(), Ordering::Relaxed);

        let violated = match walked {
            Err(panic) => Checked::violated(NO_PANIC, When::Always.word(), panic, sim.now()),
            Ok(()) if watchdog.has_fired() => return None,
            Ok(()) => {
                // Repairs do not begin, since they are due after the limit.
                let trial = Trial { limit: sim.now(), stop: Stop::AtFirst, ..Trial::of(seed) };
                let checks = experiment.finish(&mut sim, &trial, healed, judge, &seen).checks;
                checks.into_iter().find(|check| experiment.is_unsafe(check))?
            }
        };
        case.edits = sim.mishaps.take().map(|mishaps| mishaps.edits).unwrap_or_default();
        Some((case, violated))
    }
}
