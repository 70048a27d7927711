//! The reports of `check()`.

use crate::assert_snapshot;
use crate::support::TEMPORARY;
use netsplit::check::Sweep;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::service::{Async, Request};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

#[derive(Clone, Debug, Hash)]
struct Charge;

impl Request for Charge {
    type Response = ();
}

/// The client retries, and the server does not deduplicate.
fn shop(seed: u64) -> Simulation {
    let mut sim: Simulation = Simulation::new(seed);
    let charge =
        Async::with_state(0_u64, |node| node.server(async move |Charge| node.state(|count| *count += 1)));
    let billing = sim.add("billing", charge).id();
    let buy = Async::new(async move |node| {
        node.sleep(seconds(1)).await;
        _ = node.call(billing, Charge).timeout(milliseconds(100)).attempts(3).await;
    });
    sim.add_client_running("buyer", buy);
    sim
}

fn is_charged_once(billing: &Async<u64>) -> bool {
    **billing <= 1
}

fn assert_fails(name: &str, sweep: Sweep<'_>) {
    let panic = catch_unwind(AssertUnwindSafe(|| sweep.run())).expect_err("the sweep fails");
    let target = Path::new(TEMPORARY).parent().unwrap().display().to_string();
    let report =
        panic.downcast::<String>().unwrap().replace(" --release", "").replace(" --include-ignored", "");
    assert_snapshot(name, &report.replace(&target, "target").replace("cargo nextest run", "cargo test"));
}

#[test]
fn violation() {
    let sweep = netsplit::check(shop).faults(nemesis::pauses());
    assert_fails("rust_violation", sweep.always_of_each("the buyer is charged once", is_charged_once));
}

#[test]
fn nothing_to_check() {
    let sweep = netsplit::check(shop).seeds(0..3);
    assert_fails("rust_nothing_to_check", sweep.always_of_each("it is true", |node: &Async<bool>| **node));
}
