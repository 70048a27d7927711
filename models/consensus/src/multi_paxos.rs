//! Multi-Paxos: replicas agree on a log of commands, with one instance of Paxos per slot and a stable leader. The
//! commands read and write a key-value store, which each replica builds from the log.
//!
//! Lamport, "The Part-Time Parliament", TOCS 1998, and "Paxos Made Simple", 2001, section 3; the messages
//! follow van Renesse and Altinbuken, "Paxos Made Moderately Complex", 2015. Each instance has the rules and the
//! ballots of [`paxos`](crate::paxos).
//!
//! Every replica is proposer, acceptor and learner. One of them is the *leader*: it has completed phase 1 once, for
//! all slots that are not chosen yet, so each command only costs phase 2, one round trip to the nearest majority.
//! The leader announces the chosen commands, and sends heartbeats. A replica that does not hear from a leader for a
//! random time *campaigns*: it runs phase 1 in a higher ballot, proposes the commands that the promises report
//! again, fills gaps with commands that do nothing, and becomes the leader. As in [`paxos`](crate::paxos), the two
//! phases can have different quorums: a small one makes each command faster, and an election then needs more replicas. With
//! `batch_size`, several commands share a round of phase 2. The leader resends only proposals that take longer than others do.
//!
//! Assumed: messages may be lost, delayed, duplicated and reordered, not forged; nodes crash and restart with their
//! promise and their votes, which are durable before they are sent. Chosen commands are stored in batches of 100. A
//! replica that was down, or has missed an announcement, learns the rest from the leader. Two replicas may both believe that
//! they lead; because of the ballots, they still choose the same command for each slot. Clients ask one replica
//! after another until the leader answers. A request that was sent twice may be chosen for two slots, and is applied
//! at the first of them.
//!
//! A connected majority serves clients, unless a partition is partial or one-way: a leader that hears no majority does not step
//! down, and its heartbeats keep the others from campaigning.
//!
//! Left out: snapshots (the log and the votes grow for ever), changes of membership, and reads that bypass the log.

mod acceptor;
mod checks;
mod labels;
mod learner;
mod log;
pub mod parameters;
mod replica;

pub use acceptor::Vote;
pub use checks::{Learned, agree, latest_leader, leader, works};
pub use parameters::{Mistake, MultiPaxos, Parameters};
pub use replica::{Options, Replica, Timer};

use crate::paxos::Ballot;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// An index into the log, from zero.
pub type Slot = u64;

/// An entry of the log.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Command {
    /// Does nothing. Fills a gap.
    Nothing,
    /// A client's request. Reads go through the log, too, and so see all earlier writes.
    Apply(RequestId, KeyValueOperation),
}

/// The messages between replicas and clients.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// From a client.
    Request { request: RequestId, operation: KeyValueOperation },
    /// To a client: the result of its request.
    Done { request: RequestId, response: KeyValueResponse },
    /// To a client: this replica is the leader.
    Redirect { request: RequestId, leader: NodeId },
    /// Phase 1a: asks for a promise to take part in this ballot, for all slots from `first` on.
    Prepare { ballot: Ballot, first: Slot },
    /// Phase 1b: promises to take part in no lower ballot, and reports the votes for those slots.
    Promise { ballot: Ballot, votes: Map<Slot, Vote> },
    /// Phase 2a: asks for this vote.
    Accept { slot: Slot, vote: Vote },
    /// Phase 2b: the acceptor has voted.
    Accepted { ballot: Ballot, slot: Slot },
    /// `ballot` is refused, because the acceptor has promised `promised`.
    Rejected { ballot: Ballot, promised: Ballot },
    /// Announces the chosen commands for `first` and the slots after it.
    Chosen { first: Slot, commands: Vec<Command> },
    /// The leader is alive, and a follower that has not learned all slots below `next` should ask for them.
    Heartbeat { ballot: Ballot, next: Slot },
    /// To the leader: asks for the commands from `first` on, chosen or proposed.
    CatchUp { first: Slot },
    /// Phase 2a for a batch: asks for votes for `first` and the slots after it. One `Accepted` for `first`
    /// answers it.
    AcceptBatch { ballot: Ballot, first: Slot, commands: Vec<Command> },
}

impl Message {
    /// Returns the ballot of a message that an acceptor refuses if it has promised a higher one.
    fn refusable(&self) -> Option<Ballot> {
        match self {
            Message::Prepare { ballot, .. }
            | Message::AcceptBatch { ballot, .. }
            | Message::Heartbeat { ballot, .. } => Some(*ballot),
            Message::Accept { vote, .. } => Some(vote.ballot),
            _ => None,
        }
    }
}

/// The protocol between clients and replicas.
#[derive(Clone, Debug, Hash)]
pub struct Requests;

netsplit_models_common::key_value_requests!(
    Requests,
    Message,
    |request, operation, response| Message::Request { request, operation },
    Message::Done { request, response },
    |leader| Message::Redirect { request, leader },
);
