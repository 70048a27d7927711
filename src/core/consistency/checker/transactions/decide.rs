//! Decides a history: by its known dependencies if they suffice, and otherwise by a search.

use super::Isolation;
use super::anomaly::Anomaly;
use super::edges::Edges;
use super::graph::Graph;
use super::numbered::Numbered;
use super::polygraph::Polygraph;
use super::search::Search;
use super::versions::Versions;
use crate::consistency::checker::verdict::{Budget, Progress};

pub(super) enum Decision {
    Holds,
    /// The known dependencies violate this level, and no weaker one.
    Anomaly(Isolation, Anomaly),
    /// Every order of the open writes leads to a cycle.
    NoOrder,
    Unknown(Progress),
}

/// Decides a history, and adds the steps of its search to `steps`.
pub(super) fn decide(
    numbered: &Numbered<'_>,
    isolation: Isolation,
    budget: &Budget<'_>,
    steps: &mut u64,
) -> Decision {
    let mut versions = Versions::new(numbered);
    let edges = Edges::new(numbered, &versions, isolation);

    let has_cycle = |level| Graph::new(&edges, level).smallest_component().is_some();
    let is_serial = isolation >= Isolation::Snapshot && !has_cycle(isolation.max(Isolation::Serializable));
    let is_cyclic = !is_serial && (isolation > Isolation::Snapshot || has_cycle(isolation));
    for level in Isolation::ALL.into_iter().filter(|level| *level <= isolation) {
        if let Some(found) = versions.found[level as usize].take() {
            return Decision::Anomaly(level, found);
        }
        if is_cyclic && let Some(cycle) = Graph::new(&edges, level).cycle() {
            return Decision::Anomaly(level, edges.anomaly(numbered, &cycle));
        }
    }

    // Every topological order is valid if reads may be stale, or if it is serial and there are only lists.
    if isolation < Isolation::Snapshot || is_serial && !numbered.has_registers() {
        return Decision::Holds;
    }
    let graph = Polygraph::new(numbered, &versions, &edges, isolation);
    if graph.chains.is_empty() {
        return Decision::Holds;
    }

    // A serial order proves snapshot isolation, too, and can be much easier to find.
    let serial = (isolation == Isolation::Snapshot && is_serial)
        .then(|| Polygraph::new(numbered, &versions, &edges, Isolation::Serializable));
    let search = |graph| Search::new(graph, numbered, &edges);
    run(search(&graph), serial.as_ref().map(search), numbered, budget, steps)
}

/// Runs a search to its end. One for a `stronger` level gets half of the steps, until it fails.
fn run<'p>(
    mut search: Search<'p>,
    mut stronger: Option<Search<'p>>,
    numbered: &Numbered<'_>,
    budget: &Budget<'_>,
    steps: &mut u64,
) -> Decision {
    loop {
        let behind = stronger.as_mut().filter(|stronger| stronger.steps() < search.steps());
        let is_stronger = behind.is_some();
        let current = behind.unwrap_or(&mut search);

        let before = current.steps();
        let result = current.advance();
        let taken = current.steps() - before;
        match result {
            Some(true) => return Decision::Holds,
            Some(false) if is_stronger => stronger = None,
            Some(false) => return Decision::NoOrder,
            None => {}
        }

        let bytes = || search.bytes() + stronger.as_ref().map_or(0, Search::bytes);
        let spent = (*steps..*steps + taken).find_map(|step| budget.limit(step, bytes));
        *steps += taken;
        if let Some(spent) = spent {
            let responses = numbered.responses();
            let explained = responses.iter().take_while(|(_, it)| search.has_placed(*it)).count();
            return Decision::Unknown(Progress { explained, responses: responses.len(), spent });
        }
    }
}
