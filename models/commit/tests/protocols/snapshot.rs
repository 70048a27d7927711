//! Transactions on a store with old versions: both levels of isolation keep their promise, and write skew tells them apart.

use netsplit::check::Promise;
use netsplit::checker::transactions;
use netsplit::client::ClientOptions;
use netsplit::distribution::uniform;
use netsplit::nemesis;
use netsplit::network::{Link, Probability};
use netsplit::prelude::*;
use netsplit_models_commit::snapshot::{Isolation, Message, Parameters, SnapshotStore};
use netsplit_scenario::model::{Model, Setup};

fn store(isolation: Isolation, seed: u64) -> Simulation<Message> {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(30)),
            loss_probability: probability(0.02),
            duplication_probability: probability(0.05),
        },
        sync_latency: uniform(milliseconds(1)..=milliseconds(20)),
        ..Setup::default()
    };
    let client = ClientOptions { operations: 20, attempts: 3, ..ClientOptions::default() };
    let parameters = Parameters { isolation, keys: 4, client, ..Parameters::default() };
    SnapshotStore.simulation(&parameters, &setup, seed).expect("it can be set up")
}

fn check(isolation: Isolation, level: transactions::Isolation, seeds: std::ops::Range<u64>) {
    let faults =
        nemesis::partitions().and(nemesis::crashes()).and(nemesis::pauses()).and(nemesis::slow_links());
    netsplit::check(move |seed| store(isolation, seed))
        .seeds(seeds)
        .search_states(0)
        .faults(faults.until(seconds(2)))
        .promises([Promise::isolated(level)])
        .run();
}

#[test]
fn snapshot_isolation_is_kept_over_a_thousand_seeds() {
    check(Isolation::Snapshot, transactions::Isolation::Snapshot, 0..1_000);
}

/// A snapshot is taken after the transaction has begun, so the order is also that of real time.
#[test]
fn conflicts_about_reads_make_it_strictly_serializable() {
    check(Isolation::Serializable, transactions::Isolation::StrictSerializable, 0..1_000);
}

/// The rule of PostgreSQL.
#[test]
fn transactions_that_miss_one_another_in_threes_make_it_serializable() {
    check(Isolation::SerializableSnapshot, transactions::Isolation::Serializable, 0..1_000);
}

#[test]
#[should_panic(expected = "G2-item")]
fn snapshot_isolation_permits_write_skew() {
    check(Isolation::Snapshot, transactions::Isolation::Serializable, 0..20);
}
