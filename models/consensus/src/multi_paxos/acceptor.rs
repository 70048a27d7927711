//! The acceptor of a replica: one promise for all slots, and a vote for each slot.
//!
//! Both are on stable storage: the promise as a record, the votes as a log in which a later vote for a slot replaces
//! an earlier one. The replica syncs before it sends a promise or a vote.

use super::log::Entry;
use super::{Command, Replica, Slot};
use crate::paxos::Ballot;
use netsplit::process::Context;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// A command accepted in a ballot.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Vote {
    /// The ballot; compared first.
    pub ballot: Ballot,
    /// The command.
    pub command: Command,
}

/// The name of the record with the promise.
const PROMISED: &str = "promised";

/// An acceptor for all slots.
#[derive(Clone, Debug, Hash, Default)]
pub(super) struct Acceptor {
    promised: Option<Ballot>,
    votes: Map<Slot, Vote>,
}

impl Acceptor {
    /// Reads the acceptor from storage after a crash. A torn log entry is a vote that was never sent, so it is skipped.
    pub(super) fn recovered(ctx: &Context<Replica>) -> Self {
        let promised = ctx.read(PROMISED).expect("the promise was written as a ballot");
        let mut votes = Map::new();
        for entry in ctx.log().flatten() {
            if let Entry::Vote(slot, vote) = entry {
                votes.insert(slot, vote);
            }
        }
        Acceptor { promised, votes }
    }

    /// Returns the highest ballot that it has promised.
    pub(super) fn promised(&self) -> Option<Ballot> {
        self.promised
    }

    /// Returns the promise because of which it refuses `ballot`, if it does.
    pub(super) fn refuses(&self, ballot: Ballot) -> Option<Ballot> {
        self.promised.filter(|promised| *promised > ballot)
    }

    /// Phase 1b: enabled unless it refuses `ballot`.
    pub(super) fn promise(&mut self, ballot: Ballot, ctx: &mut Context<Replica>) {
        if self.promised != Some(ballot) {
            self.promised = Some(ballot);
            ctx.write(PROMISED, &ballot);
        }
    }

    /// Phase 2b: enabled unless it refuses the vote's ballot.
    pub(super) fn accept(&mut self, slot: Slot, vote: Vote, ctx: &mut Context<Replica>) {
        self.promise(vote.ballot, ctx);
        if self.votes.get(&slot) != Some(&vote) {
            self.votes.insert(slot, vote);
            ctx.append(&Entry::Vote(slot, vote));
        }
    }

    pub(super) fn votes(&self) -> &Map<Slot, Vote> {
        &self.votes
    }

    /// Returns its votes for slots from `first` on.
    pub(super) fn votes_from(&self, first: Slot) -> Map<Slot, Vote> {
        self.votes.range(first..).map(|(&slot, &vote)| (slot, vote)).collect()
    }
}
