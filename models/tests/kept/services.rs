//! Three services with a known bug each, and harmless edits of their code.

use netsplit::check::{Promise, Property};
use netsplit::distribution::exponential;
use netsplit::internal::experiment::{End, Experiment};
use netsplit::internal::faults::FaultSchedule;
use netsplit::service::map::{Delete, Get, Put};
use netsplit::simulation::time::{Duration, Time};
use netsplit::{nemesis, prelude::*, service::*};
use netsplit_models_consensus::raft::{self, Store};
use netsplit_models_messaging::queue::MessageQueue;
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Version {
    Original,
    Fixed,
    /// Two more replicas of the store, or members of the fleet.
    MoreNodes,
    /// Callers also ping their server.
    Pings,
    /// All timeouts of calls, in percent.
    Timeouts(u64),
    /// All pauses between calls, in percent.
    Pauses(u64),
}

pub const EDITS: [Version; 6] = [
    Version::MoreNodes,
    Version::Pings,
    Version::Timeouts(80),
    Version::Timeouts(125),
    Version::Pauses(80),
    Version::Pauses(125),
];

type Service = fn(Version) -> Experiment<'static>;

pub const SERVICES: [(&str, Service); 3] =
    [("a stale cache", cache), ("a double charge", orders), ("a retry storm", storm)];

#[derive(Clone, Debug, Hash)]
struct Ping;

impl Request for Ping {
    type Response = ();
}

impl Version {
    fn timeout(self, ms: u64) -> Duration {
        milliseconds(if let Version::Timeouts(percent) = self { ms * percent / 100 } else { ms })
    }

    fn pause(self, ms: u32) -> Duration {
        let percent = if let Version::Pauses(percent) = self { percent } else { 100 };
        milliseconds(u64::from(ms) * percent / 100)
    }

    fn nodes(self, count: usize) -> usize {
        if self == Version::MoreNodes { count + 2 } else { count }
    }

    fn add_store(self, sim: &mut Simulation) -> Store<u64, u64> {
        Store::add(sim, "store", &raft::Parameters { replicas: self.nodes(3), ..Default::default() })
    }

    async fn ping<S: netsplit::process::Value>(self, node: Node<S>, server: NodeId) {
        if self == Version::Pings {
            _ = node.call(server, Ping).timeout(milliseconds(50)).await;
        }
    }
}

/// Returns the default sweep under `nemesis::all()`.
fn experiment(set_up: impl Fn(&mut Simulation) + Sync + 'static) -> Experiment<'static> {
    Experiment {
        scenario: Box::new(move |seed| {
            let mut sim = Simulation::new(seed);
            set_up(&mut sim);
            sim.into()
        }),
        faults: FaultSchedule { nemesis: Some(nemesis::all()), ..FaultSchedule::default() },
        properties: Vec::new(),
        promises: Vec::new(),
        end: End::Settled { heal: Time::ZERO + seconds(10), within: seconds(60) },
    }
}

/// Both requests return the cached value, or else a lease.
#[derive(Clone, Debug, Hash)]
enum Cache {
    Lookup,
    Fill(u32, Option<u64>),
}

impl Request for Cache {
    type Response = Result<Option<u64>, u32>;
}

async fn cache_server(node: Node<Option<Result<Option<u64>, u32>>>, version: Version) {
    node.spawn(node.server(async |Ping| ()));
    node.spawn(node.server(async move |_: Delete<u64>| {
        node.state(Option::take);
        Ok(())
    }));
    node.spawn(node.server(async move |request: Cache| {
        node.state(|entry| match request {
            Cache::Fill(lease, value) if version != Version::Fixed || *entry == Some(Err(lease)) => {
                *entry.insert(Ok(value))
            }
            _ => *entry.get_or_insert_with(|| Err(node.choose(u32::MAX))),
        })
    }));
}

async fn web(node: Node, store: Store<u64, u64>, cache: NodeId, version: Version) {
    let timeout = version.timeout(200);
    node.spawn(node.server(async move |Put(key, value)| {
        store.put(node, key, value).timeout(timeout).attempts(3).await?;
        node.call(cache, Delete(key)).timeout(timeout).attempts(3).await?
    }));
    node.spawn(node.server(async move |Get(key, _)| {
        version.ping(node, cache).await;
        let mut request = Cache::Lookup;
        loop {
            request = match node.call(cache, request).timeout(timeout).await? {
                Ok(hit) => return Ok(hit),
                Err(lease) => Cache::Fill(lease, store.get(node, key).timeout(timeout).attempts(3).await?),
            };
        }
    }));
}

/// A slow reader fills the cache after a writer has invalidated it.
fn cache(version: Version) -> Experiment<'static> {
    let set_up = move |sim: &mut Simulation| {
        let store = version.add_store(sim);
        let cache = sim.add("cache", Async::with_state(None, move |node| cache_server(node, version))).id();
        for (name, first) in [("ant", 100u64), ("bee", 200), ("cat", 300)] {
            let web =
                sim.add(&format!("web-{name}"), Async::new(move |node| web(node, store, cache, version)));
            let user = async move |node: Node| {
                for value in first..first + 40 {
                    node.sleep(version.pause(node.choose(400))).await;
                    match node.chance(1, 4) {
                        true => _ = node.call(web, Put(0u64, value)).await,
                        false => _ = node.call(web, Get::<u64, u64>::new(0)).await,
                    }
                }
            };
            sim.add_client_running(name, Async::new(user));
        }
    };
    Experiment { promises: vec![Promise::linearizable_map::<u64, u64>()], ..experiment(set_up) }
}

