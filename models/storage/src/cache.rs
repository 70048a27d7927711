//! Caches beside a database, as at Facebook (Nishtala et al., "Scaling Memcache at Facebook", NSDI 2013).
//!
//! A frontend looks a key up in the cache. If it is missing, the frontend reads the database and fills the cache. After a write, it
//! deletes the key from the cache.
//!
//! ```text
//! client         frontend         cache          database
//!   | read           | Get            |                |
//!   |--------------->|--------------->|                |
//!   |                |           Miss |                |
//!   |                |<---------------| Load           |
//!   |                |-------------------------------->|
//!   |           Done | Fill           |         Loaded |
//!   |<---------------|--------------->|<---------------|
//!   | write          | Store          |                |
//!   |--------------->|-------------------------------->| (log)
//!   |                | Delete         |         Stored |
//!   |           Done |--------------->|<---------------|
//!   |<---------------|<---------------|                |
//! ```
//!
//! **A late fill brings back an old value.** A frontend may have read it before a write, and fill the cache after the delete. So the
//! cache hands out a *lease* with each miss. A delete ends it, and a fill without a valid lease is refused (section 3.2.1).
//!
//! Without deletes, a value is as old as its *time to live* at most. Keys are spread over the caches by [`hashing`](crate::hashing).

mod memcache;
pub mod parameters;

pub use memcache::Memcache;
pub use parameters::{Cache, Parameters};

use crate::hashing::Placement;
use crate::key_value::StateMachine;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How caches learn of writes.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Invalidation {
    /// Not at all: values expire.
    None,
    /// The frontend deletes the key after a write.
    Delete,
    /// The same, and a fill that has begun before is refused.
    Lease,
}

/// The value of a key, if it has one.
pub type Value = Option<RequestId>;

/// The messages between clients, frontends, caches and the database. Requests and answers carry the operation that they are for.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// From a client.
    Request(RequestId, KeyValueOperation),
    /// To a client.
    Done(RequestId, KeyValueResponse),
    /// To a cache: asks for the value of a key.
    Get(RequestId, u64),
    /// The value.
    Hit(RequestId, Value),
    /// The cache does not have the key. Whoever fills it needs this lease.
    Miss(RequestId, u64),
    /// To a cache: the value of a key, and the lease.
    Fill(u64, Value, u64),
    /// To a cache: the key has changed.
    Delete(RequestId, u64),
    /// The cache does not have the old value any more.
    Deleted(RequestId),
    /// To the database: a read or a write.
    Query(RequestId, KeyValueOperation),
    /// The result.
    Result(RequestId, KeyValueResponse),
}

/// What a frontend waits for.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Step {
    Lookup,
    /// A read or a write of the database. After a miss, with the lease to fill the cache.
    Query(Option<u64>),
    Delete,
}

/// A frontend: serves clients from the cache and the database.
#[derive(Clone, Debug, Hash)]
pub struct Frontend {
    placement: Placement,
    database: NodeId,
    invalidation: Invalidation,
    retry_interval: Duration,
    open: Map<RequestId, (KeyValueOperation, Step, u32)>,
}

/// How often a frontend asks before it gives up.
const ATTEMPTS: u32 = 20;

impl Frontend {
    /// Takes the next step of an operation, or the same one again.
    fn step(&mut self, id: RequestId, step: Step, ctx: &mut Context<Self>) {
        let Some((operation, current, attempts)) = self.open.get_mut(&id) else { return };
        *attempts = if *current == step { *attempts + 1 } else { 1 };
        *current = step;
        if *attempts > ATTEMPTS {
            self.open.remove(&id);
            return;
        }
        let (KeyValueOperation::Read { key } | KeyValueOperation::Write { key, .. }) = *operation;
        match step {
            Step::Lookup => ctx.send(self.placement.server(key), Message::Get(id, key)),
            Step::Query(_) => ctx.send(self.database, Message::Query(id, *operation)),
            Step::Delete => ctx.send(self.placement.server(key), Message::Delete(id, key)),
        }
        ctx.set_timer(id, self.retry_interval);
    }

    fn answer(&mut self, id: RequestId, response: KeyValueResponse, ctx: &mut Context<Self>) {
        self.open.remove(&id);
        ctx.cancel_timer(&id);
        ctx.send(id.client, Message::Done(id, response));
    }

    fn on_result(&mut self, id: RequestId, response: KeyValueResponse, ctx: &mut Context<Self>) {
        let Some(&(operation, Step::Query(lease), _)) = self.open.get(&id) else { return };
        match (operation, response) {
            (KeyValueOperation::Write { .. }, _) if self.invalidation != Invalidation::None => {
                return self.step(id, Step::Delete, ctx);
            }
            (KeyValueOperation::Read { key }, KeyValueResponse::Read(value)) => {
                if let Some(lease) = lease {
                    ctx.send(self.placement.server(key), Message::Fill(key, value, lease));
                }
            }
            _ => {}
        }
        self.answer(id, response, ctx);
    }
}

impl Process for Frontend {
    type Message = Message;
    type Timer = RequestId;

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        let step = |id: &RequestId| self.open.get(id).map(|(_, step, _)| *step);
        match message {
            Message::Request(id, operation) if step(&id).is_none() => {
                let is_read = matches!(operation, KeyValueOperation::Read { .. });
                let first = if is_read { Step::Lookup } else { Step::Query(None) };
                self.open.insert(id, (operation, first, 0));
                self.step(id, first, ctx);
            }
            Message::Hit(id, value) if step(&id) == Some(Step::Lookup) => {
                self.answer(id, KeyValueResponse::Read(value), ctx);
            }
            Message::Miss(id, lease) if step(&id) == Some(Step::Lookup) => {
                self.step(id, Step::Query(Some(lease)), ctx);
            }
            Message::Result(id, response) => self.on_result(id, response, ctx),
            Message::Deleted(id) if step(&id) == Some(Step::Delete) => {
                self.answer(id, KeyValueResponse::Written, ctx);
            }
            _ => {}
        }
    }

    /// There is no answer. Without the cache, a read asks the database.
    fn on_timer(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        match self.open[&id].1 {
            Step::Lookup => self.step(id, Step::Query(None), ctx),
            step => self.step(id, step, ctx),
        }
    }
}

/// The database. Its log has all writes.
#[derive(Clone, Debug, Default, Hash)]
pub struct Database {
    state: StateMachine,
}

impl Process for Database {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Query(id, operation) = message else { return };
        let response = match operation {
            KeyValueOperation::Read { key } => self.state.read(key),
            // It is durable already. Another sync would let retries overload the disk.
            KeyValueOperation::Write { .. } if self.state.has_applied(id) => KeyValueResponse::Written,
            KeyValueOperation::Write { .. } => {
                ctx.append(&(id, operation));
                ctx.sync();
                self.state.apply(id, operation)
            }
        };
        ctx.send(from, Message::Result(id, response));
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let log: Vec<(RequestId, KeyValueOperation)> = ctx.log().flatten().collect();
        log.into_iter().for_each(|(id, operation)| {
            self.state.apply(id, operation);
        });
    }
}

/// The protocol between clients and frontends.
#[derive(Clone, Debug, Hash)]
pub struct Requests;

netsplit_models_common::key_value_requests!(
    Requests,
    Message,
    |id, operation, response| Message::Request(id, operation),
    Message::Done(id, response),
);
