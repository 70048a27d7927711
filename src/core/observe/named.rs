//! Words for events, shared by the reports that list them.

use super::record::{DropReason, Observer, Record, What, text_up_to};
use crate::base::node::{Names, NodeId};
use std::fmt::Display;

/// The max length of a message or a timer in a sentence.
const LONGEST: usize = 300;

/// An observer that formats its records with names.
pub(crate) struct Named<O> {
    pub(crate) names: Names,
    pub(crate) observer: O,
}

impl<O: Observer> Observer for Named<O> {
    fn observe(&mut self, record: Record<'_>) {
        self.names.scope(|| self.observer.observe(record));
    }

    fn wants_logs(&self) -> bool {
        self.observer.wants_logs()
    }

    fn wants_states(&self) -> bool {
        self.observer.wants_states()
    }
}

/// Says what happens in an [event](What::is_event). Returns an empty string for other records.
pub(crate) fn sentence(what: What<'_>) -> String {
    match what {
        What::Started { node } => format!("{node} starts"),
        What::Delivered { address, copy, message } => {
            transmission([address.from, address.to], &text_up_to(message, LONGEST), copy, None)
        }
        What::Dropped { address, copy, message, reason } => {
            transmission([address.from, address.to], &text_up_to(message, LONGEST), copy, Some(reason))
        }
        What::Fired { node, timer } => format!("{node} timer {}", text_up_to(timer, LONGEST)),
        What::Synced { node } => format!("{node} writes are durable"),
        What::Fault { fault, .. } => fault.to_string(),
        _ => String::new(),
    }
}

/// Returns the nodes that take part in an [event](What::is_event).
pub(crate) fn nodes_of(what: What<'_>) -> Vec<NodeId> {
    match what {
        What::Started { node } | What::Fired { node, .. } | What::Synced { node } => vec![node],
        What::Delivered { address, .. } | What::Dropped { address, .. } => vec![address.from, address.to],
        What::Fault { fault, .. } => fault.nodes(),
        _ => Vec::new(),
    }
}

/// Returns `b gets Ping from a`, or says why it does not.
pub(crate) fn transmission(
    [from, to]: [impl Display; 2],
    message: &str,
    is_copy: bool,
    lost: Option<DropReason>,
) -> String {
    let copy = if is_copy { "a duplicate of " } else { "" };
    let why = match lost {
        None => return format!("{to} gets {copy}{message} from {from}"),
        Some(DropReason::Loss | DropReason::Edit) => "the network",
        Some(DropReason::Partition) => "the partition",
        Some(DropReason::Crash) => return format!("{to} is down and misses {copy}{message} from {from}"),
    };
    format!("{why} drops {copy}{message} from {from} to {to}")
}
