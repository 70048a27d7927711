//! Limits and failures of the simulator itself.

use netsplit::internal::catch_abort;
use netsplit::prelude::*;
use netsplit::process::Caveat;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

/// Meets limits in its first start only. Aborts the run after a second if it is set to.
#[derive(Clone, Debug, Hash)]
struct Guest {
    aborts: bool,
}

impl Process for Guest {
    type Message = ();
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.caveat(Caveat::MayDiffer, "reads /proc/interrupts");
        (0..2).for_each(|_| ctx.caveat(Caveat::NotSimulated, "ioctl TIOCGPTN"));
        ctx.set_timer((), seconds(1));
    }
    fn on_restart(&mut self, _: &mut Context<Self>) {}
    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        if self.aborts {
            ctx.abort("the tracer is broken");
        }
    }
}

fn guests(seed: u64, aborts: bool) -> Simulation<()> {
    let mut sim = Simulation::new(seed);
    sim.add_group("guest", 2, |_, _| Guest { aborts });
    sim
}

const LISTS: &str = "  not simulated:
    ioctl TIOCGPTN (guest-0, guest-1)
  may differ between runs or machines:
    reads /proc/interrupts (guest-0, guest-1)
";

#[test]
fn caveats_are_listed_once_and_outlast_a_restart() {
    let mut sim = guests(1, false);
    sim.detach_all();
    sim.run();
    sim.crash(NodeId::new(0));
    sim.restart(NodeId::new(0));
    assert_eq!(sim.caveats().to_string(), LISTS);
}

#[test]
fn a_failure_report_lists_the_caveats() {
    let sweep =
        || netsplit::check(|seed| guests(seed, false)).eventually_after_heal("never", |_| false).run();
    let panic = std::panic::catch_unwind(sweep).expect_err("it is violated");
    let message = panic.downcast::<String>().expect("a message");
    assert!(message.contains(LISTS), "{message}");
}

#[test]
fn an_abort_ends_a_sweep_without_a_verdict() {
    let runs = AtomicU64::new(0);
    let scenario = |seed| {
        runs.fetch_add(1, SeqCst);
        guests(seed, seed == 3)
    };
    let aborted = catch_abort(|| netsplit::check(scenario).seeds(0..10_000_000).threads(2).report());
    assert_eq!(aborted, Err("the tracer is broken (seed 3, at 1s)".to_string()));
    assert!(runs.into_inner() < 1_000_000, "the other thread stops");
}
