//! Profiles a scenario in a run without faults: its timeouts, its traffic, and whether a process reads its clock.

use super::runs::{GoesOn, Seen, Watchdog, is_flaky, is_unsafe};
use super::start::Start;
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeSet, Map};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::nemesis::{LONGEST_TIMEOUT, Nemesis};
use crate::observe::record::{Observer, Record, What};
use crate::properties::judge::Checked;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Faults, Stop, Trial};
use crate::run::faults::servers;
use crate::run::variables::dry_run;
use crate::simulation::Engine;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

/// The observations of one run.
#[derive(Clone, Default)]
pub(crate) struct Habits {
    /// Longer timers are not timeouts that can expire several times during the faults.
    limit: Duration,
    /// The nodes that are not clients.
    pub(crate) nodes: Vec<NodeId>,
    /// The longest timer of these nodes.
    pub(crate) timeout: Option<Duration>,
    /// The timers of each order of magnitude, with those of clients.
    timers: Map<u32, Timers>,
    /// The longest timer of these nodes in each order of magnitude, and the sum of all.
    server_timers: Map<u32, (Duration, Duration)>,
    /// The most messages on one link.
    pub(crate) messages: u64,
    pub(crate) reads_clock: bool,
    /// The nodes that sync their disks.
    pub(super) syncing: LargeSet<NodeId>,
    /// The links that carry messages.
    pub(crate) links: LargeSet<(NodeId, NodeId)>,
    pub(super) has_server_traffic: bool,
    /// See [`Programs::are_costly`](crate::simulation::programs::Programs::are_costly).
    pub(crate) is_costly: bool,
    pub(super) has_script: bool,
    /// A check that the run violates, and that must hold at every moment.
    pub(crate) violated: Option<Checked>,
}

#[derive(Clone, Copy)]
struct Timers {
    /// In nanoseconds.
    longest: u64,
    /// False for a client's timer that is set only once, which is a delay of its start.
    may_be_timeout: bool,
}

impl Observer for Habits {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Set { node, after, .. } if !after.is_zero() && after <= self.limit => {
                let is_server = self.nodes.binary_search(&node).is_ok();
                let longest = nanoseconds_of(after);
                let timers = match self.timers.get(&longest.ilog2()) {
                    Some(known) => Timers { longest: longest.max(known.longest), may_be_timeout: true },
                    None => Timers { longest, may_be_timeout: is_server },
                };
                self.timers.insert(longest.ilog2(), timers);
                if is_server {
                    self.timeout = self.timeout.max(Some(after));
                    let (of_magnitude, sum) = self.server_timers.entry(longest.ilog2()).or_default();
                    *of_magnitude = after.max(*of_magnitude);
                    *sum += after;
                }
            }
            What::Sent { address, .. } => {
                self.messages = self.messages.max(address.number);
                if address.number == 1 && address.from != address.to {
                    self.links.insert((address.from, address.to));
                    self.has_server_traffic |=
                        [address.from, address.to].iter().all(|node| self.nodes.binary_search(node).is_ok());
                }
            }
            What::Syncing { node, .. } => _ = self.syncing.insert(node),
            What::Misled { by_timer: false, .. } => self.reads_clock = true,
            _ => {}
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

impl Habits {
    /// Runs a seed without faults until the nemesis ends. Returns `None` without a nemesis, or if the scenario cannot be set up or the
    /// run is interrupted.
    pub(crate) fn of_seed(experiment: &Experiment<'_>, seed: u64, goes_on: GoesOn<'_>) -> Option<Habits> {
        let limit = experiment.faults.searched()?.end() / 2;
        Habits::observe(experiment, &caught(|| (experiment.scenario)(seed)).ok()?, limit, goes_on)
    }

    /// Like [`of_seed`](Self::of_seed), for a caller that has the new simulation. Timers count up to `limit`.
    pub(super) fn observe(
        experiment: &Experiment<'_>,
        sim: &Engine,
        limit: Duration,
        goes_on: GoesOn<'_>,
    ) -> Option<Habits> {
        let end = experiment.faults.searched()?.end();
        let nodes = servers(sim.world());
        // Only readings of a wrong clock are recorded.
        let mut plan = FaultPlan::default();
        for node in sim.world().ids() {
            plan.add(sim.now(), Fault::DriftClock { node, parts_per_million: 1 });
        }
        let case = Case::new(sim.seed(), &plan, &[]);
        let has_script = sim.stage.is_some();
        let start = if has_script { Start::of(experiment, sim.seed(), goes_on)?.time } else { Time::ZERO };
        let trial = Trial { limit: start + end, ..Trial::case(&case) };
        let run = Watchdog::new(goes_on).run(experiment, &trial, &mut |sim| {
            sim.observe_only(Habits { limit, nodes: nodes.clone(), ..Habits::default() });
        })?;

        Some(Habits {
            is_costly: sim.programs().are_costly,
            has_script,
            violated: run.checks.into_iter().find(|check| is_unsafe(experiment, check)),
            ..run.sim.find_observer::<Habits>()?.clone()
        })
    }

