//! The state of a replica as reports and pages show it.

use super::{Command, Replica, Slot, Vote};
use std::fmt;

/// Only the last votes are displayed, so that pages can draw the end of a long log.
const DISPLAYED: usize = 7;

impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Replica { replicas, quorums, batch_size, options, role, round, acceptor, learner, .. } = self;
        let last = acceptor.votes().iter().rev().take(DISPLAYED);
        let mut votes = Vec::from_iter(last.map(|(slot, vote)| self.describe_vote(*slot, *vote)));
        votes.reverse();

        f.debug_struct("Replica")
            .field("replicas", replicas)
            .field("quorums", quorums)
            .field("batch_size", batch_size)
            .field("options", options)
            .field("promised", &acceptor.promised())
            .field("last_votes", &format_args!("[{}]", votes.join(", ")))
            .field("role", role)
            .field("round", round)
            .field("learner", learner)
            .finish()
    }
}

impl Replica {
    fn describe_vote(&self, slot: Slot, Vote { ballot, command }: Vote) -> String {
        let chosen = if self.learner.chosen().get(&slot) == Some(&command) { "chosen " } else { "" };
        match command {
            Command::Nothing => format!("slot {slot} no-op {chosen}in ballot {ballot:?}"),
            Command::Apply(request, _) => format!("slot {slot} {request:?} {chosen}in ballot {ballot:?}"),
        }
    }
}
