//! Processes with different message types in one simulation.

use super::{Add, assert_has, panic_of};
use netsplit::{prelude::*, service::*};

/// Answers a number with the one below it, after a sync.
#[derive(Clone, Debug, Hash)]
struct Countdown(Option<NodeId>);

impl Process for Countdown {
    type Message = u32;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.0.into_iter().for_each(|other| ctx.send(other, 12));
    }
    fn on_message(&mut self, from: NodeId, number: u32, ctx: &mut Context<Self>) {
        ctx.write("number", &number);
        ctx.sync();
        number.checked_sub(1).into_iter().for_each(|next| ctx.send(from, next));
    }
    fn refuse(_: &u32) -> Option<u32> {
        Some(3)
    }
}

fn add_pair(sim: &mut Simulation<u32>) {
    let first = sim.add("first", Countdown(None)).id();
    sim.add("second", Countdown(Some(first)));
}

#[test]
fn a_part_runs_and_is_searched_as_it_is_alone() {
    let alone = |seed| {
        let mut sim = Simulation::new(seed);
        add_pair(&mut sim);
        netsplit::simulation::Engine::from(sim)
    };
    let as_part = |seed| {
        let mut sim = Simulation::<String>::new(seed);
        sim.add_part(add_pair);
        sim.into()
    };
    let digest = |mut sim: netsplit::simulation::Engine| {
        let digest = sim.observe_digest();
        sim.set_duplication(0.05);
        sim.set_loss(0.02);
        sim.run_for(milliseconds(20));
        sim.kill(NodeId::new(0));
        sim.run_for(milliseconds(100));
        sim.observer(digest).value()
    };
    (0..10).for_each(|seed| assert_eq!(digest(alone(seed)), digest(as_part(seed))));
    let states = |sim| netsplit::explore(|_| sim).crashes(1).run().distinct;
    assert_eq!(states(alone(0)), states(as_part(0)));
}

#[derive(Clone, Debug, Hash)]
struct Seven;

impl Process for Seven {
    type Message = Call<Add>;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, call: Call<Add>, ctx: &mut Context<Self>) {
        ctx.reply(&call, 7);
    }
}

#[test]
fn an_async_node_talks_to_processes_of_any_type() {
    let mut sim = Simulation::new(1);
    let countdown = sim.add_part(|sim| sim.add("countdown", Countdown(None)));
    let seven = sim.add_part(|sim| sim.add("seven", Seven));
    sim.run_client("client", async move |node| {
        node.send(countdown, 5u32);
        assert_eq!(node.call(seven, Add).await, Ok(7));
        assert_eq!(node.recv().await, (countdown.id(), 4u32));
        node.send(countdown, "five");
    });
    assert_has(&panic_of(|| sim.run()), "messages of type `u32` got \"five\", of type `&str`");
}

#[test]
fn a_search_tells_apart_messages_that_hash_alike() {
    #[derive(Clone, Debug, Hash)]
    struct Yes;
    #[derive(Clone, Debug, Hash)]
    struct No;
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let first = Async::with_state(String::new(), async |node| {
            let (_, message) = node.recv::<AnyMessage>().await;
            node.state(|first| *first = format!("{message:?}"));
        });
        let first = sim.add("first", first);
        sim.add("sender", Async::new(async move |node| (node.send(first, Yes), node.send(first, No)).0));
        sim
    };
    let is_first =
        |name: &'static str| move |world: &World| world.each::<Async<String>>().any(|it| **it == name);
    netsplit::explore(scenario)
        .reachable("yes", is_first("Yes"))
        .reachable("no", is_first("No"))
        .run()
        .assert_holds();
}
