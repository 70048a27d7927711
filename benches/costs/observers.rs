//! Measures the cost of observers and of a check after every event, and the gain from a second thread.

use crate::workloads::{Forwarder, Token, forwarders, run};
use crate::{ratio, workloads};
use netsplit::check::Sweep;
use netsplit::observe::metrics::Metrics;
use netsplit::observe::story::Story;
use netsplit::prelude::*;

/// Attaches an observer to a simulation, or does nothing.
type Attach = fn(&mut Simulation<Token>);

const OBSERVERS: [(&str, Attach); 3] = [
    ("digest", |sim| _ = sim.observe_digest()),
    ("trace", |sim| _ = sim.observe(Story::whole())),
    ("metrics", |sim| _ = sim.observe(Metrics::default())),
];

/// Runs W2 with 1,000 nodes and ten messages each.
fn large(attach: Attach) {
    one(1_000, 10, 1, 300_000, attach);
}

/// Runs W4: new simulations of five nodes and 200 messages.
fn small(attach: Attach) {
    (0..1_000).for_each(|seed| one(5, 1, seed, 200, attach));
}

fn one(nodes: u32, each: u32, seed: u64, messages: u64, attach: Attach) {
    let mut sim = forwarders(nodes, each, seed);
    attach(&mut sim);
    (0..nodes).for_each(|_| assert!(sim.step()));
    run(&mut sim, nodes as usize, (nodes * each) as usize, messages);
}

/// Returns a check over `seeds` seeds, with about 200 messages between five nodes each.
fn sweep<'a>(seeds: u64) -> Sweep<'a> {
    netsplit::check(|seed| workloads::forwarders(5, 1, seed)).seeds(0..seeds).duration(milliseconds(200))
}

/// A property that reads all five nodes and always holds.
fn counts(world: &World) -> bool {
    world.each::<Forwarder>().map(|node| node.count).sum::<u64>() < u64::MAX
}

/// Prints the cost of each observer.
pub fn costs() {
    for (workload, runs) in [("W2-1k", large as fn(Attach)), ("W4", small)] {
        for (name, attach) in OBSERVERS {
            println!("{name} {workload} {:.3}", ratio(|| runs(|_| {}), || runs(attach)));
        }
    }
    let blind = || sweep(1_000).threads(1).run();
    let checked = || sweep(1_000).threads(1).always("what nodes count is a number", counts).run();
    println!("always W4 {:.3}", ratio(blind, checked));
}

/// Prints the speedup by a second thread.
pub fn threads() {
    let on = |threads: usize| sweep(4_000).threads(threads).run();
    println!("check two-threads {:.3}", 1.0 / ratio(|| on(1), || on(2)));
}
