//! Kafka as a part.

use super::{Order, patiently};
use netsplit::{nemesis, prelude::*, service::*};
use netsplit_models::kafka::{Parameters, Topic};

#[test]
fn a_follower_has_the_records_on_its_disk() {
    let mut sim = Simulation::new(1);
    sim.add_mailbox("first");
    let topic = Topic::add(&mut sim, "kafka", &Default::default());
    sim.run_client("producer", move |node| patiently(topic.produce(node, 0, Order(7))));

    let leader = topic.leader(sim.world(), 0).expect("a leader");
    sim.crash(leader);
    sim.run_for(seconds(20));
    let followers: Vec<NodeId> = sim.world().role("kafka").filter(|node| *node != leader).collect();
    sim.crash(&followers);
    sim.restart(&followers);

    sim.run_client("consumer", async move |node| {
        let (records, next) = patiently(topic.fetch(node, 0, Default::default())).await;
        assert_eq!(records, [Order(7)]);
        patiently(topic.produce(node, 0, Order(8))).await;
        assert_eq!(patiently(topic.fetch(node, 0, next)).await.0, [Order(8)]);
    });
    assert_eq!(Topic::find(sim.world(), "kafka").records(sim.world(), 0), Some(vec![&Order(7), &Order(8)]));
}

#[test]
fn kafka_loses_acknowledged_records_only_in_unclean_elections() {
    let violated = |unclean_leader_election| {
        let scenario = move |seed| {
            let (mut sim, lag) = (Simulation::new(seed), milliseconds(600));
            let parameters = Parameters {
                unclean_leader_election,
                brokers: 2,
                replica_lag_time_max: lag,
                broker_session_timeout: lag,
                broker_heartbeat_interval: milliseconds(200),
                ..Default::default()
            };
            Topic::<u64>::add(&mut sim, "idle", &Default::default());
            let topic = Topic::<u64>::add(&mut sim, "busy", &parameters);
            let producer = Async::new(async move |node| {
                for record in 0..50 {
                    join(patiently(topic.produce(node, 0, record)), node.sleep(milliseconds(200))).await;
                }
            });
            sim.add_client_running("producer", producer);
            sim
        };
        let sweep = netsplit::check(scenario).faults(nemesis::partitions().and(nemesis::crashes()));
        sweep.seeds(0..40).search_states(0).report().violation.map(|it| it.property)
    };
    assert_eq!([false, true].map(violated), [None, Some("busy: no acknowledged record is lost".into())]);
}
