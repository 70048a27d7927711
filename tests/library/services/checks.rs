//! Sweeps, shrinking, explanations and exhaustive search of async nodes.

use super::{Add, Counter, assert_has, counter, panic_of};
use netsplit::check::explain::{Explanation, Suspect};
use netsplit::client::{Client, Script};
use netsplit::explorer::Verdict;
use netsplit::internal::testing;
use netsplit::simulation::time::Time;
use netsplit::{nemesis, prelude::*, service::*};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

fn retrying(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let counter = sim.add("counter", counter());
    sim.add("caller", Async::new(async move |node| _ = node.call(counter, Add).attempts(3).await));
    sim
}

fn counted_once(world: &World) -> bool {
    world.each::<Async<Counter>>().all(|counter| counter.total <= 1)
}

#[test]
fn a_path_of_the_search_becomes_a_timed_run() {
    let explored = netsplit::explore(retrying).always("counted once", counted_once).run();
    let Verdict::Violated(path) = explored.verdict else { panic!("{explored:?}") };
    assert_has(&path.steps.concat(), "Timeout (call op1.1)");
    let sweep = netsplit::check(retrying).always("counted once", counted_once);
    let violation = sweep.faults(nemesis::slow_links()).seeds(0..1).report().violation.expect("it fails");
    assert_eq!(violation.way, netsplit::check::Way::Search);
}

#[test]
fn the_digest_of_async_nodes_is_pinned() {
    let digest = |loss| {
        let mut sim = retrying(3);
        sim.set_loss(loss);
        sim.add("sleeper", Async::new(|node| node.sleep(seconds(1))));
        let digest = sim.observe_digest();
        sim.run();
        sim.observer(digest).to_string()
    };
    assert_eq!(
        [0.5, 0.7].map(digest),
        ["51c088521a7615d8a6af06bfe128dbf8", "8c7bc031658bc292c16f32e95e5ff315"]
    );
}

#[test]
fn a_timed_run_keeps_no_events_unless_the_node_is_replayable() {
    let kept = |node: Async| {
        let (mut sim, message) = (Simulation::new(1), Arc::new(()));
        sim.detach_all();
        let node = sim.add("node", node);
        (0..100).for_each(|_| sim.send(node, node, AnyMessage::new(message.clone())));
        sim.run();
        Arc::strong_count(&message) - 1
    };
    let node = Async::new(async |node| {
        loop {
            node.recv::<Arc<()>>().await;
        }
    });
    assert_eq!([kept(node.clone()), kept(node.replayable())], [0, 100]);
}

#[test]
fn a_liveness_failure_lists_the_tasks_that_wait() {
    let line = line!() + 4;
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(0.3);
        sim.add("waiter", Async::new(async |node| _ = node.recv::<u8>().await));
        sim.add("sender", Async::new(async |node| node.send(node.find("waiter"), 1u8)));
        sim
    };
    let all_done = |world: &World| world.each::<Async>().all(Async::is_done);
    let sweep = netsplit::check(scenario).twice().eventually_after_heal("all are done", all_done);
    let text = sweep.report().violation.expect("it fails").to_string();
    assert_has(&text, &format!("tasks that still wait:\n    waiter  recv u8 at {}:{line}", file!()));
}

#[derive(Clone, Debug, Hash)]
struct Sum(u64);

impl Process for Sum {
    type Message = u64;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, number: u64, _: &mut Context<Self>) {
        self.0 += number;
    }
}

/// Returns the number of states in which a node gets the numbers from 1 to 5.
fn states<P: Process>(sum: P) -> usize {
    let mut sim = Simulation::new(0);
    let sum = sim.add_part(|sim| sim.add("sum", sum));
    sim.add("sender", Async::new(async move |node| (1..=5u64).for_each(|number| node.send(sum, number))));
    netsplit::explore(|_| sim).run().distinct
}

