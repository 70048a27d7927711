//! Built-in models as parts of a simulation with async nodes.

mod manual;
mod queues;
mod stores;
mod topics;

use netsplit::{nemesis, prelude::*, service::*};
use netsplit_models::chubby::{self, part::Lock};
use netsplit_models::{kafka::Topic, queue::MessageQueue, raft::Store};

#[derive(Clone, Debug, Hash, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct Order(u64);

async fn patiently<R: Exchange>(call: PendingCall<R>) -> R::Output {
    call.timeout(milliseconds(200)).attempts(u32::MAX).await.expect("it never gives up")
}

#[test]
fn unused_parts_pass_a_sweep() {
    let scenario = |seed| {
        let mut sim: Simulation = Simulation::new(seed);
        for number in 1..=2 {
            Store::<u64, Order>::add(&mut sim, &format!("store{number}"), &Default::default());
            MessageQueue::<Order>::add(&mut sim, &format!("queue{number}"), &Default::default());
            Topic::<Order>::add(&mut sim, &format!("topic{number}"), &Default::default());
            chubby::part::add(&mut sim, &format!("locks{number}"), &Default::default());
        }
        sim
    };
    let faults = nemesis::crashes().at("topic2-leader").and(nemesis::pauses().at("locks2-leader"));
    netsplit::check(scenario).faults(faults).seeds(0..3).search_states(0).run();
}

#[test]
#[should_panic(expected = "there is a part `db` already")]
fn parts_need_different_names() {
    let mut sim: Simulation = Simulation::new(1);
    Store::<u64, u64>::add(&mut sim, "db", &Default::default());
    Store::<u64, Order>::add(&mut sim, "db", &Default::default());
}

#[test]
#[should_panic(expected = "there is no part `db` of type")]
fn a_part_is_not_found_with_other_types() {
    let mut sim: Simulation = Simulation::new(1);
    Store::<u64, u64>::add(&mut sim, "db", &Default::default());
    Store::<u64, Order>::find(sim.world(), "db");
}

#[test]
fn the_lock_goes_to_the_next_caller_when_a_lease_is_over() {
    let mut sim = Simulation::new(1);
    let locks = chubby::part::add(&mut sim, "locks", &Default::default());
    let ask = move |node: Node, call| patiently(node.call(locks, Lock(call, seconds(5))));
    assert_eq!(sim.run_client("first", move |node| ask(node, chubby::Call::TryAcquire)), Some(1));
    sim.run_client("second", async move |node| {
        assert_eq!(ask(node, chubby::Call::Acquire).await, None);
        while ask(node, chubby::Call::KeepAlive).await != Some(2) {
            node.sleep(milliseconds(500)).await;
        }
        assert_eq!(ask(node, chubby::Call::Release).await, None);
    });
}
