//! Raft: servers agree on a log of commands under an elected leader. The commands read and write a key-value store, which
//! each server builds from the log.
//!
//! Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014; names and rules
//! are those of its Figures 2 and 13, which the comments quote. Transfer of leadership, changes of membership, reads without the log
//! and pre-votes are those of Ongaro's dissertation, "Consensus: Bridging Theory and Practice", 2014, chapters 3, 4, 6 and 9.
//!
//! Time is divided into *terms*. In each, at most one server becomes *leader*: it needs the votes of a majority, and a
//! server votes once in a term, for a candidate whose log is at least as up-to-date as its own. The leader appends the
//! commands of clients to its log and makes the logs of its *followers* equal to its own. When a majority stores an entry of
//! the current term, this entry and all before it are *committed*: every later leader has them. A follower that does not hear
//! from a leader for a random time becomes a *candidate* in the next term.
//!
//! | file | what it holds |
//! |---|---|
//! | `server.rs` | the state of a server, and what it does with each message |
//! | `election.rs` | votes, and the pre-votes that protect a working leader |
//! | `replication.rs` | how entries get to the followers, and when they are committed |
//! | `log.rs` | the log, whose beginning is replaced by a snapshot |
//! | `membership.rs` | changes of the members, one at a time |
//! | `reads.rs` | reads without the log, after a round of heartbeats or under a lease |
//! | `transfer.rs` | transfer of leadership |
//! | `connections.rs` | TCP between servers and to clients, for services that ask for it |
//! | `store.rs`, `table.rs` | [`Store`], a part for your own simulation, and its state machine |
//! | `service.rs` | what runs on the log: here the store, elsewhere locks and queues |
//!
//! **Figure 8.** A leader counts the servers that store an entry only if the entry is of its own term. An older one may
//! still be overwritten though a majority stores it, by a leader whose last entry has a higher term:
//!
//! ```text
//!         term 2           term 3           term 4               term 5
//! n0      leader, entry a  crashed          leader, sends a      crashed
//! n1                       votes for n2     votes for n0, has a  votes for n2
//! n2                       leader, entry b  crashed              leader, sends b: a is lost
//! ```
//!
//! So a leader begins its term with an entry that does nothing. When that one is committed, so are all before it.
//!
//! Assumed: messages may be lost, delayed, duplicated and reordered, not forged; nodes crash and restart with their term,
//! their vote, their snapshot and their log. A server votes, and acknowledges entries, only when these are durable. Clients ask
//! one server after another until the leader answers. A request that was sent twice may be in the log twice, but is applied
//! only once. Reads go through the log, too, unless [`Reads`] says otherwise. Only leases assume that clocks run at similar speeds.
//!
//! A connected majority keeps a leader that commits, also under partial and one-way partitions. That needs both `pre_vote` and
//! `check_quorum`: see `raft_elects_forever` and `raft_leads_without_quorum` in the zoo. With spares there is no fixed majority, so
//! progress is checked only after all faults are repaired.
//!
//! Left out: reads from followers, snapshots in several chunks, and joint consensus. On disk, the log is never truncated.

mod checks;
mod connections;
mod election;
mod log;
mod membership;
#[cfg(feature = "stories")]
mod model;
pub mod parameters;
mod reads;
mod replication;
mod server;
mod service;
mod store;
mod table;
#[cfg(feature = "stories")]
mod text;
mod transfer;

pub use checks::{
    Committed, Leaders, committed_entries_stay, latest_leader, leader_among, leader_of, one_leader_per_term,
    works,
};
pub use connections::Connections;
pub use log::{Log, Snapshot};
pub use membership::{Administrator, Change};
pub use parameters::{FirstLeader, Mistake, Parameters, Raft, Reads};
pub use server::{Server, Timer};
pub use service::{ClientMessage, Effect, Request, Requests, Service};
pub use store::{Store, StoreCall};
pub use transfer::Operator;

use crate::key_value::StateMachine;
use netsplit::prelude::*;
use netsplit_models_common::at;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// A term, from one. Zero is the time before the first election.
pub type Term = u64;

/// An index into the log, from one.
pub type Index = usize;

