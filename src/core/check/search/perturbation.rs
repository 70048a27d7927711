//! Runs with spread delays: timed runs in which single messages or single links are slow, by up to three times the timeouts that the
//! nodes set.
//!
//! Under a seed, messages mostly take far less than a timeout, and a partition loses them. Hard bugs need a message that outlives
//! an election. These runs have time, so they also serve processes that read their clock.

use super::profile::Habits;
use super::runs::{GoesOn, Sampler, Seen, Watchdog, is_about};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::{Domain, Random, Stream};
use crate::base::sort::ColdSort;
use crate::base::sorted::{LargeMap, Set};
use crate::base::time::{Time, nanoseconds_of};
use crate::check::experiment::{Experiment, NO_PANIC, Stop, Trial};
use crate::check::shrink::{Case, Listener, Spell};
use crate::faults::fault::{Change, Edit, Fault};
use crate::faults::nemesis::{AllowedFaults, SLOWEST, magnitude};
use crate::judging::judge::Checked;
use crate::judging::property::{Property, When};
use crate::network::links::Links;
use crate::network::{Address, Fate};
use crate::simulation::Engine;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

/// One of so many runs slows links instead of messages. It takes up to three times as long.
const RUNS_PER_SLOW_LINKS: u64 = 12;
/// One of so many runs has the faults of the nemesis, too. Coprime to the number above, so that both kinds of runs get them.
const RUNS_PER_NEMESIS: u64 = 5;
/// Programs get one run for so many seeds. Each run starts them anew, and most of their seeds have slow links already.
const SEEDS_PER_RUN_OF_PROGRAMS: u64 = 4;
/// The most runs that look for an earlier violation.
const MOST_RUNS: u64 = 10_000;
/// A finding with so many late messages is small enough.
const FEW_EDITS: usize = 10;
/// The most links that are slow in one run. Each message is compared with all of them.
const MOST_LINKS: usize = 32;
/// The longest delay is so many timeouts.
const TIMEOUTS: u64 = 3;
/// The longest delay of a link is so many times the shortest.
const RANGE: u64 = 128;
/// The bounds on how many of the first messages of a link can be late.
const MESSAGES: RangeInclusive<u64> = 12..=256;

/// The delays of a scenario, and what must hold under them. Times are nanoseconds.
pub struct Spread<'e> {
    experiment: &'e Experiment<'e>,
    /// The nodes that are not clients.
    nodes: Vec<NodeId>,
    /// The end of the faults.
    until: u64,
    /// The longest timeout.
    timeout: u64,
    /// How many of the first messages of a link can be late.
    messages: u64,
    reads_clock: bool,
    has_programs: bool,
    allowed: AllowedFaults,
    /// The names of the checks that no delay may violate.
    safe: Vec<String>,
}

impl Experiment<'_> {
    /// Runs a seed to see how far its delays can be spread. Returns `None` unless the nemesis makes links slow.
    pub fn spread(&self, seed: u64) -> Option<Spread<'_>> {
        Spread::new(self, self.habits(seed, self.faults.nemesis.as_ref()?.end() / 2, &|| true)?)
    }

    /// Returns the properties that must hold in every state, without those that read the time.
    pub(crate) fn timeless(&self, sim: &Engine) -> Vec<&Property<'_>> {
        let mut world = sim.world().clone();
        world.forget_time();
        let always = self.properties.iter().filter(|property| property.when == When::Always);
        always.filter(|property| !property.reads_time(&world)).collect()
    }
}

impl<'e> Spread<'e> {
    /// Returns `None` unless the nemesis makes links slow.
    pub(crate) fn new(experiment: &'e Experiment<'e>, habits: Habits) -> Option<Self> {
        let Habits { nodes, timeout, messages, reads_clock, has_programs, .. } = habits;
        let nemesis = experiment.faults.nemesis.as_ref();
        let allowed = AllowedFaults::new(nemesis, nodes.clone());
        let end = nemesis.filter(|_| allowed.has_delays())?.end();
        let sim = caught(|| (experiment.scenario)(0)).ok()?;
        // These faults and delays count from time zero, so they would hit the start-up.
        if sim.is_in_spared_start_up() {
            return None;
        }

        // A link does not change its delay more than a few hundred times.
        let timeout = nanoseconds_of(timeout.unwrap_or(end / 20).max(end / 200)).max(RANGE);
        let messages = messages.clamp(*MESSAGES.start(), *MESSAGES.end());
        let properties = experiment.timeless(&sim).into_iter().map(|property| &*property.name);
        let promises = experiment.promises.iter().filter(|it| it.holds_before()).map(|it| it.name());
        let safe = properties.chain(promises).chain([NO_PANIC]).map(str::to_string).collect();
        Some(Spread {
            experiment,
            nodes,
            until: nanoseconds_of(end),
            timeout,
            messages,
            reads_clock,
            has_programs,
            allowed,
            safe,
        })
    }

