//! The dependencies between transactions.

use super::Isolation;
use super::anomaly::Anomaly;
use super::numbered::Numbered;
use super::versions::{Touch, Use, Versions};
use crate::consistency::checker::object::SHOWN;
use crate::nodes::process::Outcome;

/// Why one transaction comes before another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dependency {
    /// The other one overwrites what it wrote (ww).
    Write,
    /// The other one reads what it wrote (wr).
    Read,
    /// The other one overwrites what it read (rw, an anti-dependency).
    Anti,
    /// It ended before the other one began.
    Time,
}

#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub from: u32,
    pub to: u32,
    pub dependency: Dependency,
    /// The weakest level that respects the dependency.
    pub since: Isolation,
    key: u32,
}

/// The dependencies of a history.
///
/// The nodes are the transactions and, after them, *junctions*: an edge from each of many transactions to each of many others
/// leads through junctions, so that the number of edges stays linear. Paths between junctions lead forwards only.
pub(super) struct Edges {
    pub all: Vec<Edge>,
    pub transactions: u32,
    pub nodes: u32,
}

impl Edges {
    pub(super) fn new(numbered: &Numbered<'_>, versions: &Versions, isolation: Isolation) -> Edges {
        let transactions = numbered.history.len() as u32;
        let mut edges = Edges { all: Vec::new(), transactions, nodes: transactions };
        for &(version, reader) in &versions.reads {
            if let Some(writer) = versions.writer(numbered, version) {
                let key = versions.all[version as usize].key;
                edges.add(writer, reader, Dependency::Read, Isolation::ReadCommitted, key);
            }
        }
        for &(version, overwriter) in &versions.overwritten {
            // A dirty read does not show that a transaction of unknown outcome has committed.
            if let Some(writer) = versions.writer(numbered, version)
                && numbered.outcome(writer) == Outcome::Ok
            {
                let key = versions.all[version as usize].key;
                edges.add(writer, overwriter, Dependency::Write, Isolation::ReadUncommitted, key);
            }
        }
        let readers = sorted(&versions.reads, versions);
        let overwrites = edges.add_writes(numbered, versions);
        edges.add_anti(versions, &overwrites, &readers, Isolation::Snapshot);
        if isolation == Isolation::StrictSerializable {
            let overwrites = edges.add_writes_in_real_time(numbered, versions);
            edges.add_anti(versions, &overwrites, &readers, Isolation::StrictSerializable);
            edges.add_real_time(numbered);
        }
        edges
    }

    fn add(&mut self, from: u32, to: u32, dependency: Dependency, since: Isolation, key: u32) {
        if from != to {
            self.all.push(Edge { from, to, dependency, since, key });
        }
    }

    /// Adds the order of appends to each list. Returns which transactions overwrite which versions.
    fn add_writes(&mut self, numbered: &Numbered<'_>, versions: &Versions) -> Vec<Use> {
        let mut overwrites = Vec::new();
        let mut latest = vec![None; numbered.is_list.len()];
        for (key, initial) in (0..).zip(&versions.initial) {
            let latest: &mut Option<u32> = &mut latest[key as usize];
            for version in *initial..=initial + versions.lengths[key as usize] {
                let Some(writer) = versions.writer(numbered, version) else { continue };
                if let Some(previous) = latest.replace(writer) {
                    self.add(previous, writer, Dependency::Write, Isolation::ReadUncommitted, key);
                }
                overwrites.push((version - 1, writer));
            }
        }
        for (write, version) in numbered.writes.iter().zip(&versions.of_writes) {
            let key = write.key as usize;
            if numbered.outcome(write.transaction) == Outcome::Failed {
                continue;
            }
            if !numbered.is_list[key] {
                overwrites.push((versions.initial[key], write.transaction));
            } else if version.is_none() {
                // Nobody has read it, so it comes after all that was read.
                overwrites.push((versions.initial[key] + versions.lengths[key], write.transaction));
                if let Some(previous) = latest[key] {
                    let since = Isolation::ReadUncommitted;
                    self.add(previous, write.transaction, Dependency::Write, since, write.key);
                }
            }
        }
        let is_register = |version: u32| !numbered.is_list[versions.all[version as usize].key as usize];
        overwrites.extend(versions.updates.iter().filter(|(version, _)| is_register(*version)));
        overwrites
    }

