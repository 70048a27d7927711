//! Candidates for smaller cases.

use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Time, milliseconds, nanoseconds_of, seconds};
use crate::faults::fault::{Change, Edit, Fault};
use crate::network::links::Links;
use crate::run::case::{Case, FaultInterval};
use std::ops::Range;
use std::time::Duration;

/// Returns the median delay, rounded to one digit.
pub(super) fn median_delay(delays: &[Edit]) -> u64 {
    let mut spans: Vec<Duration> = Vec::new();
    for edit in delays {
        if let Change::Delay(span) = edit.change {
            spans.push(span);
        }
    }
    spans.cold_sort();
    let middle = spans.get(spans.len() / 2).map_or(1_000_000, |span| nanoseconds_of(*span));
    let unit = 10u64.pow(middle.max(1).ilog10());
    ((middle + unit / 2) / unit * unit).max(1)
}

/// Returns rounder values near a number of nanoseconds, the roundest first.
pub(super) fn round(span: u64) -> Vec<u64> {
    const UNITS: [u64; 6] = [1_000_000_000, 100_000_000, 10_000_000, 1_000_000, 100_000, 10_000];
    let mut rounder: Vec<u64> = Vec::new();
    for unit in UNITS {
        if span.is_multiple_of(unit) {
            break;
        }
        if span < unit / 2 {
            continue;
        }
        for near in [(span + unit / 2) / unit * unit, span / unit * unit, span.div_ceil(unit) * unit] {
            if near != span && near > 0 && !rounder.contains(&near) {
                rounder.push(near);
            }
        }
    }
    rounder
}

/// Rounds all times to the nearest second. Returns `None` if that changes nothing, or if different times become equal.
pub(super) fn in_whole_seconds(case: &Case) -> Option<Case> {
    let mut rounded = case.clone();
    let mut originals = Map::new();
    for time in times_of(&mut rounded) {
        let original = *time;
        *time = Time::ZERO + seconds((original + milliseconds(500)).since(Time::ZERO).as_secs());
        if originals.insert(*time, original).is_some_and(|other| other != original) {
            return None;
        }
    }
    (rounded != *case).then_some(rounded)
}

/// Moves a case so that it begins at each of these milliseconds, where that is earlier.
pub(super) fn shifted(case: &Case, starts: &[u64]) -> Vec<Case> {
    let mut candidates = Vec::new();
    for start in starts {
        let start = Time::ZERO + milliseconds(*start);
        let mut case = case.clone();
        let mut times = times_of(&mut case);
        let Some(first) = times.iter().map(|time| **time).min() else { break };
        if start < first {
            let by = first.since(start);
            times.iter_mut().for_each(|time| **time = Time::ZERO + time.since(Time::ZERO + by));
            candidates.push(case);
        }
    }
    candidates
}

/// Returns all times of a case.
fn times_of(case: &mut Case) -> Vec<&mut Time> {
    let mut times = Vec::new();
    for interval in &mut case.faults {
        times.push(&mut interval.at);
        times.extend(&mut interval.until);
    }
    times.extend(case.operations.values_mut().flatten().map(|(_, at)| at));
    times
}

/// Returns the list without a range of elements.
pub(super) fn without<T: Clone>(all: &[T], left_out: Range<usize>) -> Vec<T> {
    [&all[..left_out.start], &all[left_out.end..]].concat()
}

pub(super) fn without_operations(case: &Case, range: Range<usize>) -> Case {
    let mut place = 0;
    let mut is_kept = |_: &(u64, Time)| {
        place += 1;
        !range.contains(&(place - 1))
    };
    let mut operations = case.operations.clone();
    operations.values_mut().for_each(|list| list.retain(&mut is_kept));
    Case { operations, ..case.clone() }
}

/// Like `without_operations`, and renumbers edits as if each removed operation had sent one message in each direction.
pub(super) fn without_operations_and_messages(case: &Case, range: Range<usize>) -> Case {
    let mut fewer = without_operations(case, range);
    let of = |operations: &Map<NodeId, Vec<(u64, Time)>>, ends: [NodeId; 2]| -> usize {
        ends.iter().filter_map(|end| operations.get(end)).map(Vec::len).sum()
    };
    for edit in &mut fewer.edits {
        let ends = [edit.address.from, edit.address.to];
        let gone = (of(&case.operations, ends) - of(&fewer.operations, ends)) as u64;
        edit.address.number = edit.address.number.saturating_sub(gone).max(1);
    }
    // Keep the first of several edits of the same message.
    let mut seen = Set::new();
    fewer.edits.retain(|edit| seen.insert(edit.address));
    fewer
}

