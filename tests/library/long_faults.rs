//! Faults outlast timeouts that set no timer, within the limits that the user has set.

use netsplit::check::Sweep;
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// Sends a heartbeat to the next node at each tick, and remembers the longest silence of the previous one.
#[derive(Clone, Debug, Hash)]
struct Peer {
    tick: Duration,
    missed: u32,
    most_missed: u32,
}

impl Process for Peer {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.tick);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.missed += 1;
        self.most_missed = self.most_missed.max(self.missed);
        ctx.send(NodeId::new((ctx.id().index() + 1) % 3), ());
        ctx.set_timer((), self.tick);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {
        self.missed = 0;
    }
}

/// Returns a sweep that fails once a peer has missed so many heartbeats in a row.
fn detector(tick: Duration, limit: u32) -> Sweep<'static> {
    let cluster = move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("peer", 3, |_, _| Peer { tick, missed: 0, most_missed: 0 });
        sim
    };
    netsplit::check(cluster)
        .always_of_each("nobody is suspected", move |peer: &Peer| peer.most_missed < limit)
}

fn fails(sweep: &Sweep<'_>) -> bool {
    sweep.report().violation.is_some()
}

/// The faults that leave the clocks and the delays alone.
fn silences() -> Nemesis {
    nemesis::all().without(nemesis::clock_drifts().and(nemesis::slow_links()))
}

#[test]
fn all_outlasts_a_count_of_missed_heartbeats() {
    for tick in [milliseconds(200), seconds(1), seconds(20)] {
        assert!(fails(&detector(tick, 30).faults(silences()).search_states(0)), "seeds, {tick:?}");
        assert!(fails(&detector(tick, 30).faults(silences()).seeds(0..30)), "walks, {tick:?}");
    }
}

#[test]
fn the_limits_of_the_user_hold() {
    let sweep = || detector(seconds(1), 15);
    assert!(!fails(&sweep().faults(silences().until(seconds(10)))));
    assert!(!fails(&sweep().faults(silences().lasting(milliseconds(1)..=seconds(2)))));
    assert!(!fails(&sweep().faults(silences()).duration(seconds(10))));
    assert!(!fails(&sweep().duration(seconds(10)).faults(silences())));
    assert!(!fails(&sweep().faults(nemesis::partitions())));
}

#[test]
fn a_duration_stretches_a_nemesis_without_an_end() {
    let sweep = || detector(seconds(1), 15).seeds(0..20);
    assert!(fails(&sweep().faults(nemesis::partitions()).duration(minutes(5))));
    assert!(fails(&sweep().duration(minutes(5)).faults(nemesis::partitions())));
    assert!(!fails(&sweep().faults(nemesis::partitions().until(seconds(10))).duration(minutes(5))));
}

#[test]
fn the_case_of_a_long_run_replays_without_its_nemesis() {
    let report_of = |sweep: Sweep<'_>| {
        let panic = catch_unwind(AssertUnwindSafe(|| sweep.run())).unwrap_err();
        *panic.downcast::<String>().unwrap()
    };
    let report = report_of(detector(seconds(1), 30).faults(silences()));
    assert!(report.contains("  shrunk to 1 fault"), "{report}");

    let case = report.rsplit("NETSPLIT_CASE='").next().unwrap().split('\'').next().unwrap();
    let replayed = report_of(detector(seconds(1), 30).case(case));
    assert_eq!(replayed.lines().next(), report.lines().next());
}
