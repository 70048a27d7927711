//! Bugs that can be injected into Paxos, for `netsplit zoo`. Each replaces a rule of the protocol with a faulty one.

use super::protocol::{Acceptor, Node, Phase, Proposer, Timer};
use super::{Message, Quorums, Vote};
use netsplit::prelude::*;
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

impl Mistake {
    /// Lets an acceptor with this bug handle a message.
    pub(super) fn deliver_to_acceptor(
        self,
        acceptor: &mut Acceptor,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) {
        match (self, &message, acceptor.promised) {
            (Mistake::AcceptsBelowPromise, &Message::Accept(vote), Some(promised)) => {
                acceptor.promise(promised.max(vote.ballot), ctx);
                acceptor.accept(from, vote, ctx);
            }
            (Mistake::VotesWithoutPromise, &Message::Accept(vote), _) if acceptor.may_join(vote.ballot) => {
                acceptor.accept(from, vote, ctx);
            }
            (Mistake::KeepsOneBallot, Message::Prepare(_), Some(promised)) => {
                // Only the answer is wrong: the checks read the true vote from the state.
                let vote = acceptor.vote;
                acceptor.vote = vote.map(|vote| Vote { ballot: promised, ..vote });
                acceptor.on_message(from, message, ctx);
                acceptor.vote = vote;
            }
            _ => acceptor.on_message(from, message, ctx),
        }
    }

    /// Lets an acceptor with this bug recover from a crash.
    pub(super) fn restart_acceptor(self, acceptor: &mut Acceptor, ctx: &mut Context<impl Node>) {
        acceptor.on_restart(ctx);
        if self == Mistake::ForgetsPromise {
            acceptor.promised = None;
        }
    }

    /// Lets a proposer with this bug handle a message.
    pub(super) fn deliver_to_proposer(
        self,
        proposer: &mut Proposer,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node<Timer = Timer>>,
    ) {
        match (self, &message, &mut proposer.phase) {
            (
                Mistake::IgnoresAcceptedValues,
                &Message::Promise(ballot, vote),
                Phase::Preparing(own, promises),
            ) if ballot == *own => {
                promises.insert(from, vote);
                if promises.len() >= proposer.quorums.phase_1 {
                    proposer.propose(Vote { ballot, value: ctx.id() }, ctx);
                }
            }
            (Mistake::CountsBallotsTogether, Message::Accepted(_), &mut Phase::Accepting(own, ..)) => {
                proposer.on_message(from, Message::Accepted(own), ctx);
            }
            _ => proposer.on_message(from, message, ctx),
        }
    }

    /// Returns the quorums that a proposer with this bug waits for.
    pub(super) fn quorums(self, correct: Quorums) -> Quorums {
        match self {
            Mistake::SmallQuorum => Quorums { phase_1: correct.phase_1 - 1, phase_2: correct.phase_2 - 1 },
            _ => correct,
        }
    }
}
