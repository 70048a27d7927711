//! The faults that only random walks have, and the limits that they keep.

use netsplit::check::shrink::{Case, FaultInterval};
use netsplit::check::{Property, Sweep, Way};
use netsplit::fault::{Change, Fault, FaultKind};
use netsplit::internal::experiment::{End, Experiment};
use netsplit::internal::faults::FaultSchedule;
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

#[derive(Clone, Debug, Hash)]
struct Deposit(u64);

/// Sends numbered deposits to the next node, and notes how far back a duplicate has come.
#[derive(Clone, Debug, Default, Hash)]
struct Bank {
    has_disk: bool,
    reads_clock: bool,
    sent: u64,
    received: Vec<u64>,
    oldest_duplicate: usize,
}

impl Process for Bank {
    type Message = Deposit;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if self.has_disk {
            ctx.write("started", &true);
            ctx.sync();
        }
        ctx.set_timer((), milliseconds(400));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.reads_clock {
            ctx.now();
        }
        self.sent += 1;
        ctx.send(NodeId::new((ctx.id().index() + 1) % 3), Deposit(self.sent));
        ctx.set_timer((), milliseconds(400));
    }

    fn on_message(&mut self, _: NodeId, Deposit(id): Deposit, _: &mut Context<Self>) {
        match self.received.iter().rev().position(|old| *old == id) {
            Some(age) => self.oldest_duplicate = self.oldest_duplicate.max(age),
            None => self.received.push(id),
        }
    }
}

fn banks(bank: &Bank, nemesis: Nemesis) -> Sweep<'_> {
    let cluster = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("bank", 3, |_, _| bank.clone());
        sim
    };
    netsplit::check(cluster).faults(nemesis)
}

#[test]
fn a_duplicate_is_as_late_as_the_bound_on_delays_allows() {
    let way = |reads_clock, nemesis| {
        let bank = Bank { reads_clock, ..Bank::default() };
        let sweep =
            banks(&bank, nemesis).always_of_each("three ids suffice", |it: &Bank| it.oldest_duplicate < 3);
        sweep.report().violation.map(|it| it.way)
    };
    let both = || nemesis::duplicates().and(nemesis::slow_links());

    assert_eq!(way(false, both()), Some(Way::Walk));
    assert_eq!(way(true, both()), None);
    assert_eq!(way(false, nemesis::duplicates()), None);
    assert_eq!(way(false, nemesis::slow_links()), None);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn all_servers_lose_power_if_they_have_disks_or_on_request() {
    let are_all_down = |has_disk, nemesis| {
        let bank = Bank { has_disk, ..Bank::default() };
        let sweep =
            banks(&bank, nemesis).reachable("all are down", |world| world.ids().all(|id| !world.is_up(id)));
        sweep.report().unreached.is_empty()
    };

    assert!(are_all_down(true, nemesis::all()));
    assert!(are_all_down(false, nemesis::power_failures()));
    assert!(!are_all_down(false, nemesis::all()));
    assert!(!are_all_down(true, nemesis::crashes()));
    assert!(!are_all_down(true, nemesis::all().without(nemesis::power_failures())));
    assert!(!are_all_down(true, nemesis::all().without(nemesis::crashes())));
}

#[test]
fn a_time_limit_leaves_time_for_walks() {
    let bank = Bank::default();
    let sweep = banks(&bank, nemesis::duplicates().and(nemesis::slow_links())).time(minutes(10));
    let report = sweep.always_of_each("three ids suffice", |it: &Bank| it.oldest_duplicate < 3).report();

    assert_eq!(report.violation.map(|it| it.way), Some(Way::Walk));
    assert!(report.seeds < 1_000, "{}", report.seeds);
}

/// Sends a burst of deposits at its start, before the faults of any seed.
#[derive(Clone, Debug, Default, Hash)]
struct Burst {
    received: u64,
}

impl Process for Burst {
    type Message = Deposit;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        (0..5).for_each(|number| ctx.send(NodeId::new(1 - ctx.id().index()), Deposit(number)));
    }

    fn on_message(&mut self, _: NodeId, _: Deposit, _: &mut Context<Self>) {
        self.received += 1;
    }
}

