//! The state of a replica in words.

use super::{Call, Phase, Replica};
use netsplit::prelude::*;
use netsplit_models_common::words::{counted, store};

pub(super) fn of(replica: &Replica) -> Status {
    let values = match replica.stored.values().next() {
        None if !replica.is_member => "only coordinates".to_string(),
        None => "has no value".to_string(),
        Some(only) if replica.stored.len() == 1 => format!("has {}", store::value(only.value)),
        Some(_) => format!("has values for {} keys", replica.stored.len()),
    };

    match replica.calls.values().find_map(|call| awaited(replica, call)) {
        Some(replicas) => Status::routine(format_args!("{values}, waits for {replicas}")),
        None => Status::routine(values),
    }
}

/// Returns the replicas that a call lacks for its quorum, unless its client has the answer.
fn awaited(replica: &Replica, call: &Call) -> Option<String> {
    let (heard, quorum) = match &call.phase {
        Phase::Query { answered: true, .. } => return None,
        Phase::Query { replies, .. } => (Vec::from_iter(replies.keys()), replica.options.read_quorum),
        Phase::Store { stored, .. } => (Vec::from_iter(stored.iter()), replica.options.write_quorum),
    };

    let mut silent = call.asked.iter().filter(|asked| !heard.contains(asked));
    Some(match (silent.next(), silent.next()) {
        (Some(only), None) => only.to_string(),
        _ => counted(quorum - heard.len(), "more replica"),
    })
}