/// Returns the case without a node, and without the faults and edits that concern only this node.
pub(super) fn without_node(case: &Case, node: NodeId) -> Case {
    let mut case = case.clone();
    case.absent.insert(node);
    case.operations.remove(&node);
    case.edits.retain(|edit| edit.address.from != node && edit.address.to != node);
    case.faults
        .retain(|interval| interval.fault.links().is_some() || !interval.fault.nodes().contains(&node));
    case
}

/// Returns smaller sets of links: one direction only, or one node less on a side.
pub(super) fn smaller_links(links: &Links) -> Vec<Links> {
    let mut fewer = Vec::new();
    if !links.one_way {
        fewer.push(Links { one_way: true, ..links.clone() });
        fewer.push(Links { from: links.to.clone(), to: links.from.clone(), one_way: true });
    }
    let Links { from, to, .. } = links;
    for place in (0..from.len()).filter(|_| from.len() > 1) {
        fewer.push(Links { from: without(from, place..place + 1), ..links.clone() });
    }
    for place in (0..to.len()).filter(|_| to.len() > 1) {
        fewer.push(Links { to: without(to, place..place + 1), ..links.clone() });
    }
    fewer
}

/// Returns candidates that replace two faults by one or none, the simplest first. `one` comes before `other`. The new
/// fault is one of the two, or a fault of a node that they name, of a kind that the case has.
/// It lasts as long as both together, or to the end.
pub(super) fn merged(
    case: &Case,
    one: usize,
    other: usize,
    nodes: &[NodeId],
    may_stay: bool,
    permits: &dyn Fn(&Fault) -> bool,
) -> Vec<Case> {
    let without_both = |more: Option<FaultInterval>| {
        let mut case = case.clone();
        case.faults.remove(other);
        case.faults.remove(one);
        case.faults.extend(more);
        case.in_order()
    };
    let (first, second) = (&case.faults[one], &case.faults[other]);
    let named = [first.fault.nodes(), second.fault.nodes()].concat();
    let mut faults: Vec<Fault> = Vec::new();
    for &node in nodes.iter().filter(|node| named.contains(node)) {
        let others = nodes.iter().copied().filter(|other| *other != node).collect();
        faults.push(Fault::Crash(node));
        faults.push(Fault::Partition(Links { from: vec![node], to: others, one_way: false }));
        faults.push(Fault::Pause(node));
    }
    // Only kinds of faults that the case has, where the sweep allows them: the protocol need not survive others.
    faults.retain(|fault| case.faults.iter().any(|interval| interval.fault.kind() == fault.kind()));
    faults.retain(permits);
    faults.extend([first.fault.clone(), second.fault.clone()]);
    let at = first.at.min(second.at);
    let until = first.until.and_then(|first| Some(first.max(second.until?)));
    let mut spans = vec![(at, until)];
    if may_stay && until.is_some() {
        spans.push((at, None));
    }
    spans.push((first.at.max(second.at), until));
    let mut cases = vec![without_both(None)];
    for fault in faults {
        for &(at, until) in &spans {
            cases.push(without_both(Some(FaultInterval { at, until, fault: fault.clone() })));
        }
    }
    cases
}

/// Returns the number of ways to choose `size` of `count` places.
pub(super) fn subset_count(count: usize, size: usize) -> usize {
    (0..size).fold(1, |subset_count: usize, place| {
        subset_count.saturating_mul(count - place.min(count)) / (place + 1)
    })
}

/// Returns all ways to choose `size` of `count` places, each in ascending order.
pub(super) fn subsets(count: usize, size: usize) -> Vec<Vec<usize>> {
    let mut all = vec![Vec::new()];
    for _ in 0..size {
        let mut longer = Vec::new();
        for chosen in &all {
            for place in chosen.last().map_or(0, |last| last + 1)..count {
                longer.push([&chosen[..], &[place]].concat());
            }
        }
        all = longer;
    }
    all
}

/// Returns the case with only these faults and edits. Places count the faults first, then the edits.
pub(super) fn with_items(case: &Case, places: &[usize]) -> Case {
    let mut few = Case { faults: Vec::new(), edits: Vec::new(), ..case.clone() };
    for &place in places {
        match case.faults.get(place) {
            Some(interval) => few.faults.push(interval.clone()),
            None => few.edits.push(case.edits[place - case.faults.len()].clone()),
        }
    }
    few
}
