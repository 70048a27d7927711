//! The call that a failing check prints.

#[path = "../../tests/counter/mod.rs"]
mod counter;

use counter::{Message, User};
use netsplit::check::Sweep;
use netsplit::checker::specifications::Store;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::service::map::Get;
use netsplit::service::{Async, Node, Request};
use netsplit_models::raft;
use netsplit_models::store::{self, Dynamo};
use netsplit_scenario::model::{Model, Setup};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A server that counts requests and replies before the count is durable.
#[derive(Clone, Debug, Default, Hash)]
struct Counter(u64);

impl Process for Counter {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if message == Message::Increment {
            self.0 += 1;
            ctx.write("count", &self.0);
            ctx.send(from, Message::Count(self.0));
            ctx.sync();
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.0 = ctx.read("count").expect("a record of ours").unwrap_or(0);
    }
}

fn counter(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    sim.set_sync_latency(milliseconds(20));
    let server = sim.add("server", Counter::default()).id();
    sim.add_clients("user", 1, |_, _| User { server, left: 3, highest: 0 });
    sim
}

fn lossy_counter(seed: u64) -> Simulation<Message> {
    let mut sim = counter(seed);
    sim.set_loss(0.2);
    sim
}

/// Holds if no acknowledged request is forgotten.
fn remembers(world: &World) -> bool {
    let highest = world.each::<User>().map(|user| user.highest).max().unwrap_or(0);
    world.each::<Counter>().all(|counter| counter.0 >= highest)
}

fn counts_to_three(world: &World) -> bool {
    world.each::<Counter>().all(|counter| counter.0 == 3)
}

/// A store that answers as soon as one replica has, while one of the three is cut off.
fn hasty_store(seed: u64) -> Simulation<store::Message> {
    let sim = Dynamo.simulation(&Default::default(), &Setup::default(), seed);
    let mut sim = sim.expect("valid parameters");
    sim.partition(NodeId::new(0), [1, 2].map(NodeId::new));
    sim
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Draw;

impl Request for Draw {
    type Response = u64;
}

/// Tickets count from one.
struct Tickets;

impl netsplit::checker::Specification for Tickets {
    type State = u64;
    type Operation = Draw;
    type Response = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, last: &u64, _: &Draw, ticket: Option<&u64>) -> Option<u64> {
        ticket.is_none_or(|ticket| *ticket == last + 1).then_some(last + 1)
    }
}

/// A server of wrong tickets, beside a part that has its own promise "the history is linearizable".
fn tickets_beside_raft(seed: u64) -> Simulation {
    let mut sim: Simulation = Simulation::new(seed);
    raft::Store::<u64, u64>::add(&mut sim, "store", &raft::Parameters::default());
    let server = sim.add("server", Async::new(|node| node.server(async |Draw| 7))).id();
    sim.add_client_running("client", Async::new(async move |node| _ = node.call(server, Draw).await));
    sim
}

/// A map that returns a value which nobody has written.
fn inventive_map(seed: u64) -> Simulation {
    let mut sim: Simulation = Simulation::new(seed);
    let server = Async::new(|node| node.server(async |_: Get<String, Draw>| Ok(Some(Draw))));
    let server = sim.add("server", server);
    let read = move |node: Node| node.call(server, Get::<String, Draw>::new("key".into()));
    sim.add_client_running("client", Async::new(async move |node| _ = read(node).await));
    sim
}

fn has_few_users(world: &World) -> bool {
    world.each::<User>().count() <= 1
}

fn is_below_two(world: &World) -> bool {
    world.each::<Counter>().all(|counter| counter.0 < 2)
}

#[test]
fn a_copy_of_a_check_with_its_printed_call_fails_in_the_same_way() {
    let checks: [fn() -> Sweep<'static>; 6] = [
        || {
            let crashes = nemesis::crashes().until(seconds(1));
            netsplit::check(counter).faults(crashes).always("an answer is not forgotten", remembers)
        },
        || {
            netsplit::check(lossy_counter)
                .duration(seconds(1))
                .within(seconds(5))
                .eventually_after_heal("the count is three", counts_to_three)
        },
        || netsplit::check(hasty_store).linearizable(Store),
        || netsplit::check(tickets_beside_raft).seeds(0..1).linearizable(Tickets),
        || netsplit::check(inventive_map).seeds(0..1).linearizable_map::<String, Draw>(),
        || {
            netsplit::check(counter)
                .duration(milliseconds(1))
                .always("all is well", has_few_users)
                .always("all is well", is_below_two)
                .eventually_after_heal("the count is three", counts_to_three)
        },
    ];

    for check in checks {
        let seed = check().report().violation.expect("it fails").seed;
        let small = check().shrink(seed).expect("it can be made small");
        let case = small.test.split('"').nth(1).expect("a literal").replace("\\\n", "");

        let panic = catch_unwind(AssertUnwindSafe(|| check().case(&case).run())).expect_err(&case);
        let report = panic.downcast_ref::<String>().expect("a report");
        let headline = small.shrunk.failure.how.lines().next().unwrap_or_default();
        assert!(report.contains(headline), "{headline}\n{report}");
    }
}