#[test]
fn with_a_checkpoint_a_search_has_the_states_of_a_process() {
    let sum = |has_checkpoint| {
        Async::with_state(0, async move |node: Node<u64>| {
            loop {
                if has_checkpoint {
                    node.checkpoint();
                }
                let (_, number) = node.recv::<u64>().await;
                node.state(|sum| *sum += number);
            }
        })
    };
    // The subsets of the numbers, and their orders.
    assert_eq!([states(Sum(0)), states(sum(true)), states(sum(false))], [32, 32, 326]);
}

#[test]
fn a_checkpoint_hides_nothing_that_a_task_learns_after_it() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let keeper = Async::with_state(0, async |node: Node<u32>| {
            node.checkpoint();
            let chosen = 1 + node.choose(2);
            node.sleep(seconds(1)).await;
            node.state(|state| *state = chosen);
            node.checkpoint();
            node.sleep(seconds(1)).await;
            let copy = node.state(std::mem::take);
            node.sleep(seconds(1)).await;
            node.state(|state| *state = 10 * copy);
        });
        sim.add("keeper", keeper);
        sim
    };
    let is = |value| move |world: &World| world.each::<Async<u32>>().any(|state| **state == value);
    netsplit::explore(scenario).reachable("10", is(10)).reachable("20", is(20)).run().assert_holds();
}

#[test]
fn a_search_crashes_a_node_before_and_after_its_sync() {
    let search = |syncs| {
        let mut sim = Simulation::new(0);
        let server = Async::new(async move |node| {
            loop {
                let (_, call) = node.recv::<Call<Add>>().await;
                node.append(&());
                if syncs {
                    node.sync().await;
                }
                node.reply(&call, 0);
            }
        });
        let server = sim.add("server", server);
        let caller =
            sim.add_client_running("caller", Async::new(async move |node| _ = node.call(server, Add).await));
        let is_kept = move |world: &World| {
            !world[caller].is_done() || world.storage(server).log::<()>().flatten().count() > 0
        };
        netsplit::explore(|_| sim)
            .timers(0)
            .crashes(1)
            .always("an answer means an entry", is_kept)
            .run()
            .verdict
    };
    assert!(matches!(search(false), Verdict::Violated(_)));
    assert!(!matches!(search(true), Verdict::Violated(_)));
}

#[test]
fn a_search_from_a_run_needs_replayable_nodes() {
    let search = |counter: Async<Counter>| {
        let mut sim = Simulation::new(1);
        let counter = sim.add("counter", counter);
        sim.add(
            "caller",
            Async::new(async move |node| _ = node.call(counter, Add).attempts(2).await).replayable(),
        );
        sim.run_until(|world| world[counter].total == 1);
        netsplit::explore_from(sim).always("counted once", counted_once).run().verdict
    };
    assert!(
        matches!(search(counter().replayable()), Verdict::Violated(path) if path.property == "counted once")
    );
    assert_has(&panic_of(|| search(counter())), "`.replayable()`");
}

#[test]
fn a_node_that_is_no_function_of_its_inputs_is_reported() {
    let starts = Arc::new(AtomicU64::new(0));
    let mut sim = Simulation::new(1);
    let main = async move |node: Node<u64>| {
        node.state(|state| *state = starts.fetch_add(1, Ordering::Relaxed));
        node.sleep(seconds(1)).await;
    };
    sim.add("node", Async::with_state(0, main));
    assert_has(&panic_of(|| netsplit::explore(|_| sim).run()), "is not a function of its inputs");
}

#[test]
fn an_explanation_finds_the_random_number_of_a_task() {
    let roulette = |seed| {
        let mut sim = Simulation::new(seed);
        let main = async |node: Node<bool>| {
            node.sleep(seconds(1)).await;
            let drawn = node.choose(10);
            node.sleep(seconds(1)).await;
            node.state(|is_broken| *is_broken = drawn == 3);
        };
        sim.add("roulette", Async::with_state(false, main));
        sim
    };
    let sweep =
        netsplit::check(roulette).search_states(0).always_of_each("whole", |node: &Async<bool>| !**node);
    let seed = sweep.report().violation.expect("some seed draws a 3").seed;
    let Explanation::Fails(explained) = sweep.explain(seed) else { panic!("it is not explained") };
    let [cause] = &explained.causes.causes[..] else { panic!("one cause: {}", explained.causes) };
    assert_eq!(cause.what, Suspect::Number(NodeId::new(0), 1, Time::ZERO + seconds(1)));
    assert!(explained.decided.between().is_some(), "{}", explained.decided);
}

