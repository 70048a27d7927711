//! A replicated register stays consistent, and is unavailable in a partition. With `BUG=1`, it stays available instead.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};

#[derive(Clone, Debug, Hash)]
struct Write(u64);
impl Request for Write {
    type Response = Result<(), TimedOut>;
}

#[derive(Clone, Debug, Hash)]
struct Read;
impl Request for Read {
    type Response = u64;
}

async fn replica(node: Node<u64>, backup: Option<NodeId>) {
    node.spawn(node.server(async move |Read| node.state(|latest| *latest)));
    node.server(async move |Write(version)| {
        node.state(|latest| *latest = version.max(*latest));
        let Some(backup) = backup else { return Ok(()) };

        let copied = node.call(backup, Write(version)).timeout(milliseconds(100)).await;
        if std::env::var("BUG").is_ok() { Ok(()) } else { copied? }
    })
    .await
}

async fn user(node: Node, primary: NodeId, backup: NodeId) {
    for version in 1..=40 {
        node.sleep(milliseconds(200)).await;
        if node.call(primary, Write(version)).await == Ok(Ok(())) {
            assert_eq!(node.call(backup, Read).attempts(u32::MAX).await, Ok(version), "a stale read");
        }
    }
}

#[test]
fn a_read_sees_the_latest_write() {
    netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        let backup = sim.add("backup", Async::with_state(0, |node| replica(node, None))).id();
        let primary = sim.add("primary", Async::with_state(0, move |node| replica(node, Some(backup)))).id();
        sim.add_client_running("user", Async::new(move |node| user(node, primary, backup)));
        sim
    })
    .faults(nemesis::partitions())
    .run();
}
