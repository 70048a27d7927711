//! Single-decree Paxos: proposers and acceptors choose one value, as in Lamport, "Paxos Made Simple",
//! 2001, section 2.
//!
//! A *proposer* first asks every acceptor to *prepare* for its ballot. An *acceptor* that has promised no
//! higher ballot promises to take part in no lower one from then on, and reports the last value it accepted
//! (phase 1). With promises from a majority, the proposer asks the acceptors to *accept* a value: that of
//! the highest ballot reported, or its own if none was (phase 2). A value is *chosen* when a majority has
//! accepted it in one ballot, whether or not anybody knows yet.
//!
//! Why only one value is ever chosen: any two majorities share an acceptor. Once a value is chosen, a proposer
//! that gathers promises for a higher ballot hears of it from the shared acceptor, and proposes the same value.
//! The argument needs only that each quorum of phase 1 intersects each quorum of phase 2. So the parameters `phase_1_quorum` and
//! `phase_2_quorum` can replace the majorities (Howard, Malkhi and Spiegelman, "Flexible Paxos", OPODIS 2016).
//!
//! Assumed: messages may be lost, delayed, duplicated and reordered, not forged; nodes crash and restart
//! with what they have on stable storage: an acceptor its promise and votes, a proposer its last round. Each is
//! durable *before* a message depends on it. Liveness needs a random backoff: two proposers can outbid each
//! other for ever, as the scenario `paxos_duel` shows. With it, a proposer that reaches a majority decides, also
//! while other nodes are down or cut off.
//!
//! Here each proposer proposes itself, as in a leader election. It tries higher and higher ballots until one
//! succeeds, and so learns the chosen value without a separate learner. Reports call the values A, B and so on.
//!
//! This file has the messages, and `paxos/protocol.rs` the rules. `paxos/node.rs` runs those in a simulation.

mod consensus;
mod mistake;
mod node;
mod outcome;
pub mod parameters;
mod protocol;
mod quorums;
mod status;
mod steps;
mod text;
mod votes;

pub use consensus::Consensus;
pub use mistake::Mistake;
pub use node::{Acceptor, Proposer};
pub use parameters::{Parameters, Paxos};
pub use protocol::{Backoff, Timer};
pub(crate) use quorums::Quorums;
pub use steps::PaxosSteps;
pub use votes::Votes;

use netsplit::prelude::*;
use serde::{Deserialize, Serialize};

/// The number of a proposal. Ballots are totally ordered, and no two proposers use the same one. Displayed as `7.n4`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    /// The number of the attempt; compared first.
    pub round: u64,
    /// The proposer that made the proposal.
    pub proposer: NodeId,
}

/// A proposed value: the proposer that is to be elected.
pub type Value = NodeId;

/// A value accepted in a ballot. Displayed as `n3@7.n4`.
#[derive(Clone, Copy, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Vote {
    /// The ballot; compared first.
    pub ballot: Ballot,
    /// The value.
    pub value: Value,
}

/// The messages between proposers and acceptors.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// Phase 1a, to acceptors: asks for a promise to take part in this ballot.
    Prepare(Ballot),
    /// Phase 1b: promises to take part in no lower ballot, and reports the acceptor's last vote.
    Promise(Ballot, Option<Vote>),
    /// Phase 2a, to acceptors: asks for this vote.
    Accept(Vote),
    /// Phase 2b: the acceptor has voted in this ballot.
    Accepted(Ballot),
    /// The first ballot is refused, because the acceptor has promised the second.
    Rejected(Ballot, Ballot),
}
