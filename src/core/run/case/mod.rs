//! Cases: runs in explicit form, and their text. Shrinking edits a case, and a replay applies it.

mod describe;
mod text;

pub use describe::describe_case;
pub use text::{ParseCaseError, call_of_case};
pub(crate) use text::{as_item, read_line};

use crate::base::distribution::constant;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::{Edit, Fault, FaultPlan};
use crate::network::Network;
use crate::properties::origin::Origin;
use crate::simulation::Engine;
use crate::world::World;
use std::time::Duration;

/// A failing run in explicit form: what to do to a scenario under a seed.
///
/// The text format has a line for each item, and [`FromStr`](std::str::FromStr) parses it:
///
/// ```text
/// seed 17
/// delay of all 5ms
/// crash n2 at 1.204s until 1.5s
/// drop n3>n1#4 (Accept)
/// redraw number 5 of n2 with seed 99
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Case {
    /// The seed, which determines everything that is not listed here.
    pub seed: u64,
    /// The fate of messages without an edit.
    pub base: Base,
    /// The faults, with their repairs.
    pub faults: Vec<FaultInterval>,
    /// Messages that are dropped, delayed or duplicated.
    pub edits: Vec<Edit>,
    /// Nodes that are left out.
    pub absent: Set<NodeId>,
    /// The only operations that these clients invoke, with their times.
    pub operations: Map<NodeId, Vec<(u64, Time)>>,
    /// Whether it cancels the triggers of the scenario, because `faults` lists
    /// the triggered faults.
    pub cancels_triggers: bool,
    /// What is drawn from other seeds.
    pub redraws: Vec<Redraw>,
}

/// Random numbers that come from another seed than that of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Redraw {
    /// What is drawn.
    pub what: Drawn,
    /// The other seed.
    pub seed: u64,
}

/// A part of what a run draws from its seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Drawn {
    /// Everything from this time on. In a sweep, this includes the faults that begin then or later.
    From(Time),
    /// A random number of a process, counted from one.
    Number(NodeId, u64),
    /// What a client asks for in an operation, and when.
    Operation(NodeId, u64),
}

/// The fate of messages without an edit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Base {
    /// Delays and losses as the scenario draws them from the seed.
    #[default]
    Drawn,
    /// Delays as the scenario draws them, without losses and duplicates.
    Lossless,
    /// The same delay for every message, without losses and duplicates.
    Constant(Duration),
}

/// A fault, from its beginning to its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultInterval {
    /// When the fault begins.
    pub at: Time,
    /// When it is repaired, or `None` if it is not.
    pub until: Option<Time>,
    /// The fault.
    pub fault: Fault,
}

/// How a run failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The property that was violated, or "nothing panics".
    pub property: String,
    /// How it was violated.
    pub how: String,
    /// When the violation was detected.
    pub time: Time,
    /// Its kind and its site.
    pub origin: Origin,
}

impl Failure {
    /// Returns whether two runs have failed in the same way. The culprit does not count, because the same
    /// error of another replica is the same bug.
    pub(crate) fn is_like(&self, other: &Failure) -> bool {
        self.property == other.property
            && self.origin.kind == other.origin.kind
            && self.origin.site == other.origin.site
    }
}

impl FaultInterval {
    /// Pairs the faults of a plan with their repairs. The result is in the order of the repairs, since repairs
    /// that are due at the same time happen in their order. Repairs without a fault are left out.
    pub fn of(plan: &FaultPlan) -> Vec<FaultInterval> {
        let mut intervals = Vec::new();
        let mut open = Vec::new();
        for planned in plan.iter() {
            let at = planned.at;
            let fault = planned.fault.normalized();
            if fault.kind().is_some() {
                open.push(FaultInterval { at, until: None, fault });
                continue;
            }

            // Faults nest, so most repairs end only one.
            let count = if matches!(fault, Fault::Heal | Fault::SetClock(_)) { open.len() } else { 1 };
            let ended = open.extract_if(.., |interval| interval.is_ended_by(&fault)).take(count);
            intervals.extend(ended.map(|interval| FaultInterval { until: Some(at), ..interval }));
        }
        intervals.extend(open);
        intervals
    }

    fn is_ended_by(&self, repair: &Fault) -> bool {
        let is_healed = *repair == Fault::Heal && self.fault.links().is_some();
        is_healed || self.fault.repair().as_ref() == Some(repair)
    }
}

impl Case {
    /// Creates the case of a seed with these faults and edits.
    pub fn new(seed: u64, plan: &FaultPlan, edits: &[Edit]) -> Case {
        Case { seed, faults: FaultInterval::of(plan), edits: edits.to_vec(), ..Case::default() }
    }

