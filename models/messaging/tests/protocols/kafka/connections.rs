//! The connections between brokers, and to the controller. Time-outs are Kafka's defaults.

use super::Cluster;
use netsplit::observe::metrics::{Metrics, Operation};
use netsplit::prelude::*;
use netsplit_models_messaging::kafka::{Broker, Controller, Parameters};
use std::time::Duration;

/// Returns a cluster that has run for a second, with one producer.
fn running() -> Cluster {
    let mut cluster = Cluster::new(&Parameters { producers: 1, consumers: 0, ..Parameters::default() });
    cluster.run_for(seconds(1)).expect("nothing is broken");
    cluster
}

fn cut(cluster: &mut Cluster, one: NodeId, other: NodeId, span: Duration) {
    cluster.sim.partition(one, other);
    cluster.sim.run_for(span);
    cluster.sim.heal();
}

/// TCP retransmits after 200 ms. The follower would ask again only after 500 ms.
#[test]
fn a_short_cut_of_a_follower_delays_commits_until_tcp_retransmits() {
    let mut cluster = running();
    let (leader, follower) = (cluster.leader(), cluster.followers()[0]);
    let metrics = cluster.sim.observe(Metrics::default());
    cluster.sim.run_for(milliseconds(100));
    cut(&mut cluster, leader, follower, milliseconds(100));
    cluster.run_for(seconds(1)).expect("nothing is lost");
    let longest = cluster.sim.observer(metrics).operations().iter().filter_map(Operation::latency).max();
    assert!(Some(milliseconds(200)) < longest && longest < Some(milliseconds(300)), "{longest:?}");
}

/// TCP retransmits after 12.6 s, 25.4 s and 51 s. The follower replaces the connection after 30 s.
#[test]
fn a_follower_that_was_cut_off_waits_for_tcp_or_for_its_request_timeout() {
    for (span, expected) in [(seconds(15), 25..=26), (seconds(32), 32..=33)] {
        let mut cluster = running();
        let (leader, follower, start) = (cluster.leader(), cluster.followers()[0], cluster.sim.now());
        cut(&mut cluster, leader, follower, span);
        let end = |cluster: &Cluster| {
            cluster.sim.world().get::<Broker>(follower).expect("it is up").replicas()[0].log().end()
        };
        let before = end(&cluster);
        while end(&cluster) == before {
            cluster.sim.step();
        }
        let waited = cluster.sim.now().since(start).as_secs();
        assert!(expected.contains(&waited), "{span:?}: {waited} s");
    }
}

/// TCP retransmits a heartbeat after 6.2 s and 12.6 s, and the session lasts for 9 s. The broker replaces the connection after 4.5 s.
#[test]
fn a_broker_connects_to_the_controller_again_before_its_session_is_over() {
    for (span, is_fenced) in [(seconds(7), false), (seconds(10), true)] {
        let mut cluster = Cluster::new(&Parameters {
            producers: 1,
            consumers: 0,
            broker_heartbeat_interval: milliseconds(500),
            ..Parameters::default()
        });
        cluster.run_for(seconds(1)).expect("nothing is broken");
        let leader = cluster.leader();
        let controller = cluster.sim.world().nodes_of::<Controller>().next().expect("there is one").id();
        cut(&mut cluster, leader, controller, span);
        cluster.run_for(seconds(5)).expect("nothing is lost");
        assert_eq!(cluster.leader() != leader, is_fenced, "{span:?}");
    }
}

#[test]
fn brokers_keep_their_sessions_when_the_controller_is_killed_and_restarts() {
    let mut cluster = running();
    let controller = cluster.sim.world().nodes_of::<Controller>().next().expect("there is one");
    let before = cluster.sim.world()[controller].partitions().clone();
    cluster.sim.kill(controller);
    cluster.sim.run_for(seconds(5));
    cluster.sim.restart(controller);
    cluster.sim.run_for(seconds(15));
    assert_eq!(*cluster.sim.world()[controller].partitions(), before);
}