#[derive(Clone, Debug, Hash)]
struct Order(u64);

impl Request for Order {
    type Response = ();
}

async fn billing(node: Node, store: Store<u64, u64>, queue: MessageQueue<u64>, version: Version) {
    let (mut orders, mut seen) = (queue.subscribe(node).await, BTreeSet::new());
    let timeout = version.timeout(100);
    loop {
        let delivery = orders.recv().await;
        let order = delivery.message;
        let Ok(charges) = store.get(node, order).timeout(timeout).attempts(5).await else { continue };
        let is_new = if version == Version::Fixed { charges.is_none() } else { seen.insert(order) };
        if is_new {
            _ = store.put(node, order, charges.unwrap_or(0) + 1).timeout(timeout).attempts(u32::MAX).await;
        }
        orders.acknowledge(delivery);
    }
}

/// Billing remembers only in memory which orders the queue has delivered.
fn orders(version: Version) -> Experiment<'static> {
    let set_up = move |sim: &mut Simulation| {
        let (store, queue) = (version.add_store(sim), MessageQueue::add(sim, "queue", &Default::default()));
        sim.add("billing", Async::new(move |node| billing(node, store, queue, version)));
        let shop = async move |node: Node| {
            node.spawn(node.server(async |Ping| ()));
            node.server(async move |Order(order)| {
                _ = queue.publish(node, order).timeout(version.timeout(200)).await
            })
            .await;
        };
        let shop = sim.add("shop", Async::new(shop)).id();
        let customer = async move |node: Node| {
            for order in 1..=80 {
                node.sleep(version.pause(100)).await;
                version.ping(node, shop).await;
                _ = node.call(shop, Order(order)).await;
            }
        };
        sim.add_client_running("customer", Async::new(customer));
    };
    let once = |world: &World| {
        let charges = Store::<u64, u64>::find(world, "store").entries(world);
        charges.is_none_or(|charges| charges.values().all(|count| *count == 1))
    };
    Experiment { properties: vec![Property::always("no order is charged twice", once)], ..experiment(set_up) }
}

#[derive(Clone, Debug, Hash)]
struct Renew;

impl Request for Renew {
    type Response = bool;
    fn is_failure(is_granted: &bool) -> bool {
        !is_granted
    }
}

async fn member(node: Node<bool>, metadata: NodeId, version: Version) {
    node.sleep(version.pause(node.choose(2_000))).await;
    loop {
        version.ping(node, metadata).await;
        let result = node.call(metadata, Renew).timeout(version.timeout(500)).await;
        node.state(|is_serving| *is_serving = result == Ok(true));
        if let Ok(is_granted) = result {
            node.sleep(version.pause(if is_granted { 2_000 } else { node.choose(500) })).await;
        }
    }
}

/// Requests time out in a queue, which their retries keep full.
fn storm(version: Version) -> Experiment<'static> {
    let set_up = move |sim: &mut Simulation| {
        let metadata = async move |node: Node| {
            node.spawn(node.server(async |Ping| ()));
            let server =
                node.server(async |Renew| true).workers(2).service_time(exponential(milliseconds(50)));
            server.queue(if version == Version::Fixed { 4 } else { 1_000_000 }, false).await;
        };
        let metadata = sim.add("metadata", Async::new(metadata)).id();
        sim.add_group("member", version.nodes(30), |_, _| {
            Async::with_state(false, move |node| member(node, metadata, version))
        });
    };
    let recovers = |world: &World| world.each::<Async<bool>>().filter(|it| ***it).count() >= 27;
    Experiment {
        properties: vec![Property::eventually_after_heal("the fleet recovers", recovers)],
        ..experiment(set_up)
    }
}
