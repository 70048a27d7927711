//! Prints messages, values and states.

use super::{Message, Numbered, Replica, protocol};
use netsplit::client::KeyValueOperation;
use netsplit_models_common::at;
use netsplit_models_common::words::store::{assignment, done, request};
use std::fmt;

/// Returns the text on the arrow of a message. It leaves out the id of the request, and the version of a value.
pub(super) fn label(message: &Message) -> String {
    match *message {
        Message::Request { operation, .. } => request(operation),
        Message::Done { id, response } => done(id, response),
        Message::Get { key, .. } => format!("Get({})", KeyValueOperation::variable(key)),
        Message::Got { stored: None, .. } => "Got(no value)".to_string(),
        Message::Got { stored: Some(stored), .. } => format!("Got({:?})", stored.value),
        Message::Put { key, value, .. } => format!("Put({})", assignment(key, value.value)),
        Message::Stored { .. } => "Stored".to_string(),
    }
}

/// Displayed as `n5/3@2`: written by n5 in its third operation, with number 2.
impl fmt::Debug for Numbered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}{}{}", self.value, at(" with version "), self.number)
    }
}

/// Reports name the fields that an event has changed, so those of the protocol are not nested.
impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Replica { replicas, options, stored, calls, seen, backoff } = &self.protocol;
        f.debug_struct("Replica")
            .field("replicas", replicas)
            .field("options", options)
            .field("is_member", &self.is_member())
            .field("stored", stored)
            .field("calls", calls)
            .field("seen", seen)
            .field("backoff", backoff)
            .finish()
    }
}
