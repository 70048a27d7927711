//! The connections of publishers and consumers, and between nodes.

use super::{cluster, works};
use netsplit::client::{Client, ClientOptions};
use netsplit::observe::metrics::{Metrics, Operation};
use netsplit::prelude::*;
use netsplit_models_consensus::raft::leader_of;
use netsplit_models_messaging::rabbitmq::{
    Confirms, Node, Parameters, RoutingKeys, VirtualHost, count_lost, count_repeated,
};
use std::sync::Arc;

/// TCP sends a lost message again before the publisher does, so the queue has it once.
#[test]
fn a_short_cut_of_a_client_makes_messages_late_and_repeats_none() {
    for role in ["publisher", "consumer"] {
        let mut sim = cluster(&Parameters { publishers: 1, messages: 30, ..Parameters::default() });
        let client = sim.world().role(role).next().expect("there is one");
        let nodes: Vec<_> = sim.world().nodes_of::<Node>().collect();
        sim.run_for(milliseconds(2_050));
        let repeated = count_repeated(sim.world());
        let metrics = sim.observe(Metrics::default());
        sim.partition(client, &nodes);
        sim.run_for(milliseconds(100));
        sim.heal();
        sim.run_for(seconds(2));
        assert!(works(sim.world()), "{role}");
        assert_eq!((count_lost(sim.world()), count_repeated(sim.world())), (Some(0), repeated), "{role}");
        let longest = sim.observer(metrics).operations().iter().filter_map(Operation::latency).max();
        assert_eq!(longest > Some(milliseconds(200)), role == "publisher", "{longest:?}");
        assert!(longest < Some(milliseconds(300)), "{longest:?}");
    }
}

#[test]
fn a_publisher_leaves_a_killed_leader_without_waiting_for_its_time_out() {
    let mut sim =
        cluster(&Parameters { publishers: 1, confirm_timeout: seconds(60), ..Parameters::default() });
    sim.run_for(seconds(2));
    let metrics = sim.observe(Metrics::default());
    let leader = leader_of::<VirtualHost>(sim.world()).expect("a leader");
    sim.kill(leader);
    sim.run_for(seconds(2));
    let confirmed = sim.observer(metrics).operations().iter().filter_map(Operation::latency).count();
    assert!(confirmed >= 10, "{confirmed} of 20");
}

#[test]
fn a_client_without_a_connection_gets_its_confirms() {
    let parameters = Parameters { publishers: 1, messages: 1, ..Parameters::default() };
    let mut sim = cluster(&parameters);
    let nodes: Vec<_> = sim.world().nodes_of::<Node>().collect();
    let options = ClientOptions { operations: 20, attempts: 10, ..ClientOptions::default() };
    let workload = RoutingKeys::new(Arc::new(parameters));
    let client = sim.add("plain", Client::with_workload(Confirms, workload, &nodes, options));
    sim.run_for(seconds(30));
    assert!(sim.world()[client].is_done() && sim.world()[client].last_took_place());
}

/// The next heartbeat would repeat the entries after 50 ms, but it waits behind the packet that was lost.
#[test]
fn a_short_cut_of_the_leader_delays_confirms_until_tcp_retransmits() {
    let mut sim =
        cluster(&Parameters { publishers: 1, interval: milliseconds(10).into(), ..Parameters::default() });
    sim.run_for(seconds(2));
    let leader = leader_of::<VirtualHost>(sim.world()).expect("a leader");
    let followers: Vec<NodeId> = sim.world().role("rabbit").filter(|&node| node != leader).collect();
    let metrics = sim.observe(Metrics::default());
    sim.partition(leader, &followers);
    sim.run_for(milliseconds(50));
    sim.heal();
    sim.run_for(seconds(1));
    assert_eq!(leader_of::<VirtualHost>(sim.world()), Some(leader));
    let longest = sim.observer(metrics).operations().iter().filter_map(Operation::latency).max();
    assert!(Some(milliseconds(200)) < longest && longest < Some(milliseconds(400)), "{longest:?}");
}

/// TCP retransmits after 3 s and 6.2 s.
#[test]
fn a_follower_that_was_cut_off_for_four_seconds_waits_for_tcp_or_for_a_new_connection() {
    for (net_ticktime, expected) in [(seconds(60), 6), (milliseconds(3_500), 4)] {
        let mut sim = cluster(&Parameters { net_ticktime, ..Parameters::default() });
        sim.run_for(seconds(2));
        let leader = leader_of::<VirtualHost>(sim.world()).expect("a leader");
        let follower = sim.world().nodes_of::<Node>().find(|node| node.id() != leader).expect("a follower");
        let start = sim.now();
        sim.partition(leader, follower);
        sim.run_for(seconds(4));
        sim.heal();
        let before = sim.world()[follower].commit_index();
        while sim.world()[follower].commit_index() == before {
            sim.step();
        }
        assert_eq!(sim.now().since(start).as_secs(), expected, "{net_ticktime:?}");
    }
}
