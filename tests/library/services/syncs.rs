//! Other tasks run while one awaits a sync.

use netsplit::simulation::Handle;
use netsplit::simulation::time::Time;
use netsplit::{prelude::*, service::*};

/// Appends and syncs each number that it receives. Its state has those that are durable.
fn store() -> Async<Vec<u64>> {
    Async::with_state(Vec::new(), async |node| {
        loop {
            let (_, number) = node.recv::<u64>().await;
            node.spawn(async move {
                node.append(&number);
                node.sync().await;
                node.state(|durable| durable.push(number));
            });
        }
    })
}

/// Sends a number every 4 ms to a store whose syncs take 10 ms.
fn cluster(seed: u64) -> (Simulation, Handle<Async<Vec<u64>>>) {
    let mut sim = Simulation::new(seed);
    sim.set_delay(milliseconds(0));
    sim.set_sync_latency(milliseconds(10));
    let store = sim.add("store", store());
    let writer = Async::new(async move |node| {
        for number in 0..3_u64 {
            node.send(store, number);
            node.sleep(milliseconds(4)).await;
        }
    });
    sim.add_client_running("writer", writer);
    (sim, store)
}

#[test]
fn a_sync_covers_only_earlier_writes_and_later_ones_share_the_next() {
    let (mut sim, store) = cluster(1);
    let mut after = |millis| {
        sim.run_for(milliseconds(millis));
        (sim[store].len(), sim.world().storage(store).unsynced(), sim.world().is_syncing(store))
    };
    assert_eq!(
        [after(9), after(1), after(9), after(1)],
        [(0, 3, true), (1, 2, true), (1, 2, true), (3, 0, false)]
    );
}

#[test]
fn a_crash_at_any_moment_keeps_the_writes_whose_sync_has_returned() {
    for millis in 0..30 {
        let (mut sim, store) = cluster(millis);
        sim.set_processing_time(store, milliseconds(3));
        sim.run_for(milliseconds(millis));
        let durable = sim[store].to_vec();

        sim.crash(store);
        sim.restart(store);
        sim.run();
        let kept: Vec<u64> = sim.world().storage(store).log().flatten().collect();
        assert!(durable.iter().all(|number| kept.contains(number)), "{millis}: {durable:?}, {kept:?}");
    }
}

#[test]
fn a_sync_can_time_out_and_the_next_one_still_waits_for_its_write() {
    let mut sim = Simulation::new(1);
    sim.set_sync_latency(milliseconds(10));
    let ended = sim.run_client("store", async |node| {
        node.append(&1);
        assert_eq!(node.timeout(milliseconds(2), node.sync()).await, Err(TimedOut));
        node.append(&2);
        node.sync().await;
        node.now()
    });
    assert_eq!(ended, Time::ZERO + milliseconds(20));
}

#[test]
fn a_sync_that_ends_during_a_pause_protects_only_its_own_writes() {
    let kept = |seed| {
        let (mut sim, store) = cluster(seed);
        sim.run_for(milliseconds(9));
        sim.pause(store);
        sim.run_for(milliseconds(50));
        sim.crash(store);
        sim.world().storage(store).log::<u64>().flatten().count()
    };
    assert_eq!(std::collections::BTreeSet::from_iter((0..30).map(kept)), [1, 2, 3].into());
}

#[test]
fn properties_read_the_durable_entries_between_two_syncs() {
    let (mut sim, store) = cluster(1);
    sim.run_for(milliseconds(15));
    assert_eq!(Vec::from_iter(sim.world().log_from::<u64>(store, &mut 0)), [Ok(0)]);
}
