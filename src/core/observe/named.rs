//! Words for events, shared by the reports that list them.

use super::record::{DropReason, Observer, Record};
use crate::base::node::Names;
use std::fmt::Display;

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
