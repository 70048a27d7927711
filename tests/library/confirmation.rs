//! A sweep never passes a check that its exhaustive search has violated, unless the user's settings rule that violation out.

use netsplit::check::{Sweep, Way};
use netsplit::distribution::uniform;
use netsplit::nemesis;
use netsplit::prelude::*;

const ONCE: &str = "a request counts once";

#[derive(Clone, Debug, Hash)]
struct Counter(u64);

impl Process for Counter {
    type Message = ();
    type Timer = ();
    fn on_message(&mut self, from: NodeId, (): (), ctx: &mut Context<Self>) {
        self.0 += 1;
        ctx.send(from, ());
    }
}

/// Repeats its request if the answer takes a second.
#[derive(Clone, Debug, Hash)]
struct Caller(NodeId);

impl Process for Caller {
    type Message = ();
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.0, ());
        ctx.set_timer((), seconds(1));
    }
    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<Self>) {
        ctx.cancel_timer(&());
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.send(self.0, ());
    }
}

fn sweep(change: fn(&mut Simulation<()>)) -> Sweep<'static> {
    let cluster = move |seed| {
        let mut sim = Simulation::new(seed);
        let counter = sim.add("counter", Counter(0));
        sim.add_client_running("caller", Caller(counter.id()));
        change(&mut sim);
        sim
    };
    netsplit::check(cluster).seeds(0..3).always_of_each(ONCE, |counter: &Counter| counter.0 <= 1)
}

#[test]
fn default_delays_rule_nothing_out() {
    assert_eq!(sweep(|_| {}).report().violation.map(|it| it.way), Some(Way::Search));
}

#[test]
fn a_delay_that_the_user_has_set_does_although_it_equals_the_default() {
    sweep(|sim| sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)))).run();
}

#[test]
fn a_nemesis_does_only_if_it_leaves_out_slow_links() {
    let way = |faults| sweep(|_| {}).faults(faults).report().violation.map(|it| it.way);
    assert_eq!(way(nemesis::clock_jumps()), Some(Way::Search));
    assert_eq!(way(nemesis::clock_jumps().and(nemesis::slow_links()).without(nemesis::slow_links())), None);
}

/// No timed run can follow a path that begins with a message in flight.
fn send_early(sim: &mut Simulation<()>) {
    let mailbox = sim.add_mailbox("mailbox");
    sim.send(mailbox, mailbox, ());
}

#[test]
#[should_panic(expected = "undecided: exhaustive search violates `a request counts once`")]
fn a_violation_that_no_timed_run_confirms_is_undecided() {
    sweep(send_early).run();
}
