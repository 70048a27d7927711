//! Tests of gauges: how they are recorded, what a crash does to them, and that they do not change a run.

use netsplit::fault::Fault;
use netsplit::observe::metrics::{Gauge, Metrics};
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::simulation::time::Time;

/// A process that stores how many messages it has received, and sets a gauge once the count is durable.
#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    count: u64,
    silent: bool,
}

impl Counter {
    fn say(&self, ctx: &mut Context<Self>) {
        if !self.silent {
            ctx.durable_gauge("count", self.count);
        }
    }
}

impl Process for Counter {
    type Message = ();
    type Timer = ();

    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<Self>) {
        self.count += 1;
        ctx.write("count", &self.count);
        ctx.sync();
        self.say(ctx);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.count = ctx.read("count").expect("a number").unwrap_or(0);
        self.say(ctx);
    }
}

/// Runs a counter that receives messages at 0 ms and 10 ms. Each count is durable a millisecond later.
fn counted(counter: Counter, observe: impl FnOnce(&mut Simulation<()>)) -> Simulation<()> {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(0));
    observe(&mut sim);
    let counter = sim.add("counter", counter);
    let client = sim.add_mailbox("client");
    for _ in 0..2 {
        sim.send(client, counter, ());
        sim.run_for(milliseconds(10));
    }
    sim
}

fn at(span: u64) -> Time {
    Time::ZERO + milliseconds(span)
}

#[test]
fn a_durable_gauge_is_set_in_its_place_among_the_effects_and_survives_a_crash() {
    let mut metrics = None;
    let mut sim = counted(Counter::default(), |sim| metrics = Some(sim.observe(Metrics::default())));
    let counter = sim.world().find("counter").expect("it was added");
    let client = sim.world().find("client").expect("it was added");
    let gauge = |sim: &Simulation<()>| -> Gauge {
        sim.observer(metrics.expect("it is attached")).gauges()[&("count", counter)].clone()
    };
    // The sync has completed.
    assert_eq!(gauge(&sim).steps(), [(at(1), 1), (at(11), 2)]);

    // The counter crashes before the third count is durable, so the gauge stays.
    sim.send(client, counter, ());
    sim.run_for(milliseconds(0));
    sim.crash(counter);
    sim.run_for(milliseconds(10));
    assert_eq!(gauge(&sim).last(), 2);

    // After the restart it sets the gauge again. An unchanged value is not a new step.
    sim.restart(counter);
    let known = sim.world().get::<Counter>(counter).expect("it is up").count;
    assert_eq!(gauge(&sim).last(), known);
    assert_eq!(gauge(&sim).steps().len(), known as usize);
}

/// A process that sets a gauge of each kind, but only when it first starts.
#[derive(Clone, Debug, Hash)]
struct Leader;

impl Process for Leader {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.gauge("leaders", 1);
        ctx.durable_gauge("stored", 1);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_restart(&mut self, _: &mut Context<Self>) {}
}

#[test]
fn a_fault_resets_the_gauges_of_what_it_destroys() {
    let node = NodeId::new(0);
    for (fault, expected) in [
        (Fault::Pause(node), [2, 2]),
        (Fault::Crash(node), [1, 2]),
        (Fault::Kill(node), [1, 2]),
        (Fault::Terminate { node, grace: milliseconds(1) }, [1, 2]),
        (Fault::Wipe(node), [1, 1]),
    ] {
        let mut sim = Simulation::new(1);
        let metrics = sim.observe(Metrics::default());
        sim.add_group("leader", 2, |_, _| Leader);
        sim.schedule(milliseconds(5), fault.clone());
        sim.run_for(milliseconds(10));

        let totals = sim.observer(metrics).totals();
        assert_eq!(["leaders", "stored"].map(|name| totals[name].last()), expected, "{fault}");
    }
}

#[test]
fn a_gauge_changes_no_digest() {
    let digest = |silent: bool| {
        let mut digest = None;
        let counter = Counter { silent, ..Counter::default() };
        let sim = counted(counter, |sim| digest = Some(sim.observe_digest()));
        sim.observer(digest.expect("it is attached")).to_string()
    };
    // The value of `silent` is not recorded.
    assert_eq!(digest(false), digest(true));
}

#[derive(Default)]
struct Heard(usize);

impl Observer for Heard {
    fn observe(&mut self, record: Record<'_>) {
        self.0 += usize::from(matches!(record.what, What::Gauge { .. }));
    }
}

#[test]
fn an_observer_hears_every_time_and_a_story_does_not_show_it() {
    let mut heard = None;
    let sim = counted(Counter::default(), |sim| heard = Some(sim.observe(Heard::default())));
    assert_eq!(sim.observer(heard.expect("it is attached")).0, 2);
    let silent = counted(Counter { silent: true, ..Counter::default() }, |_| {});
    assert_eq!(sim.story(), silent.story());
}
