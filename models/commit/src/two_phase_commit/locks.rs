//! The locks of a participant. Two-phase, three-phase and Paxos Commit share them.
//!
//! A transaction writes one key at each participant, which locks it from its promise until it knows the outcome. A transaction that finds
//! its key locked does not wait, but aborts, so there are no deadlocks (the *no-wait* policy). With very few keys, transactions that
//! begin together at different participants can abort each other for ever.

use super::{Ledger, TransactionId};
use netsplit::fingerprint::fingerprint;
use netsplit::prelude::*;

/// The number of keys of a participant. With none, transactions never conflict.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub(crate) struct Keys(pub u64);

impl Keys {
    /// Returns whether another transaction has locked the key of this one at `node`. Locks follow from the log, and so outlast a crash.
    pub(crate) fn is_locked(self, transaction: TransactionId, node: NodeId, ledger: &Ledger) -> bool {
        let key = |transaction| fingerprint(&(transaction, node)) as u64 % self.0;
        self.0 > 0
            && !ledger.is_in_doubt(transaction)
            && ledger.in_doubt().any(|other| key(other) == key(transaction))
    }
}

netsplit_scenario::parameters! {
    pub(crate) struct Locking {
        /// keys of each participant; a transaction locks a random one at each, and aborts if it is locked; 0: no locks
        keys: u64 = 0,
    }
}
