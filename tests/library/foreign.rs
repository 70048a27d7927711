//! Nodes of other crates, which cannot be cloned or hashed, behave like any process.

use netsplit::explorer::Explored;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::atomic::{AtomicU32, Ordering};

/// The crate: a counter with random steps, which stores its total and says how it changed.
struct Counter {
    total: u32,
}

impl Counter {
    fn add(&mut self, step: u32) -> String {
        self.total += step;
        format!("{} after {step}", self.total)
    }
}

/// The node that drives it.
struct Driven(Counter);

impl Foreign for Driven {
    type Message = String;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, _: String, ctx: &mut Context<Replayed<Self>>) {
        let step = 1 + ctx.choose(2);
        let answer = self.0.add(step);
        ctx.write("total", &self.0.total);
        ctx.sync();
        ctx.send(from, answer);
    }

    fn view(&self) -> impl Debug + Hash {
        self.0.total
    }
}

fn driven() -> Replayed<Driven> {
    Replayed::new(|ctx| {
        let total = ctx.read("total").expect("a number").unwrap_or(0);
        Driven(Counter { total })
    })
}

/// The same as a process of its own.
#[derive(Clone, Debug, Default, Hash)]
struct Own {
    total: u32,
}

impl Process for Own {
    type Message = String;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, _: String, ctx: &mut Context<Self>) {
        let step = 1 + ctx.choose(2);
        self.total += step;
        ctx.write("total", &self.total);
        ctx.sync();
        ctx.send(from, format!("{} after {step}", self.total));
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.total = ctx.read("total").expect("a number").unwrap_or(0);
    }
}

/// Three requests to one node.
fn asked<P: Process<Message = String>>(node: P) -> Simulation<String> {
    let mut sim = Simulation::new(5);
    let node = sim.add("node", node);
    let client = sim.add_mailbox("client");
    (0..3).for_each(|_| sim.send(client, node, "add".to_string()));
    sim
}

#[test]
fn a_node_that_cannot_be_cloned_is_searched_exhaustively() {
    let explore = |sim| -> Explored { netsplit::explore_from(sim).crashes(2).drops(1).run() };
    let (foreign, own) = (explore(asked(driven())), explore(asked(Own::default())));
    foreign.assert_holds();
    assert!(own.distinct > 100, "{own:?}");
    assert_eq!(foreign.distinct, own.distinct);
}

#[test]
fn a_node_starts_again_with_what_it_has_stored() {
    let mut sim = Simulation::new(5);
    let node = sim.add("node", driven());
    assert!(sim[node].node().is_none(), "it starts with the run");
    let client = sim.add_mailbox("client");
    sim.send(client, node, "add".to_string());
    sim.run();
    let total = sim[node].0.total;
    assert!(total > 0);
    sim.crash(node);
    sim.restart(node);
    sim.run();
    assert_eq!(sim[node].0.total, total);
    assert_eq!(format!("{:?}", sim[node]), total.to_string());
}

#[test]
#[should_panic(expected = "n0 is not a function of its inputs")]
fn a_node_with_randomness_of_its_own_is_reported() {
    static RANDOM: AtomicU32 = AtomicU32::new(0);
    let node = Replayed::new(|_| Driven(Counter { total: RANDOM.fetch_add(1, Ordering::Relaxed) }));
    netsplit::explore_from(asked(node)).run().assert_holds();
}
