//! Transactions in scripts.

use super::{Decision, TransactionId};
use netsplit::check::Script;

/// The requests of two-phase commit, three-phase commit and Paxos Commit.
pub trait CommitSteps {
    /// Lets a client begin a transaction, without waiting.
    #[track_caller]
    fn begin(&mut self, client: &str) -> TransactionId;

    /// Waits until the client learns the decision. Returns `None` if it gives up.
    #[track_caller]
    fn decision(&mut self, transaction: TransactionId) -> Option<Decision>;
}

impl CommitSteps for Script<'_> {
    fn begin(&mut self, client: &str) -> TransactionId {
        self.name_step(&format!("begin({client:?})"));
        self.request(client, "send a request")
    }

    fn decision(&mut self, transaction: TransactionId) -> Option<Decision> {
        self.name_step("decision(..)");
        self.answer(transaction)
    }
}
