//! Candidates with few operations, whose faults are moved to where they hit the same kind of event.
//!
//! A fault that must hit a short window, such as a crash between two writes, pins everything before it: removing any operation
//! moves the window away. Removing items one by one cannot get past this.

use crate::base::sort::ColdSort;
use crate::base::time::{Duration, Time};
use crate::run::case::{Base, Case, FaultInterval};
use crate::run::heard::{Heard, Message};

/// The number of faults that are tried, the latest first.
const FAULTS: usize = 3;
/// The operations that are kept: so many before the fault, and so many after it.
const WINDOWS: [(usize, usize); 2] = [(1, 0), (2, 2)];
/// The number of events that a fault is moved to.
const EVENTS: usize = 2;
/// The max number of candidates.
const MAX_CANDIDATES: usize = 100;

/// Returns the candidates for a failing case, the smallest first. `listen` runs a case.
pub(super) fn retimed(case: &Case, bases: &[Base], listen: &mut dyn FnMut(&Case) -> Heard) -> Vec<Case> {
    let mut times: Vec<Time> = case.operations.values().flatten().map(|(_, at)| *at).collect();
    if times.len() <= WINDOWS[1].0 + WINDOWS[1].1 || case.faults.is_empty() {
        return Vec::new();
    }
    times.sort_unstable();
    let messages = listen(case).messages;
    let mut faults: Vec<&FaultInterval> = case.faults.iter().collect();
    faults.cold_sort_by_key(|interval| interval.at);
    // No fault is moved past this, where everything may be repaired.
    let end = faults.iter().map(|interval| interval.until.unwrap_or(interval.at)).max().unwrap_or_default();
    let (mut alone, mut together) = (Vec::new(), Vec::new());
    for (before, after) in WINDOWS {
        for interval in faults.iter().rev().take(FAULTS) {
            let nodes = interval.fault.nodes();
            let is_hit = |it: &&Message| {
                nodes.contains(&it.address.to) && it.arrived.is_some_and(|at| at <= interval.at)
            };
            let Some(hit) = messages.iter().filter(is_hit).max_by_key(|it| it.arrived) else { continue };
            let offset = interval.at.since(hit.arrived.unwrap_or_default());
            let next = times.partition_point(|at| *at <= interval.at).max(1);
            let window = times[next.saturating_sub(before)]..=times[(next + after).min(times.len()) - 1];
            for &base in bases {
                let mut few = Case { base, faults: Vec::new(), edits: Vec::new(), ..case.clone() };
                few.operations.values_mut().for_each(|list| list.retain(|(_, at)| window.contains(at)));
                let alike = listen(&few).messages.into_iter();
                let alike = alike.filter(|it| it.address.to == hit.address.to && it.kind == hit.kind);
                for event in alike.filter_map(|it| it.arrived).filter(|at| at >= window.start()).take(EVENTS)
                {
                    // Syncs and processing take other times now.
                    for offset in [offset, offset / 2, offset * 3 / 2, Duration::from_micros(1)] {
                        let moved = |other: &&FaultInterval| moved(other, interval.at, event + offset, end);
                        alone.push(Case { faults: moved(interval).into_iter().collect(), ..few.clone() });
                        together
                            .push(Case { faults: faults.iter().filter_map(moved).collect(), ..few.clone() });
                    }
                }
            }
        }
    }
    alone.extend(together);
    alone.truncate(MAX_CANDIDATES);
    alone
}

/// Moves a fault by the distance of `from` and `to`, and cuts it off at `end`. Returns `None` if nothing of it is left.
fn moved(interval: &FaultInterval, from: Time, to: Time, end: Time) -> Option<FaultInterval> {
    let shift = |time: Time| (Time::ZERO + (time + to.since(Time::ZERO)).since(from)).min(end);
    let (at, until) = (shift(interval.at), interval.until.map(shift));
    until.is_none_or(|until| at < until).then(|| FaultInterval { at, until, fault: interval.fault.clone() })
}
