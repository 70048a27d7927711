//! Runs with spread delays: timed runs in which single messages or single links are slow, by up to three times the timeouts that the
//! nodes set.
//!
//! Under a seed, messages mostly take far less than a timeout, and a partition loses them. Hard bugs need a message that outlives
//! an election. Programs get no random walks, and in short protocols such as Paxos, these runs find
//! bugs that walks mostly miss.

use super::goal::Goal;
use super::profile::Habits;
use super::runs::{Caller, GoesOn, Sampler, Seen, Timeless, Watchdog, is_patient, is_unsafe, violated_by};
use super::start::{self, Start};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::{Random, Stream};
use crate::base::sort::ColdSort;
use crate::base::sorted::{LargeMap, Set};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Change, Edit, Fault};
use crate::faults::nemesis::table::{self, Use};
use crate::faults::nemesis::{AllowedFaults, SLOWEST, magnitude};
use crate::network::links::Links;
use crate::network::{Address, Fate};
use crate::properties::judge::Checked;
use crate::run::case::{Case, FaultInterval};
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::run::heard::{Heard, Listener};
use crate::simulation::Engine;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

/// A scenario with long seeds gets one run for so many of them, because walks find more in that time. So do programs: each run starts
/// them anew, and most of their seeds have slow links already.
const SEEDS_PER_COSTLY_RUN: u64 = 4;
const EVENTS_OF_LONG_SEED: u64 = 2_000;
/// A run with slow links through all phases takes about as long as so many seeds.
const SEEDS_PER_WHOLE_RUN: u64 = 4;
/// The max number of runs that look for an earlier violation.
const MAX_RUNS: u64 = 10_000;
/// A finding with so many late messages is small enough.
const FEW_EDITS: usize = 10;
/// The max number of links that are slow in one run. Each message is compared with all of them.
const MAX_LINKS: usize = 32;
/// The longest delay is so many timeouts.
const TIMEOUTS: u64 = 3;
/// The longest delay of a link is so many times the shortest.
const RANGE: u64 = 128;
/// The bounds on how many of the first messages of a link can be late.
const MESSAGES: RangeInclusive<u64> = 12..=256;

/// The delays of a scenario, and what must hold under them. Times are nanoseconds.
pub struct Spread<'e> {
    experiment: &'e Experiment<'e>,
    habits: Habits,
    /// The end of the faults.
    until: u64,
    /// The longest timeout.
    timeout: u64,
    /// The links that carry messages, with those of clients.
    busy_links: Vec<(NodeId, NodeId)>,
    /// The timers of all nodes that may be timeouts, of which there is at least one.
    timers: Vec<u64>,
    allowed: AllowedFaults,
    timeless: Timeless,
}

impl<'e> Spread<'e> {
    /// Returns `None` unless the nemesis makes links slow.
    pub(crate) fn new(experiment: &'e Experiment<'e>, habits: Habits) -> Option<Self> {
        let nemesis = experiment.faults.searched();
        let allowed = AllowedFaults::new(nemesis, habits.nodes.clone());
        let end = nemesis.filter(|_| allowed.has_delays())?.end();
        let sim = caught(|| (experiment.scenario)(0)).ok()?;
        // These faults and delays count from time zero, so they would hit the start-up.
        if sim.is_in_spared_start_up() && !habits.has_script {
            return None;
        }

        // A link does not change its delay more than a few hundred times.
        let timeout = nanoseconds_of(habits.timeout.unwrap_or(end / 20).max(end / 200)).max(RANGE);
        let mut timers =
            Vec::from_iter(habits.timeouts().filter(|it| *it >= nanoseconds_of(end / 200).max(RANGE)));
        timers.extend(timers.is_empty().then_some(timeout));
        Some(Spread {
            experiment,
            until: nanoseconds_of(end),
            timeout,
            busy_links: habits.links.iter().copied().collect(),
            habits,
            timers,
            allowed,
            timeless: Timeless::of(experiment)?,
        })
    }