    /// Adds edges from the readers of each version to those that overwrite it.
    fn add_anti(&mut self, versions: &Versions, overwrites: &[Use], readers: &[Use], since: Isolation) {
        let mut overwrites = sorted(overwrites, versions);
        overwrites.dedup();
        let mut readers = readers;
        for group in overwrites.chunk_by(|one, other| one.0 == other.0) {
            let version = group[0].0;
            readers = &readers[readers.iter().take_while(|reader| reader.0 < version).count()..];
            let (own, rest) =
                readers.split_at(readers.iter().take_while(|reader| reader.0 == version).count());
            readers = rest;
            let key = versions.all[version as usize].key;
            let mut add = |from, to| self.add(from, to, Dependency::Anti, since, key);
            if let ([(_, writer)], false) = (group, own.is_empty()) {
                own.iter().for_each(|(_, reader)| add(*reader, *writer));
            } else if !own.is_empty() {
                // Two junctions for each writer: one leads to it and to all after it, the other to it and to all before.
                // So a reader that is a writer, too, reaches all except itself.
                let count = group.len() as u32;
                let (up, down) = (self.nodes, self.nodes + count);
                self.nodes += 2 * count;
                let mut add = |from, to| self.add(from, to, Dependency::Anti, since, key);
                for (place, (_, writer)) in (0..).zip(group) {
                    add(up + place, *writer);
                    add(down + place, *writer);
                    if place > 0 {
                        add(up + place - 1, up + place);
                        add(down + place, down + place - 1);
                    }
                }
                for (_, reader) in own {
                    let place = group.partition_point(|(_, writer)| writer < reader) as u32;
                    let is_writer = group.get(place as usize).is_some_and(|(_, writer)| writer == reader);
                    let next = place + u32::from(is_writer);
                    if place > 0 {
                        add(*reader, down + place - 1);
                    }
                    if next < count {
                        add(*reader, up + next);
                    }
                }
            }
        }
    }

    /// Adds the order of writes to each register, as real time shows it: if one transaction ends before another begins, the other
    /// does not see an older version. Returns which transactions overwrite which versions.
    fn add_writes_in_real_time(&mut self, numbered: &Numbered<'_>, versions: &Versions) -> Vec<Use> {
        let operations = numbered.history.operations();
        let mut events: Vec<(u32, u64, bool, &Touch)> = Vec::new();
        for touch in &versions.touches {
            let operation = &operations[touch.transaction as usize];
            events.push((touch.key, operation.invoked.order, false, touch));
            if let Some(responded) = operation.responded {
                events.push((touch.key, responded.order, true, touch));
            }
        }
        events.sort_unstable_by_key(|(key, order, ..)| (*key, *order));
        let mut overwrites = Vec::new();
        // The transactions that have ended, except those that ended before another of them began.
        let mut latest: Vec<&Touch> = Vec::new();
        for (key, _, has_ended, touch) in events {
            latest.retain(|other| other.key == key);
            if has_ended {
                latest.retain(|other| !numbered.ended_before(other.transaction, touch.transaction));
                latest.push(touch);
                continue;
            }
            let Some(writer) = versions.writer(numbered, touch.first) else { continue };
            for other in latest.iter().filter(|other| other.last != touch.first) {
                // A stale read has a simpler explanation than an order of writes that contradicts real time.
                if numbered.ended_before(writer, other.transaction) {
                    continue;
                }
                overwrites.push((other.last, writer));
                // No edge otherwise: if it only read the version, the anti-dependency covers it; and real time already
                // orders the two transactions themselves.
                let has_written = versions.writer(numbered, other.last) == Some(other.transaction);
                if has_written && writer != touch.transaction {
                    let since = Isolation::StrictSerializable;
                    self.add(other.transaction, writer, Dependency::Write, since, key);
                }
            }
        }
        overwrites
    }