    /// Returns the faults and their repairs.
    pub fn plan(&self) -> FaultPlan {
        let mut plan = FaultPlan::default();
        for FaultInterval { at, until, fault } in &self.faults {
            plan.add(*at, fault.clone());
            if let (Some(until), Some(repair)) = (until, fault.repair()) {
                plan.add(*until, repair);
            }
        }
        plan
    }

    /// Returns the time of the last fault or repair, and that of the last operation that it lists.
    pub(crate) fn last_times(&self) -> [Option<Time>; 2] {
        let faults = self.faults.iter().map(|interval| interval.until.unwrap_or(interval.at));
        [faults.max(), self.operations.values().flatten().map(|(_, at)| *at).max()]
    }

    /// Returns the case with its faults sorted by when they begin.
    pub(crate) fn in_order(mut self) -> Case {
        self.faults.cold_sort_by_key(|interval| interval.at);
        self
    }

    /// Returns from when on everything is drawn again, and the seed.
    pub(crate) fn redrawn_from(&self) -> Option<(Time, u64)> {
        self.redraws.iter().find_map(|redraw| match redraw.what {
            Drawn::From(at) => Some((at, redraw.seed)),
            _ => None,
        })
    }

    /// Returns the number of faults and edits.
    pub fn items(&self) -> usize {
        self.faults.len() + self.edits.len()
    }

    /// Applies the case to a simulation that has not run yet.
    ///
    /// # Errors
    /// Returns an error if the case names a node that does not exist or contains an invalid fault. The
    /// simulation is then unchanged.
    pub fn apply(&self, sim: &mut Engine) -> Result<(), String> {
        self.check(sim.world())?;
        if let Some(interval) = self.faults.iter().find(|interval| interval.at < sim.now()) {
            return Err(format!("`{interval}`: the set-up has run until {}", sim.now()));
        }

        // No case changes the part of a run that a script tells.
        if sim.stage.is_some() {
            let case = self.clone();
            sim.after_script(move |sim| case.schedule(sim));
        } else {
            self.schedule(sim);
        }
        Ok(())
    }

    fn schedule(&self, sim: &mut Engine) {
        match self.base {
            Base::Drawn => {}
            Base::Lossless => sim.network_mut().lose_nothing(),
            Base::Constant(delay) => {
                *sim.network_mut() = Network::default();
                sim.set_delay(constant(delay));
            }
        }
        for &node in &self.absent {
            sim.leave_out(node);
        }

        // A script may have grown since the case was saved.
        let plan = self.plan();
        let delay = plan.iter().next().map_or(Duration::ZERO, |first| sim.now().since(first.at));
        sim.schedule_plan(&plan.moved(|at| at + delay));
        sim.set_replayed(
            self.faults.iter().map(|interval| (interval.at, interval.until, interval.fault.normalized())),
        );
        self.edits.iter().for_each(|edit| sim.edit_unless_edited(edit.clone()));
        for (&client, operations) in &self.operations {
            let spans: Vec<(u64, Duration)> =
                operations.iter().map(|&(number, at)| (number, at.since(Time::ZERO))).collect();
            sim.only_operations(client, &spans);
        }
        if self.cancels_triggers {
            sim.cancel_triggers();
        }
        for &Redraw { what, seed } in &self.redraws {
            match what {
                Drawn::From(at) => sim.redraw_from(at - Time::ZERO, seed),
                Drawn::Number(node, number) => sim.redraw_number(node, number, seed),
                Drawn::Operation(client, operation) => sim.redraw_operation(client, operation, seed),
            }
        }
    }

    /// Checks that the case fits a world.
    pub(crate) fn check(&self, world: &World) -> Result<(), String> {
        let count = world.ids().count();
        let exists = |node: NodeId, what: &dyn std::fmt::Display| match node.index() < count {
            true => Ok(()),
            false => Err(format!("`{what}`: there is no {node} among {count} nodes")),
        };
        for interval in &self.faults {
            interval.fault.nodes().into_iter().try_for_each(|node| exists(node, interval))?;
            if let Some(flaw) = interval.fault.flaw() {
                return Err(format!("`{interval}`: {flaw}"));
            }
        }
        let mut seen = Set::new();
        for edit in &self.edits {
            [edit.address.from, edit.address.to].into_iter().try_for_each(|node| exists(node, edit))?;
            if !seen.insert(edit.address) {
                return Err(format!("`{edit}`: there is an edit of {} already", edit.address));
            }
        }
        self.absent.iter().try_for_each(|node| exists(*node, &format!("without {node}")))?;
        for redraw in &self.redraws {
            if let Drawn::Number(node, _) | Drawn::Operation(node, _) = redraw.what {
                exists(node, redraw)?;
            }
        }
        self.operations.keys().try_for_each(|node| exists(*node, &format!("operations of {node}")))
    }
}
