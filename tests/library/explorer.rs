//! The rules of exhaustive search, one at a time.

use netsplit::explorer::{Bound, Exploration, Verdict};
use netsplit::prelude::*;
use netsplit::service::Async;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

#[derive(Clone, Debug, Hash, PartialEq)]
enum Message {
    Left,
    Right,
}

/// Stores the last message, and whether an entry of its log was torn after a restart.
#[derive(Clone, Debug, Hash, Default)]
struct Node {
    last: Option<Message>,
    torn: bool,
}

impl Process for Node {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.append(&7u8);
        ctx.sync();
    }

    fn on_message(&mut self, _: NodeId, message: Message, _: &mut Context<Self>) {
        self.last = Some(message);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.torn = ctx.log::<u8>().any(|entry| entry.is_err());
    }
}

fn stage(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let node = sim.add("node", Node::default());
    let client = sim.add_mailbox("client");
    sim.send(client, node, Message::Left);
    sim.send(client, node, Message::Right);
    sim
}

fn last(message: Message) -> impl Fn(&World) -> bool + Send + Sync {
    move |world| world.each::<Node>().any(|node| node.last.as_ref() == Some(&message))
}

fn torn(world: &World) -> bool {
    world.each::<Node>().any(|node| node.torn)
}

fn is_violated(exploration: Exploration<'_>) -> bool {
    matches!(exploration.run().verdict, Verdict::Violated(_))
}

#[test]
fn messages_arrive_in_every_order() {
    netsplit::explore(stage)
        .reachable("left comes last", last(Message::Left))
        .reachable("right comes last", last(Message::Right))
        .run()
        .assert_holds();
}

#[test]
fn a_crash_can_come_before_a_sync_is_complete_and_tear_what_was_written() {
    netsplit::explore(stage).crashes(1).reachable("an entry is torn", torn).run().assert_holds();
    assert!(!is_violated(netsplit::explore(stage).always("nothing is torn", |world| !torn(world))));
}

#[test]
fn the_loss_rate_of_the_network_is_ignored() {
    let lossy = |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_loss(1.0);
        let node = sim.add("node", Node::default());
        let client = sim.add_mailbox("client");
        sim.send(client, node, Message::Left);
        sim
    };
    netsplit::explore(lossy).reachable("it arrives", last(Message::Left)).run().assert_holds();
}

#[test]
fn a_property_that_panics_is_violated_and_has_a_path() {
    let explored = netsplit::explore(stage)
        .always("left never comes", |world| {
            assert!(!last(Message::Left)(world), "it came");
            true
        })
        .run();
    let Verdict::Violated(path) = explored.verdict else { panic!("{explored:?}") };
    assert!(path.property.starts_with("left never comes (which panics: it came at"), "{path}");
    assert_eq!(path.steps, ["the writes of node are durable", "node receives Left from client"]);
}

#[test]
#[should_panic(expected = "explore: n0 (node) is down or paused")]
fn a_node_that_is_paused_before_the_search_is_refused() {
    let paused = |seed| {
        let mut sim = stage(seed);
        sim.pause(NodeId::new(0));
        sim
    };
    let _ = netsplit::explore(paused).run();
}

/// Sends to a node that does not exist.
#[derive(Clone, Debug, Hash)]
struct Astray;

impl Process for Astray {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(NodeId::new(9), Message::Left);
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
}

fn astray(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    sim.add("astray", Astray);
    sim
}

#[test]
fn a_message_to_an_unknown_node_is_a_violation() {
    assert!(is_violated(netsplit::explore(astray)));
}

#[test]
#[should_panic(expected = "n0 sends to n9: there is no such node, there are 1")]
fn a_message_to_an_unknown_node_panics_in_a_timed_run() {
    astray(1).run();
}

/// Runs a function when its timer fires.
#[derive(Clone, Debug, Hash)]
struct Once(fn(&mut Context<Once>));

impl Process for Once {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        (self.0)(ctx);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

fn alone(process: impl Process) -> Exploration<'static> {
    let mut sim = Simulation::new(0);
    sim.add("node", process);
    netsplit::explore_from(sim)
}

/// A browser cannot catch a panic.
#[test]
fn a_search_reaches_its_limits_without_a_panic() {
    static RETURNED: AtomicUsize = AtomicUsize::new(0);
    fn returned<T>(_: T) -> bool {
        RETURNED.fetch_add(1, Relaxed);
        true
    }

    let of_task = Async::new(async |node| {
        node.sleep(seconds(1)).await;
        returned(node.now());
    });
    for search in [
        alone(Once(|ctx| _ = returned(ctx.now()))),
        alone(of_task),
        alone(Once(|_| {})).always("it reads the time", |world| returned(world.now())),
    ] {
        let verdict = search.run().verdict;
        assert!(matches!(&verdict, Verdict::Violated(path) if path.needs_time()), "{verdict:?}");
        assert!(RETURNED.swap(0, Relaxed) > 0);
    }

    let samples = Once(|ctx| {
        while ctx.choose(1_000) < 900 {}
        returned(());
    });
    assert_eq!(alone(samples).run().stopped, Some(Bound::States));
    assert!(RETURNED.load(Relaxed) > 0);
}

#[test]
fn a_panic_after_a_reading_of_the_clock_is_no_violation() {
    let verdict = alone(Once(|ctx| assert!(ctx.now().as_nanoseconds() > 0))).run().verdict;
    assert!(matches!(&verdict, Verdict::Violated(path) if path.needs_time()), "{verdict:?}");
}