    /// Runs these seeds with spread delays, while `goes_on` returns true. Returns the first run that violates a check.
    pub fn search(&self, seeds: Range<u64>, threads: usize, goes_on: GoesOn<'_>) -> Option<(Case, Checked)> {
        self.until(Time::MAX).first_violation(seeds, Caller::printing(threads, goes_on))
    }

    /// Takes the runs that the `seeds` of a round earn. The seeds of the sweep stop at `end`.
    pub(super) fn spend(
        &self,
        seeds: Range<u64>,
        events_of_seed: u64,
        end: u64,
        caller: Caller<'_>,
    ) -> Option<Seen> {
        let for_safety = self.part_of(seeds.clone(), events_of_seed, Goal::Safety);
        if let Some(found) = self.until(Time::MAX).first_violation(for_safety, caller) {
            return Some(self.earliest(found, end, caller));
        }
        self.first_violation(self.part_of(seeds, events_of_seed, Goal::Liveness), caller)
    }

    /// Runs the seeds after that of a finding, up to `end`, and returns the finding that comes earliest in its run. Each late message
    /// changes all later ones, so a late violation keeps dozens of delays when it is shrunk.
    fn earliest(&self, mut found: Seen, end: u64, caller: Caller<'_>) -> Seen {
        let end = end.min(found.0.seed.saturating_add(MAX_RUNS));
        while let Some(breach) = found.1.breach.as_ref().filter(|_| found.0.edits.len() > FEW_EDITS) {
            let limit = Time::from_nanoseconds(breach.at.as_nanoseconds() / 4 * 3);
            let seeds = (found.0.seed + 1).min(end)..end;
            match self.until(limit).first_violation(seeds, Caller { say: &|_| {}, ..caller }) {
                Some(earlier) => found = earlier,
                None => break,
            }
        }
        found
    }

    /// Returns the seeds of a round that get a run.
    fn part_of(&self, seeds: Range<u64>, events_of_seed: u64, goal: Goal) -> Range<u64> {
        let per_run = match goal {
            Goal::Liveness if !self.experiment.properties.iter().any(is_patient) => {
                return seeds.start..seeds.start;
            }
            _ if self.habits.is_costly || events_of_seed > EVENTS_OF_LONG_SEED => SEEDS_PER_COSTLY_RUN,
            Goal::Liveness => SEEDS_PER_WHOLE_RUN,
            Goal::Safety => 1,
        };
        let runs = (seeds.end - seeds.start).div_ceil(per_run);
        seeds.start..seeds.start + goal.share(runs, self.experiment)
    }

    /// Returns its runs, cut at `limit`.
    fn until(&self, limit: Time) -> impl Sampler {
        Cut { spread: self, limit }
    }