/// What an entry of the log asks for.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Command<S: Service = StateMachine> {
    /// Nothing. A leader begins its term with it.
    Nothing,
    /// A command of a client.
    Apply(S::Command),
    /// "The latest configuration": the servers that vote from this entry on.
    Members(Vec<NodeId>),
}

/// An entry of the log. Displayed as `n4/1@2`: the request n4/1, received by the leader of term 2.
#[derive(Clone, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Entry<S: Service = StateMachine> {
    /// The term in which the leader received it.
    pub term: Term,
    /// What it asks for.
    pub command: Command<S>,
}

impl<S: Service> fmt::Debug for Entry<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.command {
            Command::Nothing => write!(f, "nothing")?,
            Command::Apply(command) => write!(f, "{command:?}")?,
            Command::Members(members) => write!(f, "{members:?}")?,
        }
        write!(f, "{}{}", at(" of term "), self.term)
    }
}

/// The remote procedure calls between servers, and those of the administrator.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Rpc<S: Service = StateMachine> {
    /// Asks whether the receiver would vote for the sender. `last` is the term and the index of its last entry.
    RequestPreVote { term: Term, last: (Term, Index) },
    /// The answer, before any election.
    PreVote { term: Term, granted: bool },
    /// "Invoked by candidates to gather votes."
    RequestVote { term: Term, last: (Term, Index) },
    /// The answer to a candidate.
    Vote { term: Term, granted: bool },
    /// "Invoked by leader to replicate log entries; also used as heartbeat."
    AppendEntries { term: Term, prev: (Term, Index), entries: Vec<Entry<S>>, leader_commit: Index },
    /// "Invoked by leader to send a snapshot to a follower", which lacks entries that the leader no longer has.
    InstallSnapshot { term: Term, snapshot: Arc<Snapshot<S>> },
    /// The answer to a leader. If it is a success, the logs are equal up to `index`. If not, the leader tries again with the
    /// entries after `index`.
    Appended { term: Term, success: bool, index: Index },
    /// From the administrator.
    ChangeMembers(Change),
    /// To the administrator: the change is committed.
    MembersChanged(Change),
    /// "A new round of heartbeats" by which a leader makes sure that it was not superseded.
    Heartbeat { term: Term, round: u64 },
    /// The answer to a leader.
    HeartbeatAcknowledged { term: Term, round: u64 },
    /// From the operator: this server is to lead.
    TransferLeadership(NodeId),
    /// To the server that is to lead: its election timer expires now.
    TimeoutNow { term: Term },
    /// `RequestVote` with the permission to disrupt the leader.
    RequestVoteNow { term: Term, last: (Term, Index) },
}

impl<S: Service> Rpc<S> {
    /// Returns the term of a message between servers.
    fn term(&self) -> Option<Term> {
        match self {
            Rpc::RequestPreVote { term, .. } | Rpc::PreVote { term, .. } => Some(*term),
            Rpc::RequestVote { term, .. } | Rpc::Vote { term, .. } => Some(*term),
            Rpc::AppendEntries { term, .. } | Rpc::Appended { term, .. } => Some(*term),
            Rpc::InstallSnapshot { term, .. } => Some(*term),
            Rpc::Heartbeat { term, .. } | Rpc::HeartbeatAcknowledged { term, .. } => Some(*term),
            Rpc::TimeoutNow { term } | Rpc::RequestVoteNow { term, .. } => Some(*term),
            Rpc::ChangeMembers(_) | Rpc::MembersChanged(_) | Rpc::TransferLeadership(_) => None,
        }
    }
}

/// All messages. Displayed without the name of the variant.
#[derive(Clone, Hash, PartialEq, Eq)]
pub enum Message<S: Service = StateMachine> {
    /// Those of Raft, between servers and from the administrator.
    Rpc(Rpc<S>),
    /// Those of the service, between clients and servers.
    Client(S::Message),
}

impl<S: Service> From<Rpc<S>> for Message<S> {
    fn from(rpc: Rpc<S>) -> Self {
        Message::Rpc(rpc)
    }
}

impl<S: Service> fmt::Debug for Message<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Rpc(rpc) => rpc.fmt(f),
            Message::Client(message) => message.fmt(f),
        }
    }
}
