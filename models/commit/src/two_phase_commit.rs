//! Two-phase commit with logs, timeouts, recovery and cooperative termination.
//!
//! Several nodes, the *participants*, each hold a part of a transaction. Either all of them commit it, or none
//! does. One node, the *coordinator*, asks them to *prepare*: to promise, in their logs, that they will commit
//! or abort as they are told. If all promise, it decides to commit; if one refuses, or does not answer in time,
//! it decides to abort. Then it announces the decision. J. N. Gray described the protocol in "Notes on Data
//! Base Operating Systems" (1978); C. Mohan, B. Lindsay and R. Obermarck worked out what must be in the logs in
//! "Transaction Management in the R* Distributed Database Management System" (TODS 1986); the names of the
//! properties (AC1, AC3) are from chapter 7 of P. A. Bernstein, V. Hadzilacos and N. Goodman, "Concurrency
//! Control and Recovery in Database Systems" (1987).
//!
//! ```text
//! client        participant-0   coordinator   participant-1
//!   | Begin         |               |               |
//!   |-------------->| log Prepared  |               |
//!   |               | Prepared      |               |
//!   |               |-------------->| Prepare       |
//!   |               |               |-------------->| log Prepared
//!   |               |               |      Prepared |
//!   |               |    log commit |<--------------|
//!   |         Reply |       Decided | Decided       |
//!   |<--------------|<--------------|-------------->|
//! ```
//!
//! With N participants that is 3N-1 messages and N+1 stable writes, and the last participant knows the
//! outcome after 4 message delays (Gray and Lamport, "Consensus on Transaction Commit", TODS 2006, section
//! 6). A transaction can also begin at the coordinator: 3N messages and 3 delays.
//!
//! **One rule makes it safe**: a promise or a decision is in stable storage before any message tells of it.
//! This holds for a promise, for the coordinator's commit and abort, and for the abort of a participant that
//! has promised nothing and so may still decide alone. An outcome that a participant learns needs no sync: it
//! is stable where it was decided, and a participant that forgets it is in doubt again and asks again.
//!
//! Aborts must be stable, too, because a promise can begin a transaction here.
//! Otherwise this could happen: the coordinator times out, tells participant-0 to abort, and
//! crashes with nothing in its log. A late copy of participant-0's promise begins the transaction again,
//! participant-1's promise completes it, and the transaction commits after participant-0 has aborted it.
//!
//! **The basic variant has no acknowledgements.** Instead of a coordinator that repeats itself until all have
//! acknowledged, a participant that is *in doubt* (it has promised and knows no outcome) asks, again and
//! again: the coordinator, and the other participants (cooperative termination). Nodes that know the outcome
//! answer. A participant that is asked about a transaction that it has not promised aborts it and says so. So
//! does a coordinator that has no record of the transaction, perhaps because it crashed before it decided. A
//! node that is in doubt itself cannot help: if all participants are in doubt and the coordinator is down, they
//! are *blocked* until it is back. D. Skeen, "Nonblocking Commit Protocols" (SIGMOD 1981), shows why: the
//! coordinator may have decided either way. A third phase avoids blocking if nodes crash but links never fail;
//! Paxos Commit avoids it by replicating the coordinator. So the liveness checks have a verdict only once all faults
//! are repaired.
//!
//! **The presumed variants** are Mohan's. Transactions begin at the coordinator, which stops keeping track of a decision once it is
//! acknowledged, and from then on answers questions with a presumed outcome. That outcome needs no acknowledgements.
//!
//! | `variant` | commit: messages | forced writes | one refusal: messages | forced writes |
//! |---|--:|--:|--:|--:|
//! | `presumed_nothing` | 4N | 2N+1 | 4N-2 | 2N |
//! | `presumed_abort` | 4N | 2N+1 | 3N-1 | N |
//! | `presumed_commit` | 3N | N+2 | 4N-2 | 2N |
//!
//! Unlike in the paper, a client may ask for the same transaction again. So presumed abort, too, forces a refusal, and an abort that no
//! refusal has caused.
//!
//! Assumed: nodes crash and restart with what they had synced; messages may be lost, duplicated, delayed and
//! reordered, but not altered. With `keys`, a transaction locks a key at each participant that is in doubt about it. Another one
//! waits for that key until `lock_timeout` aborts it, which also ends deadlocks. Left out: the redo and undo of data,
//! read-only transactions, and the truncation of logs, since a client may ask for an outcome at any time.
//!
//! This file has the messages, and `two_phase_commit/protocol/` the rules. `two_phase_commit/node.rs` runs those in a simulation.

mod checks;
pub mod clients;
mod locks;
mod measures;
mod mistake;
mod node;
mod outcome;
pub mod parameters;
mod protocol;
pub(crate) mod status;
mod steps;
mod text;

pub(crate) use checks::nobody_is_in_doubt;
pub use checks::{Outcomes, agree, atomic, justified, ledger, some_transaction_ended, somebody_is_in_doubt};
pub(crate) use locks::{Locks, Voter, validate_locks};
pub use measures::{IN_DOUBT, TIME_IN_DOUBT};
pub use mistake::Mistake;
pub use node::{Coordinator, Participant};
pub use parameters::{Cluster, Parameters, StartAt, TwoPhaseCommit, add_cluster};
pub use protocol::{InquiryDue, Ledger, Variant, VotesDue};
pub use steps::CommitSteps;

use netsplit::client::RequestId;
use serde::{Deserialize, Serialize};

/// Identifies a transaction by the client's request, so that a client that asks again, even at another node, asks
/// for the same transaction.
pub type TransactionId = RequestId;

/// How a transaction ends.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    /// It takes effect at all participants.
    Commit,
    /// It takes effect at none.
    Abort,
}

/// The messages between clients, participants and the coordinator.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A client asks for a transaction.
    Begin(TransactionId),
    /// The coordinator asks for a promise.
    Prepare(TransactionId),
    /// The sender promises. The promise of the participant that the client asked begins the transaction at the
    /// coordinator.
    Prepared(TransactionId),
    /// The sender has aborted.
    Refused(TransactionId),
    /// The outcome of the transaction.
    Decided(TransactionId, Decision),
    /// The sender is in doubt, and asks for the outcome.
    Inquire(TransactionId),
    /// The answer to the client.
    Reply(TransactionId, Decision),
    /// The sender has the decision on disk, and will never be in doubt about it again. Only the presumed
    /// variants send this.
    Ack(TransactionId),
}

/// An entry in a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogEntry {
    /// The node has promised to commit or abort as it is told. In the log of a coordinator, it has begun to collect votes.
    Prepared(TransactionId),
    /// The outcome of the transaction.
    Decided(TransactionId, Decision),
}