    /// Returns the time from which the faults of a seed count, or `None` if its script fails.
    fn start_of(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Time> {
        if self.habits.has_script {
            Some(Start::of(self.experiment, seed, goes_on)?.time)
        } else {
            Some(Time::ZERO)
        }
    }

    /// Draws the delays and the faults of a seed. Returns `None` if it cannot begin.
    fn case(&self, seed: u64, goal: Goal, goes_on: GoesOn<'_>) -> Option<Case> {
        let faults = &self.experiment.faults;
        let (random, mut plan) = (Random::new(seed), faults.plan.clone());
        if table::perturbs_under_faults(seed)
            && let Some(nemesis) = faults.searched()
        {
            plan.extend(&nemesis.draw(&random, &self.habits.nodes).plan);
        }

        let stream = &mut Use::Perturbation.stream(&random);
        let mut case;
        // An edit has no time, so it could delay a message of the liveness phase.
        if goal == Goal::Liveness || table::perturbs_links(seed) {
            let start = self.start_of(seed, goes_on)?;
            case = Case::new(seed, &start::from(start, &plan), &[]);
            case.faults.extend(self.slow_links(start, stream, goal));
        } else {
            let start = Start::of(self.experiment, seed, goes_on)?;
            case = start.case(&plan);
            case.edits = self.late_messages(&start.sim, stream);
        }
        case.faults.cold_sort_by_key(|interval| interval.at);
        Some(case)
    }

    /// Returns the most that a message is later than usual.
    fn longest(&self, timeout: u64) -> u64 {
        let bound = if self.allowed.bounds_delays(self.habits.reads_clock) { SLOWEST } else { u64::MAX };
        (TIMEOUTS * timeout).min(bound)
    }

    /// Returns the timeout that the delays of a run outlast. The timers of clients are often pauses, so each run tries another one.
    fn timeout(&self, goal: Goal, stream: &mut Stream<'_>) -> u64 {
        match goal == Goal::Liveness || !self.habits.has_server_traffic {
            true => self.timers[stream.below(self.timers.len() as u64) as usize],
            false => self.timeout,
        }
    }

    /// Makes each link slow for half of the time, by amounts that change every few timeouts.
    fn slow_links(&self, start: Time, stream: &mut Stream<'_>, goal: Goal) -> Vec<FaultInterval> {
        let timeout = self.timeout(goal, stream);
        let longest = self.longest(timeout);
        let mut intervals = Vec::new();
        for (from, to) in self.links(stream, goal) {
            let mut time = 0;
            while time < self.until {
                let end = (time + magnitude(stream, timeout / 2, 4 * timeout)).min(self.until);
                if stream.below(2) == 0 {
                    let links = Links { from: vec![from], to: vec![to], one_way: true };
                    let by = Duration::from_nanos(magnitude(stream, longest / RANGE, longest));
                    let at = start.after(time);
                    let until = Some(start.after(end));
                    intervals.push(FaultInterval { at, until, fault: Fault::SlowLinks { links, by } });
                }
                time = end;
            }
        }
        intervals
    }

    /// Makes half of the messages late, as a link does that is slow for a moment. Lost messages stay lost.
    fn late_messages(&self, sim: &Engine, stream: &mut Stream<'_>) -> Vec<Edit> {
        // Other seeds may have fewer nodes than the first.
        let linked = self.busy_links.iter().flat_map(|(from, to)| [from, to]);
        if self.habits.nodes.iter().chain(linked).any(|node| node.index() >= sim.world().count()) {
            return Vec::new();
        }
        let longest = self.longest(self.timeout(Goal::Safety, stream));
        let allowed = self.experiment.faults.allowed(sim.world());
        let messages = self.habits.messages.clamp(*MESSAGES.start(), *MESSAGES.end());
        let mut edits = Vec::new();
        for (from, to) in self.links(stream, Goal::Safety) {
            // A client that collects a quorum repeats its requests, and the first copy counts. Losing most of them gives every order.
            let loses = !self.habits.has_server_traffic
                && table::perturbs_by_losses(sim.seed())
                && allowed.permits_edit(from, to, Change::Drop);
            let sent = sim.last_number(from, to);
            for address in (sent + 1..=sent + messages).map(|number| Address { from, to, number }) {
                if loses {
                    if stream.below(4) > 0 {
                        edits.push(Edit { address, kind: None, change: Change::Drop });
                    }
                } else if stream.below(2) == 0
                    && let Fate::Arrives { after, .. } = sim.drawn_fate(address)
                {
                    // Uniform, so that most late messages outlive a timeout.
                    let delay = Duration::from_nanos(after.saturating_add(stream.below(longest)));
                    edits.push(Edit { address, kind: None, change: Change::Delay(delay) });
                }
            }
        }
        edits
    }

    /// Returns each direction of each link that may be slow, or some random ones if there are too many.
    fn links(&self, stream: &mut Stream<'_>, goal: Goal) -> Set<(NodeId, NodeId)> {
        let mut links = match goal {
            Goal::Liveness => {
                some_of(self.busy_links.len(), stream).map(|number| self.busy_links[number]).collect()
            }
            Goal::Safety if self.habits.has_server_traffic => {
                let count = self.habits.nodes.len();
                let link = |number: usize| {
                    let from = number / (count - 1);
                    let to = (from + 1 + number % (count - 1)) % count;
                    (self.habits.nodes[from], self.habits.nodes[to])
                };
                some_of(count * (count - 1), stream).map(link).collect()
            }
            // Servers that only answer clients differ only by the order of their requests.
            Goal::Safety => {
                let to_servers = Vec::from_iter(
                    self.busy_links.iter().filter(|(_, to)| self.habits.nodes.binary_search(to).is_ok()),
                );
                Set::from_iter(some_of(to_servers.len(), stream).map(|number| *to_servers[number]))
            }
        };
        links.retain(|&(from, to)| self.allowed.permits_edit(from, to, Change::Delay(Duration::MAX)));
        links
    }
}

/// Returns all numbers below `count`, or some random ones if there are too many.
fn some_of(count: usize, stream: &mut Stream<'_>) -> impl Iterator<Item = usize> + use<> {
    let numbers = match count {
        ..=MAX_LINKS => Vec::from_iter(0..count),
        _ => (0..MAX_LINKS).map(|_| stream.below(count as u64) as usize).collect(),
    };
    numbers.into_iter()
}

/// The runs with spread delays, up to a time.
struct Cut<'s> {
    spread: &'s Spread<'s>,
    limit: Time,
}

