//! The role of a replica in words.

use super::{Replica, Role};
use crate::paxos::Ballot;
use netsplit::prelude::*;

pub(super) fn of(replica: &Replica) -> Status {
    let in_ballot = |verb, Ballot { round, .. }| Status::new(format_args!("{verb} in ballot {round}"), round);
    match &replica.role {
        Role::Leader(leadership) => in_ballot("leads", leadership.ballot),
        Role::Candidate(candidacy) => in_ballot("campaigns", candidacy.ballot),
        Role::Follower(Some(leader)) => Status::routine(format_args!("follows {leader}")),
        Role::Follower(None) => Status::routine("knows no leader"),
    }
}
