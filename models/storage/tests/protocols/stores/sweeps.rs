//! Both stores under random faults, and broken variants that sweeps find.

use super::majorities;
use netsplit::client::{Arrivals, ClientOptions, KeyValueOptions, Keys};
use netsplit::nemesis;
use netsplit::observe::staleness::Staleness;
use netsplit::prelude::*;
use netsplit::simulation::clock::Offset;
use netsplit_models_common::key_value;
use netsplit_models_storage::store::{
    Abd, AbdParameters, Dynamo, DynamoParameters, Numbers, Options, Requests, add_replicas,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

/// Clients that operate on two keys, so that operations conflict.
fn busy() -> (ClientOptions, KeyValueOptions) {
    let client = ClientOptions {
        arrivals: Arrivals::Closed(milliseconds(50).into()),
        timeout: milliseconds(200),
        ..ClientOptions::default()
    };
    (client, KeyValueOptions { keys: Keys::Uniform(2), ..KeyValueOptions::default() })
}

fn everything() -> nemesis::Nemesis {
    let links = nemesis::partitions().and(nemesis::flapping()).and(nemesis::slow_links());
    let nodes = nemesis::crashes().and(nemesis::pauses()).and(nemesis::clock_drifts());
    links.and(nodes).until(seconds(2))
}

fn lossy<M: Model>(model: &M, parameters: &M::Parameters, seed: u64) -> Simulation<M::Message> {
    let mut sim = model.simulation(parameters, &Setup::default(), seed).expect("the parameters are in range");
    sim.set_loss(0.05);
    sim.set_duplication(0.05);
    sim
}

fn abd() -> AbdParameters {
    let (client, workload) = busy();
    AbdParameters { client, workload, ..AbdParameters::default() }
}

fn dynamo(quorum: usize) -> DynamoParameters {
    let (client, workload) = busy();
    DynamoParameters { client, workload, write_quorum: quorum, read_quorum: quorum, ..Default::default() }
}

#[test]
fn the_consistent_store_keeps_its_word_under_every_fault_and_serves_its_clients_when_they_are_over() {
    netsplit::check(|seed| lossy(&Abd, &abd(), seed))
        .seeds(0..sized(100, 1_000))
        .search_states(0)
        .faults(everything())
        .properties(Abd.properties())
        .run();
}

#[test]
fn the_available_store_keeps_its_word_under_every_fault_and_converges_when_they_are_over() {
    for quorum in [1, 2] {
        netsplit::check(move |seed| lossy(&Dynamo, &dynamo(quorum), seed))
            .seeds(0..sized(50, 500))
            .search_states(0)
            .faults(everything().and(nemesis::clock_jumps()))
            .properties(Dynamo.properties())
            .run();
    }
}

#[test]
fn reads_of_the_available_store_converge_only_with_read_repair() {
    for read_repair in [true, false] {
        let mut parameters = DynamoParameters { read_repair, ..dynamo(1) };
        parameters.workload.read_share = 0.98.try_into().expect("a share"); // Most reads come long after a write.
        let check = netsplit::check(move |seed| lossy(&Dynamo, &parameters, seed)).seeds(0..20);
        let check =
            check.search_states(0).faults(everything()).within(seconds(10)).promises(Dynamo.promises());
        assert_eq!(check.report().violation.is_none(), read_repair);
    }
}

#[test]
fn a_register_that_does_not_write_back_is_caught() {
    let broken = AbdParameters { write_back: false, ..abd() };
    let report = netsplit::check(|seed| lossy(&Abd, &broken, seed))
        .seeds(0..100)
        .search_states(0)
        .faults(everything())
        .properties(Abd.properties())
        .report();
    let violation = report.violation.expect("it is broken");
    assert_eq!(violation.property, "a majority stores every value that was read");
}

/// With a clock that is behind, a write gets a number below that of the stored value, and is lost. [`Numbers::Quorum`]
/// avoids that.
#[test]
fn a_register_that_numbers_its_writes_by_clocks_has_stale_reads() {
    let stale = |numbers: Numbers| -> usize {
        let run = |seed| {
            let mut sim = Simulation::new(seed);
            let replicas = add_replicas(&mut sim, 3, &Options { numbers, ..majorities(3) });
            let (client, workload) = busy();
            key_value::add_clients(&mut sim, &Requests, &replicas, 3, &client, &workload);
            sim.detach_all();
            let staleness = sim.observe(Staleness::default());
            sim.jump_clock(replicas[0], Offset::behind(seconds(1)));
            sim.run_for(seconds(3));
            sim.observer(staleness).reads().iter().filter(|read| read.stale.is_some()).count()
        };
        (0..10).map(run).sum()
    };
    assert_eq!(stale(Numbers::Quorum), 0);
    assert!(stale(Numbers::Clock) > 100);
}

#[test]
fn replicas_that_forget_are_caught() {
    let broken = DynamoParameters { durable: false, ..dynamo(2) };
    let report = netsplit::check(|seed| lossy(&Dynamo, &broken, seed))
        .seeds(0..100)
        .search_states(0)
        .faults(everything())
        .properties(Dynamo.properties())
        .report();
    let violation = report.violation.expect("it is broken");
    assert_eq!(violation.property, "W replicas store every acknowledged write");
}

#[test]
fn the_consistent_store_has_no_stale_read_through_crash_and_partition_and_the_available_one_has() {
    fn stale<M: Model>(model: &M, parameters: &M::Parameters) -> usize {
        (0..30)
            .map(|seed| {
                let mut sim = lossy(model, parameters, seed);
                sim.detach_all();
                let staleness = sim.observe(Staleness::default());
                let replicas: Vec<NodeId> = sim.world().role("replica").collect();
                sim.run_for(seconds(1));
                sim.crash(replicas[1]);
                sim.run_for(seconds(1));
                sim.restart(replicas[1]);
                sim.partition(replicas[0], &replicas[1..]);
                sim.run_for(seconds(1));
                sim.heal();
                sim.run_for(seconds(1));
                sim.observer(staleness).reads().iter().filter(|read| read.stale.is_some()).count()
            })
            .sum()
    }
    assert_eq!(stale(&Abd, &abd()), 0);
    let dynamo = stale(&Dynamo, &dynamo(1));
    assert!(dynamo > 50, "{dynamo}");
}
