//! The faults that a nemesis has generated for one seed.

use super::kind::magnitude;
use super::programs::adaptive::AdaptiveFault;
use super::table::{self, Use};
use super::{Action, AimedFault};
use crate::base::random::Random;
use crate::base::time::Time;
use crate::faults::fault::{Fault, FaultKind, FaultPlan};

/// The faults that a nemesis has drawn.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drawn {
    /// The faults without a target, and their repairs.
    pub(crate) plan: FaultPlan,
    /// The faults that never wait for the start-up.
    pub(crate) before_start: FaultPlan,
    /// The faults with a target.
    pub(crate) aimed: Vec<AimedFault>,
    /// The faults that can adapt to a run of programs. The timed ones are in the plan, too, until they are taken out.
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

impl Drawn {
    /// Moves the faults of some seeds so that the first falls into the start-up. Returns whether this is such a seed.
    pub(crate) fn strike_start_up(&mut self, seed: u64) -> bool {
        let first = self.plan.iter().find(|planned| planned.fault.kind() != Some(FaultKind::Threads));
        let Some(first) =
            first.or(self.plan.iter().next()).map(|it| it.at).filter(|_| table::strikes_start_up(seed))
        else {
            return false;
        };
        let random = Random::new(seed);
        let at = magnitude(&mut Use::StartUp.stream(&random), 100_000, 2_000_000_000);
        let moved = |time: Time| time.min(Time::from_nanoseconds(at) + (time.max(first) - first));
        self.plan = self.plan.moved(moved);
        self.origins
            .iter_mut()
            .filter(|it| it.fault.is_some())
            .for_each(|origin| origin.at = moved(origin.at));
        true
    }

    /// Gives the faults that have waited for the end of the start-up their times in the run. The engine has taken their plan.
    pub(crate) fn count_from(&mut self, ready: Time) {
        let waited = self.origins.iter_mut().filter(|origin| origin.fault.is_some() && self.plan.is_empty());
        waited.for_each(|origin| origin.at = ready + (origin.at - Time::ZERO));
    }

    pub(super) fn add(&mut self, at: Time, until: Time, fault: &Fault, action: &Action) {
        action.companion.iter().for_each(|companion| companion.add(fault.nodes()[0], at, until, self));

        let (name, kind) = (action.to_string(), action.kind.fault());
        self.origins.push(SampledFault {
            name,
            at,
            kind,
            fault: action.target.is_none().then(|| fault.clone()),
        });
        match &action.target {
            Some(target) => {
                let (target, fault, node) = (target.clone(), fault.clone(), fault.nodes()[0]);
                self.aimed.push(AimedFault { at, until, target, fault, node });
            }
            None => {
                self.plan.add(at, fault.clone());
                if let Some(repair) = fault.repair().filter(|_| !action.stays) {
                    self.plan.add(until, repair);
                }
            }
        }
    }
}
