//! Checks without a verdict, because a fault lasts to the end.

use netsplit::check::Sweep;
use netsplit::fault::Fault;
use netsplit::prelude::*;
use std::panic::catch_unwind;

/// Is ready after three seconds.
#[derive(Clone, Debug, Default, Hash)]
struct Server {
    is_ready: bool,
}

impl Process for Server {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(3));
    }

    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, _: (), _: &mut Context<Self>) {
        self.is_ready = true;
    }
}

/// The other server crashes after everything was repaired, in odd seeds or in all.
fn check(in_all: bool) -> Sweep<'static> {
    let scenario = move |seed: u64| {
        let mut sim = Simulation::<()>::new(seed);
        sim.add("server", Server::default());
        let other = sim.add("other", Server::default()).id();
        if in_all || seed % 2 == 1 {
            sim.schedule(seconds(2), Fault::Crash(other));
        }
        sim
    };
    let is_ready = |world: &World| world.each::<Server>().all(|server| server.is_ready);
    let check = netsplit::check(scenario).seeds(0..4).duration(seconds(1)).search_states(0);
    check.eventually_after_heal("all are ready", is_ready)
}

#[test]
fn a_fault_that_lasts_to_the_end_violates_nothing_but_one_seed_must_judge_each_check() {
    check(false).run();
    let report = check(true).report();
    assert_eq!((report.violation, report.unreached), (None, vec!["all are ready".to_string()]));
    let panic = catch_unwind(|| check(true).run()).expect_err("no seed has a verdict");
    let text = panic.downcast_ref::<String>().expect("a message");
    let why = "no seed of 0..4 checks `all are ready`, which is always inconclusive: crash of other lasts to the end";
    assert!(text.contains(why), "{text}");
}

/// The times of changes that a property of each process, and one of all, must notice.
#[test]
fn properties_that_only_look_at_what_has_changed_find_the_first_violation() {
    let late = |is_fast: bool| {
        let check = check(false).seeds(0..1);
        let check = match is_fast {
            true => check.always_of_each("none is ready", |server: &Server| !server.is_ready),
            false => {
                check.always("none is ready", |world| world.each::<Server>().all(|server| !server.is_ready))
            }
        };
        check.report().violation.map(|violation| (violation.time, violation.how))
    };
    assert!(late(true).is_some());
    assert_eq!(late(true), late(false));
}
