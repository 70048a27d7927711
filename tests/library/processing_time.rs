//! Tests of processing time: messages queue up at a busy node.

use netsplit::distribution::exponential;
use netsplit::observe::record::{DropReason, Observer, Record, What};
use netsplit::prelude::*;
use netsplit::simulation::time::{Duration, Time};
use netsplit::simulation::{Handle, Mailbox};
use std::collections::VecDeque;

/// A process that sets a timer for each number it receives, due at once.
#[derive(Clone, Debug, Hash, Default)]
struct Server {
    fired: Vec<(u8, Time)>,
}

impl Process for Server {
    type Message = u8;
    type Timer = u8;

    fn on_message(&mut self, _: NodeId, number: u8, ctx: &mut Context<Self>) {
        ctx.set_timer(number, milliseconds(0));
    }

    fn on_timer(&mut self, number: u8, ctx: &mut Context<Self>) {
        self.fired.push((number, ctx.now()));
    }
}

/// Returns a simulation with one server and one client, without message delay.
fn stage() -> (Simulation<u8>, Handle<Server>, Handle<Mailbox<u8>>) {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(0));
    let server = sim.add("server", Server::default());
    let client = sim.add_mailbox("client");
    (sim, server, client)
}

fn at(milliseconds: u64) -> Time {
    Time::from_nanoseconds(milliseconds * 1_000_000)
}

#[test]
fn messages_stand_in_line_at_a_node_that_needs_time_for_each() {
    let (mut sim, server, client) = stage();
    sim.set_processing_time(server, milliseconds(10));
    for number in 1..=3 {
        sim.send(client, server, number);
    }
    sim.run_for(milliseconds(25));
    assert!(sim[server].fired.is_empty());
    sim.run();
    // The first two timers expire while later messages are queued before them.
    assert_eq!(sim[server].fired, [(1, at(30)), (2, at(30)), (3, at(30))]);
}

#[test]
fn the_work_grows_with_the_number_of_messages_and_not_with_the_backlog() {
    let steps = |messages: u64| {
        let (mut sim, server, client) = stage();
        sim.set_processing_time(server, milliseconds(10));
        (0..messages).for_each(|_| sim.send(client, server, 0));
        std::iter::from_fn(|| sim.step().then_some(())).count()
    };
    let (once, twice) = (steps(1_000), steps(2_000));
    assert!(twice <= 2 * once, "{once} steps for a thousand messages, {twice} for two thousand");
}

/// Measures the time from sending a message to handling it, and records why messages were dropped.
#[derive(Default)]
struct Sojourns {
    sent: VecDeque<Time>,
    total: Duration,
    count: u32,
    lost: Vec<DropReason>,
}

impl Observer for Sojourns {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Sent { .. } => self.sent.push_back(record.time),
            What::Delivered { .. } => {
                self.total += record.time - self.sent.pop_front().expect("it was sent");
                self.count += 1;
            }
            What::Dropped { reason, .. } => self.lost.push(reason),
            _ => {}
        }
    }
}

#[test]
fn a_pause_suspends_the_processing_of_a_message_and_a_crash_loses_it() {
    let (mut sim, server, client) = stage();
    let seen = sim.observe(Sojourns::default());
    sim.set_processing_time(server, milliseconds(10));
    sim.send(client, server, 1);
    sim.run_for(milliseconds(5));
    sim.pause(server);
    sim.run_for(milliseconds(15));
    sim.resume(server);
    sim.run();
    assert_eq!(sim[server].fired, [(1, at(25))]);

    sim.send(client, server, 2);
    sim.run_for(milliseconds(5));
    sim.crash(server);
    sim.restart(server);
    sim.run();
    assert_eq!(sim.observer(seen).lost, [DropReason::Crash]);

    // A later pause does not bring back a message that was suspended at the crash.
    sim.send(client, server, 3);
    sim.run_for(milliseconds(5));
    sim.pause(server);
    sim.crash(server);
    sim.restart(server);
    sim.pause(server);
    sim.resume(server);
    sim.run();
    assert_eq!(sim.observer(seen).lost, [DropReason::Crash; 2]);
    assert_eq!(sim[server].fired, []);
}

/// An M/M/1 queue: exponential processing times, and arrivals at half the service rate.
#[test]
fn processing_time_makes_a_queue_as_theory_has_it() {
    let (mut sim, server, client) = stage();
    sim.set_processing_time(server, exponential(milliseconds(1)));
    let seen = sim.observe(Sojourns::default());
    let arrivals = exponential(milliseconds(2));
    for number in 0..100_000u64 {
        sim.send(client, server, 0);
        sim.run_for(arrivals.sample(netsplit::process::fingerprint(&number) as u64));
    }
    sim.run();
    let Sojourns { total, count, .. } = sim.observer(seen);
    let mean = total.as_secs_f64() * 1e3 / f64::from(*count);
    // 1 / (rate of service - rate of arrival) is 2 ms. The published tolerance for a million customers at this
    // load is 0.9 %; for a tenth of them it is 2.8 %.
    assert!((mean - 2.0).abs() < 0.056, "{mean}");
}

#[test]
fn a_check_that_fails_because_a_node_has_too_much_to_do_says_so() {
    let busy = |seed| {
        let (mut sim, server, client) = stage();
        assert_eq!(sim.seed(), seed);
        sim.set_processing_time(server, seconds(1));
        (0..200).for_each(|number| sim.send(client, server, number));
        sim
    };
    let is_done = |world: &World| world.each().any(|server: &Server| server.fired.len() == 200);
    let check =
        netsplit::check(busy).seeds(1..2).within(seconds(100)).eventually_after_heal("all is done", is_done);
    let how = check.report().violation.expect("it takes longer").how;
    assert!(how.contains("server is overloaded: 199 events wait for it"), "{how}");
}