    /// Runs these seeds with spread delays, while `goes_on` returns true. Returns the first run that violates a check.
    pub fn search(
        &self,
        seeds: Range<u64>,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Option<(Case, Checked)> {
        self.until(Time::MAX).first_violation(seeds, threads, goes_on, &|why| eprintln!("netsplit: {why}"))
    }

    /// Runs the seeds after that of a finding, up to `end`, and returns the finding that comes earliest in its run. Each late message
    /// changes all later ones, so a late violation keeps dozens of delays when it is shrunk.
    pub(crate) fn earliest(
        &self,
        mut found: (Case, Checked),
        end: u64,
        threads: usize,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> (Case, Checked) {
        let end = end.min(found.0.seed.saturating_add(MOST_RUNS));
        while let Some(breach) = found.1.breach.as_ref().filter(|_| found.0.edits.len() > FEW_EDITS) {
            let limit = Time::from_nanoseconds(breach.at.as_nanoseconds() / 4 * 3);
            let seeds = (found.0.seed + 1).min(end)..end;
            match self.until(limit).first_violation(seeds, threads, goes_on, &|_| {}) {
                Some(earlier) => found = earlier,
                None => break,
            }
        }
        found
    }

    /// Returns the seeds of a round that get a run.
    pub(super) fn part_of(&self, seeds: Range<u64>) -> Range<u64> {
        let per_run = if self.has_programs { SEEDS_PER_RUN_OF_PROGRAMS } else { 1 };
        seeds.start..seeds.start + (seeds.end - seeds.start).div_ceil(per_run)
    }

    /// Returns its runs, cut at `limit`.
    pub(super) fn until(&self, limit: Time) -> impl Sampler {
        Cut { spread: self, limit }
    }

    /// Draws the delays and the faults of a seed.
    fn case(&self, seed: u64) -> Case {
        let faults = &self.experiment.faults;
        let (random, mut plan) = (Random::new(seed), faults.plan.clone());
        if let Some(nemesis) = faults.nemesis.as_ref().filter(|_| seed.is_multiple_of(RUNS_PER_NEMESIS)) {
            plan.extend(&nemesis.draw(&random, &self.nodes).plan);
        }
        let mut case = Case::new(seed, &plan, &[]);
        let stream = &mut Stream::new(&random, Domain::Nemesis, u64::MAX - 1);
        match seed % RUNS_PER_SLOW_LINKS == RUNS_PER_SLOW_LINKS - 1 {
            true => case.faults.extend(self.slow_links(stream)),
            false => case.edits = self.late_messages(seed, stream),
        }
        case.faults.cold_sort_by_key(|spell| spell.at);
        case
    }

    /// Returns the most that a message is later than usual.
    fn longest(&self) -> u64 {
        // Protocols with clocks may rely on a bound of the delay, so that of the nemesis holds for them.
        (TIMEOUTS * self.timeout).min(if self.reads_clock { SLOWEST } else { u64::MAX })
    }

    /// Makes each link slow for half of the time, by amounts that change every few timeouts.
    fn slow_links(&self, stream: &mut Stream<'_>) -> Vec<Spell> {
        let (longest, mut spells) = (self.longest(), Vec::new());
        for (from, to) in self.links(stream) {
            let mut time = 0;
            while time < self.until {
                let end = (time + magnitude(stream, self.timeout / 2, 4 * self.timeout)).min(self.until);
                if stream.below(2) == 0 {
                    let links = Links { from: vec![from], to: vec![to], one_way: true };
                    let by = Duration::from_nanos(magnitude(stream, longest / RANGE, longest));
                    let (at, until) = (Time::from_nanoseconds(time), Some(Time::from_nanoseconds(end)));
                    spells.push(Spell { at, until, fault: Fault::SlowLinks { links, by } });
                }
                time = end;
            }
        }
        spells
    }

    /// Makes half of the messages late, as a link does that is slow for a moment. Lost messages stay lost.
    fn late_messages(&self, seed: u64, stream: &mut Stream<'_>) -> Vec<Edit> {
        let Ok(sim) = caught(|| (self.experiment.scenario)(seed)) else { return Vec::new() };
        // Other seeds may have fewer nodes than the first.
        if self.nodes.last().is_some_and(|node| node.index() >= sim.world().count()) {
            return Vec::new();
        }
        let mut edits = Vec::new();
        for (from, to) in self.links(stream) {
            for address in (1..=self.messages).map(|number| Address { from, to, number }) {
                if stream.below(2) == 0
                    && let Fate::Arrives { after, .. } = sim.drawn_fate(address)
                {
                    // Uniform, so that most late messages outlive a time-out.
                    let delay = Duration::from_nanos(after.saturating_add(stream.below(self.longest())));
                    edits.push(Edit { address, kind: None, change: Change::Delay(delay) });
                }
            }
        }
        edits
    }

    /// Returns each direction of each link that may be slow, or some random ones if there are too many.
    fn links(&self, stream: &mut Stream<'_>) -> Set<(NodeId, NodeId)> {
        let (count, others) = (self.nodes.len(), self.nodes.len().saturating_sub(1));
        let link = |number: usize| {
            let from = number / others;
            let to = (from + 1 + number % others) % count;
            (self.nodes[from], self.nodes[to])
        };
        let may_be_slow = |&(from, to): &(NodeId, NodeId)| {
            self.allowed.permits_edit(from, to, Change::Delay(Duration::MAX))
        };

        match count * others {
            all @ ..=MOST_LINKS => (0..all).map(link).filter(may_be_slow).collect(),
            all => {
                (0..MOST_LINKS).map(|_| link(stream.below(all as u64) as usize)).filter(may_be_slow).collect()
            }
        }
    }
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
        let Spread { experiment, until, safe, .. } = self.spread;
        // An edit has no time, and must not delay a message after the nemesis has ended.
        let end = if case.edits.is_empty() { Time::MAX } else { Time::from_nanoseconds(*until) };
        let trial = Trial { stop: Stop::AtFirst, limit: self.limit.min(end), ..Trial::case(case) };
        let run = Watchdog::new(goes_on).run(experiment, &trial, observe)?;

        let counts =
            |check: &Checked| experiment.is_unsafe(check) && safe.iter().any(|name| is_about(check, name));
        Some((run.checks.into_iter().find(counts)?, run.sim))
    }
}

impl Sampler for Cut<'_> {
    fn sample(&self, seed: u64, goes_on: GoesOn<'_>) -> Option<Seen> {
        let case = self.spread.case(seed);
        let (violated, _) = self.violated(&case, goes_on, &mut Engine::detach_all)?;
        Some((case, violated))
    }

    fn confirm(&self, (case, _): &Seen, goes_on: GoesOn<'_>) -> Option<Seen> {
        let mut listener = None;
        let (violated, sim) = self.violated(case, goes_on, &mut |sim| {
            sim.detach_all();
            listener = Some(sim.observe(Listener::default()));
        })?;

        // Only messages that were sent keep their edits, which then name their kinds.
        let sent = sim.observer(listener?).heard(&sim).messages;
        let mut kinds: LargeMap<Address, String> = sent.into_iter().map(|it| (it.address, it.kind)).collect();
        let mut whole = case.clone();
        whole.edits.retain_mut(|edit| {
            edit.kind = kinds.remove(&edit.address);
            edit.kind.is_some()
        });

        // A history may need faults after the operation that its verdict blames.
        let mut short = whole.clone();
        short.faults.retain(|spell| violated.breach.as_ref().is_none_or(|breach| spell.at <= breach.at));
        [short, whole].into_iter().find_map(|case| {
            let violated = self.spread.experiment.violated_by(&case, &violated.name, goes_on)?;
            Some((case, violated))
        })
    }
}
