//! The states of the coordinator, the participants and the clients in words.

use super::{Coordinator, Decision, Ledger, Participant};
use netsplit::client::{Activity, Protocol};
use netsplit::prelude::*;

/// A status is read after each event, so counting all decisions of a long run would take quadratic time.
const MAX_COUNTED: usize = 10;

/// Only doubt has a colour, since it is the state that blocks.
const DOUBT: u64 = 0;

pub(super) fn of_coordinator(coordinator: &Coordinator) -> Status {
    let Coordinator { participants, votes, .. } = coordinator;
    Status::routine(match votes.values().next() {
        None => decisions(coordinator.ledger()).unwrap_or_else(|| "has decided nothing".to_string()),
        Some(_) if votes.len() > 1 => format!("waits for votes on {} transactions", votes.len()),
        Some(voters) => match &Vec::from_iter(participants.iter().filter(|node| !voters.contains(*node)))[..]
        {
            [last] => format!("waits for the vote of {last}"),
            missing => format!("waits for {} votes", missing.len()),
        },
    })
}

pub(super) fn of_participant(participant: &Participant) -> Status {
    let ledger = participant.ledger();
    match ledger.in_doubt().len() {
        0 => Status::routine(decisions(ledger).as_deref().unwrap_or("has not voted")),
        1 => Status::new("voted yes, and is in doubt", DOUBT),
        count => Status::new(format_args!("is in doubt about {count} transactions"), DOUBT),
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

    let count = |wanted| ledger.decisions().filter(|(_, decision)| *decision == wanted).count();
    match (count(Decision::Commit), count(Decision::Abort)) {
        (0, 0) => None,
        (1, 0) => Some("has committed".to_string()),
        (0, 1) => Some("has aborted".to_string()),
        (committed, aborted) => Some(format!("has committed {committed} and aborted {aborted}")),
    }
}
