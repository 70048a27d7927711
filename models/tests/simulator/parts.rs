//! Built-in models as parts of a simulation with async nodes.

use netsplit::node::{Group, Nodes};
use netsplit::{nemesis, prelude::*, service::*};
use netsplit_models::chubby::{self, part::Lock};
use netsplit_models::kafka::{self, part::Fetch, part::Produce};
use netsplit_models::queue::{self, part::Full, part::Publish, part::Subscription};
use netsplit_models::raft::{self, Mistake, part::Get, part::Put};

async fn patiently<R: Exchange>(node: Node, servers: impl Nodes, request: R) -> R::Output {
    node.call(servers, request)
        .timeout(milliseconds(200))
        .attempts(u32::MAX)
        .await
        .expect("it never gives up")
}

/// Returns a store with two clients that read `count` times. One of them writes before each read.
fn store(seed: u64, mistake: Mistake, count: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let store = raft::part::add(
        &mut sim,
        "store",
        &raft::Parameters { mistake, pre_vote: false, ..Default::default() },
    );
    let user = Async::new(async move |node| {
        for value in 0..count {
            if node.id() == node.find("user-0") {
                patiently(node, store, Put(0, value)).await;
            }
            node.sleep(milliseconds(200)).await;
            patiently(node, store, Get(0)).await;
        }
    });
    sim.add_clients("user", 2, |_, _| user.clone());
    sim
}

#[test]
fn the_store_brings_its_properties_its_promise_and_its_target() {
    let violated = |mistake, faults, seeds| {
        let sweep = netsplit::check(|seed| store(seed, mistake, 40)).faults(faults).seeds(0..seeds);
        sweep.search_states(0).report().violation.map(|violation| violation.to_string())
    };
    assert_eq!(violated(Mistake::None, nemesis::isolations().at("store-leader"), 3), None);
    let text =
        violated(Mistake::CommitsAlone, nemesis::isolations().at("store-leader"), 100).expect("it fails");
    assert!(text.contains("what is committed stays committed") && text.contains("AppendEntries"), "{text}");
    let text = violated(Mistake::ReadsAlone, nemesis::isolations().at("store-leader"), 30).expect("it fails");
    assert!(text.contains("the history is linearizable"), "{text}");
}

#[test]
fn the_store_is_searched_exhaustively_with_its_checks() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let store =
            raft::part::add(&mut sim, "store", &raft::Parameters { replicas: 1, ..Default::default() });
        let user = Async::with_state(None, async move |node| {
            if node.call(store, Put(1, 7)).await.is_ok() {
                let value = node.call(store, Get(1)).await;
                node.state(|read| *read = value.ok());
            }
        });
        sim.add("user", user);
        sim
    };
    let reads =
        |world: &World| world.each::<Async<Option<Option<u64>>>>().any(|read| **read == Some(Some(7)));
    netsplit::explore(scenario).timers(4).reachable("it reads its write", reads).run().assert_holds();
}

#[test]
#[should_panic(expected = "`store` and `other` are parts of the same kind")]
fn a_second_store_is_refused() {
    raft::part::add(&mut store(1, Mistake::None, 0), "other", &Default::default());
}

#[test]
fn the_queue_keeps_messages_through_a_crash_and_delivers_them_until_they_are_acknowledged() {
    let mut sim = Simulation::new(1);
    sim.set_duplication(0.5);
    let queue = queue::part::add(&mut sim, "queue", &queue::Parameters { capacity: 2, ..Default::default() });
    let publish = |sim: &mut Simulation, order| {
        sim.run_client("shop", move |node| node.call(queue, Publish::new(order)))
    };
    assert_eq!(publish(&mut sim, 7), Ok(Ok(())));
    sim.crash(queue);
    sim.restart(queue);
    assert_eq!([8, 9].map(|order| publish(&mut sim, order)), [Ok(Ok(())), Ok(Err(Full))]);
    sim.run_client("consumer", async move |node| {
        let mut orders = Subscription::new(node, queue).await;
        assert_eq!(orders.recv().await.message, 7);
        for expected in [7, 8] {
            let delivery = orders.recv().await;
            assert_eq!(delivery.message, expected);
            orders.acknowledge(delivery);
        }
        assert!(node.timeout(seconds(5), orders.recv()).await.is_err());
    });
    assert!(queue::part::is_empty(sim.world()));
}

