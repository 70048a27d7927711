//! Caches: whether reads are stale, and how many reads a cache saves the database.

use netsplit::check::Promise;
use netsplit::client::ClientOptions;
use netsplit::distribution::uniform;
use netsplit::nemesis;
use netsplit::network::{Link, Probability};
use netsplit::prelude::*;
use netsplit_models_storage::cache::{Cache, Invalidation, Parameters};
use netsplit_scenario::model::{Model, Setup};

fn check(invalidation: Invalidation, seeds: u64) {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(20)),
            loss_probability: probability(0.02),
            duplication_probability: probability(0.02),
        },
        ..Setup::default()
    };
    let client = ClientOptions { operations: 60, timeout: milliseconds(500), ..ClientOptions::default() };
    let parameters = Parameters { invalidation, client, ..Parameters::default() };
    let faults = nemesis::partitions()
        .and(nemesis::crashes())
        .and(nemesis::pauses())
        .and(nemesis::slow_links())
        .until(seconds(3));
    netsplit::check(move |seed| Cache.simulation(&parameters, &setup, seed).expect("valid parameters"))
        .seeds(0..seeds)
        .search_states(0)
        .shrink_runs(200)
        .faults(faults)
        .promises([Promise::no_read_is_stale()])
        .run();
}

#[test]
fn leases_keep_old_values_out_of_the_cache() {
    check(Invalidation::Lease, 500);
}

#[test]
#[should_panic(expected = "no read is stale")]
fn deletes_alone_do_not() {
    check(Invalidation::Delete, 500);
}
