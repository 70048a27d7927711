//! Elections by bully, ring and lease: who leads when nodes crash, and what a partition does.

use netsplit::prelude::*;
use netsplit_models_coordination::election::bully::Bully;
use netsplit_models_coordination::election::lease::Candidate;
use netsplit_models_coordination::election::models::RingParameters;
use netsplit_models_coordination::election::ring::Ring;
use netsplit_models_coordination::election::{
    BullyElection, Elector, LeaseElection, RingElection, all_follow, leader, one_leads,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

/// Nodes crash one after the other, from the highest to the second one, and come back.
fn survives_crashes<M: Model, E: Elector<Message = M::Message>>(model: &M, highest_leads: bool) {
    let mut sim =
        model.simulation(&M::Parameters::default(), &Setup::default(), 1).expect("the defaults are valid");
    let highest =
        |world: &World| world.nodes_of::<E>().map(NodeId::from).filter(|node| world.is_up(*node)).max();
    let settles = |sim: &mut Simulation<M::Message>| {
        sim.run_for(seconds(10));
        assert!(all_follow::<E>(sim.world()));
        assert_eq!(one_leads::<E>(sim.world()), Ok(()));
        assert!(!highest_leads || leader::<E>(sim.world()) == highest(sim.world()));
    };
    settles(&mut sim);
    for node in (1..5).rev().map(NodeId::new) {
        sim.crash(node);
        settles(&mut sim);
    }
    for node in (1..5).map(NodeId::new) {
        sim.restart(node);
        settles(&mut sim);
    }
}

#[test]
fn whoever_is_up_follows_one_leader() {
    survives_crashes::<_, Bully>(&BullyElection, true);
    survives_crashes::<_, Ring>(&RingElection, true);
    survives_crashes::<_, Candidate>(&LeaseElection, false);
}

#[test]
fn the_ring_replaces_a_leader_that_crashes_during_its_announcement() {
    let mut sim = RingElection
        .simulation(&RingParameters::default(), &Setup::default(), 1)
        .expect("the defaults are valid");
    let first = NodeId::new(4);
    sim.run_until(|world| world.each::<Ring>().filter(|node| node.leader() == Some(first)).count() == 2);

    sim.crash(first);
    sim.run_for(seconds(10));
    assert!(all_follow::<Ring>(sim.world()));
}

/// Returns the largest number of leaders at once while two of five nodes are cut off.
fn leaders_in_a_partition<M: Model, E: Elector<Message = M::Message>>(model: &M) -> usize {
    let mut sim =
        model.simulation(&M::Parameters::default(), &Setup::default(), 1).expect("the defaults are valid");
    sim.run_for(seconds(10));
    let others: Vec<NodeId> = sim.world().ids().filter(|node| ![3, 4].contains(&node.index())).collect();
    sim.partition([3, 4].map(NodeId::new), others);
    let mut most = 0;
    for _ in 0..1000 {
        sim.run_for(milliseconds(10));
        most = most.max(sim.world().each::<E>().filter(|node| node.leads()).count());
    }
    sim.heal();
    sim.run_for(seconds(10));
    assert!(all_follow::<E>(sim.world()));
    most
}

#[test]
fn in_a_partition_each_side_elects_a_leader_unless_an_arbiter_is_asked() {
    assert_eq!(leaders_in_a_partition::<_, Bully>(&BullyElection), 2);
    assert_eq!(leaders_in_a_partition::<_, Ring>(&RingElection), 2);
    assert_eq!(leaders_in_a_partition::<_, Candidate>(&LeaseElection), 1);
}

/// Chang and Roberts, 1979: n H_n on average over all orders, if all start at once.
#[test]
fn the_greatest_identity_gets_around_the_ring_after_n_times_h_n_messages() {
    for nodes in [5, 20, 50] {
        let parameters = RingParameters { nodes, ..RingParameters::default() };
        let messages = |seed| {
            let mut sim =
                RingElection.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
            sim.set_delay(milliseconds(1));
            sim.run_until(|world| leader::<Ring>(world).is_some());
            sim.world().each::<Ring>().map(Ring::candidates).sum::<u64>() as f64
        };
        let seeds = sized(100, 2_000);
        let all: Vec<f64> = (0..seeds).map(messages).collect();
        let count = all.len() as f64;
        let mean = all.iter().sum::<f64>() / count;
        let variance = all.iter().map(|messages| (messages - mean).powi(2)).sum::<f64>() / (count - 1.0);
        let expected = nodes as f64 * (1..=nodes).map(|k| 1.0 / k as f64).sum::<f64>();
        // The 99.9 % confidence interval.
        let tolerance = 3.29 * (variance / count).sqrt();
        assert!(
            (mean - expected).abs() < tolerance,
            "{nodes} nodes: {mean}, expected {expected} ± {tolerance}"
        );
    }
}
