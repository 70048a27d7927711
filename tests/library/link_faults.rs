//! Links that lose, duplicate and keep order, compared with probability theory.

use netsplit::check::shrink::Case;
use netsplit::fault::{Fault, LinkFault};
use netsplit::nemesis;
use netsplit::network::links::Links;
use netsplit::prelude::*;
use std::collections::BTreeSet;

/// Sends a number every millisecond.
#[derive(Clone, Debug, Hash)]
struct Sender {
    count: u64,
}

impl Process for Sender {
    type Message = u64;
    type Timer = u64;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.on_timer(0, ctx);
    }

    fn on_timer(&mut self, number: u64, ctx: &mut Context<Self>) {
        if number < self.count {
            ctx.send(receiver(), number);
            ctx.set_timer(number + 1, milliseconds(1));
        }
    }

    fn on_message(&mut self, _: NodeId, _: u64, _: &mut Context<Self>) {}
}

#[derive(Clone, Debug, Default, Hash)]
struct Receiver(Vec<u64>);

impl Process for Receiver {
    type Message = u64;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, number: u64, _: &mut Context<Self>) {
        self.0.push(number);
    }
}

fn receiver() -> NodeId {
    NodeId::new(0)
}

fn sender() -> NodeId {
    NodeId::new(1)
}

fn line(seed: u64, count: u64) -> Simulation<u64> {
    let mut sim = Simulation::new(seed);
    sim.add("receiver", Receiver::default());
    sim.add_clients("sender", 1, |_, _| Sender { count });
    sim
}

fn numbers(world: &World) -> &[u64] {
    &world.get::<Receiver>(receiver()).unwrap().0
}

/// Returns what arrives of 10,000 numbers.
fn received(set_up: impl FnOnce(&mut Simulation<u64>)) -> Vec<u64> {
    let mut sim = line(1, 10_000);
    set_up(&mut sim);
    sim.run();
    numbers(sim.world()).to_vec()
}

#[track_caller]
fn assert_binomial(count: usize, trials: f64, probability: f64) {
    let deviation = (trials * probability * (1.0 - probability)).sqrt();
    assert!((count as f64 - trials * probability).abs() < 4.0 * deviation, "{count} of {trials}");
}

#[test]
fn a_loss_hits_only_its_interval_and_leaves_other_messages_as_they_were() {
    let links = Links { from: vec![sender()], to: vec![receiver()], one_way: true };
    let fault = Fault::Link { links, fault: LinkFault::loss(0.3) };
    let lossy = received(|sim| {
        sim.schedule(seconds(7), fault.repair().unwrap());
        sim.schedule(seconds(2), fault);
    });

    let arrived = BTreeSet::from_iter(&lossy);
    let (kept, lost): (Vec<u64>, Vec<u64>) = received(|_| {}).iter().partition(|it| arrived.contains(it));
    assert_eq!(kept, lossy);
    assert!(lost.iter().all(|number| (2_000..7_000).contains(number)));
    assert_binomial(lost.len(), 5_000.0, 0.3);
}

#[test]
fn overlapping_faults_and_the_network_are_independent() {
    let all = received(|sim| {
        sim.set_loss(0.2);
        for fault in [LinkFault::loss(0.5), LinkFault::loss(0.5), LinkFault::duplication(0.25)] {
            sim.degrade_links(sender(), receiver(), fault);
        }
    });

    let distinct = BTreeSet::from_iter(&all).len();
    assert_binomial(distinct, 10_000.0, 0.8 * 0.5 * 0.5);
    assert_binomial(all.len() - distinct, distinct as f64, 0.25);
}

#[test]
fn ordered_links_keep_order_under_duplication_and_the_end_of_a_delay() {
    let disturbed = |order: fn(&mut Simulation<u64>)| {
        received(|sim| {
            order(sim);
            sim.set_duplication(0.1);
            sim.slow_links(sender(), receiver(), seconds(1));
            sim.schedule(seconds(3), Fault::Heal);
        })
    };

    let mut unordered = disturbed(|sim| sim.keep_order_of(receiver(), sender()));
    assert!(!unordered.is_sorted());
    unordered.sort();
    assert_eq!(disturbed(|sim| sim.keep_order()), unordered);
    assert_eq!(disturbed(|sim| sim.keep_order_of(sender(), receiver())), unordered);
}

#[test]
fn no_search_strategy_reorders_an_ordered_link() {
    let ordered = |seed| {
        let mut sim = line(seed, 20);
        sim.keep_order();
        sim
    };
    let faults =
        nemesis::slow_links().among("sender", &[sender()], &[receiver(), sender()]).and(nemesis::losses());
    let sweep = netsplit::check(ordered).faults(faults.until(milliseconds(20)));
    sweep.always("in order", |world| numbers(world).is_sorted()).run();
}

#[test]
fn the_nemesis_reaches_clients_and_its_fault_shrinks_to_one_message() {
    for (nemesis, edit) in [(nemesis::losses(), "; drop n"), (nemesis::duplicates(), "; duplicate n")] {
        let failure = std::panic::catch_unwind(|| {
            netsplit::check(|seed| line(seed, 50))
                .faults(nemesis.until(milliseconds(50)))
                .duration(seconds(1))
                .eventually_after_heal("each arrives once", |world| numbers(world).len() == 50)
                .run();
        });
        let report = failure.unwrap_err().downcast::<String>().unwrap();
        assert!(report.contains("shrunk to 1 altered message") && report.contains(edit), "{report}");
    }
}

#[test]
fn all_network_faults_reach_the_client_of_a_single_server() {
    let sweep = netsplit::check(|seed| line(seed, 100)).faults(nemesis::all().until(milliseconds(100)));
    let inert = sweep.seeds(0..20).search_states(0).report().inert;
    assert_eq!(inert, ["bridges", "clock_drifts", "clock_jumps", "majorities_ring", "slow_disks"]);
}

#[test]
fn cases_keep_these_faults() {
    let text = "seed 1\nloss 0.07% on {n0 n1} | {n0 n1} at 1s until 2s\nduplication 100% on {n0} > {n1} at 1s\nwipe n0 at 3s";
    assert_eq!(text.parse::<Case>().unwrap().to_string(), text);

    for percent in ["101", "-1", "NaN"] {
        let case: Case = text.replace("100", percent).parse().unwrap();
        assert!(case.apply(&mut line(1, 0)).unwrap_err().contains("a probability must be from 0 to 1"));
    }
}
