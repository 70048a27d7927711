//! The example of `docs/services.md`, which the core crate cannot compile.

use netsplit::prelude::*;
use netsplit_models::{kafka::Topic, queue::MessageQueue, raft::Store};

#[test]
#[rustfmt::skip]
fn the_example_runs() {
let mut sim = Simulation::new(1);
let db = Store::<u64, String>::add(&mut sim, "db", &Default::default());
let jobs = MessageQueue::<String>::add(&mut sim, "jobs", &Default::default());
let events = Topic::<String>::add(&mut sim, "events", &Default::default());

sim.run_client("user", async move |node| {
    // The first attempts time out, until a leader is elected.
    db.put(node, 1, "Ada".into()).attempts(5).await.unwrap();
    assert_eq!(db.get(node, 1).await, Ok(Some("Ada".into())));
    // `None` stands for an absent key.
    assert_eq!(db.compare_and_set(node, 1, None, Some("Bob".into())).await, Ok(false));

    // A broker at its capacity answers `Err(Full)`.
    assert_eq!(jobs.publish(node, "resize".into()).await, Ok(Ok(())));
    let mut subscription = jobs.subscribe(node).await;
    let delivery = subscription.recv().await;
    assert_eq!(delivery.message, "resize");
    subscription.acknowledge(delivery);

    // Partition 0, from its start. A fetch times out if nothing is new.
    events.produce(node, 0, "paid".into()).await.unwrap();
    let (records, _next) = events.fetch(node, 0, Default::default()).await.unwrap();
    assert_eq!(records, ["paid"]);
});

// A property finds a part by its name.
let has_one_user = |world: &World| {
    Store::<u64, String>::find(world, "db").entries(world).is_none_or(|users| users.len() == 1)
};
assert!(has_one_user(sim.world()));
}

#[test]
fn the_page_has_this_example() {
    let page = include_str!("../../../../docs/services.md");
    let example = page[page.find("let db = Store").expect("an example")..].split("```").next();
    assert!(example.is_some_and(|example| include_str!("manual.rs").contains(example)));
}
