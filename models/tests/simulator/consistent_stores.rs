//! Sweeps over the consistency of the stores: the consistent one is linearizable under all faults; the available one is
//! not, but keeps its weaker guarantees.

use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::Store;
use netsplit::client::{Arrivals, ClientOptions, KeyValueOptions, Keys};
use netsplit::distribution::{constant, exponential};
use netsplit::internal::testing;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_models::multi_paxos::MultiPaxos;
use netsplit_models::paxos::Paxos;
use netsplit_models::store::{Abd, AbdParameters, Dynamo, DynamoParameters, Message};
use netsplit_scenario::model::{Model, Setup};

/// Few keys, so that clients access the same ones.
fn workload() -> KeyValueOptions {
    KeyValueOptions { keys: Keys::Uniform(2), ..KeyValueOptions::default() }
}

fn abd() -> impl Fn(u64) -> Simulation<Message> + Sync {
    let parameters = AbdParameters { workload: workload(), ..AbdParameters::default() };
    move |seed| Abd.simulation(&parameters, &Setup::default(), seed).expect("parameters that are valid")
}

fn dynamo(seed: u64) -> Simulation<Message> {
    let parameters = DynamoParameters { workload: workload(), ..DynamoParameters::default() };
    Dynamo.simulation(&parameters, &Setup::default(), seed).expect("parameters that are valid")
}

#[test]
fn the_consistent_store_is_linearizable_under_partitions_and_crashes() {
    netsplit::check(abd())
        .seeds(0..15)
        .search_states(0)
        .faults(nemesis::partitions().and(nemesis::crashes()).until(seconds(5)))
        .linearizable(Store)
        .keeps(Guarantee::ReadYourWrites)
        .keeps(Guarantee::MonotonicReads)
        .run();
}

#[test]
fn a_majority_register_whose_reads_write_nothing_back_is_not_linearizable() {
    // Many operations on one key, with delays that differ much.
    let arrivals = Arrivals::Closed(constant(milliseconds(10)));
    let client = ClientOptions { arrivals, ..ClientOptions::default() };
    let workload = KeyValueOptions { keys: Keys::Uniform(1), ..KeyValueOptions::default() };
    let parameters =
        AbdParameters { clients: 6, client, workload, write_back: false, ..AbdParameters::default() };
    let cluster = |seed| {
        let mut sim =
            Abd.simulation(&parameters, &Setup::default(), seed).expect("parameters that are valid");
        sim.set_delay(exponential(milliseconds(20)));
        sim
    };
    let report = netsplit::check(cluster)
        .seeds(0..200)
        .search_states(0)
        .faults(nemesis::partitions().and(nemesis::crashes()).until(seconds(5)))
        .linearizable(Store)
        .report();
    let violation = report.violation.expect("some seed reads the new value and then the old one");
    assert_eq!(violation.property, "the history is linearizable");
}

#[test]
fn the_available_store_is_not_linearizable_under_a_partition_and_says_why() {
    let report = netsplit::check(dynamo)
        .seeds(0..20)
        .search_states(0)
        .faults(nemesis::partitions().until(seconds(5)))
        .linearizable(Store)
        .report();
    let violation = report.violation.expect("a stale read under some seed");
    assert_eq!(violation.property, "the history is linearizable");
    let sentence = violation.how.lines().next().expect("a sentence");
    for part in ["client-", " read ", " at ", ", but ", " had been written and acknowledged by "] {
        assert!(sentence.contains(part), "{sentence}");
    }
    // The witness is small: two writes and the read.
    assert!(violation.how.contains("|!"), "{}", violation.how);
    assert!(violation.how.lines().count() < 20, "{}", violation.how);
}

/// Syncs of the acceptors' disks make nothing durable, so acceptors forget their promises when they crash.
#[test]
fn paxos_that_forgets_its_promises_is_not_linearizable() {
    let cluster = |ignore_syncs| {
        move |seed| {
            let setup = Setup { ignore_syncs, ..Setup::default() };
            Paxos.simulation(&Default::default(), &setup, seed).expect("parameters that are valid")
        }
    };
    let faults = || nemesis::crashes().and(nemesis::partitions()).until(seconds(1));
    let check = |ignore_syncs| {
        netsplit::check(cluster(ignore_syncs))
            .seeds(0..300)
            .search_states(0)
            .faults(faults())
            .promises(Paxos.promises())
            .report()
    };
    assert_eq!(check(false).violation, None);
    let violation = check(true).violation.expect("two proposers learn different values under some seed");
    assert_eq!(violation.property, "the history is linearizable");
}

#[test]
fn the_available_store_has_evidence_of_convergence_only_if_writes_are_rare() {
    let verdict = |read_share: f64| {
        let workload = KeyValueOptions { keys: Keys::Uniform(1), read_share: read_share.try_into().unwrap() };
        let parameters = DynamoParameters { workload, ..DynamoParameters::default() };
        let cluster = |seed| Dynamo.simulation(&parameters, &Setup::default(), seed).expect("valid");
        let sweep = netsplit::check(cluster).seeds(0..8).search_states(0).promises(Dynamo.promises());
        testing::tally(&sweep.faults(nemesis::partitions().until(seconds(5)))).checks[0].verdict().word()
    };
    assert_eq!([verdict(0.5), verdict(0.998)], ["inconclusive", "holds"]);
}

/// Checks the declared promises of every model that is a key-value store.
#[test]
fn every_store_keeps_what_it_promises() {
    fn keeps<M: Model>(model: M)
    where
        M::Parameters: Sync,
    {
        assert!(!model.promises().is_empty());
        let parameters = M::Parameters::default();
        let cluster = |seed| model.simulation(&parameters, &Setup::default(), seed).expect("valid");
        let faults = nemesis::partitions().and(nemesis::crashes()).until(seconds(5));
        netsplit::check(cluster).seeds(0..8).search_states(0).faults(faults).promises(model.promises()).run();
    }
    keeps(Abd);
    keeps(Dynamo);
    keeps(MultiPaxos);
}
