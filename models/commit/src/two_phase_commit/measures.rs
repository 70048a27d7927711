//! The measures of doubt. Two-phase, three-phase and Paxos Commit share them.

use super::{Ledger, TransactionId};
use netsplit::prelude::*;

/// The gauge with the number of transactions that a participant is in doubt about: it has promised them, and does
/// not know the outcome. It stays as it is while the participant is down.
pub const IN_DOUBT: &str = "in doubt";

/// The duration from a participant's promise until it knows the outcome. A crash ends it, and a restart in doubt starts another.
pub const TIME_IN_DOUBT: &str = "time in doubt";

impl Ledger {
    /// Tells the measures whether a participant is in doubt about a transaction.
    pub(crate) fn report<P: Process>(&self, transaction: TransactionId, ctx: &mut Context<P>) {
        ctx.durable_gauge(IN_DOUBT, self.in_doubt().len() as u64);
        match self.is_in_doubt(transaction) {
            true => ctx.start_duration(TIME_IN_DOUBT, transaction),
            false => ctx.end_duration(TIME_IN_DOUBT, transaction),
        }
    }

    /// The same for all transactions, after a restart.
    pub(crate) fn report_all<P: Process>(&self, ctx: &mut Context<P>) {
        ctx.durable_gauge(IN_DOUBT, self.in_doubt().len() as u64);
        self.in_doubt().for_each(|transaction| ctx.start_duration(TIME_IN_DOUBT, transaction));
    }
}
