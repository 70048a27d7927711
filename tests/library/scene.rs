//! What the report of a failure shows: the nodes that matter, the moment that matters, and nothing else.

use netsplit::check::{Scene, Sweep};
use netsplit::checker::specifications::Store;
use netsplit::client::{
    Client, ClientOptions, KeyValueOperation as Operation, KeyValueResponse as Response, Protocol, Reply,
    RequestId, Script,
};
use netsplit::fault::Fault;
use netsplit::prelude::*;

#[derive(Clone, Debug, Hash, PartialEq)]
enum Message {
    Request(RequestId, Operation),
    Response(RequestId, Response),
}

/// Takes the lock when it has counted to `patience`, without asking anybody.
#[derive(Clone, Debug, Hash)]
struct Greedy {
    patience: u32,
    count: u32,
}

impl Process for Greedy {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(10));
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.count += 1;
        match self.count < self.patience {
            true => ctx.set_timer((), milliseconds(10)),
            false => ctx.note("takes the lock"),
        }
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
}

/// Acknowledges every write and stores nothing. Its timer fires all the time.
#[derive(Clone, Debug, Default, Hash)]
struct Forgetful;

impl Process for Forgetful {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(50));
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Request(id, operation) = message else { return };
        let response = match operation {
            Operation::Read { .. } => Response::Read(None),
            Operation::Write { .. } => Response::Written,
        };
        ctx.send(from, Message::Response(id, response));
    }
}

#[derive(Clone, Debug, Hash)]
struct Requests;

impl Protocol for Requests {
    type Message = Message;
    type Operation = Operation;
    type Response = Response;
    fn request(&self, id: RequestId, operation: &Operation) -> Message {
        Message::Request(id, *operation)
    }
    fn reply(message: &Message) -> Option<(RequestId, Reply<Response>)> {
        let Message::Response(id, response) = message else { return None };
        Some((*id, Reply::Done(*response)))
    }
}

fn one_takes(world: &World) -> bool {
    world.each::<Greedy>().filter(|node| node.count == node.patience).count() <= 1
}

fn scene(check: &Sweep<'_>) -> Scene {
    let violation = check.report().violation.expect("it fails");
    check.shrink(violation.seed).expect("it fails again").scene
}

/// Two nodes take a lock together. A third one, which has nothing to do with it, crashes again and again.
#[test]
fn the_two_nodes_that_violate_a_property_are_shown_and_not_the_faults_of_a_third() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("first", Greedy { patience: 20, count: 0 });
        let third = sim.add("third", Forgetful).id();
        sim.add("second", Greedy { patience: 21, count: 0 });
        for round in 0..6 {
            sim.schedule(milliseconds(100 + 10 * round), Fault::Crash(third));
            sim.schedule(milliseconds(105 + 10 * round), Fault::Restart(third));
        }
        sim
    };
    let Scene { state, story } =
        scene(&netsplit::check(scenario).seeds(0..1).always("one takes the lock", one_takes));
    assert_eq!(state, "    first  count: 20\n    second  count: 20 -> 21");
    assert_eq!(story.matches("takes the lock").count(), 2, "{story}");
    assert!(!story.contains("crash") && !story.contains("third"), "{story}");
    assert!(state.lines().count() + story.lines().count() <= 22, "{story}");
}

/// The run goes on for ten seconds after the wrong read.
#[test]
fn a_wrong_read_is_shown_with_the_write_that_it_missed() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let server = sim.add("server", Forgetful);
        sim.add_clients("client", 2, |id, all| {
            let value = RequestId { client: id, operation: 1 };
            let operation =
                if id == all[0] { Operation::Write { key: 0, value } } else { Operation::Read { key: 0 } };
            let options =
                ClientOptions { operations: if id == all[0] { 1 } else { 10 }, ..ClientOptions::default() };
            let script = Script(vec![operation; options.operations as usize]);
            Client::with_workload(Requests, script, server, options)
        });
        sim
    };
    let Scene { story, .. } = scene(&netsplit::check(scenario).seeds(0..1).linearizable(Store));
    let last = story.lines().last().unwrap_or_default();
    assert!(last.contains("client-1 gets") && last.contains("Read(None)"), "{story}");
    assert!(story.contains("client-0 gets Response(op1.1, Written)") && !story.contains("timer"), "{story}");
}