    /// Returns the longest timer of each order of magnitude that may be a timeout, in nanoseconds and in ascending order.
    pub(super) fn timeouts(&self) -> impl Iterator<Item = u64> {
        self.timers.values().filter(|timers| timers.may_be_timeout).map(|timers| timers.longest)
    }

    /// Returns the longest timer of the servers that may be a tick, in a run of this length.
    ///
    /// A tick is set again once it has fired. A timeout is set far more often than it could fire.
    fn longest_tick(&self, length: Duration) -> Option<Duration> {
        let servers = self.nodes.len() as u32;
        let may_tick = |(longest, sum): &&(Duration, Duration)| *sum <= 2 * servers * (length + *longest);
        self.server_timers.values().filter(may_tick).map(|(longest, _)| *longest).max()
    }

    pub(super) fn is_durable(&self) -> bool {
        self.nodes.iter().all(|node| self.syncing.contains(node))
    }
}

/// Returns a run of the sweep for a violation in the profile of `seed`, unless that is due to the wrong clocks or the missing plan.
pub(super) fn confirm_profile(
    experiment: &Experiment<'_>,
    seed: u64,
    violated: Checked,
    goes_on: GoesOn<'_>,
) -> Option<Seen> {
    let case = Start::of(experiment, seed, goes_on)?.case(&experiment.faults.plan);
    let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&case) };
    if let Some(run) = Watchdog::new(goes_on).run(experiment, &trial, &mut Engine::detach_all)
        && let Some(confirmed) = run.checks.into_iter().find(|check| is_unsafe(experiment, check))
    {
        return Some((case, confirmed));
    }

    let repeat = || Habits::of_seed(experiment, seed, goes_on)?.violated;
    is_flaky(&violated, goes_on, &repeat).then_some((case, violated))
}

/// Fits the nemesis to seed 0 without faults: [`all`](crate::nemesis::all) to its timeouts, and the faults of links to its traffic.
pub fn fit_nemesis(experiment: &mut Experiment<'_>) {
    if let Some(nemesis) = &experiment.faults.nemesis {
        experiment.faults.nemesis = Some(fitted(experiment, nemesis.clone(), &|| true));
    }
}

/// Returns the nemesis of `experiment`, [fitted](fit_nemesis) to it.
pub(super) fn fitted(experiment: &Experiment<'_>, mut nemesis: Nemesis, goes_on: GoesOn<'_>) -> Nemesis {
    if !nemesis.has_all() && !nemesis.needs_server_traffic() {
        return nemesis;
    }
    let Ok(sim) = caught(|| (experiment.scenario)(0)) else { return nemesis };

    let habits = || Habits::observe(experiment, &sim, LONGEST_TIMEOUT, goes_on);
    if nemesis.has_all()
        && let Some(habits) = dry_run("the timeouts that faults must outlast", habits)
        && let Some(longest) = habits.timers.values().map(|timers| timers.longest).max()
    {
        let longest = Duration::from_nanos(longest);
        if !habits.is_costly {
            // Checks often get slower as a run goes on, so only the timers that a node may count extend it.
            nemesis
                .extend_long_runs(habits.longest_tick(nemesis.end()).or(habits.timeout).unwrap_or(longest));
        }
        nemesis.fit(longest);
    }
    if nemesis.needs_server_traffic()
        && !sim.programs().are_costly
        && !dry_run("which links have traffic", || finds_server_traffic(experiment, &nemesis, &sim, goes_on))
    {
        nemesis.expect_no_server_traffic();
    }
    nemesis
}

/// Runs seed 0 without faults up to the first message between two servers. Returns whether there is one before the nemesis ends.
fn finds_server_traffic(
    experiment: &Experiment<'_>,
    nemesis: &Nemesis,
    sim: &Engine,
    goes_on: GoesOn<'_>,
) -> bool {
    let servers = servers(sim.world());
    if servers.len() < 2 {
        return false;
    }

    let is_found = Arc::new(AtomicBool::new(false));
    let no_faults = FaultPlan::default();
    let watchdog = Watchdog::new(goes_on);
    let interrupted = || is_found.load(Relaxed) || watchdog.tick();
    let limit = Time::ZERO + nemesis.end();
    let trial =
        Trial { faults: Faults::Plan(&no_faults), limit, interrupted: Some(&interrupted), ..Trial::of(0) };
    _ = experiment.run_with_ids(&trial, &mut |sim| {
        sim.observe_only(ServerTraffic { servers: servers.clone(), is_found: is_found.clone() });
    });
    is_found.load(Relaxed)
}

struct ServerTraffic {
    servers: Vec<NodeId>,
    is_found: Arc<AtomicBool>,
}

impl Observer for ServerTraffic {
    fn observe(&mut self, record: Record<'_>) {
        if let What::Sent { address, .. } = record.what
            && address.from != address.to
            && [address.from, address.to].iter().all(|node| self.servers.binary_search(node).is_ok())
        {
            self.is_found.store(true, Relaxed);
        }
    }
}
