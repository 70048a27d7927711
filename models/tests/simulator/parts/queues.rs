//! The queue as a part.

use super::Order;
use netsplit::{check::Sweep, nemesis, prelude::*, service::*};
use netsplit_models::queue::{self, Confirm, Durability, Full, Guarantee, MessageQueue, Parameters};
use std::time::Duration;

#[test]
fn messages_survive_a_crash_and_are_delivered_until_they_are_acknowledged() {
    let mut sim = Simulation::new(1);
    sim.set_duplication(0.5);
    let queue = MessageQueue::add(&mut sim, "queue", &Parameters { capacity: 2, ..Default::default() });
    let publish =
        |sim: &mut Simulation, order| sim.run_client("shop", move |node| queue.publish(node, Order(order)));

    assert_eq!(publish(&mut sim, 7), Ok(Ok(())));
    sim.crash(queue);
    sim.restart(queue);
    assert_eq!([8, 9].map(|order| publish(&mut sim, order)), [Ok(Ok(())), Ok(Err(Full))]);
    assert_eq!(queue.messages(sim.world()), Some(vec![&Order(7), &Order(8)]));

    sim.run_client("consumer", async move |node| {
        let mut orders = queue.subscribe(node).await;
        assert_eq!(orders.recv().await.message, Order(7));
        for expected in [7, 8] {
            let delivery = orders.recv().await;
            assert_eq!(delivery.message, Order(expected));
            orders.acknowledge(delivery);
        }
        assert!(node.timeout(seconds(5), orders.recv()).await.is_err());
    });
    assert_eq!(queue.messages(sim.world()), Some(vec![]));
}

#[test]
fn a_publication_that_a_crash_has_lost_delays_no_later_one() {
    let mut sim = Simulation::new(1);
    let queue = MessageQueue::add(&mut sim, "queue", &Default::default());
    sim.crash(queue);
    sim.schedule(milliseconds(100), netsplit::fault::Fault::Restart(queue.broker()));
    let results = sim.run_client("shop", async move |node| {
        let lost = node.spawn(queue.publish(node, Order(1)));
        node.sleep(milliseconds(200)).await;
        (queue.publish(node, Order(2)).await, lost.await)
    });
    assert_eq!(results, (Ok(Ok(())), Ok(Ok(()))));
}

/// A producer of `count` orders, and a consumer if there is a service time.
fn shop(seed: u64, parameters: &Parameters, count: u64, service: Option<Duration>) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.set_sync_latency(milliseconds(20));
    let queue = MessageQueue::add(&mut sim, "queue", parameters);

    let producer = Async::new(async move |node| {
        for order in 0..count {
            _ = join(queue.publish(node, Order(order)).attempts(3), node.sleep(milliseconds(200))).await;
        }
    });
    sim.add_client_running("producer", producer);

    if let Some(service) = service {
        let consumer = Async::new(async move |node| {
            let mut orders = queue.subscribe(node).await;
            loop {
                let delivery = orders.recv().await;
                node.sleep(service).await;
                orders.acknowledge(delivery);
            }
        });
        sim.add("consumer", consumer);
    }
    sim
}

fn sweep<'a>(scenario: impl Fn(u64) -> Simulation + Sync + 'a) -> Sweep<'a> {
    netsplit::check(scenario).faults(nemesis::all()).search_states(0)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_checks_hold_with_fast_slow_and_absent_consumers() {
    for parameters in [
        Parameters::default(),
        Parameters { group_commit: false, prefetch: 3, capacity: 5, ..Default::default() },
        Parameters { guarantee: Guarantee::AtMostOnce, ..Default::default() },
        Parameters { durability: Durability::Volatile, ..Default::default() },
        Parameters { confirm: Confirm::Processed, ..Default::default() },
    ] {
        for service in [Some(milliseconds(10)), Some(seconds(3)), None] {
            sweep(|seed| shop(seed, &parameters, 20, service)).seeds(0..30).allow_unanswered().run();
        }
    }
}

#[test]
fn the_checks_hold_in_every_order_of_events() {
    for guarantee in [Guarantee::AtLeastOnce, Guarantee::AtMostOnce] {
        let scenario =
            |seed| shop(seed, &Parameters { guarantee, ..Default::default() }, 1, Some(seconds(1)));
        netsplit::explore(scenario).timers(3).crashes(1).run().assert_holds();
    }
}

#[test]
fn a_disk_that_ignores_syncs_breaks_both_guarantees() {
    for (guarantee, check) in [
        (Guarantee::AtLeastOnce, "no confirmed message is lost"),
        (Guarantee::AtMostOnce, "no message is delivered twice"),
    ] {
        let scenario = |seed| {
            let mut sim = shop(seed, &Parameters { guarantee, ..Default::default() }, 20, Some(seconds(1)));
            sim.ignore_syncs();
            sim
        };
        let violation = sweep(scenario).report().violation.expect("it fails");
        assert!(violation.property == check && violation.how.contains("Order("), "{violation}");
    }
}

#[test]
fn a_delivery_without_a_message_is_found() {
    let scenario = |seed| {
        let mut sim = shop(seed, &Parameters::default(), 0, Some(seconds(1)));
        let broker = MessageQueue::<Order>::find(sim.world(), "queue").broker();
        let other = Async::new(async move |node| {
            let id = queue::MessageId { client: node.id(), operation: 1 };
            let bare_id = queue::Message::Publish { id, number: 1, first_open: 0, incarnation: 0 };
            node.send(broker, bare_id);
        });
        sim.add("other", other);
        sim
    };
    let violation = sweep(scenario).report().violation.expect("it fails");
    assert_eq!(violation.property, "only published messages are delivered");
}
