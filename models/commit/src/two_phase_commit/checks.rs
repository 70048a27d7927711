//! Checks over all nodes of a two-phase commit: what its properties are made of.

use super::{Coordinator, Decision, Ledger, LogEntry, Participant, TransactionId};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeMap;
use netsplit::simulation::Checkpoint;
use std::borrow::Cow;

/// Returns the ledger of `node`. That of a crashed node is read from its storage.
pub fn ledger(world: &World, node: NodeId) -> Cow<'_, Ledger> {
    if let Some(coordinator) = world.get::<Coordinator>(node) {
        return Cow::Borrowed(coordinator.ledger());
    }
    match world.get::<Participant>(node) {
        Some(participant) => Cow::Borrowed(participant.ledger()),
        None => Cow::Owned(world.storage(node).fold_log(Ledger::replay)),
    }
}

fn coordinators(world: &World) -> Vec<Cow<'_, Ledger>> {
    world.nodes_of::<Coordinator>().map(|node| ledger(world, node.id())).collect()
}

fn participants(world: &World) -> Vec<Cow<'_, Ledger>> {
    world.nodes_of::<Participant>().map(|node| ledger(world, node.id())).collect()
}

pub(super) fn all_nodes(world: &World) -> Vec<Cow<'_, Ledger>> {
    [coordinators(world), participants(world)].concat()
}

/// The outcomes that nodes have entered into their logs, for [`atomic`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Outcomes {
    /// How much of each log was read.
    read: Vec<usize>,
    /// The first node that knew the outcome of each transaction.
    first: LargeMap<TransactionId, (NodeId, Decision)>,
    /// Up to where the nodes were followed, of up to two types.
    pub(crate) seen: [Checkpoint; 2],
}

/// No two nodes ever know different outcomes of one transaction (AC1).
pub fn atomic(outcomes: &mut Outcomes, world: &World) -> Result<(), String> {
    let [coordinators, participants] = &mut outcomes.seen;
    let coordinators = world.changed::<Coordinator>(coordinators).map(NodeId::from);
    let participants = world.changed::<Participant>(participants).map(NodeId::from);
    agree(outcomes, world, coordinators.chain(participants))
}

/// The logs of these nodes never have different outcomes of one transaction.
pub fn agree(
    outcomes: &mut Outcomes,
    world: &World,
    nodes: impl Iterator<Item = NodeId>,
) -> Result<(), String> {
    for (node, entry) in world.logs_from(nodes, &mut outcomes.read) {
        let LogEntry::Decided(transaction, decision) = entry else { continue };
        let (first, known) = *outcomes.first.entry(transaction).or_insert((node, decision));
        if decision != known {
            return Err(format!("{transaction:?}: {known:?} at {first}, {decision:?} at {node}"));
        }
    }
    Ok(())
}

/// Returns true if each transaction that has committed at some node was promised by every participant, and
/// decided by the coordinator (AC3). Reads every log.
pub fn justified(world: &World) -> bool {
    let commit = Some(Decision::Commit);
    let (coordinators, participants) = (coordinators(world), participants(world));
    let decided = |transaction| coordinators.iter().all(|ledger| ledger.decision(transaction) == commit);
    let promised = |transaction| {
        let has_promised = |ledger: &Cow<'_, Ledger>| {
            ledger.is_in_doubt(transaction) || ledger.decision(transaction) == commit
        };
        participants.iter().all(has_promised)
    };
    coordinators.iter().chain(&participants).flat_map(|ledger| ledger.decisions()).all(
        |(transaction, decision)| {
            decision == Decision::Abort || decided(transaction) && promised(transaction)
        },
    )
}

/// Every node of type `P` that is up knows the outcome of each transaction that it has promised (AC5).
pub(crate) fn nobody_is_in_doubt<P: Process>(ledger: fn(&P) -> &Ledger) -> Property<'static> {
    Property::converges("nobody is in doubt", move |world| {
        let doubt = |node| Some((node, ledger(world.get(node)?).in_doubt().next()?));
        match world.nodes_of::<P>().map(NodeId::from).find_map(doubt) {
            Some((node, transaction)) => Err(format!("{node} is in doubt about {transaction:?}")),
            None => Ok(()),
        }
    })
}

/// Returns true if a participant, up or crashed, is in doubt about a transaction.
pub fn somebody_is_in_doubt(world: &World) -> bool {
    world.nodes_of::<Participant>().any(|node| ledger(world, node.id()).in_doubt().next().is_some())
}

/// Returns true if a node, up or crashed, knows of a transaction that ended with `decision`.
pub fn some_transaction_ended(world: &World, decision: Decision) -> bool {
    all_nodes(world).iter().any(|ledger| ledger.decisions().any(|(_, known)| known == decision))
}
