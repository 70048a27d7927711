//! The faults of a scenario: planned, aimed, and drawn by a nemesis.

use super::case::{Case, FaultInterval};
use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultPlan};
use crate::faults::nemesis::{AllowedFaults, Drawn, Nemesis, Tolerance, table};
use crate::simulation::Engine;
use crate::simulation::programs::Programs;
use crate::world::World;
use std::sync::{Arc, OnceLock};

/// The faults of every run of a scenario.
#[derive(Clone, Default)]
pub struct FaultSchedule {
    /// The same faults for every seed.
    pub plan: FaultPlan,
    /// Faults that hit whatever node has a role at the time.
    pub aimed: Vec<Aimed>,
    /// Draws more faults from the seed.
    pub nemesis: Option<Nemesis>,
    /// The faults that the protocol tolerates, if it declares them.
    pub tolerance: Option<Tolerance>,
    /// The tolerated faults, if the search injects them because the seeds have none.
    pub of_search: Option<SearchNemesis>,
}

/// A nemesis that only the search uses.
#[derive(Clone)]
pub struct SearchNemesis {
    declared: Nemesis,
    /// Fitting it takes a run, which a command without a search must not pay for.
    pub(crate) fitted: OnceLock<Nemesis>,
}

impl From<Nemesis> for SearchNemesis {
    fn from(declared: Nemesis) -> SearchNemesis {
        SearchNemesis { declared, fitted: OnceLock::new() }
    }
}

type FindFaults = dyn Fn(&World) -> Vec<Fault> + Send + Sync;

/// Faults whose targets are determined when they happen.
#[derive(Clone)]
pub struct Aimed {
    /// When the faults happen.
    pub at: Time,
    /// When the faults are repaired.
    pub until: Option<Time>,
    /// Returns the faults, given the state at that time.
    pub find: Arc<FindFaults>,
}

/// Returns the nodes that are not clients.
pub(crate) fn servers(world: &World) -> Vec<NodeId> {
    world.ids().filter(|node| !world.is_client(*node)).collect()
}

/// Returns the servers whose role has at most a tenth of the nodes of the largest.
fn outnumbered(world: &World, servers: &[NodeId]) -> Vec<NodeId> {
    let mut roles: Map<&str, Vec<NodeId>> = Map::new();
    servers.iter().for_each(|node| roles.entry(world.role_of(*node)).or_default().push(*node));

    let largest = roles.values().map(Vec::len).max().unwrap_or(0);
    roles.into_values().filter(|nodes| 10 * nodes.len() <= largest).flatten().collect()
}

/// Returns the faults that begin at `from` or later, with their repairs.
fn beginning_from(from: Time, plan: &FaultPlan) -> FaultPlan {
    let mut later = Case::new(0, plan, &[]);
    later.faults.retain(|interval| interval.at >= from);
    later.plan()
}

impl FaultSchedule {
    pub(crate) fn is_empty(&self) -> bool {
        self.plan.is_empty() && self.aimed.is_empty() && self.nemesis.is_none()
    }

    /// Returns the nemesis of the search strategies: that of the seeds, or else their own.
    pub(crate) fn searched(&self) -> Option<&Nemesis> {
        let own = self.of_search.as_ref().map(|own| own.fitted.get().unwrap_or(&own.declared));
        self.nemesis.as_ref().or(own)
    }

    /// Returns whether the user or the protocol has ruled out that any link is slow.
    #[cfg(feature = "explorer")]
    pub(crate) fn limits_slow_links(&self) -> bool {
        let tolerated = self.tolerance.iter().map(Tolerance::nemesis);
        self.nemesis.iter().chain(tolerated).any(Nemesis::limits_slow_links)
    }

    /// Returns the nemesis of a seed, for the nodes of `world`.
    pub(crate) fn nemesis_in(&self, world: &World, seed: u64) -> Option<Nemesis> {
        Some(self.searched()?.with_clients(world.ids(), &servers(world), table::partitions_clients(seed)))
    }

    /// Returns the faults and edits that the nemesis and the plan allow.
    pub(crate) fn allowed(&self, world: &World) -> AllowedFaults {
        let servers = servers(world);
        let widest = self.searched().map(|nemesis| nemesis.with_clients(world.ids(), &servers, true));
        AllowedFaults::new(widest.as_ref(), servers).with_plan(&self.plan)
    }

