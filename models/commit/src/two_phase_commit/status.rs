//! The states of the coordinator, the participants and the clients in words.

use super::protocol::Coordinator;
use super::{Decision, Ledger, TransactionId};
use netsplit::client::{Activity, Protocol};
use netsplit::prelude::*;

/// A status is read after each event, so counting all decisions of a long run would take quadratic time.
const MAX_COUNTED: usize = 10;

/// Only doubt has a colour, since it is the state that blocks.
const DOUBT: u64 = 0;

pub(super) fn of_coordinator(coordinator: &Coordinator) -> Status {
    let Coordinator { participants, votes, .. } = coordinator;
    let Some(open) = named(votes.keys().copied()) else {
        return Status::routine(decisions(&coordinator.ledger).as_deref().unwrap_or("has decided nothing"));
    };

    let only = votes.values().next().filter(|_| votes.len() == 1);
    let missing =
        only.map(|voters| Vec::from_iter(participants.iter().filter(|node| !voters.contains(*node))));
    Status::routine(match missing.as_deref() {
        None => format!("waits for votes on {open}"),
        Some([last]) => format!("waits for {last} to vote on {open}"),
        Some(missing) => format!("waits for {} votes on {open}", missing.len()),
    })
}

pub(crate) fn of_participant(ledger: &Ledger) -> Status {
    match named(ledger.in_doubt()) {
        None => Status::routine(decisions(ledger).as_deref().unwrap_or("has not voted")),
        Some(open) => Status::new(format_args!("is in doubt: voted yes on {open}"), DOUBT),
    }
}

pub(super) fn of_client<P: Protocol>(activity: &Activity<'_, P>) -> String {
    match activity {
        Activity::Done(..) => "knows that its transaction committed".to_string(),
        Activity::Rejected => "knows that its transaction aborted".to_string(),
        other => other.to_string(),
    }
}

/// Describes a node that waits for nothing, if it knows any decision.
fn decisions(ledger: &Ledger) -> Option<String> {
    if ledger.decisions().nth(MAX_COUNTED).is_some() {
        return Some("has no open transaction".to_string());
    }

    let with = |wanted| named(ledger.decisions().filter(|(_, it)| *it == wanted).map(|(id, _)| id));
    match (with(Decision::Commit), with(Decision::Abort)) {
        (None, None) => None,
        (Some(committed), None) => Some(format!("has committed {committed}")),
        (None, Some(aborted)) => Some(format!("has aborted {aborted}")),
        (Some(committed), Some(aborted)) => Some(format!("has committed {committed}, aborted {aborted}")),
    }
}

/// Names one or two transactions as messages do, and counts more.
fn named(mut transactions: impl Iterator<Item = TransactionId>) -> Option<String> {
    Some(match (transactions.next()?, transactions.next(), transactions.count()) {
        (only, None, _) => format!("{only:?}"),
        (first, Some(second), 0) => format!("{first:?} and {second:?}"),
        (.., more) => format!("{} transactions", 2 + more),
    })
}
