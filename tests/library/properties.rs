//! Properties that say why they are violated, and properties that remember, in sweeps and in exhaustive search.

use netsplit::check::Property;
use netsplit::explorer::Verdict;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::Checkpoint;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// A counter that counts up to three, and forgets the count in a crash.
#[derive(Clone, Debug, Default, Hash)]
struct Counter(u64);

impl Process for Counter {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.0 += 1;
        if self.0 < 3 {
            self.on_start(ctx);
        }
    }
}

fn counter(seed: u64) -> Simulation<()> {
    let mut sim = Simulation::new(seed);
    sim.add("counter", Counter::default());
    sim
}

/// Remembers the highest count.
fn never_falls(highest: &mut u64, world: &World) -> Result<(), String> {
    for Counter(count) in world.each() {
        if count < highest {
            return Err(format!("the count was {highest} and is {count}"));
        }
        *highest = *count;
    }
    Ok(())
}

#[test]
fn a_sweep_reports_why_something_that_was_true_is_not_true_any_more() {
    // Each seed begins with zero, or the second one would fail.
    let sweep =
        || netsplit::check(counter).seeds(0..20).always_remembering("the count never falls", 0, never_falls);
    assert_eq!(sweep().report().violation, None, "nothing crashes");
    let violation = sweep().faults(nemesis::crashes().until(seconds(2))).report().violation;
    let violation = violation.expect("a crash comes after the first count");
    assert!(violation.how.starts_with("the count was "), "{}", violation.how);
}

#[test]
fn what_must_happen_eventually_says_why_it_has_not() {
    let to_four = |world: &World| match world.each::<Counter>().map(|counter| counter.0).max() {
        Some(4) => Ok(()),
        count => Err(format!("the highest count is {count:?}")),
    };
    let report =
        netsplit::check(counter).seeds(0..1).eventually_after_heal("it counts to four", to_four).report();
    let how = report.violation.expect("it counts to three").how;
    assert_eq!(how, "the highest count is Some(3); the condition does not hold, and nothing is pending");
}

/// The crash leads back to the first state of the node. Only what the property remembers is different.
#[test]
fn in_a_search_what_a_property_remembers_is_part_of_the_state() {
    let search = || netsplit::explore(counter).always_remembering("the count never falls", 0, never_falls);
    search().run().assert_holds();

    let Verdict::Violated(path) = search().crashes(1).run().verdict else { panic!("a crash forgets") };
    assert_eq!(path.property, "the count never falls");
    assert_eq!(path.reason, "the count was 1 and is 0");
    let steps =
        ["timer () of counter fires", "counter crashes and loses 0 unsynced writes", "counter restarts"];
    assert_eq!(path.steps, steps);
}

#[test]
fn a_search_goes_on_from_a_known_state_if_a_property_remembers_something_new() {
    let states = |remembers: bool| {
        let search = netsplit::explore(counter).crashes(1);
        let search = match remembers {
            true => {
                search.always_remembering("it goes up and down", 0, |highest: &mut u64, world: &World| {
                    *highest = world.each().map(|Counter(count)| *count).max().unwrap_or(0).max(*highest);
                    true
                })
            }
            false => search,
        };
        search.run().distinct
    };
    // Four counts before the crash. After it, the counter is down or has one of four counts.
    assert_eq!(states(false), 4 + 5);
    // After it, the highest count of the run is remembered, too: the counter is down, or has at most that count.
    assert_eq!(states(true), 4 + 4 + (1 + 2 + 3 + 4));
}

/// The states of all counters, updated from those that have changed.
type Followed = (Checkpoint, BTreeMap<NodeId, String>);

fn all_changes_are_followed((seen, states): &mut Followed, world: &World) -> bool {
    let state = |node| format!("{:?} {}", world.get::<Counter>(node), world.is_paused(node));
    states.extend(world.changed::<Counter>(seen).map(|node| (node.id(), state(node))));
    world.nodes_of::<Counter>().all(|node| states[&node.id()] == state(node))
}

#[test]
fn a_property_that_looks_only_at_what_has_changed_misses_nothing() {
    let counters = |seed| {
        let mut sim = counter(seed);
        sim.add_group("counter", 3, |_, _| Counter::default());
        sim
    };
    netsplit::check(counters)
        .seeds(0..50)
        .faults(nemesis::crashes().and(nemesis::pauses()).until(seconds(2)))
        .always_remembering("all changes are followed", Followed::default(), all_changes_are_followed)
        .run();
    netsplit::explore(counters)
        .crashes(1)
        .always_remembering("all changes are followed", Followed::default(), all_changes_are_followed)
        .run()
        .assert_holds();
}

/// There are 20,000 events: each of 5,000 nodes starts, and counts to three.
#[test]
fn a_sampled_property_is_evaluated_after_every_few_events_and_at_the_end() {
    let (evaluated, saw_the_end) = (AtomicUsize::new(0), AtomicBool::new(false));
    let counters = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("counter", 5_000, |_, _| Counter::default());
        sim
    };
    let holds = |world: &World| {
        evaluated.fetch_add(1, Ordering::Relaxed);
        saw_the_end.fetch_or(world.each().all(|Counter(count)| *count == 3), Ordering::Relaxed);
        true
    };
    netsplit::check(counters)
        .seeds(0..1)
        .search_states(0)
        .sample_checks(5)
        .always("nothing goes wrong", holds)
        .run();
    let evaluated = evaluated.into_inner();
    assert!((3_000..6_000).contains(&evaluated), "{evaluated}");
    assert!(saw_the_end.into_inner());
}

/// A hundred nodes have 400 events, and so 40,000 states of nodes after events.
#[test]
fn only_processes_that_have_changed_are_asked() {
    let (each, all) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let scenario = |seed| {
        let mut sim = Simulation::<()>::new(seed);
        sim.add_group("counter", 100, |_, _| Counter::default());
        sim
    };
    let count = |counter: &Counter| {
        all.fetch_add(1, Ordering::Relaxed);
        (counter.0 > 2).then_some(counter.0)
    };
    let check = netsplit::check(scenario).seeds(0..1).search_states(0).always_of_each(
        "three at most",
        |it: &Counter| {
            each.fetch_add(1, Ordering::Relaxed);
            it.0 <= 3
        },
    );
    let check =
        check.properties([Property::always_of_all("all can be done", count, |done| done.len() <= 100)]);
    assert_eq!(check.report().violation, None);
    for asked in [&each, &all] {
        assert!((400..1_000).contains(&asked.load(Ordering::Relaxed)), "{asked:?}");
    }
}
