//! Strategies for `proptest` that generate fault plans and workloads. Failures of a property test then shrink
//! to fewer, shorter and earlier faults, smaller partitions, and fewer operations. (Feature `proptest`.)
//!
//! ```
//! use netsplit::check::strategies::{crashes, fault_plans, partitions};
//! use netsplit::prelude::*;
//! use proptest::prelude::*;
//! # #[derive(Clone, Debug, Default, Hash)]
//! # struct Replica;
//! # impl Process for Replica {
//! #     type Message = ();
//! #     type Timer = ();
//! #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
//! # }
//!
//! fn cluster(seed: u64) -> Simulation<()> {
//!     let mut sim = Simulation::new(seed);
//!     sim.add_group("replica", 3, |_, _| Replica);
//!     sim
//! }
//!
//! let replicas = [0, 1, 2].map(NodeId::new);
//! let faults = prop_oneof![crashes(replicas), partitions(replicas)];
//! proptest!(ProptestConfig::with_cases(10), |(plan in fault_plans(faults, seconds(5), 0..=4))| {
//!     let check = netsplit::check(cluster).seeds(0..1).search_states(0).plan(&plan);
//!     let report = check.always("all three are there", |world| world.ids().count() == 3).report();
//!     // `run` would print every failing plan while proptest shrinks.
//!     prop_assert!(report.violation.is_none(), "{}", report.violation.unwrap());
//! });
//! ```
//!
//! The `replay` line of a violation sets the seed and the plan. Only proptest can replay other generated values, from its own
//! regression file.
//!
//! Do not shrink seeds, since small ones are no simpler: use `any::<u64>().no_shrink()`.

use super::execution::replay;
use crate::base::node::{NodeId, Nodes};
use crate::base::time::{Time, microseconds, nanoseconds_of};
use crate::faults::fault::{Fault, FaultPlan};
use crate::network::links::Links;
use crate::nodes::client::Script;
use crate::nodes::process::Value;
use proptest::bool::weighted;
use proptest::collection::{SizeRange, vec};
use proptest::prelude::{BoxedStrategy, Strategy, any};
use proptest::sample::select;
use std::time::Duration;

/// One of `nodes` crashes and restarts.
///
/// # Panics
/// Panics if there are no nodes, when a value is generated.
pub fn crashes(nodes: impl Nodes) -> BoxedStrategy<(Fault, Fault)> {
    select(nodes.ids()).prop_map(|node| (Fault::Crash(node), Fault::Restart(node))).boxed()
}

/// One of `nodes` pauses and resumes.
///
/// # Panics
/// Panics if there are no nodes, when a value is generated.
pub fn pauses(nodes: impl Nodes) -> BoxedStrategy<(Fault, Fault)> {
    select(nodes.ids()).prop_map(|node| (Fault::Pause(node), Fault::Resume(node))).boxed()
}

/// A partition between some of `nodes` and some others, in both directions or in one, which heals again. It
/// shrinks to both directions and to fewer nodes.
///
/// # Panics
/// Panics if there are fewer than two nodes.
#[track_caller]
pub fn partitions(nodes: impl Nodes) -> BoxedStrategy<(Fault, Fault)> {
    let mut nodes = nodes.ids();
    nodes.sort_unstable();
    nodes.dedup();
    assert!(nodes.len() >= 2, "a partition needs two nodes: there are {}", nodes.len());
    // For each node, whether it takes part and on which side.
    let places = vec((weighted(0.8), any::<bool>()), nodes.len());
    let partition = (places, weighted(0.25)).prop_filter_map("an empty side", move |(places, one_way)| {
        let side = |wanted: bool| -> Vec<NodeId> {
            let on_it = nodes.iter().zip(&places).filter(|(_, place)| **place == (true, wanted));
            on_it.map(|(&node, _)| node).collect()
        };
        let (from, to) = (side(false), side(true));
        let separates = !from.is_empty() && !to.is_empty();
        let partition = Links { from, to, one_way };
        separates.then(|| (Fault::Partition(partition.clone()), Fault::HealPartition(partition)))
    });
    partition.boxed()
}

/// A plan of `count` faults from `faults`, each with its repair, within `duration` from the start.
///
/// It shrinks to fewer faults, then to earlier and shorter ones. A fault and its repair stay together. Times
/// are whole microseconds.
///
/// `faults` generates pairs of a fault and its repair: [`crashes`], [`pauses`], [`partitions`], or a choice
/// such as `prop_oneof![crashes(nodes), partitions(nodes)]`, with the simplest first.
///
/// # Panics
/// Panics if `duration` is shorter than four microseconds or longer than 584 years.
#[track_caller]
pub fn fault_plans(
    faults: impl Strategy<Value = (Fault, Fault)>,
    duration: Duration,
    count: impl Into<SizeRange>,
) -> impl Strategy<Value = FaultPlan> {
    let whole = nanoseconds_of(duration) / 1_000;
    assert!(whole >= 4, "fault_plans: {duration:?} is too short for a fault and its repair");
    let trouble = (faults, 0..whole, 1..=whole / 4);
    vec(trouble, count).prop_map(move |troubles| {
        let at = |microsecond: u64| Time::ZERO + microseconds(microsecond.min(whole));
        let mut plan = FaultPlan::default();
        for ((fault, repair), begin, span) in troubles {
            plan.add(at(begin), fault);
            plan.add(at(begin + span), repair);
        }
        replay::generated_plan(plan)
    })
}

/// A script of `count` operations. It shrinks to fewer and simpler ones.
pub fn scripts<T: Value>(
    operations: impl Strategy<Value = T>,
    count: impl Into<SizeRange>,
) -> impl Strategy<Value = Script<T>> {
    vec(operations, count).prop_map(Script).prop_map(replay::generated)
}