#[test]
fn walks_give_evidence_that_seeds_lack() {
    let burst = || {
        let cluster = |seed| {
            let mut sim = Simulation::new(seed);
            sim.add_group("bank", 2, |_, _| Burst::default());
            sim
        };
        let has_copy = |world: &World| world.each::<Burst>().any(|it| it.received > 5);
        let property = Property::always("copies are harmless", |_| true).exercised_if(has_copy);
        netsplit::check(cluster).faults(nemesis::duplicates()).properties([property])
    };

    let of_seeds = burst().search_states(0).report();
    assert_eq!(
        (of_seeds.inert, of_seeds.unreached),
        (vec!["duplicates".into()], vec!["copies are harmless".into()])
    );
    burst().run();
}

/// Returns the cases of up to 200 walks.
fn walks(servers: usize, nemesis: Nemesis, property: Property<'static>) -> Vec<Case> {
    walks_of(Bank::default(), servers, nemesis, property)
}

fn walks_of(bank: Bank, servers: usize, nemesis: Nemesis, property: Property<'static>) -> Vec<Case> {
    let experiment = Experiment {
        scenario: Box::new(move |seed| {
            let mut sim = Simulation::new(seed);
            sim.add_group("bank", servers, |_, _| bank.clone());
            sim.into()
        }),
        faults: FaultSchedule { nemesis: Some(nemesis), ..FaultSchedule::default() },
        properties: vec![property],
        promises: Vec::new(),
        end: End::At(netsplit::simulation::time::Time::ZERO + seconds(10)),
    };
    (0..200).filter_map(|walk| Some(experiment.walk(walk..walk + 1, 1, &|| true)?.0)).collect()
}

/// Most walks violate this, and so return their faults.
fn is_early() -> Property<'static> {
    Property::always("it is early", |world| world.each::<Bank>().all(|it| it.sent < 7))
}

#[test]
fn only_all_delays_the_messages_of_a_process_with_a_clock_for_long() {
    let has_long_delay = |nemesis| {
        let cases = walks_of(Bank { reads_clock: true, ..Bank::default() }, 3, nemesis, is_early());
        let mut edits = cases.iter().flat_map(|case| &case.edits);
        edits.any(|edit| matches!(edit.change, Change::Delay(delay) if delay > milliseconds(600)))
    };

    assert!(has_long_delay(nemesis::all()));
    assert!(!has_long_delay(nemesis::slow_links()));
    assert!(!has_long_delay(nemesis::all().lasting(milliseconds(1)..=seconds(1))));
}

#[test]
fn rounds_mostly_cut_off_the_largest_minority() {
    let cases = walks(7, nemesis::partitions(), is_early());
    let minorities =
        Vec::from_iter(cases.iter().flat_map(|case| &case.faults).map(|interval| match &interval.fault {
            Fault::Partition(links) => links.from.len().min(links.to.len()),
            other => panic!("{other:?} is no partition"),
        }));
    let largest = minorities.iter().filter(|size| **size == 3).count();
    assert!(2 * largest > minorities.len() && minorities.contains(&1), "{minorities:?}");
}

#[test]
fn the_only_server_in_two_successive_majorities_restarts_between_them() {
    let is_at_overlap = |faults: &[FaultInterval], crash: &FaultInterval| {
        let Fault::Crash(node) = crash.fault else { return false };
        let adjacent = faults.iter().filter(|cut| cut.at == crash.at || cut.until == Some(crash.at));
        let minorities = adjacent.filter_map(|cut| match &cut.fault {
            Fault::Partition(links) => [&links.from, &links.to].into_iter().min_by_key(|side| side.len()),
            _ => None,
        });
        let cut_off = BTreeSet::from_iter(minorities.flatten());
        cut_off.len() == 6 && !cut_off.contains(&node)
    };

    let cases = walks(7, nemesis::partitions().and(nemesis::crashes()), is_early());
    let count =
        cases.iter().filter(|case| case.faults.iter().any(|it| is_at_overlap(&case.faults, it))).count();
    assert!(count >= 5, "{count}");
}

