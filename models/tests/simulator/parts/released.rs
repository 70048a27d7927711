//! The released parts, which carry numbers.

use super::patiently;
use netsplit::{prelude::*, service::*};
use netsplit_models::{kafka, queue, raft};

#[test]
fn a_number_passes_through_all_parts() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let store = raft::part::add(&mut sim, "store", &Default::default());
        let queue = queue::part::add(&mut sim, "queue", &Default::default());
        let kafka = kafka::part::add(&mut sim, "kafka", &Default::default());

        let user = Async::new(async move |node| {
            patiently(node.call(store, raft::part::Put(1, 7))).await;
            assert_eq!(patiently(node.call(store, raft::part::Get(1))).await, Some(7));

            patiently(node.call(kafka, kafka::part::Produce(0, 7))).await;
            assert_eq!(patiently(node.call(kafka, kafka::part::Fetch(0, Default::default()))).await.0[0], 7);

            assert_eq!(node.call(queue, queue::part::Publish::new(7)).await, Ok(Ok(())));
            let mut subscription = queue::part::Subscription::new(node, queue).await;
            let delivery = subscription.recv().await;
            assert_eq!(delivery.message, 7);
            subscription.acknowledge(delivery);
        });
        sim.add_client_running("user", user);
        sim
    };
    netsplit::check(scenario).seeds(0..1).search_states(0).converges_to("empty", queue::part::is_empty).run();
}

#[test]
#[should_panic(expected = "`store` and `other` are parts of the same kind")]
fn a_second_store_is_refused() {
    let mut sim: Simulation = Simulation::new(1);
    raft::part::add(&mut sim, "store", &Default::default());
    raft::part::add(&mut sim, "other", &Default::default());
}