#[test]
fn a_publication_that_a_crash_has_lost_delays_no_later_one() {
    let mut sim = Simulation::new(1);
    let queue = queue::part::add(&mut sim, "queue", &Default::default());
    sim.crash(queue);
    sim.schedule(milliseconds(100), netsplit::fault::Fault::Restart(queue));
    let results = sim.run_client("shop", async move |node| {
        let lost = node.spawn(node.call(queue, Publish::new(1)));
        node.sleep(milliseconds(200)).await;
        (node.call(queue, Publish::new(2)).await, lost.await)
    });
    assert_eq!(results, (Ok(Ok(())), Ok(Ok(()))));
}

fn add_kafka(sim: &mut Simulation, parameters: &kafka::Parameters) -> Group {
    // The brokers are not the first nodes.
    sim.add_mailbox("first");
    kafka::part::add(sim, "kafka", parameters)
}

#[test]
fn kafka_has_its_records_after_the_crash_of_a_leader() {
    let mut sim = Simulation::new(1);
    let kafka = add_kafka(&mut sim, &Default::default());
    sim.run_client("producer", move |node| patiently(node, kafka, Produce(0, 7)));
    let leader = kafka::checks::first_leader(sim.world()).expect("a leader");
    sim.crash(leader);
    sim.run_client("consumer", async move |node| {
        let (records, next) = patiently(node, kafka, Fetch(0, Default::default())).await;
        assert_eq!(records, [7]);
        patiently(node, kafka, Produce(0, 8)).await;
        assert_eq!(patiently(node, kafka, Fetch(0, next)).await.0, [8]);
    });
}

#[test]
fn kafka_loses_acknowledged_records_only_in_unclean_elections() {
    let violated = |unclean_leader_election| {
        let scenario = move |seed| {
            let (mut sim, lag) = (Simulation::new(seed), milliseconds(600));
            let parameters = kafka::Parameters {
                unclean_leader_election,
                brokers: 2,
                replica_lag_time_max: lag,
                broker_session_timeout: lag,
                broker_heartbeat_interval: milliseconds(200),
                ..Default::default()
            };
            let kafka = add_kafka(&mut sim, &parameters);
            let producer = Async::new(async move |node| {
                for record in 0..50 {
                    join(patiently(node, kafka, Produce(0, record)), node.sleep(milliseconds(200))).await;
                }
            });
            sim.add_client_running("producer", producer);
            sim
        };
        let sweep = netsplit::check(scenario).faults(nemesis::partitions().and(nemesis::crashes()));
        sweep.seeds(0..15).search_states(0).report().violation.is_some()
    };
    assert_eq!([false, true].map(violated), [false, true]);
}

#[test]
fn the_lock_goes_to_the_next_caller_when_a_lease_is_over() {
    let mut sim = Simulation::new(1);
    let locks = chubby::part::add(&mut sim, "locks", &Default::default());
    let ask = move |node, call| patiently(node, locks, Lock(call, seconds(5)));
    assert_eq!(sim.run_client("first", move |node| ask(node, chubby::Call::TryAcquire)), Some(1));
    sim.run_client("second", async move |node| {
        assert_eq!(ask(node, chubby::Call::Acquire).await, None);
        while ask(node, chubby::Call::KeepAlive).await != Some(2) {
            node.sleep(milliseconds(500)).await;
        }
        assert_eq!(ask(node, chubby::Call::Release).await, None);
    });
}
