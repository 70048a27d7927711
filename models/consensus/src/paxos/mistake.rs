//! Bugs that can be injected into Paxos, for `netsplit zoo`.

use serde::{Deserialize, Serialize};

/// An injected bug. Each breaks one rule of Paxos.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: this is Paxos.
    #[default]
    None,
    /// An acceptor loses its promise in a crash.
    ForgetsPromise,
    /// An acceptor votes in a ballot although it has promised a higher one.
    AcceptsBelowPromise,
    /// A proposer proposes its own value even if the promises report votes.
    IgnoresAcceptedValues,
    /// A proposer is content with one acceptor less than a majority.
    SmallQuorum,
    /// A proposer counts acceptances of its earlier ballots, too.
    CountsBallotsTogether,
    /// An acceptor keeps one ballot for its promise and its vote, so that it reports an old vote as one of the promised ballot.
    KeepsOneBallot,
    /// An acceptor that votes does not promise the ballot of its vote, so that a late vote in a lower ballot replaces it.
    VotesWithoutPromise,
}
