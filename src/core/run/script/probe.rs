//! Decides whether a script replaces the load of nodes with a [load timer](crate::process::Process::load_timer).
//!
//! It does if it makes a request of one of them. The load would begin before that request, so a dry run looks for it first.

use super::{Script, Stepper};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::observe::record::{Observer, Record, What};
use crate::simulation::{Engine, Observed};

/// Returns the simulation of `staged`, with its load held if its script replaces it.
pub(super) fn set_up(staged: &dyn Fn() -> Engine) -> Engine {
    let mut sim = staged();
    let world = sim.world();
    let producers = Vec::from_iter(world.ids().filter(|node| world.load_timer(*node).is_some()));
    if producers.is_empty() {
        return sim;
    }

    // The load comes first, because a script that relies on it may never end without it.
    let mut ending = dry_run(staged(), &producers);
    if ending == Ending::Failed {
        // Before its first request, the script may assert that nothing has happened.
        let mut quiet = staged();
        quiet.stage().quiet.clone_from(&producers);
        ending = dry_run(quiet, &producers);
    }

    if ending == Ending::Requested {
        sim.stage().quiet = producers;
    }
    sim
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Requested,
    Passed,
    Failed,
}

/// Plays the script without checks, up to its first request of one of `producers`.
fn dry_run(mut sim: Engine, producers: &[NodeId]) -> Ending {
    // Otherwise, the simulation prints warnings when it is dropped.
    sim.silence_missed_events();

    let requested = sim.observe(Requested::default());
    let mut probe = Probe { sim, producers, requested };
    let result = caught(|| {
        let limit = Time::ZERO + probe.sim.start_up_limit();
        while !probe.sim.become_ready() {
            assert!(probe.sim.step_before(limit), "the start-up does not end");
        }
        Script::play(&mut probe);
    });

    match result {
        _ if probe.has_requested() => Ending::Requested,
        Ok(()) => Ending::Passed,
        Err(_) => Ending::Failed,
    }
}

/// Observes the node of the last manual request.
#[derive(Default)]
struct Requested(Option<NodeId>);

impl Observer for Requested {
    fn observe(&mut self, record: Record<'_>) {
        if let What::Fault { fault: Fault::Request { node, .. }, .. } = record.what {
            self.0 = Some(*node);
        }
    }
}

struct Probe<'p> {
    sim: Engine,
    producers: &'p [NodeId],
    requested: Observed<Requested>,
}

impl Probe<'_> {
    fn has_requested(&self) -> bool {
        self.sim.observer(self.requested).0.is_some_and(|node| self.producers.contains(&node))
    }
}

impl Stepper for Probe<'_> {
    fn engine(&self) -> &Engine {
        &self.sim
    }

    fn engine_mut(&mut self) -> &mut Engine {
        &mut self.sim
    }

    fn step_before(&mut self, end: Time) -> bool {
        let has_event = self.sim.step_before(end);
        if self.has_requested() {
            // Steps return no `Result`, so only unwinding leaves the user's closure. This skips the panic hook.
            std::panic::resume_unwind(Box::new(Ending::Requested));
        }
        has_event
    }
}
