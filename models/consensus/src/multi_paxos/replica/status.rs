//! The role of a replica in words.

use super::{Replica, Role};
use crate::paxos::Ballot;
use netsplit::prelude::*;

pub(super) fn of(replica: &Replica) -> Status {
    let in_ballot = |verb, ballot: Ballot| {
        Status::new(format_args!("{verb} in ballot {ballot:?}"), ballot.number().unwrap_or(ballot.round))
    };
    match &replica.role {
        Role::Leader(leadership) => in_ballot("leads", leadership.ballot),
        Role::Candidate(candidacy) => in_ballot("campaigns", candidacy.ballot),
        Role::Follower(Some(leader)) => Status::routine(format_args!("follows {leader}")),
        Role::Follower(None) => Status::routine("knows no leader"),
    }
}
