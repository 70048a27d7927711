//! Failures that releases have kept in `regressions/` still fail, and names that have changed since still work.

use netsplit::nemesis;
use netsplit::prelude::*;

/// Counts requests, and replies before the count is durable.
#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    count: u64,
}

impl Process for Counter {
    type Message = u64;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.count = ctx.read("count").expect("a number").unwrap_or_default();
    }

    fn on_message(&mut self, from: NodeId, _: u64, ctx: &mut Context<Self>) {
        self.count += 1;
        ctx.write("count", &self.count);
        ctx.send(from, self.count);
        ctx.sync();
    }
}

/// Asks once in a while, and remembers the highest reply.
#[derive(Clone, Debug, Hash)]
struct User {
    counter: NodeId,
    highest: u64,
}

impl Process for User {
    type Message = u64;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }

    fn on_message(&mut self, _: NodeId, count: u64, _: &mut Context<Self>) {
        self.highest = self.highest.max(count);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.send(self.counter, 0);
        ctx.set_timer((), milliseconds(100));
    }
}

#[test]
#[should_panic(expected = "fails again: `a reply is not forgotten` is violated")]
fn a_failure_that_the_first_release_kept_fails_again() {
    sweep();
}

#[test]
#[should_panic(expected = "fails again: `a reply is not forgotten` is violated")]
fn a_failure_that_was_kept_with_names_fails_again() {
    sweep();
}

#[test]
#[should_panic(expected = "fails again: `a reply is not forgotten` is violated")]
fn a_failure_that_39814a7_kept_fails_again() {
    sweep();
}

#[test]
#[should_panic(expected = "fails again: `a reply is not forgotten` is violated")]
fn a_failure_that_2f4886f_kept_fails_again() {
    sweep();
}

#[test]
#[should_panic(expected = "fails again: `a reply is not forgotten` is violated")]
fn a_failure_that_a8c4ee81_kept_fails_again() {
    sweep();
}

fn sweep() {
    netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        let counter = sim.add("counter", Counter::default()).id();
        sim.add("user", User { counter, highest: 0 });
        sim
    })
    .seeds(0..20)
    .faults(nemesis::crashes().and(nemesis::pauses()).until(seconds(5)))
    .always("a reply is not forgotten", |world| {
        let count = world.each::<Counter>().map(|counter| counter.count).max();
        world.each::<User>().all(|user| count.is_none_or(|count| user.highest <= count))
    })
    .run();
}
