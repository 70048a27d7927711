//! A sweep does not pass nodes that escape the simulation.

use super::{Add, Counter, assert_has, panic_of};
use netsplit::check::Sweep;
use netsplit::{nemesis, prelude::*, service::*};
use std::sync::{Arc, Mutex};

type Memory = Arc<Mutex<Counter>>;

/// The client also uses the memory, as a test uses a recorder or a switch.
fn sweep(answer: fn(&Memory) -> u64) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = Simulation::new(seed);
        let memory = Memory::default();
        let recorded = memory.clone();
        let server = sim.add("server", Async::new(move |node| node.server(async move |Add| answer(&memory))));
        let client = Async::with_state(0, async move |node| {
            for _ in 0..20 {
                node.sleep(milliseconds(200)).await;
                _ = node.call(server, Add).await;
                node.state(|seen| *seen = recorded.lock().unwrap().add());
            }
        });
        sim.add_client_running("client", client);
        sim
    };
    netsplit::check(scenario).seeds(0..20).faults(nemesis::crashes()).search_states(0)
}

#[test]
fn memory_that_survives_a_crash_fails_unless_it_is_allowed() {
    let counting = || sweep(|memory| memory.lock().unwrap().add());
    let report = panic_of(|| counting().run());
    assert_has(&report, "a node keeps memory through a crash");
    assert_has(&report, "server differs first, after `server gets Add");

    counting().allow_escapes().run();
    counting().faults(nemesis::pauses()).run();
}

#[test]
fn a_server_may_record_for_the_test_and_read_its_switch() {
    sweep(|memory| memory.lock().unwrap().total).run();
    sweep(|memory| memory.lock().unwrap().add().min(1)).run();
}

#[test]
#[expect(clippy::disallowed_types, reason = "the planted escape")]
fn the_order_of_a_hash_set_fails_without_a_violation() {
    let first = |_: &Memory| *std::collections::HashSet::<u64>::from_iter(0..100).iter().next().unwrap();
    assert_has(&panic_of(|| sweep(first).run()), "not a function of its seed");
}
