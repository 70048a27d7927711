//! The texts on the arrows of diagrams. They leave out the ids of requests, and the versions of values.

use super::Message;
use netsplit::client::KeyValueOperation;
use netsplit_models_common::words::store::{assignment, done, request};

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
