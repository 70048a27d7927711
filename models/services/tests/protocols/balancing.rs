//! Spreading load: published waiting times, and how many keys move when servers change.

use netsplit::distribution::{constant, exponential};
use netsplit::network::Link;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models_common::hashing::{Hashing, Placement, jump};
use netsplit_models_services::balancing::{Balancing, Parameters, Policy};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;
use std::collections::BTreeMap;

// ---- Waiting times ----

/// Returns the mean time of a request, in units of the mean work, with this load of each server.
fn mean_time(policy: Policy, load: f64, servers: usize, span: u64) -> f64 {
    let work = milliseconds(1000);
    let interval = Duration::from_nanos((1e9 / load / servers as f64) as u64);
    let parameters = Parameters {
        policy,
        servers,
        clients: 1,
        arrivals: exponential(interval),
        work: exponential(work),
        timeout: seconds(100_000),
        ..Parameters::default()
    };
    let link = Link { delay: constant(Duration::ZERO), ..Link::default() };
    let setup = Setup { link, ..Setup::default() };
    let mut sim = Balancing.simulation(&parameters, &setup, 1).expect("valid parameters");
    // Queues start empty, so the beginning does not count.
    sim.run_for(seconds(span / 4));
    let metrics = sim.observe(Metrics::default());
    sim.run_for(seconds(span));
    let latencies: Vec<f64> =
        sim.observer(metrics).operations().iter().filter_map(|o| Some(o.latency()?.as_secs_f64())).collect();
    latencies.iter().sum::<f64>() / latencies.len() as f64
}

/// Mitzenmacher, 2001: with many servers, a request takes the sum of load^((d^i - d) / (d - 1)) for i = 1, 2, ... if it chooses
/// among d of them. With one, this is an M/M/1 queue.
#[test]
fn the_second_choice_shortens_the_time_at_load_0_9_from_10_to_2_6() {
    let two_choices = |load: f64| (1..10).map(|i| load.powi(2_i32.pow(i) - 2)).sum::<f64>();
    for (load, published) in [(0.5, 1.2657), (0.9, 2.6141)] {
        assert!((two_choices(load) - published).abs() < 1e-3, "{}", two_choices(load));
        let measured = mean_time(Policy::TwoChoices, load, 200, 200);
        assert!((measured / published - 1.0).abs() < 0.04, "load {load}: {measured}, published {published}");
    }
    let (load, span) = sized((0.5, 300), (0.9, 10_000));
    let (measured, expected) = (mean_time(Policy::Random, load, 100, span), 1.0 / (1.0 - load));
    assert!((measured / expected - 1.0).abs() < 0.05, "{measured}, expected {expected}");
}

// ---- Hashing ----

/// From the tests of other implementations.
#[test]
fn jump_hash_is_the_published_one() {
    for (key, buckets, expected) in
        [(1, 1, 0), (42, 57, 43), (0xDEAD_10CC, 1, 0), (0xDEAD_10CC, 666, 361), (256, 1024, 520)]
    {
        assert_eq!(jump(key, buckets), expected, "{key} among {buckets}");
    }
}

const KEYS: u64 = 20_000;

/// Returns the share of keys that have another server after a change.
fn moved(hashing: Hashing, before: &[NodeId], after: &[NodeId]) -> f64 {
    let [before, after] = [before, after].map(|servers| Placement::new(hashing, servers, 200));
    (0..KEYS).filter(|key| before.server(*key) != after.server(*key)).count() as f64 / KEYS as f64
}

#[test]
fn few_keys_move_when_a_server_comes_or_goes() {
    let servers: Vec<NodeId> = (0..10).map(NodeId::new).collect();
    let without_last = &servers[..9];
    let without_first = &servers[1..];
    for hashing in [Hashing::Ring, Hashing::Rendezvous] {
        for less in [without_last, without_first] {
            let share = moved(hashing, &servers, less);
            assert!((0.07..0.13).contains(&share), "{hashing:?}: {share}");
        }
    }
    let last = moved(Hashing::Jump, &servers, without_last);
    assert!((0.09..0.11).contains(&last), "{last}");
    // Servers have numbers there, so all numbers after a gap change.
    assert!(moved(Hashing::Jump, &servers, without_first) > 0.5);
    assert!(moved(Hashing::Modulo, &servers, without_last) > 0.85);
}

/// Mirrokni, Thorup and Zadimoghaddam, 2018: no server has more than its bound, and few keys leave their place.
#[test]
fn a_bounded_load_is_kept() {
    let servers: Vec<NodeId> = (0..10).map(NodeId::new).collect();
    let placement = Placement::new(Hashing::Ring, &servers, 5);
    let most = |bound: Option<u64>| {
        let mut load: BTreeMap<NodeId, u64> = BTreeMap::new();
        for key in 0..1000 {
            let has_room =
                |server: &NodeId| bound.is_none_or(|bound| load.get(server).copied().unwrap_or(0) < bound);
            let server = placement.clockwise(key).find(has_room).expect("there is room");
            *load.entry(server).or_default() += 1;
        }
        load.into_values().max()
    };
    assert!(most(None) > Some(130));
    assert_eq!(most(Some(125)), Some(125));
}