    /// Adds a junction for each response. Later ones follow from it, and so do the transactions that begin after it.
    fn add_real_time(&mut self, numbered: &Numbered<'_>) {
        let operations = numbered.history.operations();
        let ends = numbered.responses();
        let (first, since) = (self.nodes, Isolation::StrictSerializable);
        self.nodes += ends.len() as u32;
        for (place, (_, transaction)) in (first..).zip(&ends) {
            self.add(*transaction, place, Dependency::Time, since, 0);
            if place > first {
                self.add(place - 1, place, Dependency::Time, since, 0);
            }
        }
        let mut ended = 0;
        for (transaction, operation) in (0..).zip(operations) {
            while ends.get(ended).is_some_and(|(end, _)| *end < operation.invoked.order) {
                ended += 1;
            }
            if ended > 0 && operation.outcome != Outcome::Failed {
                self.add(first + ended as u32 - 1, transaction, Dependency::Time, since, 0);
            }
        }
    }

    /// Explains a cycle of edges, which begins at a transaction.
    pub(super) fn anomaly(&self, numbered: &Numbered<'_>, cycle: &[u32]) -> Anomaly {
        let steps = cycle.iter().map(|edge| &self.all[*edge as usize]);
        let steps: Vec<&Edge> = steps.filter(|edge| edge.from < self.transactions).collect();
        let transactions: Vec<u32> = steps.iter().map(|edge| edge.from).collect();
        let mut reasons = Vec::new();
        for (place, edge) in steps.iter().enumerate().take(SHOWN) {
            let next = (place + 1) % steps.len();
            let (one, other) = (format!("T{}", place + 1), format!("T{}", next + 1));
            let written =
                |place: usize, is_last| numbered.describe_write(transactions[place], edge.key, is_last);
            let reason = match edge.dependency {
                Dependency::Write => {
                    // Writes to a register can interleave, so that only the outermost ones are certain to be in this order.
                    let is_register = !numbered.is_list[edge.key as usize];
                    let later = written(next, is_register);
                    format!("{other} {later} after {one} {}", written(place, !is_register))
                }
                Dependency::Read => format!("{other} saw that {one} {}", written(place, true)),
                Dependency::Anti => format!("{one} did not see that {other} {}", written(next, false)),
                Dependency::Time => format!("{one} ended before {other} began"),
            };
            reasons.push(format!("{one} comes before {other}, because {reason}"));
        }
        if steps.len() > SHOWN {
            reasons.push(format!("and so on, until T{} comes before T1", steps.len()));
        }
        let dependencies: Vec<Dependency> = steps.iter().map(|edge| edge.dependency).collect();
        Anomaly { name: name(&dependencies), reason: reasons.join("; "), transactions }
    }
}

/// Sorts uses by version, and then by transaction. A counting sort is faster, since most versions have only a few.
fn sorted(uses: &[Use], versions: &Versions) -> Vec<Use> {
    let mut next = vec![0; versions.all.len() + 1];
    for (version, _) in uses {
        next[*version as usize + 1] += 1;
    }
    for version in 1..next.len() {
        next[version] += next[version - 1];
    }

    let mut sorted = vec![(0, 0); uses.len()];
    for &(version, transaction) in uses {
        sorted[next[version as usize]] = (version, transaction);
        next[version as usize] += 1;
    }
    sorted.chunk_by_mut(|one, other| one.0 == other.0).for_each(<[Use]>::sort_unstable);
    sorted
}

/// Returns the name of a cycle in the literature.
fn name(cycle: &[Dependency]) -> String {
    let is_anti = |place: usize| cycle[place % cycle.len()] == Dependency::Anti;
    let anti = (0..cycle.len()).filter(|place| is_anti(*place)).count();
    let name = match anti {
        0 if cycle.contains(&Dependency::Read) => "G1c",
        0 => "G0",
        1 => "G-single",
        _ if (0..cycle.len()).any(|place| is_anti(place) && is_anti(place + 1)) => "G2-item",
        _ => "G-nonadjacent",
    };
    let time = if cycle.contains(&Dependency::Time) { "-realtime" } else { "" };
    format!("{name}{time}")
}
