//! The order of the versions of one key that a session guarantee requires.

use crate::base::components::each_component;
use std::collections::VecDeque;

/// A session guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Guarantee {
    /// A client reads nothing older than what it has written.
    ReadYourWrites,
    /// A client reads nothing older than what it has read.
    MonotonicReads,
    /// The writes of a client are applied in its order.
    MonotonicWrites,
    /// The writes of a client are applied after the writes that it has read.
    WritesFollowReads,
}

impl Guarantee {
    /// All guarantees.
    pub const ALL: [Guarantee; 4] =
        [Self::ReadYourWrites, Self::MonotonicReads, Self::MonotonicWrites, Self::WritesFollowReads];

    /// Returns the name: `read-your-writes`.
    pub fn name(self) -> &'static str {
        match self {
            Guarantee::ReadYourWrites => "read-your-writes",
            Guarantee::MonotonicReads => "monotonic-reads",
            Guarantee::MonotonicWrites => "monotonic-writes",
            Guarantee::WritesFollowReads => "writes-follow-reads",
        }
    }
}

/// Requires that version `from` is older than version `to`, because of two operations of one client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Constraint {
    pub from: usize,
    pub to: usize,
    pub operations: [usize; 2],
    /// Whether the guarantee itself requires it.
    own: bool,
}

/// The versions of one key and the constraints on their order. Version 0 is the initial value.
///
/// The nodes are the versions and, after them, *junctions*. A constraint between each of many versions and another one leads
/// through junctions, so that the number of constraints stays linear.
#[derive(Clone)]
pub(super) struct VersionGraph {
    /// For each version, the operation that wrote it.
    pub writes: Vec<Option<usize>>,
    junctions: usize,
    constraints: Vec<Constraint>,
}

#[derive(Clone, Copy)]
pub(super) struct VersionAccess {
    pub version: usize,
    pub operation: usize,
    pub is_read: bool,
}

/// The accesses of a client to a key so far.
#[derive(Clone, Default)]
pub(super) struct Session {
    last_read: Option<VersionAccess>,
    last_write: Option<VersionAccess>,
    /// Its writes, each with a junction that is newer than all of them up to it; only if it must read them.
    writes: Vec<(VersionAccess, usize)>,
    /// The place of the last of its own writes that it has read, and how many it had done by then.
    own_read: (usize, usize),
}

/// The most constraints that the search for a short cycle follows.
const FOLLOWED: usize = 10_000_000;
const NONE: usize = usize::MAX;

impl Default for VersionGraph {
    fn default() -> Self {
        VersionGraph { writes: vec![None], junctions: 0, constraints: Vec::new() }
    }
}

impl VersionGraph {
    /// Adds the constraints between an access and the previous ones of the session.
    pub(super) fn add(&mut self, guarantee: Guarantee, session: &mut Session, access: VersionAccess) {
        use Guarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
        // The previous access that counts, and whether the guarantee itself requires the constraint.
        let (from, own) = match (guarantee, access.is_read) {
            (ReadYourWrites, true) => {
                self.read_after_writes(session, access);
                (None, true)
            }
            (ReadYourWrites, false) => {
                self.add_junction(session, access);
                (None, true)
            }
            (MonotonicWrites, false) => (session.last_write, true),
            (MonotonicReads, true) | (WritesFollowReads, false) => (session.last_read, true),
            (MonotonicWrites | WritesFollowReads, true) => (session.last_read, false),
            (MonotonicReads, false) => (None, true),
        };
        if let Some(from) = from.filter(|from| from.version != access.version) {
            self.connect(from, access, own);
        }
        *if access.is_read { &mut session.last_read } else { &mut session.last_write } = Some(access);
    }

    fn connect(&mut self, from: VersionAccess, to: VersionAccess, own: bool) {
        let operations = [from.operation, to.operation];
        self.constraints.push(Constraint { from: from.version, to: to.version, operations, own });
    }

    fn add_junction(&mut self, session: &mut Session, write: VersionAccess) {
        let junction = self.writes.len() + self.junctions;
        self.junctions += 1;
        let to = VersionAccess { version: junction, ..write };
        self.connect(write, to, true);
        if let Some((previous, version)) = session.writes.last() {
            self.connect(VersionAccess { version: *version, ..*previous }, to, true);
        }
        session.writes.push((write, junction));
    }

    /// Requires that a version is newer than all that the client has written. Nothing else puts these in order.
    fn read_after_writes(&mut self, session: &mut Session, read: VersionAccess) {
        let writes = &session.writes;
        let Some((last, junction)) = writes.last() else { return };
        let own = match writes.binary_search_by_key(&read.version, |(write, _)| write.version) {
            Ok(place) => place,
            Err(_) if read.version == 0 => return self.connect(*last, read, true),
            Err(_) => return self.connect(VersionAccess { version: *junction, ..*last }, read, true),
        };
        let (other, done) = std::mem::replace(&mut session.own_read, (own, writes.len()));
        if own < done && own != other {
            // Each of the two is newer than the other one. The other constraints no longer matter.
            return self.connect(writes[other].0, read, true);
        }
        if let Some((before, junction)) = own.checked_sub(1).map(|before| writes[before]) {
            self.connect(VersionAccess { version: junction, ..before }, read, true);
        }
        for (write, _) in &writes[done.max(own + 1)..] {
            self.connect(*write, read, true);
        }
    }

