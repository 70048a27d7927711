//! Properties about time.

use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;

/// Counts seconds, and pauses for three of them after the fourth.
#[derive(Clone, Debug, Default, Hash)]
struct Clock {
    ticks: u64,
}

impl Process for Clock {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(if self.ticks == 4 { 3 } else { 1 }));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.ticks += 1;
        self.on_start(ctx);
    }
}

/// Returns how a property is violated, if it is.
fn violation(property: Property<'static>) -> Option<String> {
    let clock = |seed| {
        let mut sim = Simulation::<()>::new(seed);
        sim.add("clock", Clock::default());
        sim
    };
    let sweep = netsplit::check(clock).seeds(0..1).properties([property]);
    sweep.report().violation.map(|violation| violation.how)
}

fn ticks(world: &World) -> u64 {
    world.each::<Clock>().map(|clock| clock.ticks).sum()
}

#[test]
fn a_rate_counts_what_happens_within_any_span() {
    let rate = |most, span| violation(Property::rate("few ticks", most, seconds(span), ticks));
    assert_eq!(rate(1, 1), None, "a span does not include its end");
    assert_eq!(rate(3, 3), None);
    assert_eq!(rate(2, 3).as_deref(), Some("3 since 1s, where 2 are allowed, at 3s"));
}

#[test]
fn a_deadline_is_missed_if_something_waits_for_longer() {
    let waits = |span| violation(Property::deadline("no fourth", seconds(span), |world| ticks(world) == 4));
    assert_eq!(waits(3), None);
    assert_eq!(violation(Property::deadline("no tick", seconds(2), |world| world.now() > Time::ZERO)), {
        Some("it has been waiting since 1s, for longer than 2s, at 4s".to_string())
    });
}

#[test]
fn properties_read_the_time_of_the_last_event() {
    let mut sim = Simulation::<()>::new(0);
    sim.add("clock", Clock::default());
    sim.run_for(milliseconds(2_500));
    assert_eq!((sim.world().now(), ticks(sim.world())), (sim.now(), 2));
}
