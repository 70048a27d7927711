//! Prints ballots, values and states. Ballots and values contain the id of a proposer, but reports have a textbook's names: ballots 1, 2,
//! 3, and values A, B.

use super::protocol::Phase;
use super::{Acceptor, Ballot, Message, Proposer, Value, Vote, protocol};
use netsplit::simulation::place_of;
use netsplit_models_common::at;
use std::fmt;

/// Returns `n3`, or in a report `A` for the value of the first proposer.
pub(super) fn shown(value: Value) -> String {
    place_of(value).map_or(value.to_string(), |place| letter(place.index))
}

/// Returns the name of the value of the proposer with this index.
pub(super) fn letter(index: u64) -> String {
    if index < 26 { char::from(b'A' + index as u8).to_string() } else { format!("V{}", index + 1) }
}

/// Returns `two values` or `3 values`.
pub(super) fn values(count: usize) -> String {
    if count == 2 { "two values".to_string() } else { format!("{count} values") }
}

/// Returns the text on the arrow of a message, where that differs from its fields.
pub(super) fn label(message: &Message) -> Option<String> {
    match message {
        Message::Promise(ballot, None) => Some(format!("Promise({ballot:?}, no value)")),
        Message::Promise(ballot, Some(vote)) => Some(format!("Promise({ballot:?}, {vote:?})")),
        Message::Accept(Vote { ballot, value }) => Some(format!("Accept({ballot:?}, {})", shown(*value))),
        Message::Rejected(ballot, promised) => Some(format!("Rejected({ballot:?} < {promised:?})")),
        Message::Prepare(_) | Message::Accepted(_) => None,
    }
}

impl Ballot {
    /// Returns its number in a report. Of two proposers, the first has the odd ones, and the second the even ones.
    pub(crate) fn number(self) -> Option<u64> {
        Some(place_of(self.proposer)?.number(self.round))
    }
}

impl fmt::Debug for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.number() {
            Some(number) => write!(f, "{number}"),
            None => write!(f, "{}.{}", self.round, self.proposer),
        }
    }
}

impl fmt::Debug for Vote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{:?}", shown(self.value), at(" in ballot "), self.ballot)
    }
}

impl fmt::Debug for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Phase::Waiting => write!(f, "Waiting"),
            Phase::Preparing(_, promises) => write!(f, "Preparing({promises:?})"),
            Phase::Accepting(_, value, voters) => write!(f, "Accepting({}, {voters:?})", shown(*value)),
            Phase::Decided(_, value) => write!(f, "Decided({})", shown(*value)),
        }
    }
}

/// Reports name the fields that an event has changed, so those of the protocol are not nested.
impl fmt::Debug for Acceptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Acceptor { promised, vote } = &self.protocol;
        f.debug_struct("Acceptor")
            .field("promised", promised)
            .field("vote", vote)
            .field("mistake", &self.mistake)
            .finish()
    }
}

impl fmt::Debug for Proposer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Proposer { acceptors, quorums: _, timeout, backoff, round, phase } = &self.protocol;
        f.debug_struct("Proposer")
            .field("acceptors", acceptors)
            .field("quorums", &self.quorums)
            .field("begin", &self.begin)
            .field("timeout", timeout)
            .field("backoff", backoff)
            .field("round", round)
            .field("phase", phase)
            .field("operation", &self.operation)
            .field("has_restarted", &self.has_restarted)
            .field("mistake", &self.mistake)
            .finish()
    }
}
