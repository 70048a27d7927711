//! Overlapping faults of a node, compared with the union of their intervals.

use netsplit::check::shrink::{Case, FaultInterval};
use netsplit::fault::{Fault, FaultPlan};
use netsplit::internal::{convert_case, convert_plan};
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

#[derive(Clone, Debug, Hash)]
struct Idle;

impl Process for Idle {
    type Message = ();
    type Timer = ();
    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
}

fn single(seed: u64) -> (Simulation<()>, NodeId) {
    let mut sim = Simulation::new(seed);
    let node = sim.add("node", Idle).id();
    (sim, node)
}

/// Returns for each of 20 seconds whether the node is down or paused.
fn absences(plan: &FaultPlan) -> Vec<bool> {
    let (mut sim, node) = single(0);
    sim.schedule_plan(plan);
    let is_absent = |second| {
        let rest = at(second) - sim.now();
        sim.run_for(rest);
        !sim.world().is_up(node) || sim.world().is_paused(node)
    };
    (0..20).map(is_absent).collect()
}

fn at(second: u64) -> Time {
    Time::ZERO + seconds(second)
}

fn cases() -> impl Strategy<Value = Case> {
    let intervals =
        proptest::collection::vec((0..10_u64, proptest::option::of(1..8_u64), any::<bool>()), 1..6);
    (intervals, any::<bool>()).prop_map(|(intervals, pauses)| {
        let interval = |(start, length, kills): (u64, Option<u64>, bool)| {
            let kind = if pauses { Fault::Pause } else { [Fault::Crash, Fault::Kill][usize::from(kills)] };
            FaultInterval {
                at: at(start),
                until: length.map(|length| at(start + length)),
                fault: kind(NodeId::new(0)),
            }
        };
        Case { faults: intervals.into_iter().map(interval).collect(), ..Case::default() }
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_node_is_absent_while_any_of_its_faults_lasts(case in cases()) {
        let covers = |now| case.faults.iter().any(|it| (it.at..it.until.unwrap_or(Time::MAX)).contains(&now));
        prop_assert_eq!(absences(&case.plan()), Vec::from_iter((0..20).map(at).map(covers)));
    }

    #[test]
    fn stored_faults_of_earlier_engines_end_at_the_first_repair(case in cases()) {
        let plan = case.plan();
        let was_absent = |now| plan.iter().filter(|it| it.at <= now).last().is_some_and(|it| it.fault.kind().is_some());
        let expected = Vec::from_iter((0..20).map(at).map(was_absent));
        prop_assert_eq!(&absences(&convert_plan(&plan, 6)), &expected);
        prop_assert_eq!(&absences(&convert_case(&case, 6).plan()), &expected);
    }
}

#[test]
fn restart_and_the_end_of_a_sweep_end_all_crashes() {
    let crashed_twice = |seed| {
        let (mut sim, node) = single(seed);
        [1, 2].into_iter().for_each(|second| sim.schedule(seconds(second), Fault::Crash(node)));
        sim
    };
    let (mut sim, node) = (crashed_twice(0), NodeId::new(0));
    sim.run();
    sim.restart(node);
    assert!(sim.world().is_up(node));

    netsplit::check(crashed_twice)
        .seeds(0..1)
        .eventually_after_heal("it is up", |world| world.is_up(node))
        .run();
}

#[test]
fn a_case_that_repeats_an_aimed_crash_needs_no_second_restart() {
    let (mut sim, node) = single(0);
    sim.schedule_aimed(seconds(1), None, move |_| [Fault::Crash(node)]);
    sim.schedule(seconds(2), Fault::Restart(node));
    "seed 0\ncrash n0 at 1s".parse::<Case>().unwrap().apply(&mut sim).unwrap();
    sim.run();
    assert!(sim.world().is_up(node));
}