#[test]
fn a_late_duplicate_does_not_count_against_a_check_that_reads_the_time() {
    let violations = |reads_time: bool| {
        let property = Property::always("three ids suffice", move |world| {
            if reads_time {
                world.now();
            }
            world.each::<Bank>().all(|it| it.oldest_duplicate < 3)
        });
        walks(3, nemesis::duplicates().and(nemesis::slow_links()), property).len()
    };
    assert!(violations(false) > 0);
    assert_eq!(violations(true), 0);
}

#[test]
fn rounds_and_restarts_keep_the_nodes_and_durations_of_the_nemesis() {
    let nodes = [0, 1, 2].map(NodeId::new);
    let lasting = milliseconds(100)..=milliseconds(300);
    let crashes = nemesis::crashes().among("first", &nodes[..1], &nodes);
    let nemesis = nemesis::partitions().and(crashes).lasting(lasting.clone());

    let mut kinds = BTreeSet::new();
    for case in walks(3, nemesis, is_early()) {
        assert_eq!(case.edits, []);
        for interval in &case.faults {
            assert!(lasting.contains(&(interval.until.expect("a repair") - interval.at)), "{interval}");
            assert!(
                interval.fault == Fault::Crash(nodes[0]) || matches!(interval.fault, Fault::Partition(_)),
                "{interval}"
            );
            kinds.extend(interval.fault.kind());
        }

        for (one, next) in case.faults.iter().zip(case.faults.iter().skip(1)) {
            assert!(
                one.fault.kind() != next.fault.kind() || one.until < Some(next.at),
                "{next} prolongs {one}"
            );
        }
    }
    assert_eq!(kinds, [FaultKind::Crash, FaultKind::Partition].into());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn shrinking_finds_a_small_case_that_is_no_part_of_the_large_one() {
    let bank = Bank::default();
    let crashes = nemesis::crashes().every(milliseconds(100)).lasting(milliseconds(10)..=milliseconds(20));
    let nemesis = crashes.and(nemesis::duplicates()).and(nemesis::slow_links());
    // Seed 0 needs a dozen crashes. One late copy would do, or one late restart, after which ids repeat.
    let is_sound = |(changes, was_whole): &mut (u32, bool), world: &World| {
        let is_whole = world.ids().all(|id| world.is_up(id));
        *changes += u32::from(std::mem::replace(was_whole, is_whole) != is_whole);
        *changes < 24 && world.each::<Bank>().all(|it| it.oldest_duplicate < 3)
    };

    let sweep = banks(&bank, nemesis).always_remembering("it is sound", (0, true), is_sound);
    let panic = catch_unwind(AssertUnwindSafe(|| sweep.run())).expect_err("a violation");
    let report = panic.downcast_ref::<String>().expect("a report");
    assert!(report.contains("shrunk to 1 "), "{report}");
}

/// Tells a random node all that it knows, once in ten minutes.
#[derive(Clone, Debug, Default, Hash)]
struct Gossip(BTreeSet<NodeId>);

impl Process for Gossip {
    type Message = BTreeSet<NodeId>;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.0.insert(ctx.id());
        ctx.set_timer((), minutes(10));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        let peer = (ctx.id().index() + 1 + ctx.choose(4) as usize) % 5;
        ctx.send(NodeId::new(peer), self.0.clone());
        self.on_start(ctx);
    }

    fn on_message(&mut self, _: NodeId, known: BTreeSet<NodeId>, _: &mut Context<Self>) {
        self.0.extend(known);
    }
}

#[test]
fn a_walk_in_which_gossip_is_unlucky_is_not_stuck() {
    let cluster = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("node", 5, |_, _| Gossip::default());
        sim
    };
    let agree = |world: &World| world.each::<Gossip>().all(|it| it.0.len() == 5);
    netsplit::check(cluster).faults(nemesis::all()).converges_to("all know all", agree).run();
}
