//! Faults that have no effect under any seed.

use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_models::multi_paxos::MultiPaxos;
use netsplit_models::prelude::{Paxos, scenario};
use netsplit_scenario::model::{Model, Setup};

/// The replicas set timers but read no clock.
#[test]
fn a_kind_of_fault_that_touches_nothing_under_any_seed_fails_the_sweep_unless_it_may() {
    // Drifting clocks do not hide clocks that jump.
    let sweep = || {
        let faults = nemesis::clock_drifts().and(nemesis::clock_jumps());
        let cluster = |seed| MultiPaxos.simulation(&Default::default(), &Setup::default(), seed);
        netsplit::check(move |seed| cluster(seed).expect("the defaults"))
            .seeds(0..5)
            .search_states(0)
            .faults(faults.until(seconds(5)))
    };
    assert_eq!(sweep().report().inert, ["clock_jumps"]);
    sweep().allow_inert_faults().run();
    let panic = std::panic::catch_unwind(|| sweep().run()).expect_err("clocks that jump touch nothing");
    let text = panic.downcast_ref::<String>().expect("a message");
    assert!(text.contains("clock_jumps have no effect under any seed of 0..5"), "{text}");
}

#[test]
fn a_fault_of_a_test_that_touches_nothing_fails_the_test() {
    let test = |fault: &'static str| move || scenario(Paxos).fault(fault).seeds(0..2).run();
    test("isolate acceptor-0 at 0s for 100ms")();

    let panic = std::panic::catch_unwind(test("isolate acceptor-0 at 8s for 1s")).expect_err("Paxos is done");
    let text = panic.downcast_ref::<String>().expect("a message");
    assert!(text.contains("acceptor-0 at 8s has no effect"), "{text}");
}