    /// Draws the faults of a seed.
    fn draw(&self, world: &World, seed: u64) -> Drawn {
        let Some(mut nemesis) = self.nemesis_in(world, seed) else { return Drawn::default() };
        let servers = servers(world);

        nemesis.lengthen_in(seed);
        if table::focuses_on_small_roles(seed) {
            nemesis.focus(&outnumbered(world, &servers));
        }
        if Programs::of(world).have_kernel {
            nemesis.keep_clock_jumps();
        }
        nemesis.draw(&Random::new(seed), &servers)
    }

    /// Generates faults without a repair. They do not cut a client off from a healthy leader, which few protocols survive.
    pub(crate) fn draw_lasting(&self, sim: &Engine, seed: u64, victim: Option<NodeId>) -> FaultPlan {
        let Some(nemesis) = self.searched() else { return FaultPlan::default() };
        let servers = servers(sim.world());
        let mut nemesis = nemesis.with_clients(sim.world().ids(), &servers, false);
        nemesis.lengthen_in(seed);
        nemesis.draw_lasting(seed, &servers, &sim.checking.quorums, victim)
    }

    /// Generates the faults of a seed. If they `may_last`, some have no repair.
    pub(crate) fn generate(&self, sim: &Engine, seed: u64, may_last: bool) -> Drawn {
        let mut drawn = self.draw(sim.world(), seed);
        if may_last {
            drawn.plan.extend(&self.draw_lasting(sim, seed, None));
        }
        drawn
    }

    /// Draws the faults of a seed, with their repairs. Those that are aimed at a target hit `target`.
    pub(crate) fn draw_intervals(
        &self,
        world: &World,
        seed: u64,
        target: Option<NodeId>,
    ) -> Vec<FaultInterval> {
        if self.nemesis.is_none() {
            return Vec::new();
        }

        let drawn = self.draw(world, seed);
        let mut intervals = FaultInterval::of(&drawn.plan);
        for aimed in &drawn.aimed {
            let hits =
                |node| FaultInterval { at: aimed.at, until: Some(aimed.until), fault: aimed.hitting(node) };
            intervals.extend(target.map(hits));
        }
        intervals.cold_sort_by_key(|interval| interval.at);
        intervals
    }

    /// Schedules all faults that begin at `from` or later, and draws those of the nemesis from `seed`. Returns the plan
    /// without aimed faults. If faults `may_last`, some have no repair.
    pub(super) fn schedule(
        &self,
        sim: &mut Engine,
        from: Time,
        seed: u64,
        may_last: bool,
    ) -> (FaultPlan, Drawn) {
        let mut drawn = match self.nemesis {
            Some(_) => self.generate(sim, seed, may_last),
            None => Drawn::default(),
        };

        // A set-up may have taken time.
        if drawn.plan.iter().any(|planned| planned.at < sim.now()) {
            drawn.plan = beginning_from(sim.now(), &drawn.plan);
        }
        drawn.aimed.retain(|fault| fault.at >= from.max(sim.now()));

        let is_starting = sim.world().ready_at().is_none() && from == Time::ZERO;
        let strikes_start_up = is_starting && !sim.spares_start_up() && drawn.strike_start_up(seed);
        if from == Time::ZERO && !strikes_start_up && sim.programs().have_kernel {
            sim.set_adaptive_faults(drawn.take_adaptive_faults());
        }

        let mut plan = self.plan.clone();
        plan.extend(&sim.sample_failures(seed));
        if sim.stage.is_some() {
            sim.postpone(&std::mem::take(&mut drawn.before_start));
        }
        if is_starting {
            sim.postpone(&std::mem::take(&mut plan));
            if !strikes_start_up {
                sim.postpone(&std::mem::take(&mut drawn.plan));
            }
        }
        plan.extend(&drawn.plan);
        plan.extend(&drawn.before_start);
        if from > Time::ZERO {
            plan = beginning_from(from, &plan);
        }
        sim.schedule_plan(&plan);
        for Aimed { at, until, find } in self.aimed.iter().filter(|aimed| aimed.at >= from).cloned() {
            let lasting = until.map(|until| until - at);
            sim.schedule_aimed(at - Time::ZERO, lasting, move |world| find(world));
        }
        sim.schedule_at_targets(&drawn.aimed);
        sim.arm_event_triggers(from);
        (plan, drawn)
    }
}
