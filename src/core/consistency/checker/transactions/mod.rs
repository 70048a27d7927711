//! Checks the isolation of transactions (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental
//! Observations", VLDB 2020).
//!
//! The operations of the history are transactions: lists of [`Step`]s, and the response repeats them with the values that
//! were read. Keys hold lists that are appended to, or registers that are written. Every value of a key is written once, so
//! a read shows which transaction it depends on. If the dependencies form a cycle, no order of the transactions explains
//! what they saw. A level holds only if an order exists. Registers that repeat values can be checked for strict serializability,
//! which is the linearizability of all of them together.
//!
//! ```
//! use netsplit::checker::history::{Datum, History};
//! use netsplit::checker::transactions::{Isolation, Step, check};
//! use netsplit::process::Outcome;
//!
//! // Each transaction appends to the list that the other one found empty.
//! let mut history = History::new();
//! for (client, read, appended) in [(1_u64, "x", "y"), (2, "y", "x")] {
//!     let transaction = vec![Step::read(read, Datum::Nil), Step::append(appended, client)];
//!     let operation = history.invoke(client, transaction.clone(), None);
//!     history.respond(operation, Outcome::Ok, Some(transaction), None);
//! }
//! assert_eq!(check(&history, Isolation::Snapshot).unwrap().holds(), Some(true));
//! assert_eq!(check(&history, Isolation::Serializable).unwrap().holds(), Some(false)); // write skew
//! ```
//!
//! | level | excludes, besides what the level above excludes |
//! |---|---|
//! | read uncommitted | a cycle of writes (G0), an element that a list contains twice or out of place |
//! | read committed | a read of an aborted (G1a), intermediate (G1b) or unknown value, or of a value that the transaction writes later; an update of an aborted value; lists that disagree; a cycle of writes and reads (G1c) |
//! | snapshot isolation | internal inconsistency, lost updates, a cycle without two adjacent anti-dependencies (G-single, G-nonadjacent) |
//! | serializable | all other cycles (G2-item) |
//! | strict serializable | cycles with the order of real time |
//!
//! An anti-dependency leads from a transaction that reads a version to the one that overwrites it. A transaction that
//! reads a register and then writes it comes after the writer of that value, at every level. Only strict serializability
//! respects the order of a client's transactions. A witness names the weakest level that was found to fail; to learn whether
//! a weaker one holds, check that one.
//!
//! # The search
//!
//! Reads of a list show the order of its versions, so cycles are found in about linear time. Writes to a register without
//! a read leave that order open, and so do appends that nobody reads. From snapshot isolation on, such a history is searched.
//! The problem is NP-complete: if the [`Budget`] ends first, the verdict is [`Unknown`](Verdict::Unknown).
//!
//! As in Cobra (Tan et al., OSDI 2020) and PolySI (Huang et al., VLDB 2023), one choice orders two chains of updates with
//! all their readers, and a choice that closes a cycle is pruned. The search does not list all pairs of chains. It starts from
//! the order of responses, chooses only where two chains overlap in the current order, and learns from each cycle. So it is
//! fast if a valid order is close to real time.

mod anomaly;
mod choices;
mod decide;
mod edges;
mod graph;
mod numbered;
mod order;
mod polygraph;
mod reduce;
pub(in crate::consistency) mod registers;
mod search;
mod versions;

use super::object::LABEL;
use super::text::shortened;
use super::verdict::{Budget, Verdict};
use crate::consistency::history::{Datum, History};
use decide::{Decision, decide};
use std::fmt;

/// A level of isolation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Isolation {
    /// Writes of different transactions do not interleave (Adya's PL-1).
    ReadUncommitted,
    /// Transactions read only what has been committed (PL-2).
    ReadCommitted,
    /// Transactions read from a snapshot, and do not write what another one has written since (PL-SI).
    Snapshot,
    /// The transactions have an order that explains every read (PL-3).
    Serializable,
    /// They have such an order, and it is that of real time for transactions that do not overlap (PL-SS).
    StrictSerializable,
}

impl Isolation {
    /// All levels, from the weakest.
    pub const ALL: [Isolation; 5] = [
        Self::ReadUncommitted,
        Self::ReadCommitted,
        Self::Snapshot,
        Self::Serializable,
        Self::StrictSerializable,
    ];

