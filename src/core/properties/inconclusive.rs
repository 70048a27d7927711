//! The reasons why a run gives no evidence on a check.

/// A run has neither violated nor exercised a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Inconclusive {
    pub(crate) kind: Lack,
    /// A clause, such as "crash of replica-2 lasts to the end".
    pub(crate) why: String,
}

/// The thing that a run lacks for a verdict.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Lack {
    /// A time without faults: one lasts to the end, or the run ends early.
    #[default]
    Repair,
    /// A node of the types that a property reads.
    Nodes,
    /// An operation in the history.
    Operations,
    /// A server that is up, or the condition of [`Property::exercised_if`](crate::check::Property::exercised_if).
    Precondition,
    /// Budget: the consistency checker has reached its limits.
    Budget,
    /// Events that the check can read: a history is malformed, or the set-up has run the simulation.
    Readable,
    /// Time: the system is too slow or too busy for a verdict on its liveness.
    Time,
}

impl Lack {
    /// Returns whether the run may have failed unseen, so that no other seed makes up for it. Checkers tend to give up on the very
    /// histories that have a violation.
    pub fn may_hide_violation(self) -> bool {
        matches!(self, Lack::Budget | Lack::Readable | Lack::Time)
    }

    pub(crate) fn because(self, why: impl Into<String>) -> Inconclusive {
        Inconclusive { kind: self, why: why.into() }
    }
}
