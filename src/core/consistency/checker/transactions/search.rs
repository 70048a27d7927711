//! Searches for an order of the writes that the known dependencies leave open.

use super::choices::{Choice, Choices};
use super::edges::{Dependency, Edges};
use super::numbered::Numbered;
use super::order::Order;
use super::polygraph::{Chain, Polygraph};
use super::{Action, Isolation};
use crate::base::sort::ColdSort;

/// A step of the budget covers so many positions of the order.
const POSITIONS_PER_STEP: u64 = 32;

/// Returns the transactions that succeeded, in the order that the search tries first: by their responses. If real time does not
/// count, one that only reads follows its writers at once, because it may come from a replica that lags.
fn likely_order(numbered: &Numbered<'_>, edges: &Edges, level: Isolation) -> Vec<u32> {
    let mut moments = numbered.responses();
    // Only the chains of registers have readers.
    if level != Isolation::StrictSerializable && numbered.has_registers() {
        let mut written = vec![0; numbered.history.len()];
        for edge in edges.all.iter().filter(|edge| edge.dependency == Dependency::Read) {
            let writer = &numbered.history.operations()[edge.from as usize];
            let latest = &mut written[edge.to as usize];
            *latest = writer.responded.unwrap_or(writer.invoked).order.max(*latest);
        }

        for (moment, transaction) in &mut moments {
            if numbered.steps(*transaction).iter().all(|step| step.action == Action::Read) {
                *moment = written[*transaction as usize].min(*moment);
            }
        }
        moments.cold_sort_by_key(|(moment, _)| *moment);
    }
    moments.into_iter().map(|(_, transaction)| transaction).collect()
}

pub(super) struct Search<'p> {
    graph: &'p Polygraph,
    order: Order,
    choices: Choices,
    /// So many nodes at the start of the order are a valid execution.
    valid: usize,
    /// For each key, the chains that begin in the valid part.
    placed: Vec<Vec<u32>>,
    /// The positions that it has visited, with a step's worth for each advance.
    work: u64,
    /// For each chain, the sum of the positions at which it began and ended in the first order. Guesses follow this, because
    /// the current order keeps the traces of wrong guesses.
    middles: Vec<usize>,
}

impl<'p> Search<'p> {
    pub(super) fn new(graph: &'p Polygraph, numbered: &Numbered<'_>, edges: &Edges) -> Self {
        let order =
            Order::new(graph.nodes, graph.known_arcs(edges), &likely_order(numbered, edges, graph.level));
        let placed = vec![Vec::new(); numbered.is_list.len()];

        let middle = |chain: &Chain| {
            let ends = chain.readers.iter().map(|reader| order.position(*reader));
            order.position(chain.head) + ends.fold(order.position(chain.tail), usize::max)
        };
        let middles = graph.chains.iter().map(middle).collect();
        Search { graph, order, choices: Choices::default(), valid: 0, placed, work: 0, middles }
    }

    /// Applies a choice, or guesses the next one. At the end, it returns whether there is a valid order.
    pub(super) fn advance(&mut self) -> Option<bool> {
        self.work += POSITIONS_PER_STEP;
        let Some(choice) = self.choices.next_to_apply() else {
            let Some(mut chains) = self.next_overlap() else { return Some(true) };
            chains.cold_sort_by_key(|chain| self.middles[*chain as usize]);
            self.choices.guess(chains[0], chains[1]);
            return None;
        };

        if let Err(conflict) = self.apply(choice) {
            if !self.choices.resolve(&conflict) {
                return Some(false);
            }
            self.order.retract(|choice| !self.choices.is_made(choice));
        }
        None
    }

    pub(super) fn steps(&self) -> u64 {
        self.work / POSITIONS_PER_STEP
    }

    pub(super) fn bytes(&self) -> usize {
        self.order.bytes() + self.choices.bytes()
    }

    /// Returns whether a transaction is in the valid part of the order.
    pub(super) fn has_placed(&self, transaction: u32) -> bool {
        self.order.position(transaction) < self.valid
    }

    /// Extends the valid part until a chain begins before the previous one of its key has ended, and returns these two.
    fn next_overlap(&mut self) -> Option<[u32; 2]> {
        let key = |chain: u32| self.graph.chains[chain as usize].key as usize;
        let is_backward = |(from, to)| self.order.position(from) > self.order.position(to);
        while let Some(&node) = self.order.nodes.get(self.valid) {
            for chain in self.graph.chains_at(node) {
                if let Some(&previous) = self.placed[key(chain)].last()
                    && self.graph.arcs_between(previous, chain).any(is_backward)
                {
                    return Some([previous, chain]);
                }
            }
            for chain in self.graph.chains_at(node) {
                self.placed[key(chain)].push(chain);
            }
            self.valid += 1;
            self.work += 1;
        }
        None
    }

    fn apply(&mut self, choice: Choice) -> Result<(), Vec<Choice>> {
        self.choices.propagate(choice)?;
        let (earlier, later) = self.choices.chains(choice);
        for (from, to) in self.graph.arcs_between(earlier, later) {
            if let Some(distance) = self.order.position(from).checked_sub(self.order.position(to)) {
                self.work += distance as u64;
                self.rewind(self.order.position(to));
            }
            self.order.add(from, to, choice)?;
        }
        Ok(())
    }

    /// Shortens the valid part to at most `length` nodes.
    fn rewind(&mut self, length: usize) {
        while self.valid > length {
            self.valid -= 1;
            for chain in self.graph.chains_at(self.order.nodes[self.valid]) {
                self.placed[self.graph.chains[chain as usize].key as usize].pop();
            }
        }
    }
}
