//! Kafka's hanging transactions (KIP-890): a write that arrives after the marker of its transaction opens one that nobody ends.
//! The fix gives each transaction an epoch of its own.

use netsplit::{nemesis, prelude::*, service::*};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Hash)]
struct Produce {
    producer: u32,
    epoch: u32,
}
impl Request for Produce {
    type Response = bool;
}

#[derive(Clone, Debug, Hash)]
struct EndTxn {
    producer: u32,
    epoch: u32,
    commit: bool,
}
impl Request for EndTxn {
    type Response = ();
}

#[derive(Clone, Debug, Hash)]
struct Marker {
    producer: u32,
    epoch: u32,
}
impl Request for Marker {
    type Response = ();
}

#[derive(Clone, Debug, Default, Hash, serde::Serialize, serde::Deserialize)]
struct Partition {
    end: u64,
    /// The first offset of each producer's open transaction. Consumers read only below the lowest.
    open: BTreeMap<u32, u64>,
    epochs: BTreeMap<u32, u32>,
}

async fn store(node: Node<Partition>) {
    node.write("partition", &node.state(|partition| partition.clone()));
    node.sync().await;
}

async fn partition(node: Node<Partition>) {
    let stored = node.read("partition").unwrap().unwrap_or_default();
    node.state(|partition| *partition = stored);
    node.spawn(node.server(async move |Marker { producer, epoch }| {
        node.state(|partition| {
            let known = partition.epochs.entry(producer).or_default();
            if epoch >= *known {
                *known = epoch;
                partition.open.remove(&producer);
                partition.end += 1;
            }
        });
        store(node).await
    }));
    node.server(async move |Produce { producer, epoch }| {
        let accepted = node.state(|partition| {
            let accepted = epoch >= partition.epochs.get(&producer).copied().unwrap_or(0);
            if accepted {
                partition.open.entry(producer).or_insert(partition.end);
                partition.end += 1;
            }
            accepted
        });
        store(node).await;
        accepted
    })
    .await
}

async fn coordinator(node: Node, bumps: bool) {
    node.server(async move |EndTxn { producer, epoch, .. }| {
        let marker = Marker { producer, epoch: epoch + u32::from(bumps) };
        node.call(node.find("partition"), marker).attempts(u32::MAX).await.unwrap();
    })
    .await
}

async fn producer(node: Node, producer: u32, bumps: bool) {
    let mut epoch = 0;
    for _ in 0..5 {
        node.sleep(milliseconds(u64::from(node.choose(2000)))).await;
        let written =
            node.call(node.find("partition"), Produce { producer, epoch }).timeout(milliseconds(300)).await;
        let end = EndTxn { producer, epoch, commit: written == Ok(true) };
        node.call(node.find("coordinator"), end).attempts(u32::MAX).await.unwrap();
        epoch += u32::from(bumps);
    }
}

fn sweep(bumps: bool) -> netsplit::check::Sweep<'static> {
    netsplit::check(move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("partition", Async::with_state(Partition::default(), partition));
        sim.add("coordinator", Async::new(move |node| coordinator(node, bumps)));
        for id in 0..2 {
            sim.add_client_running("producer", Async::new(move |node| producer(node, id, bumps)));
        }
        sim
    })
    .faults(nemesis::all())
    .leads_to(
        "each transaction ends",
        |world| world.each::<Async<Partition>>().flat_map(|partition| partition.open.clone()).collect(),
        |world, (producer, offset)| {
            world.each::<Async<Partition>>().all(|partition| partition.open.get(producer) != Some(offset))
        },
    )
}

#[test]
fn bug() {
    sweep(false).run();
}

#[test]
fn fixed() {
    sweep(true).run();
}
