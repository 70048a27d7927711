//! Cycles of dependencies: strongly connected components, then a short cycle within one of them.

use super::Isolation;
use super::edges::{Dependency, Edges};
use crate::base::components::each_component;
use std::collections::VecDeque;

const NONE: u32 = u32::MAX;

/// The most arcs that the search for a short cycle follows.
const ARCS: usize = 10_000_000;

#[derive(Clone, Copy, Default)]
struct Arc {
    to: u32,
    edge: u32,
}

/// The dependencies that a level respects.
///
/// Under snapshot isolation, a cycle counts only if it has no two adjacent anti-dependencies. So each transaction is two
/// nodes: the second, which is reached by an anti-dependency, is not left by one.
pub(super) struct Graph<'e> {
    edges: &'e Edges,
    /// For each node, its first arc.
    first: Vec<u32>,
    arcs: Vec<Arc>,
}

impl<'e> Graph<'e> {
    pub(super) fn new(edges: &'e Edges, level: Isolation) -> Graph<'e> {
        let extra = if level == Isolation::Snapshot { edges.transactions } else { 0 };
        let mut first = vec![0; (edges.nodes + extra) as usize + 1];
        each_arc(edges, level, extra, &mut |from, _| first[from as usize + 1] += 1);
        for node in 1..first.len() {
            first[node] += first[node - 1];
        }
        let mut next = first.clone();
        let mut arcs = vec![Arc::default(); first[first.len() - 1] as usize];
        each_arc(edges, level, extra, &mut |from, arc| {
            let place = &mut next[from as usize];
            arcs[*place as usize] = arc;
            *place += 1;
        });
        Graph { edges, first, arcs }
    }

    fn arcs(&self, node: u32) -> &[Arc] {
        &self.arcs[self.first[node as usize] as usize..self.first[node as usize + 1] as usize]
    }

    /// Returns the smallest strongly connected component with a cycle.
    pub(super) fn smallest_component(&self) -> Option<Vec<u32>> {
        let successor = |node: u32, arc: usize| self.arcs(node).get(arc).map(|arc| arc.to);
        let mut smallest: Option<Vec<u32>> = None;
        each_component(self.first.len() - 1, &successor, &mut |component| {
            if component.len() > 1 && smallest.as_ref().is_none_or(|known| component.len() < known.len()) {
                smallest = Some(component.to_vec());
            }
        });
        smallest
    }

    /// Returns a short cycle of the smallest component, as its edges from a transaction on. It is the shortest one if the
    /// component is small.
    pub(super) fn cycle(&self) -> Option<Vec<u32>> {
        let component = self.smallest_component()?;
        let mut places = vec![NONE; self.first.len() - 1];
        (0..).zip(&component).for_each(|(place, node)| places[*node as usize] = place);
        let (mut shortest, mut length, mut arcs) = (None, NONE, 0);
        let transactions = component.iter().filter(|node| self.is_transaction(**node));
        for start in transactions {
            if let Some((cycle, own)) = self.shortest(&component, &places, *start, length, &mut arcs) {
                (shortest, length) = (Some(cycle), own);
            }
            if arcs > ARCS {
                break;
            }
        }
        shortest
    }

    fn is_transaction(&self, node: u32) -> bool {
        let extra = self.first.len() as u32 - 1 - self.edges.nodes;
        node < self.edges.transactions + extra
    }

    /// Returns the shortest cycle through `start` and its length in transactions, if it is less than `limit`. It is found
    /// by breadth-first search; arcs between junctions have no length.
    fn shortest(
        &self,
        component: &[u32],
        places: &[u32],
        start: u32,
        limit: u32,
        arcs: &mut usize,
    ) -> Option<(Vec<u32>, u32)> {
        // For each node of the component, its distance, the node before it, and the edge between them.
        let mut came: Vec<(u32, u32, u32)> = vec![(NONE, NONE, NONE); component.len()];
        *arcs += component.len();
        let mut queue = VecDeque::from([(start, 0)]);
        while let Some((node, distance)) = queue.pop_front() {
            let length = u32::from(self.is_transaction(node));
            *arcs += self.arcs(node).len();
            for arc in self.arcs(node) {
                let place = places[arc.to as usize] as usize;
                let distance = distance + length;
                if place == NONE as usize || distance >= came[place].0 || distance >= limit {
                    continue;
                }
                came[place] = (distance, node, arc.edge);
                match length {
                    0 => queue.push_front((arc.to, distance)),
                    _ => queue.push_back((arc.to, distance)),
                }
            }
        }
        let (length, mut node, edge) = came[places[start as usize] as usize];
        if length == NONE {
            return None;
        }
        let mut cycle = vec![edge];
        while node != start {
            let (_, before, edge) = came[places[node as usize] as usize];
            cycle.push(edge);
            node = before;
        }
        cycle.reverse();
        Some((cycle, length))
    }
}

/// Calls `add` with the origin of each arc and the arc. `extra` is the number of second nodes.
fn each_arc(edges: &Edges, level: Isolation, extra: u32, add: &mut impl FnMut(u32, Arc)) {
    let is_junction = |node: u32| node >= edges.transactions;
    for (number, edge) in (0..).zip(&edges.all).filter(|(_, edge)| edge.since <= level) {
        let is_anti = edge.dependency == Dependency::Anti;
        let to = if is_anti || is_junction(edge.to) { edge.to + extra } else { edge.to };
        let arc = Arc { to, edge: number };
        if is_junction(edge.from) {
            add(edge.from + extra, arc);
            continue;
        }
        add(edge.from, arc);
        if extra > 0 && !is_anti {
            add(edge.from + extra, arc);
        }
    }
}
