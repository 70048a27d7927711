//! Raft as a part.

use super::{Order, patiently};
use netsplit::{check::Violation, nemesis, prelude::*, service::*};
use netsplit_models::raft::{FirstLeader, Mistake, Parameters, Store};

/// Isolates leaders of the store `b`. Each store has two clients that read one key, and one of them writes before each read.
fn violation(stores: &[(&str, Mistake)], seeds: u64) -> Option<Violation> {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        for &(name, mistake) in stores {
            let store =
                Store::add(&mut sim, name, &Parameters { mistake, pre_vote: false, ..Default::default() });
            let user = Async::new(async move |node| {
                for number in 0..40 {
                    if node.id().index() % 2 == 0 {
                        patiently(store.put(node, 'k', Order(number))).await;
                    }
                    node.sleep(milliseconds(200)).await;
                    patiently(store.get(node, 'k')).await;
                }
            });
            sim.add_clients("user", 2, |_, _| user.clone());
        }
        sim
    };
    let sweep = netsplit::check(scenario).faults(nemesis::isolations().at("b-leader"));
    sweep.seeds(0..seeds).search_states(0).report().violation
}

#[test]
fn a_single_store_has_the_checks_of_the_model() {
    let violation = violation(&[("b", Mistake::CommitsAlone)], 100).expect("it fails");
    assert_eq!(violation.property, "what is committed stays committed");
    assert!(violation.to_string().contains("AppendEntries"), "{violation}");
}

#[test]
fn each_store_has_its_own_properties_history_and_target() {
    let beside_correct = |mistake, seeds| violation(&[("a", Mistake::None), ("b", mistake)], seeds);
    assert!(beside_correct(Mistake::None, 3).is_none());

    let lost = beside_correct(Mistake::CommitsAlone, 100).expect("it fails");
    assert_eq!(lost.property, "b: what is committed stays committed");

    let stale = beside_correct(Mistake::ReadsAlone, 100).expect("it fails");
    assert_eq!(stale.property, "b: the history is linearizable");
    assert!(stale.how.contains("key 'k'") && stale.how.contains("Order("), "{}", stale.how);
}

/// Two clients take turns with a lock. A second execution of any write would fail an assertion.
fn locking(seed: u64, mistake: Mistake) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.set_loss(0.1);
    let store =
        Store::add(&mut sim, "db", &Parameters { mistake, snapshot_interval: 5, ..Default::default() });

    let user = Async::with_state(None, async move |node| {
        let own = Some(node.id());
        for _ in 0..20 {
            let has_lock = patiently(store.compare_and_set(node, (), None, own)).await;
            node.state(|holder| *holder = own.filter(|_| has_lock));
            assert_eq!(patiently(store.get(node, ())).await == own, has_lock);

            node.state(|holder| *holder = None);
            if has_lock && node.chance(1, 2) {
                patiently(store.delete(node, ())).await;
            } else {
                assert_eq!(patiently(store.compare_and_set(node, (), own, None)).await, has_lock);
            }
        }
    });
    sim.add_clients("user", 2, |_, _| user.clone());
    sim
}

fn holder_is_stored(world: &World) -> bool {
    let Some(entries) = Store::<(), NodeId>::find(world, "db").entries(world) else { return true };
    world.each::<Async<Option<NodeId>>>().all(|user| user.is_none() || user.as_ref() == entries.get(&()))
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_retried_write_takes_effect_once() {
    let sweep = |mistake| {
        let sweep = netsplit::check(move |seed| locking(seed, mistake)).faults(nemesis::all());
        sweep.search_states(0).always("the holder is stored", holder_is_stored)
    };
    sweep(Mistake::None).seeds(0..30).run();
    assert!(sweep(Mistake::ForgetsResponses).seeds(0..1000).report().violation.is_some());
}

#[test]
fn the_store_is_searched_exhaustively_with_its_checks() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let store = Store::add(&mut sim, "store", &Parameters { replicas: 1, ..Default::default() });
        let user = Async::with_state(false, async move |node| {
            if store.put(node, 'k', Order(7)).await.is_ok() {
                let value = store.get(node, 'k').await;
                node.state(|has_read| *has_read = value == Ok(Some(Order(7))));
            }
        });
        sim.add("user", user);
        sim
    };
    let reads = |world: &World| world.each::<Async<bool>>().any(|has_read| **has_read);
    netsplit::explore(scenario).timers(4).reachable("it reads its write", reads).run().assert_holds();
}

#[test]
fn a_store_begins_with_the_leader_of_its_parameters() {
    let mut sim: Simulation = Simulation::new(1);
    Store::<u64, u64>::add(&mut sim, "other", &Parameters::default());
    let parameters = Parameters { leader: FirstLeader::Index(2), ..Parameters::default() };
    let store = Store::<u64, u64>::add(&mut sim, "store", &parameters);

    // No election timeout has expired yet.
    sim.run_for(milliseconds(100));
    assert_eq!(store.leader(sim.world()), sim.world().role("store").nth(2));
}
