//! The faults that a nemesis has generated for one seed.

use super::Action;
use super::kind::magnitude;
use super::programs::adaptive::AdaptiveFault;
use super::table::{self, Use};
use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultKind, FaultPlan};

/// The range of the time of a fault during the start-up, in nanoseconds.
const START_UP: (u64, u64) = (100_000, 2_000_000_000);

/// The faults that a nemesis has generated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drawn {
    /// The faults without a target, and their repairs.
    pub(crate) plan: FaultPlan,
    /// The faults that never wait for the start-up.
    pub(crate) before_start: FaultPlan,
    /// The faults with a target.
    pub(crate) aimed: Vec<AimedFault>,
    /// The faults that can adapt to a run of programs. The timed ones are also in the plan at first.
    pub(super) adaptive_faults: Vec<AdaptiveFault>,
    /// One for each fault.
    pub origins: Vec<SampledFault>,
}

/// A random fault, with the part of the nemesis that has sampled it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SampledFault {
    /// One of [`Nemesis::kinds`](super::Nemesis::kinds).
    pub name: String,
    pub(crate) at: Time,
    pub(crate) kind: FaultKind,
    /// `None` if the fault has a target: its node is determined only when it happens.
    pub(crate) fault: Option<Fault>,
}

/// A fault whose node is determined when it happens, with the time of its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AimedFault {
    pub(crate) at: Time,
    pub(crate) until: Time,
    /// The name of the target, such as `leader`.
    pub(crate) target: String,
    /// The fault as drawn, for `node`, which the target replaces.
    pub(super) fault: Fault,
    node: NodeId,
}

impl AimedFault {
    /// Returns the fault if the target is `node`.
    pub(crate) fn hitting(&self, node: NodeId) -> Fault {
        self.fault.swapped(self.node, node)
    }
}

impl Drawn {
    /// Moves the faults of some seeds so that the first falls into the start-up. Returns whether it has.
    pub(crate) fn strike_start_up(&mut self, seed: u64) -> bool {
        if !table::strikes_start_up(seed) {
            return false;
        }

        // Faults of threads begin at time zero, so they count only if there are no others.
        let timed = self.plan.iter().find(|planned| planned.fault.kind() != Some(FaultKind::Threads));
        let Some(first) = timed.or(self.plan.iter().next()).map(|planned| planned.at) else { return false };

        let random = Random::new(seed);
        let at = magnitude(&mut Use::StartUp.stream(&random), START_UP.0, START_UP.1);
        let moved = |time: Time| time.min(Time::from_nanoseconds(at) + (time.max(first) - first));
        self.plan = self.plan.moved(moved);
        self.move_origins(moved);
        true
    }

    /// Shifts the faults that have waited for the end of the start-up to their times in the run.
    pub(crate) fn count_from(&mut self, ready: Time) {
        // The engine takes the plan of faults that wait.
        if self.plan.is_empty() {
            self.move_origins(|at| ready + (at - Time::ZERO));
        }
    }

    /// Changes the recorded times of the faults without a target.
    fn move_origins(&mut self, moved: impl Fn(Time) -> Time) {
        for origin in self.origins.iter_mut().filter(|origin| origin.fault.is_some()) {
            origin.at = moved(origin.at);
        }
    }

    /// Adds a fault of `action`, and its repair at `until`.
    pub(super) fn add(&mut self, at: Time, until: Time, fault: &Fault, action: &Action) {
        if let Some(companion) = &action.companion {
            companion.add(fault.nodes()[0], at, until, self);
        }

        let origin = SampledFault { name: action.to_string(), at, kind: action.kind.fault(), fault: None };
        if let Some(target) = action.target.clone() {
            self.origins.push(origin);
            self.aimed.push(AimedFault { at, until, target, fault: fault.clone(), node: fault.nodes()[0] });
            return;
        }

        self.origins.push(SampledFault { fault: Some(fault.clone()), ..origin });
        self.plan.add(at, fault.clone());
        if !action.stays
            && let Some(repair) = fault.repair()
        {
            self.plan.add(until, repair);
        }
    }
}
