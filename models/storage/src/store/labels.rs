//! The texts on the arrows of diagrams. They leave out the ids of requests, and the versions of values.

use super::Message;
use netsplit::client::{KeyValueOperation, KeyValueResponse};
use netsplit_models_common::words::store::assignment;

pub(super) fn label(message: &Message) -> String {
    use KeyValueOperation::{Read, Write};
    match *message {
        Message::Request { operation: Read { key }, .. } => {
            format!("Request(read {})", KeyValueOperation::variable(key))
        }
        Message::Request { operation: Write { key, value }, .. } => {
            format!("Request({})", assignment(key, value))
        }
        Message::Done { response: KeyValueResponse::Read(None), .. } => "Done(no value)".to_string(),
        Message::Done { response: KeyValueResponse::Read(Some(value)), .. } => {
            format!("Done(read {value:?})")
        }
        Message::Done { .. } => "Done(written)".to_string(),
        Message::Get { key, .. } => format!("Get({})", KeyValueOperation::variable(key)),
        Message::Got { stored: None, .. } => "Got(no value)".to_string(),
        Message::Got { stored: Some(stored), .. } => format!("Got({:?})", stored.value),
        Message::Put { key, value, .. } => format!("Put({})", assignment(key, value.value)),
        Message::Stored { .. } => "Stored".to_string(),
    }
}
