//! The variants of two-phase commit. They differ in which decisions are acknowledged, and which records are forced to disk.

use crate::two_phase_commit::Decision;
use serde::{Deserialize, Serialize};

/// A variant, named after the outcome that its coordinator presumes for a transaction that it no longer keeps track of.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Variant {
    /// It keeps track of all, and needs no acknowledgements.
    Basic,
    /// Participants acknowledge both decisions. It still answers "abort" for a transaction that it does not know.
    PresumedNothing,
    /// Participants acknowledge only commits.
    PresumedAbort,
    /// Participants acknowledge only aborts.
    PresumedCommit,
}

impl Variant {
    /// Returns whether participants force this decision to disk, and then acknowledge it.
    pub(super) fn acknowledges(self, decision: Decision) -> bool {
        match self {
            Variant::Basic => false,
            Variant::PresumedNothing => true,
            Variant::PresumedAbort => decision == Decision::Commit,
            Variant::PresumedCommit => decision == Decision::Abort,
        }
    }

    /// Returns whether the coordinator forces this decision to disk.
    pub(super) fn forces(self, decision: Decision, was_refused: bool) -> bool {
        match (self, decision) {
            // A client's retry can begin a forgotten transaction again. Only a stable refusal keeps it from committing then.
            (Variant::PresumedAbort, Decision::Abort) => !was_refused,
            // After a crash, a collecting record without a decision means abort.
            (Variant::PresumedCommit, Decision::Abort) => false,
            _ => true,
        }
    }

    /// Returns the outcome of the transactions that await no acknowledgement, as far as a participant in doubt is concerned.
    pub(super) fn presumption(self) -> Option<Decision> {
        match self {
            Variant::Basic => None,
            Variant::PresumedNothing | Variant::PresumedAbort => Some(Decision::Abort),
            Variant::PresumedCommit => Some(Decision::Commit),
        }
    }
}