#[test]
fn shrinking_removes_the_operations_of_a_client_and_lists_no_calls_of_servers() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(0.05);
        let counter = sim.add("counter", counter());
        let forward =
            move |node: Node| node.server(async move |Add| node.call(counter, Add).await.unwrap_or(0));
        let proxy = sim.add("proxy", Async::new(forward));
        let adds = Script(vec![Add; 30]);
        sim.add_client_running(
            "client",
            Client::with_workload(Rpc::default(), adds, proxy, Default::default()),
        );
        sim
    };
    let sweep = netsplit::check(scenario).search_states(0).always("counted once", counted_once);
    let text = panic_of(|| sweep.run());
    assert_has(&text, "client runs 2 operations");
    assert!(!text.contains("proxy runs"), "{text}");
}

#[test]
fn a_walk_crashes_an_async_node_between_two_writes() {
    let mover = async |node: Node<bool>| {
        let has = move |name| node.read::<()>(name).expect("a unit").is_some();
        node.state(|is_torn| *is_torn = has("taken") != has("given"));
        // Reading the clock rules out exhaustive search.
        node.sleep(milliseconds(200 + node.now().as_nanoseconds() % 2)).await;
        node.write("taken", &());
        node.write("given", &());
        node.sync().await;
        loop {
            node.sleep(milliseconds(50)).await;
        }
    };
    let sweep = netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add("mover", Async::with_state(false, mover));
        sim
    });
    let sweep = sweep.seeds(0..20).faults(nemesis::crashes());
    let report = sweep.always_of_each("both or none", |is_torn: &Async<bool>| !**is_torn).report();
    assert_eq!(report.violation.map(|violation| violation.way), Some(netsplit::check::Way::Walk));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_fleet_does_not_shield_its_coordinator_from_crashes() {
    let fleet = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("coordinator", Async::new(async |_| ()));
        sim.add_group("worker", 300, |_, _| Async::new(async |_| ()));
        sim
    };
    let sweep = netsplit::check(fleet).seeds(0..30).faults(netsplit::nemesis::all()).search_states(0);
    let tally = testing::tally(&sweep.always("it is up", |world| world.is_up(NodeId::new(0))));
    assert!((6..=12).contains(&tally.failing), "{}", tally.failing);
}

#[test]
fn replies_count_by_their_outcome_and_timers_by_their_place() {
    #[derive(Clone, Debug, Hash)]
    struct Halve(u32);
    impl Request for Halve {
        type Response = Option<u32>;
    }

    let system = |seed| -> Simulation {
        let mut sim = Simulation::new(seed);
        let halve = async |Halve(number)| if number % 2 == 0 { Some(number / 2) } else { None };
        let server = sim.add("server", Async::new(move |node| node.server(halve))).id();
        let client = Async::new(async move |node| {
            for number in 0..50 {
                _ = node.call(server, Halve(number)).timeout(milliseconds(100)).await;
                node.sleep(milliseconds(100)).await;
            }
        });
        sim.add_client_running("client", client);
        sim
    };
    let tally =
        testing::tally(&netsplit::check(system).faults(nemesis::crashes()).seeds(0..3).search_states(0));

    let [messages, timers] = tally
        .handled()
        .map(|(_, kinds)| std::collections::BTreeSet::from_iter(kinds.into_iter().map(|it| it.0)));
    assert_eq!(Vec::from_iter(&messages), ["Halve", "Reply None", "Reply Some"]);
    let timers = Vec::from_iter(timers.iter().map(|kind| kind.trim_end_matches(char::is_numeric)));
    assert_eq!(timers, ["Sleep at checks.rs:", "Timeout at checks.rs:"]);
}
