//! A sweep fails if a check or a target tests nothing, unless that is intended.

use super::outbox::model::{Billing, Bug, Order, Relay, Shop, outbox};
use netsplit::check::{Promise, Property, Sweep};
use netsplit::checker::Verdict;
use netsplit::checker::history::History;
use netsplit::checker::specifications::Store;
use netsplit::fault::Fault;
use netsplit::nemesis;
use netsplit::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

/// Sweeps an outbox whose number of relays depends on the seed.
fn sweep(relays: fn(u64) -> usize) -> Sweep<'static> {
    let scenario = move |seed| outbox(Bug::None, relays(seed))(seed);
    netsplit::check(scenario).seeds(0..4).duration(seconds(1)).search_states(0)
}

#[track_caller]
fn assert_fails(sweep: Sweep<'_>, parts: &[&str]) {
    let panic = catch_unwind(AssertUnwindSafe(|| sweep.run())).expect_err("it tests nothing");
    let message = panic.downcast_ref::<String>().expect("a message");
    assert!(parts.iter().all(|part| message.contains(part)), "{message}");
}

fn about_relays() -> [Property<'static>; 5] {
    [
        Property::always_of_each("p", |_: &Relay| true),
        Property::always_of_all("p", |_: &Relay| Some(()), |_| true),
        Property::always("p", |world| world.ids().filter_map(|id| world.get::<Relay>(id)).count() < 9),
        Property::eventually_after_heal("p", |world| world.each::<Relay>().count() < 9),
        Property::reachable("p", |world| world.nodes_of::<Relay>().all(|relay| world.is_up(relay))),
    ]
}

#[test]
fn a_property_about_a_type_that_no_node_runs_fails_unless_it_is_allowed() {
    for property in about_relays() {
        let parts = [
            "no seed of 0..4 checks `p`",
            "::Relay`, which no node runs",
            "::Billing`",
            "allow_absent_types",
        ];
        assert_fails(sweep(|_| 0).properties([property]), &parts);
    }
    assert_eq!(sweep(|_| 0).properties(about_relays()).report().unreached, ["p"; 5]);
    sweep(|_| 0).properties(about_relays().map(Property::allow_absent_types)).run();
}

#[test]
fn a_property_that_finds_one_of_its_types_at_some_time_under_some_seed_passes() {
    sweep(|seed| usize::from(seed == 3)).properties(about_relays()).run();
    sweep(|_| 0)
        .always("either", |world| world.each::<Relay>().count() + world.each::<Billing>().count() == 1)
        .always("later", |world| {
            let is_early = world.now().as_nanoseconds() < 500_000_000;
            world.each::<Relay>().count() == 0 && (is_early || world.each::<Shop>().count() == 1)
        })
        .always("no type", |world| world.is_whole())
        .run();
}

#[test]
fn a_history_without_operations_fails_unless_it_is_allowed() {
    let parts = ["the history has no operation of type", "KeyValueOperation`", "clients invoke `Order`"];
    assert_fails(sweep(|_| 1).linearizable(Store), &parts);
    assert_fails(
        sweep(|_| 1).promises([Promise::no_read_is_stale()]),
        &["no completed read", "allow_empty_history"],
    );
    sweep(|_| 1).promises([Promise::linearizable(Store).allow_empty_history()]).run();
    let of_orders = || Promise::of("any", |_: &History<Order, ()>, _| Verdict::Holds);
    sweep(|_| 1).promises([of_orders()]).run();
    assert_fails(
        netsplit::check(Simulation::<()>::new).promises([of_orders()]),
        &["no client calls `ctx.invoke`"],
    );
}

#[test]
fn a_target_that_never_matches_fails_unless_it_is_allowed() {
    let aimed = |relays| {
        let faults = nemesis::crashes().at("relay").until(seconds(1));
        sweep(relays).faults(faults).target("relay", |world| world.role("relay").next())
    };
    assert_fails(aimed(|_| 0), &["the target `relay` never matches under any seed of 0..4"]);
    aimed(|_| 0).allow_inert_faults().run();
    aimed(|seed| usize::from(seed == 3)).run();
}

#[test]
fn a_condition_of_a_scenario_that_never_matches_fails_with_its_place() {
    let triggered = |relays| {
        netsplit::check(move |seed| {
            let mut sim = outbox(Bug::None, relays)(seed);
            sim.schedule_when(None, |world| world.role("relay").next().map(Fault::Crash));
            sim
        })
        .seeds(0..3)
    };
    assert_fails(
        triggered(0),
        &["the condition of `schedule_when` at tests", "vacuous.rs:", "never matches"],
    );
    assert_fails(triggered(0).seeds(0..1).allow_inconclusive(), &["never matches"]);
    triggered(1).run();
}

/// Prints its summary for the next test.
#[test]
fn a_sweep_passes() {
    let faults = nemesis::crashes().and(nemesis::clock_jumps().at("nobody")).until(seconds(1));
    let either = |world: &World| world.each::<Relay>().count() + world.each::<Shop>().count() < 2;
    sweep(|_| 0)
        .faults(faults)
        .target("nobody", |_| None)
        .allow_inert_faults()
        .always("either", either)
        .run();
}

#[test]
fn a_passing_sweep_says_what_it_covered_in_one_line() {
    let mut test = Command::new(std::env::current_exe().expect("the path of this test"));
    let output = test.args(["--exact", "vacuous::a_sweep_passes", "--nocapture"]).output().expect("it runs");
    assert_eq!(
        String::from_utf8_lossy(&output.stderr).lines().last().expect("a line"),
        "netsplit: 1 check passed under 4 seeds; crashes had an effect; clock_jumps@nobody had no effect; \
         rarest messages: Place (30), Placed (30); rarest timers: Timeout (6), Next (39); no node runs \
         `library::outbox::model::Relay`; no other search strategy, because of search_states(0)"
    );
}

#[cfg(feature = "proptest")]
#[test]
fn one_case_of_proptest_may_have_no_operations() {
    let scripts = netsplit::check::strategies::scripts(proptest::strategy::Just(Order), 0..=0);
    proptest::proptest!(proptest::test_runner::Config::with_cases(1), |(_ in scripts)| {
        sweep(|_| 1).seeds(0..1).linearizable(Store).run();
    });
}
