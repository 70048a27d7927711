//! Shards that move: what clients notice, and how many shards a change moves.

use netsplit::check::Promise;
use netsplit::checker::specifications::Store;
use netsplit::client::{ClientOptions, KeyValueOptions, Keys};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_models_common::hashing::Hashing;
use netsplit_models_storage::sharding::controller::Controller;
use netsplit_models_storage::sharding::server::Server;
use netsplit_models_storage::sharding::{Message, Mistake, Parameters, Sharding};
use netsplit_scenario::model::{Model, Setup};

fn parameters() -> Parameters {
    let client = ClientOptions { timeout: milliseconds(500), operations: 200, ..ClientOptions::default() };
    let workload = KeyValueOptions { keys: Keys::Uniform(3), ..KeyValueOptions::default() };
    Parameters { client, workload, change_interval: milliseconds(300), ..Parameters::default() }
}

fn store(parameters: &Parameters, seed: u64) -> Simulation<Message> {
    Sharding.simulation(parameters, &Setup::default(), seed).expect("valid parameters")
}

fn check(parameters: Parameters) {
    let faults =
        nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses()).and(nemesis::slow_links());
    netsplit::check(move |seed| store(&parameters, seed))
        .seeds(0..100)
        .search_states(0)
        .shrink_runs(1)
        .faults(faults.until(seconds(3)))
        .promises([Promise::linearizable(Store)])
        .properties(Sharding.properties())
        .run();
}

#[test]
fn clients_do_not_notice_that_shards_move() {
    check(parameters());
}

#[test]
#[should_panic(expected = "several servers serve shard")]
fn a_server_that_does_not_let_go_is_found() {
    check(Parameters { mistake: Mistake::ServesFrozen, ..parameters() });
}

/// The controller crashes in the middle of a change, and finishes it when it is back.
#[test]
fn a_change_survives_the_controller() {
    let mut sim = store(&Parameters { shards: 100, ..parameters() }, 1);
    let controller = sim.world().nodes_of::<Controller>().next().expect("a controller").id();
    let served = |sim: &Simulation<Message>| sim.world().each::<Server>().flat_map(Server::serves).count();
    while served(&sim) == 100 {
        sim.run_for(milliseconds(1));
    }
    sim.crash(controller);
    sim.run_for(seconds(1));
    assert!(served(&sim) < 100);
    sim.restart(controller);
    sim.run_for(milliseconds(250));
    assert_eq!(served(&sim), 100);
}

/// Returns the share of the shards that move when the first of four servers leaves.
fn moved(hashing: Hashing) -> f64 {
    let mut sim = store(&Parameters { shards: 1000, hashing, ..parameters() }, 1);
    let shards = |sim: &Simulation<Message>| {
        sim.world().each::<Controller>().next().expect("a controller").config().shards.clone()
    };
    let before = shards(&sim);
    sim.run_for(milliseconds(301));
    before.iter().zip(shards(&sim)).filter(|(old, new)| *old != new).count() as f64 / 1000.0
}

#[test]
fn with_consistent_hashing_only_the_shards_of_the_leaving_server_move() {
    for (hashing, least, most) in
        [(Hashing::Modulo, 0.7, 0.8), (Hashing::Ring, 0.15, 0.35), (Hashing::Rendezvous, 0.22, 0.28)]
    {
        let share = moved(hashing);
        assert!((least..most).contains(&share), "{hashing:?}: {share}");
    }
}