    /// Returns a cycle that contains a constraint of the guarantee itself, which comes first. It is the shortest one unless the
    /// search takes long.
    pub(super) fn short_cycle(&self) -> Option<Vec<Constraint>> {
        let versions = self.writes.len();
        let own = || self.constraints.iter().filter(|constraint| constraint.own && constraint.to < versions);
        // Nothing is older than the initial value.
        if let Some(constraint) = own().find(|constraint| constraint.to == 0) {
            return Some(vec![*constraint]);
        }
        let mut edges: Vec<Vec<usize>> = vec![Vec::new(); versions + self.junctions];
        for (index, constraint) in self.constraints.iter().enumerate() {
            edges[constraint.from].push(index);
        }
        let component = self.components(&edges);
        // Cycles leave no component.
        for (node, edges) in edges.iter_mut().enumerate() {
            edges.retain(|edge| component[self.constraints[*edge].to] == component[node]);
        }
        let (mut came_by, mut followed) = (vec![NONE; edges.len()], 0);
        let mut shortest: Option<Vec<Constraint>> = None;
        for constraint in own().filter(|constraint| component[constraint.from] == component[constraint.to]) {
            let mut cycle = self.path(&edges, constraint.to, constraint.from, &mut came_by, &mut followed)?;
            cycle.push(*constraint);
            let cycle = self.without_junctions(&cycle);
            if shortest.as_ref().is_none_or(|shortest| cycle.len() < shortest.len()) {
                shortest = Some(cycle);
            }
            if followed > FOLLOWED || shortest.as_ref().is_some_and(|shortest| shortest.len() <= 2) {
                break;
            }
        }
        shortest
    }

    /// Returns the shortest path between two nodes, by breadth-first search. Constraints that lead to junctions have no length.
    /// `came_by` is `NONE` for all nodes, before and after.
    fn path(
        &self,
        edges: &[Vec<usize>],
        start: usize,
        end: usize,
        came_by: &mut [usize],
        followed: &mut usize,
    ) -> Option<Vec<Constraint>> {
        let (mut queue, mut reached) = (VecDeque::from([start]), Vec::new());
        while came_by[end] == NONE
            && let Some(node) = queue.pop_front()
        {
            *followed += edges[node].len();
            for &edge in &edges[node] {
                let to = self.constraints[edge].to;
                if came_by[to] == NONE {
                    came_by[to] = edge;
                    reached.push(to);
                    if to < self.writes.len() { queue.push_back(to) } else { queue.push_front(to) }
                }
            }
        }
        let (mut path, mut node) = (Vec::new(), end);
        while came_by[node] != NONE && (path.is_empty() || node != start) {
            path.push(self.constraints[came_by[node]]);
            node = self.constraints[came_by[node]].from;
        }
        reached.into_iter().for_each(|node| came_by[node] = NONE);
        path.reverse();
        (!path.is_empty()).then_some(path)
    }

    /// Returns the constraints between versions of a cycle that begins at a version. The last one comes first.
    fn without_junctions(&self, cycle: &[Constraint]) -> Vec<Constraint> {
        let is_last = |constraint: &Constraint| constraint.to < self.writes.len();
        let parts = cycle.split_inclusive(is_last).map(|part| {
            let (first, last) = (part[0], part[part.len() - 1]);
            Constraint { from: first.from, operations: [first.operations[0], last.operations[1]], ..last }
        });
        let mut versions: Vec<Constraint> = parts.collect();
        versions.rotate_right(1);
        versions
    }

    /// Returns the number of the strongly connected component of each node.
    fn components(&self, edges: &[Vec<usize>]) -> Vec<usize> {
        let successor = |node: u32, edge: usize| {
            let constraint = edges[node as usize].get(edge)?;
            Some(self.constraints[*constraint].to as u32)
        };
        let (mut component, mut number) = (vec![0; edges.len()], 0);
        each_component(edges.len(), &successor, &mut |nodes| {
            nodes.iter().for_each(|node| component[*node as usize] = number);
            number += 1;
        });
        component
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the graph of a client that does these accesses: reads and writes of versions.
    fn session(versions: usize, accesses: impl Iterator<Item = (bool, usize)>) -> VersionGraph {
        let (mut graph, mut session) = (VersionGraph::default(), Session::default());
        graph.writes.resize(versions + 1, None);
        for (operation, (is_read, version)) in accesses.enumerate() {
            graph.add(Guarantee::ReadYourWrites, &mut session, VersionAccess { version, operation, is_read });
        }
        graph
    }

    #[test]
    fn constraints_are_no_more_than_a_few_for_each_access() {
        let write_and_read =
            |read: fn(usize) -> usize| move |write: usize| [(false, write), (true, read(write))].into_iter();
        // The client writes the first 100 of 200 versions. It reads its latest write, its first one, or what others wrote.
        for read in [|write| write, |_| 1, |write| write + 100] {
            let graph = session(200, (1..=100).flat_map(write_and_read(read)));
            assert!(graph.short_cycle().is_none() && graph.constraints.len() <= 400);
        }
    }

    #[test]
    fn a_cycle_has_no_constraints_but_those_between_versions() {
        // The client reads its second write and then its first one, so each would be older than the other.
        let graph = session(3, [(false, 1), (false, 2), (false, 3), (true, 2), (true, 1)].into_iter());
        let cycle = graph.short_cycle().expect("a cycle");
        let mut found: Vec<_> = cycle.iter().map(|one| (one.from, one.to, one.operations)).collect();
        found.sort_unstable();
        assert_eq!(found, [(1, 2, [0, 3]), (2, 1, [1, 4])]);
    }
}
