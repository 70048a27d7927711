//! An injected bug of a replica, for `netsplit zoo`.

use super::Replica;
use crate::multi_paxos::Message;
use netsplit::client::{KeyValueOperation, KeyValueResponse};
use netsplit::prelude::*;

impl Replica {
    /// Returns whether a bug has handled the message in place of the protocol.
    pub(super) fn misbehaves(&self, message: &Message, ctx: &mut Context<Self>) -> bool {
        if self.options.reads_locally
            && self.leads().is_some()
            && let Message::Request { request, operation: KeyValueOperation::Read { key } } = *message
        {
            let response = KeyValueResponse::Read(self.learner.stored(key));
            ctx.send(request.client, Message::Done { request, response });
            return true;
        }
        false
    }
}
