//! The test that the README shows, and its output.

use netsplit::prelude::*;

#[derive(Clone, Debug, Hash, PartialEq)]
enum Message {
    Add,
    Added,
}

/// Counts requests.
#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    total: u64,
}

impl Process for Counter {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, _: Message, ctx: &mut Context<Self>) {
        self.total += 1;
        ctx.send(from, Message::Added);
    }
}

/// Sends one request, and retries until it is acknowledged.
#[derive(Clone, Debug, Hash)]
struct Caller {
    counter: NodeId,
}

impl Process for Caller {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.counter, Message::Add);
        ctx.set_timer((), milliseconds(100));
    }

    fn on_message(&mut self, _: NodeId, _: Message, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&());
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
}

fn cluster(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    sim.set_loss(0.1);
    let counter = sim.add("counter", Counter::default()).id();
    sim.add("caller", Caller { counter });
    sim
}

#[test]
#[should_panic(expected = "`the total is at most 1` is violated")]
fn a_request_is_counted_once() {
    netsplit::check(cluster)
        .seeds(0..1_000)
        .always("the total is at most 1", |world| world.each::<Counter>().all(|counter| counter.total <= 1))
        .run();
}

#[test]
fn the_readme_shows_these_programs_and_what_they_print() {
    let readme = include_str!("../README.md");
    let source = include_str!("readme.rs");
    let source: String =
        source.split_inclusive('\n').filter(|line| !line.contains("#[should_panic")).collect();
    let blocks = |language: &str| {
        let begin = format!("```{language}\n");
        let blocks = readme.split(&begin).skip(1).map(|rest| rest.split("```").next().unwrap_or(""));
        blocks.map(str::to_string).collect::<Vec<_>>()
    };
    let programs = blocks("rust");
    assert_eq!(programs.len(), 1);
    for program in programs {
        assert!(source.contains(&program), "tests/readme.rs does not have this program:\n{program}");
    }
    let check = netsplit::check(cluster)
        .seeds(0..1_000)
        .always("the total is at most 1", |world| world.each::<Counter>().all(|counter| counter.total <= 1));
    let mut violation = check.report().violation.expect("it fails");
    violation.small = check.shrink(violation.seed);
    let printed = violation
        .to_string()
        .replace("the_readme_shows_these_programs_and_what_they_print", "a_request_is_counted_once")
        .replace("-p netsplit", "-p counter")
        .replace("nextest run", "test");
    for line in blocks("text")[0].lines().filter(|line| *line != "  ...") {
        assert!(printed.contains(line), "this line is not printed any more:\n{line}\n{printed}");
    }
}
