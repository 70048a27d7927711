//! The rules of the quorum store. `../store.rs` has the messages, and says which [`Options`] make it consistent or available.
//!
//! A replica has two roles. Here it stores values. In [`coordinator`] it carries out the operations of clients, for which
//! [`asking`] sends the questions.
//!
//! `ctx.append` goes to the node's log. Whatever follows `ctx.sync()` waits until the log is durable.

mod asking;
mod backoff;
mod coordinator;

pub use asking::Timer;
pub(super) use coordinator::{Call, Phase, Step};

use super::seen::Seen;
use super::{Message, Numbered, Options};
use backoff::Backoff;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::process::storage::StorageError;

/// A process that can run these rules.
pub(super) trait Node: Process<Message = Message, Timer = Timer> {}

impl<P: Process<Message = Message, Timer = Timer>> Node for P {}

/// A replica, or a node that only coordinates if it is not one of `replicas`.
#[derive(Clone, Hash)]
pub(super) struct Replica {
    pub replicas: Vec<NodeId>,
    pub options: Options,
    /// The newest value that it has of each key.
    pub stored: Map<u64, Numbered>,
    /// The operations that it coordinates.
    pub calls: Map<RequestId, Call>,
    /// The requests that it has seen, to recognise copies. A crash loses all but the writes in its log.
    pub seen: Seen,
    pub backoff: Backoff,
}

impl Replica {
    pub(super) fn new(replicas: Vec<NodeId>, options: Options) -> Self {
        Replica {
            replicas,
            options,
            stored: Map::new(),
            calls: Map::new(),
            seen: Seen::default(),
            backoff: Backoff::default(),
        }
    }

    /// Returns the next step of the message's operation, if this node coordinates it and can go on.
    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) -> Option<Step> {
        match message {
            Message::Get { id, key } => ctx.send(from, Message::Got { id, stored: self.stored(key) }),
            // The value is durable before the coordinator can count this replica.
            Message::Put { id, key, value } => {
                self.store(key, value, ctx);
                ctx.send(from, Message::Stored { id, value });
            }
            Message::Request { id, operation } => return self.on_request(id, operation, ctx),
            Message::Got { id, stored } => return self.on_got(from, id, stored),
            Message::Stored { id, value } => return self.on_stored(from, id, value),
            Message::Done { .. } => {}
        }
        None
    }

    pub(super) fn stored(&self, key: u64) -> Option<Numbered> {
        self.stored.get(&key).copied()
    }

    /// Stores a value only if it is newer, so the order in which values arrive does not matter.
    pub(super) fn store(&mut self, key: u64, value: Numbered, ctx: &mut Context<impl Node>) {
        if self.stored(key) >= Some(value) {
            return;
        }

        self.stored.insert(key, value);
        if self.options.durable {
            ctx.append(&(key, value));
            ctx.sync();
        }
    }

    /// Values survive a crash, and the operations that it coordinated do not.
    pub(super) fn on_restart(&mut self, ctx: &mut Context<impl Node>) {
        (self.stored, self.seen) = ctx.fold_log(replay);
    }
}

/// Adds an entry of the log to the stored values and their writes. A torn entry was never acknowledged, so it is skipped.
fn replay((stored, writes): &mut (Map<u64, Numbered>, Seen), entry: Result<(u64, Numbered), StorageError>) {
    let Ok((key, value)) = entry else { return };
    // The value of a write is the id of its request.
    writes.insert(value.value);
    let newest = stored.entry(key).or_insert(value);
    *newest = value.max(*newest);
}
