//! The outcome of a run: how transactions have ended, and which participants are blocked.

use super::checks::all_nodes;
use super::{Coordinator, Decision, Participant, TransactionId, ledger};
use netsplit::prelude::*;
use netsplit::process::sorted::LargeSet;
use netsplit_models_common::words::{counted, counted_are, halted, nodes_are};
use netsplit_scenario::model::Ended;

pub(super) fn describe(run: &Ended<'_>) -> Vec<String> {
    let world = run.world();
    let in_doubt =
        |node: NodeId| world.get::<Participant>(node).into_iter().flat_map(|it| it.ledger().in_doubt());
    let (blocked, waiting): (Vec<_>, Vec<_>) = world
        .ids()
        .filter(|node| in_doubt(*node).next().is_some())
        .partition(|node| in_doubt(*node).any(|transaction| is_blocked(run, *node, transaction)));

    let blocked = nodes_are(world, blocked, "blocked: in doubt, and no reachable node knows the decision");
    // Those that stay in doubt come first, since a plain page shows only one line.
    let (paused, waiting): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|node| world.is_paused(*node));
    let paused = nodes_are(world, paused, "in doubt until the pause ends");

    let mut lines = Vec::from_iter(blocked.into_iter().chain(paused).chain(decisions(world)));
    lines.extend(nodes_are(world, waiting, "in doubt, waiting for a decision"));
    lines.extend(halted(world));
    lines
}

/// Counts the transactions by the decisions in all logs, including those of crashed nodes.
fn decisions(world: &World) -> Vec<String> {
    let ledgers = all_nodes(world);
    let [committed, aborted] = [Decision::Commit, Decision::Abort].map(|wanted| {
        let decisions = ledgers.iter().flat_map(|ledger| ledger.decisions());
        LargeSet::from_iter(decisions.filter(|(_, decision)| *decision == wanted).map(|(id, _)| id))
    });
    let in_doubt = LargeSet::from_iter(ledgers.iter().flat_map(|ledger| ledger.in_doubt()));

    let both = committed.iter().filter(|id| aborted.contains(id)).count();
    let counts = [
        (both, "committed at one node and aborted at another"),
        (committed.len() - both, "committed"),
        (aborted.len() - both, "aborted"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    let mut lines =
        Vec::from_iter(counts.map(|(count, fate)| format!("{} {fate}", counted(count, "transaction"))));

    let undecided = in_doubt.iter().filter(|id| !committed.contains(id) && !aborted.contains(id)).count();
    lines.extend(
        (undecided > 0).then(|| format!("{} still undecided", counted_are(undecided, "transaction"))),
    );
    if lines.is_empty() { vec!["no transaction was prepared or decided".to_string()] } else { lines }
}

/// Returns whether no node can answer an inquiry. Every server can, unless it is in doubt itself.
fn is_blocked(run: &Ended<'_>, node: NodeId, transaction: TransactionId) -> bool {
    let world = run.world();
    let coordinators = world.nodes_of::<Coordinator>().map(NodeId::from);
    let servers = coordinators.chain(world.nodes_of::<Participant>().map(NodeId::from));
    servers
        .filter(|&other| run.reaches(node, other))
        .all(|other| ledger(world, other).is_in_doubt(transaction))
}
