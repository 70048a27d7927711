//! Converts the faults of earlier engines, in which the first repair of a node ended all its faults.

use crate::faults::fault::nesting::Nesting;
use crate::faults::fault::{Fault, FaultPlan, PlannedFault};
use crate::run::case::Case;

/// The first engine in which faults nest.
const NESTS_FROM_ENGINE: u32 = 7;

/// Returns the plan that has the effect which `stored` had in `engine`.
pub fn convert_plan(stored: &FaultPlan, engine: u32) -> FaultPlan {
    if engine >= NESTS_FROM_ENGINE {
        return stored.clone();
    }

    let mut plan = FaultPlan::default();
    let mut nesting = Nesting::default();
    for PlannedFault { at, fault } in stored.iter() {
        for _ in 0..nesting.depth(fault).max(1) {
            nesting.admit(fault);
            plan.add(*at, fault.clone());
        }
    }
    plan
}

/// Like [`convert_plan`]. The faults keep their places.
pub fn convert_case(stored: &Case, engine: u32) -> Case {
    let mut case = stored.clone();
    if engine >= NESTS_FROM_ENGINE {
        return case;
    }

    for (place, interval) in case.faults.iter_mut().enumerate() {
        let repair @ Some(Fault::Restart(_) | Fault::Resume(_)) = interval.fault.repair() else {
            continue;
        };
        let alike = stored.faults.iter().zip(0..).filter(|(other, _)| other.fault.repair() == repair);
        // At equal times, the order of the faults decides.
        let ends = alike.filter_map(|(other, index)| Some((other.until?, index)));
        interval.until = ends.filter(|end| *end >= (interval.at, place)).min().map(|(until, _)| until);
    }
    case
}
