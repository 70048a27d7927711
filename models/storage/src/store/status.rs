//! The state of a replica in words.

use super::protocol::{Call, Phase, Replica};
use netsplit::prelude::*;
use netsplit_models_common::words::{counted, store};

pub(super) fn of(replica: &Replica, is_member: bool) -> Status {
    // An operation that waits matters more than a read that has its answer, and only goes on for read repair.
    let is_answered = |call: &&Call| matches!(call.phase, Phase::Query { answered: true, .. });
    let call = replica.calls.values().min_by_key(is_answered);
    let call = call.map(|call| progress(replica, call));

    let values = match replica.stored.iter().next() {
        Some((key, only)) if replica.stored.len() == 1 => {
            format!("has {}", store::assignment(*key, only.value))
        }
        _ if call.is_some() => String::new(),
        Some(_) => format!("has values for {} keys", replica.stored.len()),
        None if is_member => "has no value".to_string(),
        None => "only coordinates".to_string(),
    };

    Status::routine(match call {
        Some(call) if values.is_empty() => call,
        Some(call) => format!("{values}, {call}"),
        None => values,
    })
}

/// Says how many replicas an operation has heard from, this one included.
pub(super) fn progress(replica: &Replica, call: &Call) -> String {
    let (heard, quorum) = match &call.phase {
        Phase::Query { answered: true, .. } => {
            let all = counted(call.asked.len(), "replica");
            return format!("answered a read from {} of {all}", replica.options.read_quorum);
        }
        Phase::Query { replies, .. } => (replies.len(), replica.options.read_quorum),
        Phase::Store { stored, .. } => (stored.len(), replica.options.write_quorum),
    };
    format!("reached {heard} of the {} that it needs", counted(quorum, "replica"))
}
