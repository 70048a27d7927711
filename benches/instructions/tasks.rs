//! The workload of `workloads.rs` with async nodes.

use super::workloads::{LOSS, Token, run};
use netsplit::distribution::exponential;
use netsplit::{prelude::*, service::*};

async fn forwarder(node: Node<u64>, nodes: u32, begins: u32) {
    let me = node.id().index() as u32;
    let forward = |token| {
        let drawn = node.choose(nodes - 1);
        node.send(NodeId::new((drawn + u32::from(drawn >= me)) as usize), token);
    };
    (0..begins).for_each(|_| forward(Token([1; 3])));
    loop {
        let (_, token) = node.recv::<Token>().await;
        node.state(|count| *count += token.0[0]);
        forward(token);
    }
}

/// Runs until `messages` messages have arrived.
pub fn messages(nodes: u32, each: u32, messages: u64) -> u64 {
    let mut sim = Simulation::new(1);
    sim.detach_all();
    sim.set_delay(exponential(milliseconds(5)));
    sim.set_loss(LOSS);
    sim.add_group("node", nodes as usize, |id, _| {
        let begins = if nodes == 2 && id.index() > 0 { 0 } else { each };
        Async::with_state(0, move |node| forwarder(node, nodes, begins))
    });
    (0..nodes).for_each(|_| assert!(sim.step()));
    let in_flight = if nodes == 2 { 1 } else { nodes * each };
    sim.add_part(|sim| run(sim, nodes as usize, in_flight as usize, messages));
    messages
}
