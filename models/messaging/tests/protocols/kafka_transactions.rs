//! Kafka's transactions: who counts each input once, and who waits for an open transaction.

use netsplit::client::Arrivals;
use netsplit::distribution::constant;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_models_messaging::kafka_transactions::{
    Broker, Client, IsolationLevel, KafkaTransactions, Log, Message, Mistake, Parameters, ProcessingGuarantee,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;
use std::time::Duration;

/// Short time-outs, for short runs.
fn quick() -> Parameters {
    Parameters {
        transaction_timeout: seconds(1),
        heartbeat_interval: milliseconds(200),
        session_timeout: seconds(1),
        arrivals: Arrivals::Closed(constant(milliseconds(20))),
        ..Parameters::default()
    }
}

fn simulation(parameters: &Parameters, seed: u64) -> Simulation<Message> {
    KafkaTransactions.simulation(parameters, &Setup::default(), seed).expect("the parameters are in range")
}

/// Runs many seeds with random faults. Returns how the first violation came about.
fn violation(parameters: &Parameters, seeds: u64) -> Option<String> {
    let kinds = nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses());
    let sweep = netsplit::check(|seed| {
        let mut sim = simulation(parameters, seed);
        sim.set_loss(0.02);
        sim.set_duplication(0.02);
        sim
    });
    let sweep =
        sweep.seeds(0..seeds).search_states(0).faults(kinds.and(nemesis::slow_links()).until(seconds(4)));
    let report = sweep.properties(KafkaTransactions.properties()).shrink_runs(0).report();
    report.violation.map(|violation| violation.how)
}

#[test]
fn readers_of_committed_records_count_each_input_once_whatever_happens() {
    let seeds = sized(60, 1_000);
    assert_eq!(violation(&quick(), seeds), None);
}

#[test]
fn inputs_count_twice_if_any_part_of_the_chain_is_missing() {
    let with = |change: fn(&mut Parameters)| {
        let mut parameters = quick();
        change(&mut parameters);
        parameters
    };
    for parameters in [
        with(|it| it.processing_guarantee = ProcessingGuarantee::AtLeastOnce),
        with(|it| it.isolation_level = IsolationLevel::ReadUncommitted),
        with(|it| it.enable_idempotence = false),
        with(|it| it.mistake = Mistake::OffsetsAfterTransaction),
        with(|it| it.mistake = Mistake::NoFencing),
    ] {
        let how = violation(&parameters, 1_000).unwrap_or_default();
        assert!(how.contains("has read two results of its input"), "{parameters:?}: {how}");
    }
}

/// A processor is frozen while it writes. Its session is over after a second, but its offsets are pending until the coordinator aborts
/// the transaction, so nobody can go on with its partitions. Kafka Streams has a shorter time-out for this reason.
#[test]
fn an_open_transaction_stops_its_partitions_until_it_times_out() {
    for transaction_timeout in [seconds(4), seconds(10)] {
        let mut sim = simulation(&Parameters { transaction_timeout, ..quick() }, 1);
        sim.run_for(seconds(2));
        let writing = |world: &World| {
            let mut logs = world.each::<Broker>().flat_map(|broker| broker.logs().values());
            logs.find_map(Log::first_open)
        };
        let frozen = sim.run_until_some(writing);
        sim.pause(frozen);
        let (start, mut last, mut longest) = (sim.now(), (sim.now(), 0), Duration::ZERO);
        while sim.now() < start + seconds(15) {
            sim.run_for(milliseconds(10));
            let results = sim.world().each::<Client>().map(Client::results).sum();
            if results > last.1 {
                longest = longest.max(sim.now().since(last.0));
                last = (sim.now(), results);
            }
        }
        let difference = longest.abs_diff(transaction_timeout);
        assert!(difference < milliseconds(500), "{transaction_timeout:?}: {longest:?}");
    }
}
