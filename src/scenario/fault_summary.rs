//! The faults in the summary of a run. Given to `--fault`, its lines make the same run.

use crate::file::file_fault::{FileFault, ends};
use crate::file::{FaultLine, format_time};
use netsplit::fault::{Fault, FaultPlan, PlannedFault};
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::Names;
use netsplit::simulation::time::Time;
use std::collections::{BTreeMap, BTreeSet};

struct Line {
    start: Time,
    text: String,
    /// The positions of its fault and its repair in the plan.
    positions: Vec<usize>,
}

/// Returns the start and the line of each fault of a run that ends at `end`.
pub(crate) fn lines(
    entries: &[FileFault],
    plan: &FaultPlan,
    metrics: &Metrics,
    end: Time,
    names: &Names,
) -> Vec<(Time, String)> {
    let ends = ends(entries, plan, metrics);
    let plan = Vec::from_iter(plan.iter().filter(|planned| planned.at <= end));

    // A band has only the label of its fault, which several can share.
    let mut unlisted: BTreeMap<(Time, String), Vec<usize>> = BTreeMap::new();
    let mut hidden = BTreeSet::new();
    let mut lines = Vec::new();
    for (position, PlannedFault { at, fault }) in plan.iter().enumerate().rev() {
        unlisted.entry((*at, metrics.named(fault))).or_default().push(position);
        hidden.extend(implied(fault).map(|fault| (*at, metrics.named(&fault))));
        if *fault == Fault::Heal {
            lines.push(Line {
                start: *at,
                text: format!("heal, at {}", format_time(*at)),
                positions: vec![position],
            });
        }
    }

    for (band, end) in metrics.bands().iter().zip(ends) {
        let start = band.from;
        let key = (start, band.label.clone());
        if end == Some(start) && hidden.contains(&key) {
            continue;
        }
        let Some(position) = unlisted.get_mut(&key).and_then(Vec::pop) else {
            // The model has added it, or it is the kill after a grace period.
            let text = format!("{}, {}", band.label, interval(start, end));
            lines.push(Line { start, text, positions: Vec::new() });
            continue;
        };

        let fault = &plan[position].fault;
        let mut positions = vec![position];
        let times = match (fault.repair(), end) {
            (None, _) => format!("at {}", format_time(start)),
            (Some(_), None) => interval(start, None),
            (Some(repair), Some(end)) => match time_of_repair(&repair, end, &plan) {
                Some(end) => {
                    let repairs = unlisted.entry((end, metrics.named(&repair))).or_default();
                    // Faults of a node nest, so only the last of their repairs acts.
                    if matches!(repair, Fault::Restart(_) | Fault::Resume(_)) {
                        repairs.truncate(1);
                    }
                    positions.extend(repairs.pop());
                    interval(start, Some(end))
                }
                None => format!("from {}", format_time(start)),
            },
        };
        lines.push(Line {
            start,
            text: format!("{}, {times}", FaultLine::describe(fault, names)),
            positions,
        });
    }
    in_order(lines, &plan)
}

/// Sorts lines by their start, unless that would reorder the faults and repairs of one instant: these follow the order of the flags.
fn in_order(mut lines: Vec<Line>, plan: &[&PlannedFault]) -> Vec<(Time, String)> {
    lines.sort_by_key(|line| line.start);
    let mut owners = BTreeMap::new();
    for (index, line) in lines.iter().enumerate() {
        owners.extend(line.positions.iter().map(|position| (*position, index)));
    }

    let mut predecessors = vec![Vec::new(); lines.len()];
    for ((earlier, first), (later, second)) in owners.iter().zip(owners.iter().skip(1)) {
        if plan[*earlier].at == plan[*later].at {
            predecessors[*second].push(*first);
        }
    }

    // A topological sort. It follows each edge once, so it also ends on a cycle.
    let mut stack = Vec::from_iter((0..lines.len()).rev());
    let mut left = Vec::from_iter(lines.into_iter().map(Some));
    let mut ordered = Vec::new();
    while let Some(index) = stack.pop() {
        match predecessors[index].pop() {
            Some(predecessor) => stack.extend([index, predecessor]),
            None => ordered.extend(left[index].take().map(|line| (line.start, line.text))),
        }
    }
    ordered
}

/// Returns the fault by which this one restarts a node that is up. On a line of its own, it would restart the node twice.
fn implied(fault: &Fault) -> Option<Fault> {
    match *fault {
        Fault::Wipe(node) => Some(Fault::Crash(node)),
        Fault::Readdress(node) => Some(Fault::Kill(node)),
        _ => None,
    }
}

/// Returns the time of the repair of a fault that was in force until `end`, or `None` if only another line ends it.
fn time_of_repair(repair: &Fault, end: Time, plan: &[&PlannedFault]) -> Option<Time> {
    let later = &plan[plan.partition_point(|planned| planned.at < end)..];

    // A crash ends a pause, and a drift replaces another, but neither is a repair.
    if matches!(repair, Fault::Resume(_) | Fault::SetClock(_)) {
        return later.iter().find(|planned| planned.fault == *repair).map(|planned| planned.at);
    }

    let at_end = &later[..later.partition_point(|planned| planned.at == end)];
    let is_healed = repair.links().is_some() && at_end.iter().any(|planned| planned.fault == Fault::Heal);
    if is_healed && at_end.iter().all(|planned| planned.fault != *repair) {
        return None;
    }
    Some(end)
}

fn interval(start: Time, end: Option<Time>) -> String {
    format!("{} to {}", format_time(start), end.map_or("the end".to_string(), format_time))
}
