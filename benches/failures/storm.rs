//! A retry storm: requests time out in a queue, which their retries keep full. The fix bounds the queue.

use netsplit::distribution::exponential;
use netsplit::{nemesis, prelude::*, service::*};

#[derive(Clone, Debug, Hash)]
struct Renew;

impl Request for Renew {
    type Response = bool;
    fn is_failure(is_granted: &bool) -> bool {
        !is_granted
    }
}

async fn member(node: Node<bool>, metadata: NodeId) {
    node.sleep(milliseconds(node.choose(2_000).into())).await;
    loop {
        let result = node.call(metadata, Renew).timeout(milliseconds(500)).await;
        node.state(|is_serving| *is_serving = result == Ok(true));
        if let Ok(is_granted) = result {
            let pause = if is_granted { 2_000 } else { node.choose(500) };
            node.sleep(milliseconds(pause.into())).await;
        }
    }
}

fn sweep(capacity: usize) -> netsplit::check::Sweep<'static> {
    netsplit::check(move |seed| {
        let mut sim = Simulation::new(seed);
        let metadata = async move |node: Node| {
            let server = node.server(async |Renew| true).workers(2);
            server.service_time(exponential(milliseconds(50))).queue(capacity, false).await;
        };
        let metadata = sim.add("metadata", Async::new(metadata)).id();
        sim.add_group("member", 30, |_, _| Async::with_state(false, move |node| member(node, metadata)));
        sim
    })
    .faults(nemesis::all())
    .eventually_after_heal("the fleet recovers", |world| {
        world.each::<Async<bool>>().filter(|is_serving| ***is_serving).count() >= 27
    })
}

#[test]
fn bug() {
    sweep(1_000_000).run();
}

#[test]
fn fixed() {
    sweep(4).run();
}