impl Cut<'_> {
    /// Runs a case. Returns the check that it violates, and the simulation at that moment.
    fn violated(
        &self,
        case: &Case,
        goes_on: GoesOn<'_>,
        observe: &mut dyn FnMut(&mut Engine),
    ) -> Option<(Checked, Engine)> {
        let Spread { experiment, until, timeless, .. } = self.spread;
        // An edit has no time, and must not delay a message after the nemesis has ended.
        let end = if case.edits.is_empty() {
            Time::MAX
        } else {
            self.spread.start_of(case.seed, goes_on)?.after(*until)
        };
        let trial = Trial { stop: Stop::AtFirst, limit: self.limit.min(end), ..Trial::case(case) };
        let run = Watchdog::new(goes_on).run(experiment, &trial, observe)?;

        let counts = |check: &Checked| is_unsafe(experiment, check) && timeless.contains(check);
        Some((run.checks.into_iter().find(counts)?, run.sim))
    }
}

impl Sampler for Cut<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let case = self.spread.case(seed, Goal::Safety, goes_on)?;
        let (violated, _) = self.violated(&case, goes_on, &mut Engine::detach_all)?;
        Some((case, violated))
    }

    fn confirm(&self, (case, _): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        let (violated, sim) =
            self.violated(case, goes_on, &mut |sim| sim.observe_only(Listener::default()))?;

        // Only messages that were sent keep their edits, which then name their kinds.
        let sent = Heard::of(&sim).messages;
        let mut kinds: LargeMap<Address, String> = sent.into_iter().map(|it| (it.address, it.kind)).collect();
        let mut whole = case.clone();
        whole.edits.retain_mut(|edit| {
            edit.kind = kinds.remove(&edit.address);
            edit.kind.is_some()
        });

        // A history may need faults after the operation that its verdict blames.
        let mut short = whole.clone();
        if let Some(breach) = &violated.breach {
            short.faults.retain(|interval| interval.at <= breach.at);
        }
        [short, whole].into_iter().find_map(|case| {
            let violated = violated_by(self.spread.experiment, &case, &violated.name, goes_on)?;
            Some((case, violated))
        })
    }
}

/// The runs with spread delays, through all phases.
impl Sampler for Spread<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let Spread { experiment, timeless, .. } = self;
        let case = self.case(seed, Goal::Liveness, goes_on)?;
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&case) };
        let run = Watchdog::new(goes_on).run(experiment, &trial, &mut Engine::detach_all)?;

        let violated = run.violated().filter(|check| timeless.contains(check))?.clone();
        Some((case, violated))
    }

    fn confirm(&self, (case, violated): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        Some((case.clone(), violated_by(self.experiment, case, &violated.name, goes_on)?))
    }
}