/// What existing code does: it draws from the operating system.
#[derive(Clone, Debug, Default, Hash)]
struct Dice {
    drawn: Vec<u64>,
}

impl Process for Dice {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }
    #[expect(clippy::disallowed_methods, reason = "this is what is to be noticed")]
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        use std::hash::{BuildHasher, RandomState};
        self.drawn.push(RandomState::new().hash_one(0));
        self.on_start(ctx);
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
}

#[test]
fn a_handler_that_draws_from_the_system_is_named_before_a_failure_is_reported_or_if_all_runs_are_compared() {
    let dice = |seed| {
        let mut sim = Simulation::<Message>::new(seed);
        sim.add_group("dice", 2, |_, _| Dice::default());
        sim
    };
    let throws = |check: Sweep<'_>| {
        let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| check.report()))
            .expect_err("it differs");
        panic.downcast_ref::<String>().expect("a message").clone()
    };
    let check = || netsplit::check(dice).seeds(0..3).duration(seconds(1));
    let is_lucky = |world: &World| world.each::<Dice>().all(|dice| dice.drawn.len() < 5);
    assert_eq!(check().report().violation, None, "nothing fails, and nothing is compared");
    for report in [throws(check().twice()), throws(check().always("no luck", is_lucky))] {
        assert!(report.contains("two runs of seed 0 differ"), "{report}");
        assert!(report.contains("dice-0 differs first, after `dice-0 timer fires` at 0.1s"), "{report}");
        assert!(report.contains("one run    drawn: ["), "{report}");
    }
}

#[test]
fn a_scenario_that_is_a_function_of_its_seed_passes_twice() {
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("server", Forgetful);
        sim
    };
    netsplit::check(scenario).seeds(0..3).twice().run();
}

/// Asks its voters every second, and commits with the second vote.
#[derive(Clone, Debug, Default, Hash)]
struct Candidate {
    voters: Vec<NodeId>,
    votes: u32,
    is_committed: bool,
}

impl Process for Candidate {
    type Message = &'static str;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.on_timer((), ctx);
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.votes = 0;
        ctx.broadcast(&self.voters, "ask");
        ctx.set_timer((), seconds(1));
    }
    fn on_message(&mut self, _: NodeId, _: &'static str, _: &mut Context<Self>) {
        self.votes += 1;
        self.is_committed |= self.votes == 2;
    }
}

#[derive(Clone, Debug, Hash)]
struct Voter;

impl Process for Voter {
    type Message = &'static str;
    type Timer = ();
    fn on_message(&mut self, from: NodeId, _: &'static str, ctx: &mut Context<Self>) {
        ctx.send(from, "yes");
    }
}

fn election(seed: u64) -> Simulation<&'static str> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(netsplit::distribution::uniform(milliseconds(5)..=milliseconds(5)));
    let voters = sim.add_group("voter", 3, |_, _| Voter).into_iter().map(NodeId::from).collect();
    sim.add("candidate", Candidate { voters, ..Candidate::default() });
    sim
}

#[test]
fn a_row_of_several_messages_has_the_changes_of_all() {
    let check =
        netsplit::check(election).seeds(0..1).always_of_each("one abstains", |it: &Candidate| it.votes < 3);
    let Scene { story, .. } = scene(&check);

    let (_, changes) = story.split_once("from voter-0, voter-1, voter-2\n").expect(&story);
    assert_eq!(changes.trim(), "=> votes: 0 -> 3, is_committed: false -> true");
}

#[test]
fn a_row_counts_the_events_that_repeat_it() {
    let is_done = |world: &World| world.each::<Candidate>().all(|it| it.votes != 3);
    let Scene { story, .. } = scene(&netsplit::check(election).seeds(0..1).converges_to("it ends", is_done));
    assert!(story.contains("candidate timer fires (+723)") && story.contains("--diagram"), "{story}");
    assert!(story.lines().count() <= 10, "{story}");
}
