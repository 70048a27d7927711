//! Two-phase commit is atomic. With `BUG=1`, the coordinator sends a decision before it is durable.
#![cfg(test)]

use netsplit::{nemesis, prelude::*, service::*};

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Phase {
    Prepare,
    Commit,
    Abort,
}
impl Request for Phase {
    type Response = bool;
}

async fn participant(node: Node<Vec<Phase>>) {
    node.server(async move |phase| {
        node.state(|heard| heard.push(phase));
        phase != Phase::Prepare || node.chance(9, 10)
    })
    .await
}

async fn coordinator(node: Node) {
    let [a, b] = ["participant-0", "participant-1"].map(|name| node.find(name));

    // A coordinator that restarts without a decision aborts.
    if node.read::<bool>("commits").unwrap().is_none() {
        node.write("commits", &false);
        node.sync().await;
        let votes = join(node.call(a, Phase::Prepare), node.call(b, Phase::Prepare)).await;
        node.write("commits", &(votes == (Ok(true), Ok(true))));
    }
    if std::env::var("BUG").is_err() {
        node.sync().await;
    }

    let decision = if node.read("commits").unwrap() == Some(true) { Phase::Commit } else { Phase::Abort };
    _ = join(node.call(a, decision).attempts(u32::MAX), node.call(b, decision).attempts(u32::MAX)).await;
}

#[test]
fn no_transaction_is_both_committed_and_aborted() {
    let any = |world: &World, phase| world.each::<Async<Vec<Phase>>>().any(|heard| heard.contains(&phase));
    netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add("coordinator", Async::new(coordinator));
        sim.add_group("participant", 2, |_, _| Async::with_state(Vec::new(), participant));
        sim
    })
    .faults(nemesis::all())
    .always("all decide alike", move |world| !(any(world, Phase::Commit) && any(world, Phase::Abort)))
    .reachable("a commit", move |world| any(world, Phase::Commit))
    .run();
}
