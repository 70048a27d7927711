//! Paxos chooses one value. With `BUG=1`, an acceptor answers before its vote is durable.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};

/// Prepares a ballot, or with a value asks to accept it. The response is the acceptor's promise and its latest vote.
#[derive(Clone, Copy, Debug, Hash)]
struct Ballot(u32, Option<u32>);
impl Request for Ballot {
    type Response = (u32, Option<(u32, u32)>);
}

async fn acceptor(node: Node) {
    node.server(async move |Ballot(ballot, value)| {
        let (mut promised, mut voted) = node.read("state").unwrap().unwrap_or((0, None));
        if ballot >= promised {
            (promised, voted) = (ballot, value.map(|value| (ballot, value)).or(voted));
            node.write("state", &(promised, voted));
        }
        if std::env::var("BUG").is_err() {
            node.sync().await;
        }
        (promised, voted)
    })
    .await
}

async fn proposer(node: Node<Option<u32>>, own: u32) {
    for ballot in (own..).step_by(2) {
        node.sleep(milliseconds(node.choose(3000).into())).await;
        let [a, b] = [ballot, ballot + 1].map(|n| node.find(&format!("acceptor-{}", n % 3)));
        let ask_majority =
            async |request: Ballot| match join(node.call(a, request), node.call(b, request)).await {
                (Ok(a), Ok(b)) if a.0 == ballot && b.0 == ballot => Some(a.1.max(b.1)),
                _ => None,
            };

        let Some(latest) = ask_majority(Ballot(ballot, None)).await else { continue };
        let value = latest.map_or(own, |(_, value)| value);
        if ask_majority(Ballot(ballot, Some(value))).await.is_some() {
            return node.state(|chosen| *chosen = Some(value));
        }
    }
}

#[test]
fn proposers_agree() {
    let chose = |world: &World, value| world.each::<Async<Option<u32>>>().any(|it| **it == Some(value));
    netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("acceptor", 3, |_, _| Async::new(acceptor));
        sim.add_client_running("ann", Async::with_state(None, |node| proposer(node, 1)));
        sim.add_client_running("bob", Async::with_state(None, |node| proposer(node, 2)));
        sim
    })
    .faults(nemesis::all())
    .always("one value is chosen", move |world| !(chose(world, 1) && chose(world, 2)))
    .run();
}