    /// Returns the name: `read-uncommitted`.
    pub fn name(self) -> &'static str {
        match self {
            Isolation::ReadUncommitted => "read-uncommitted",
            Isolation::ReadCommitted => "read-committed",
            Isolation::Snapshot => "snapshot-isolation",
            Isolation::Serializable => "serializable",
            Isolation::StrictSerializable => "strict-serializable",
        }
    }
}

/// What a step does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Appends a value to a list.
    Append,
    /// Writes a value to a register.
    Write,
    /// Reads a list or a register.
    Read,
}

/// A step of a transaction.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Step {
    /// What it does.
    pub action: Action,
    /// The key.
    pub key: Datum,
    /// The value. Nil if it is not known yet, and for a key without a value.
    pub value: Datum,
}

impl Step {
    /// A step that appends a value to a list.
    pub fn append(key: impl Into<Datum>, value: impl Into<Datum>) -> Step {
        Step { action: Action::Append, key: key.into(), value: value.into() }
    }

    /// A step that writes a value to a register.
    pub fn write(key: impl Into<Datum>, value: impl Into<Datum>) -> Step {
        Step { action: Action::Write, key: key.into(), value: value.into() }
    }

    /// A step that has read this value, or that is going to read a value if it is nil.
    pub fn read(key: impl Into<Datum>, value: Datum) -> Step {
        Step { action: Action::Read, key: key.into(), value }
    }

    /// Formats the step for sentences about a transaction: `appended 3 to x`.
    fn describe_past(&self) -> String {
        let Step { action, key, value } = self;
        let value = shortened(&value.to_string(), LABEL);
        match action {
            Action::Append => format!("appended {value} to {}", plain(key)),
            Action::Write => format!("wrote {} = {value}", plain(key)),
            Action::Read => format!("read {} = {value}", plain(key)),
        }
    }
}

/// `append 3 to x`.
impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Step { action, key, value } = self;
        match action {
            Action::Append => write!(f, "append {value} to {}", plain(key)),
            Action::Write => write!(f, "write {} = {value}", plain(key)),
            Action::Read => write!(f, "read {} = {value}", plain(key)),
        }
    }
}

/// Formats a key: `x`, not `:x`.
fn plain(key: &Datum) -> String {
    key.name().map_or_else(|| key.to_string(), str::to_string)
}

/// A history of transactions. A response repeats the steps, with the values that were read.
pub type TransactionHistory = History<Vec<Step>, Vec<Step>>;

/// Returns whether a committed transaction has read anything. Only reads show an anomaly.
pub(crate) fn has_read(history: &TransactionHistory) -> bool {
    let mut steps = history.operations().iter().flat_map(|transaction| &transaction.response).flatten();
    steps.any(|step| step.action == Action::Read)
}

/// Checks whether a history keeps a level of isolation, within the default [`Budget`].
///
/// # Errors
/// Returns an error if a value is written twice, except for strict serializability of registers, or if a key holds both a list and a register.
pub fn check(history: &TransactionHistory, isolation: Isolation) -> Result<Verdict, String> {
    check_within(history, isolation, &Budget::default())
}

/// Like [`check`], with a budget for the [search](self#the-search).
///
/// # Errors
/// As for [`check`].
pub fn check_within(
    history: &TransactionHistory,
    isolation: Isolation,
    budget: &Budget<'_>,
) -> Result<Verdict, String> {
    let numbered = match numbered::Numbered::new(history) {
        Err(problem) if isolation == Isolation::StrictSerializable => {
            return registers::check(history, Datum::Nil, budget).ok_or(problem);
        }
        numbered => numbered?,
    };
    let mut steps = 0;
    let (level, anomaly) = match decide(&numbered, isolation, budget, &mut steps) {
        Decision::Holds => return Ok(Verdict::Holds),
        Decision::Unknown(progress) => return Ok(Verdict::Unknown(progress)),
        Decision::Anomaly(level, anomaly) => {
            reduce::weaker_anomaly(&numbered, level, budget).unwrap_or((level, anomaly))
        }
        Decision::NoOrder => reduce::reduce(history, isolation, budget, steps),
    };
    Ok(anomaly.verdict(&numbered, level))
}
