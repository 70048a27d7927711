//! The end of a transaction in the presumed variants: the coordinator repeats its decision until all have acknowledged it.
//!
//! It then writes an *end record*, which is a second copy of the decision. That is not forced: a lost one only costs messages.

use super::{Coordinator, Node, VotesDue};
use crate::two_phase_commit::{Decision, LogEntry, Message, TransactionId};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use std::collections::BTreeMap;

const MAX_BACKOFF: u32 = 64;

/// A decision that some participants have yet to acknowledge.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Unacknowledged {
    decision: Decision,
    missing: Set<NodeId>,
    /// The number of vote timeouts between two repetitions.
    backoff: u32,
}

impl Coordinator {
    /// Sends a decision, and awaits the acknowledgements that the variant needs.
    pub(super) fn announce(
        &mut self,
        transaction: TransactionId,
        decision: Decision,
        to: &[NodeId],
        ctx: &mut Context<impl Node>,
    ) {
        ctx.broadcast(to, Message::Decided(transaction, decision));
        if self.variant.acknowledges(decision) && !to.is_empty() {
            let missing = to.iter().copied().collect();
            self.unacknowledged.insert(transaction, Unacknowledged { decision, missing, backoff: 1 });
            ctx.set_timer(VotesDue(transaction), self.vote_timeout);
        }
    }

    pub(super) fn on_ack(&mut self, from: NodeId, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        let Some(Unacknowledged { decision, missing, .. }) = self.unacknowledged.get_mut(&transaction) else {
            return;
        };
        missing.remove(&from);
        if missing.is_empty() {
            ctx.append(&LogEntry::Decided(transaction, *decision));
            ctx.cancel_timer(&VotesDue(transaction));
            self.unacknowledged.remove(&transaction);
        }
    }

    pub(super) fn repeat(&mut self, transaction: TransactionId, ctx: &mut Context<impl Node>) {
        let Some(Unacknowledged { decision, missing, backoff }) = self.unacknowledged.get_mut(&transaction)
        else {
            return;
        };
        for &participant in missing.iter() {
            ctx.send(participant, Message::Decided(transaction, *decision));
        }
        *backoff = MAX_BACKOFF.min(2 * *backoff);
        ctx.set_timer(VotesDue(transaction), self.vote_timeout * *backoff);
    }

    /// After a crash, repeats the decisions that need an end record, and have none.
    pub(super) fn announce_unended(&mut self, ctx: &mut Context<impl Node>) {
        let mut unended = BTreeMap::new();
        for entry in ctx.log().flatten() {
            if let LogEntry::Decided(transaction, decision) = entry
                && self.variant.acknowledges(decision)
                && unended.remove(&transaction).is_none()
            {
                unended.insert(transaction, decision);
            }
        }

        let participants = self.participants.clone();
        for (transaction, decision) in unended {
            self.announce(transaction, decision, &participants, ctx);
        }
    }
}
