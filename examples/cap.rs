//! A register on three replicas chooses consistency: in a partition, only the majority answers. With `has_bug`, it chooses
//! availability, and a read is stale.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};

const REPLICAS: usize = 3;
const MAJORITY: usize = REPLICAS / 2 + 1;

/// There is one writer, so a counter serves as both value and timestamp.
type Version = u64;

#[derive(Clone, Debug, Hash)]
struct Write {
    version: Version,
}
impl Request for Write {
    type Response = Result<(), TimedOut>;
}

#[derive(Clone, Debug, Hash)]
struct Read;
impl Request for Read {
    type Response = Result<Version, TimedOut>;
}

/// Offers a version to another replica, which answers with the latest that it has.
#[derive(Clone, Debug, Hash)]
struct Replicate {
    version: Version,
}
impl Request for Replicate {
    type Response = Version;
}

#[derive(Clone, Debug, Hash)]
struct Replica {
    peers: Vec<NodeId>,
    latest: Version,
}

impl Replica {
    fn merge(&mut self, version: Version) -> Version {
        self.latest = self.latest.max(version);
        self.latest
    }
}

async fn replica(node: Node<Replica>, has_bug: bool) {
    node.spawn(node.server(async move |Replicate { version }| node.state(|replica| replica.merge(version))));
    node.spawn(node.server(async move |Read| reach_majority(node, has_bug).await));
    node.server(async move |Write { version }| {
        node.state(|replica| replica.merge(version));
        reach_majority(node, has_bug).await?;
        Ok(())
    })
    .await
}

/// Exchanges versions with a majority, and returns the latest. Any two majorities share a replica, so no write is missed.
async fn reach_majority(node: Node<Replica>, has_bug: bool) -> Result<Version, TimedOut> {
    let mut version = node.state(|replica| replica.latest);
    let mut reached = 1;

    for peer in node.state(|replica| replica.peers.clone()) {
        if let Ok(theirs) = node.call(peer, Replicate { version }).timeout(milliseconds(100)).await {
            version = node.state(|replica| replica.merge(theirs));
            reached += 1;
        }
        if reached == MAJORITY {
            return Ok(version);
        }
    }

    // This replica is in the minority, and has the choice of the CAP theorem.
    if has_bug { Ok(version) } else { Err(TimedOut) }
}

async fn user(node: Node) {
    let mut version = 0;
    while !node.is_draining() {
        node.sleep(milliseconds(200)).await;
        version += 1;

        let Ok(Ok(())) = node.call(any_replica(node), Write { version }).await else { continue };
        let Ok(Ok(read)) = node.call(any_replica(node), Read).await else { continue };
        assert!(read == version, "a stale read: version {read} after the write of version {version}");
    }
}

fn any_replica(node: Node) -> NodeId {
    node.find(&format!("replica-{}", node.choose(REPLICAS as u32)))
}

fn cluster(seed: u64, has_bug: bool) -> Simulation {
    let mut sim = Simulation::new(seed);
    let replicas = sim.add_group("replica", REPLICAS, |id, all| {
        let peers = all.iter().copied().filter(|peer| *peer != id).collect();
        Async::with_state(Replica { peers, latest: 0 }, move |node| replica(node, has_bug))
    });
    sim.add_quorum(&replicas, MAJORITY);
    sim.add_client_running("user", Async::new(user));
    sim
}

fn sweep(has_bug: bool) {
    netsplit::check(|seed| cluster(seed, has_bug))
        .faults(nemesis::partitions())
        .progress("the majority stays available")
        .run();
}

#[test]
fn a_read_sees_the_latest_write() {
    sweep(false);
}

#[test]
#[ignore = "fails, to show the report of the bug"]
fn an_available_minority_reads_stale_values() {
    sweep(true);
}
