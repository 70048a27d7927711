//! Prints ballots and values. Both contain the id of a proposer, which must not look like a node in a failure report.

use super::{Ballot, Phase, Value, Vote};
use netsplit::node::prints_names;
use netsplit_models_common::at;
use std::fmt;

/// Returns `n3`, or `v3` in a failure report.
pub(super) fn shown(value: Value) -> String {
    if prints_names() { format!("v{}", value.index()) } else { value.to_string() }
}

/// Returns a value for statuses and outcomes, by its name and as diagrams show it: `"proposer-0" (v3)`.
pub(super) fn in_words(value: Value, name: impl fmt::Display) -> String {
    format!("\"{name}\" (v{})", value.index())
}

impl fmt::Debug for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match prints_names() {
            true => write!(f, "{}.{}", self.round, self.proposer.index()),
            false => write!(f, "{}.{}", self.round, self.proposer),
        }
    }
}

impl fmt::Debug for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{:?}", shown(self.value), at(" in ballot "), self.ballot)
    }
}

impl fmt::Debug for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Phase::Waiting => write!(f, "Waiting"),
            Phase::Preparing(promises) => write!(f, "Preparing({promises:?})"),
            Phase::Accepting(value, voters) => write!(f, "Accepting({}, {voters:?})", shown(*value)),
            Phase::Decided(value) => write!(f, "Decided({})", shown(*value)),
        }
    }
}
