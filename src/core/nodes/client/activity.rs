//! The activity of a client, for its status.

use super::{Client, Protocol};
use crate::base::node::NodeId;
use crate::nodes::process::Outcome;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The activity of a [`Client`]; see [`Protocol::describe_client`]. It displays in words that fit any protocol.
#[derive(Debug)]
#[non_exhaustive]
pub enum Activity<'c, P: Protocol> {
    /// It has invoked no operation since its start.
    Idle,
    /// This is its oldest open operation, with the server that it has last sent it to.
    Waiting(&'c P::Operation, NodeId),
    /// An operation has succeeded. This is the [latest](Client::latest) that did.
    Done(&'c P::Operation, &'c P::Response),
    /// An operation was rejected.
    Rejected,
    /// An operation has ended with an unknown outcome.
    GaveUp,
    /// An operation was answered after the client had given up.
    AnsweredLate,
}

impl<P: Protocol> fmt::Display for Activity<'_, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Activity::Idle => write!(f, "is idle"),
            Activity::Waiting(_, server) => write!(f, "waits for an answer from {server}"),
            Activity::Done(..) => write!(f, "got an answer"),
            Activity::Rejected => write!(f, "was refused"),
            Activity::GaveUp => write!(f, "gave up without an answer"),
            Activity::AnsweredLate => write!(f, "got an answer after it gave up"),
        }
    }
}

/// The last response that a client has recorded.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ending {
    None,
    Outcome(Outcome),
    Late,
    /// It has forgotten its operations, and invokes no more.
    Restarted,
}

/// No handler reads it, so it must not multiply the states of a search.
impl Hash for Ending {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<P: Protocol, W> Client<P, W> {
    pub(super) fn activity(&self) -> Activity<'_, P> {
        if let Some(open) = self.open.values().next() {
            return Activity::Waiting(&open.operation, self.servers[open.server]);
        }

        match self.ending {
            Ending::None | Ending::Restarted => Activity::Idle,
            Ending::Outcome(Outcome::Ok) => {
                let (_, operation, response) = self.latest.as_ref().expect("an operation has succeeded");
                Activity::Done(operation, response)
            }
            Ending::Outcome(Outcome::Failed) => Activity::Rejected,
            Ending::Outcome(Outcome::Unknown) => Activity::GaveUp,
            Ending::Late => Activity::AnsweredLate,
        }
    }
}
