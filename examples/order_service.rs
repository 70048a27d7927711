//! A shop, a queue and a billing service, with a Raft store of what each order was charged.
//!
//! The queue delivers at least once, so billing must recognise an order that comes again. With the planted bug, it remembers orders only
//! in memory. `cargo run --release --example order_service` draws two figures into `out/`, and then finds the bug.

use netsplit::client::{Arrivals, Client, ClientOptions, Script};
use netsplit::{nemesis, observe::metrics::Metrics, plot, prelude::*, service::*};
use netsplit_models::queue::{self, MessageQueue};
use netsplit_models::raft::{self, Store};
use std::collections::BTreeSet;

const PRICE: u64 = 10;

/// Places the order with this number. The response says whether the shop has accepted it.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
struct Order(u64);

impl Request for Order {
    type Response = bool;
    fn is_failure(is_accepted: &bool) -> bool {
        !is_accepted
    }
}

/// The amount that each order was charged.
type Charges = Store<Order, u64>;

async fn shop(node: Node, store: Charges, queue: MessageQueue<Order>) {
    node.server(async move |order: Order| {
        match store.get(node, order).timeout(milliseconds(100)).attempts(3).await {
            Ok(None) => queue.publish(node, order).timeout(milliseconds(200)).await == Ok(Ok(())),
            paid => paid.is_ok(),
        }
    })
    .await
}

#[derive(Clone, Debug, Default, Hash)]
struct Billing {
    seen: BTreeSet<Order>,
}

async fn billing(node: Node<Billing>, store: Charges, queue: MessageQueue<Order>, has_bug: bool) {
    let mut orders = queue.subscribe(node).await;
    loop {
        let delivery = orders.recv().await;
        let order = delivery.message;
        let Ok(charged) = store.get(node, order).timeout(milliseconds(100)).attempts(5).await else {
            continue;
        };
        let is_new =
            if has_bug { node.state(|billing| billing.seen.insert(order)) } else { charged.is_none() };
        if is_new {
            let total = charged.unwrap_or(0) + PRICE;
            _ = store.put(node, order, total).timeout(milliseconds(100)).attempts(u32::MAX).await;
        }
        orders.acknowledge(delivery);
    }
}

fn service(seed: u64, has_bug: bool) -> Simulation {
    let mut sim = Simulation::new(seed);
    let store = Store::add(&mut sim, "store", &raft::Parameters::default());
    let queue = MessageQueue::add(&mut sim, "queue", &queue::Parameters::default());
    let shop = sim.add("shop", Async::new(move |node| shop(node, store, queue))).id();
    let billing = move |node| billing(node, store, queue, has_bug);
    sim.add("billing", Async::with_state(Billing::default(), billing));
    let arrivals = Arrivals::Open(milliseconds(100).into());
    let options = ClientOptions { arrivals, timeout: seconds(1), ..Default::default() };
    let orders = Script((1..=100).map(Order).collect());
    sim.add_client_running("customer", Client::with_workload(Rpc::default(), orders, shop, options));
    sim
}

fn charged_once(world: &World) -> Result<(), String> {
    let Some(charges) = Charges::find(world, "store").entries(world) else { return Ok(()) };
    let twice = charges.iter().find(|(_, charged)| **charged > PRICE);
    twice.map_or(Ok(()), |(order, charged)| Err(format!("{order:?} was charged {charged}")))
}

fn all_processed(world: &World) -> bool {
    MessageQueue::<Order>::find(world, "queue").messages(world).is_some_and(|orders| orders.is_empty())
}

/// The sweep also has the checks that the store and the queue bring.
fn sweep(has_bug: bool) -> netsplit::check::Sweep<'static> {
    netsplit::check(move |seed| service(seed, has_bug))
        .faults(nemesis::all())
        .always("no order is charged twice", charged_once)
        .converges_to("all orders are processed", all_processed)
}

fn draw() -> Result<(), Box<dyn std::error::Error>> {
    let mut sim = service(1, false);
    let metrics = sim.observe(Metrics::default());
    for name in ["leader", "queue"] {
        sim.run_for(seconds(3));
        let leader = Charges::find(sim.world(), "store").leader(sim.world());
        let node = sim.world().find(name).or(leader).ok_or("nobody leads")?;
        sim.crash(node);
        sim.run_for(seconds(1));
        sim.restart(node);
    }
    sim.run_for(seconds(3));
    let orders = sim.observer(metrics).of_types(&["Order"]);
    let title = "Orders while the store's leader and the queue crash";
    std::fs::create_dir_all("out")?;
    for name in ["availability", "latency-over-time"] {
        let figure =
            plot::Plot::default().preset(name).draw(&orders, title, seconds(10), milliseconds(500))?;
        figure.save(format!("out/{name}.png"))?;
    }
    Ok(())
}

fn main() {
    draw().expect("the figures can be written");
    sweep(true).run();
}

#[test]
fn the_sweep_finds_the_planted_bug_and_no_other() {
    let violation = sweep(true).report().violation.expect("the bug is found");
    assert!(violation.to_string().contains("was charged 20"), "{violation}");
    assert!(sweep(false).seeds(0..5).search_states(0).report().violation.is_none());
}
