//! The state machine of a [`Store`](super::Store): a map with the user's keys and values.

use super::{Effect, Server, Service};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeMap;
use netsplit_models_common::part::Data;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Operation<K, V> {
    Get(K),
    Put(K, V),
    CompareAndSet(K, Option<V>, Option<V>),
    Delete(K),
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub(super) enum Response<V> {
    Value(Option<V>),
    Written,
    Mismatch,
}

#[derive(Clone, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Call<K, V> {
    pub(super) id: RequestId,
    pub(super) operation: Operation<K, V>,
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Call<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} (call {:?})", self.operation, self.id)
    }
}

#[derive(Clone, Hash, PartialEq, Eq)]
pub(super) enum TableMessage<K, V> {
    Call(Call<K, V>),
    Reply(RequestId, Response<V>),
    Redirect(RequestId, NodeId),
}

/// Prints like the calls between async nodes.
impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for TableMessage<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TableMessage::Call(call) => call.fmt(f),
            TableMessage::Reply(id, response) => write!(f, "{response:?} (call {id:?})"),
            TableMessage::Redirect(id, leader) => write!(f, "Redirect({leader:?}) (call {id:?})"),
        }
    }
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Table<K: Ord, V> {
    pub(super) entries: BTreeMap<K, V>,
    /// Whether each call has written, so that a retry gets the same response. A read that comes again reads again.
    applied: LargeMap<RequestId, bool>,
}

impl<K: Ord, V: Eq> Table<K, V> {
    pub(super) fn new() -> Self {
        Table { entries: BTreeMap::new(), applied: LargeMap::new() }
    }

    /// Returns whether the operation has written.
    fn write(&mut self, operation: Operation<K, V>) -> bool {
        match operation {
            Operation::Get(_) => return false,
            Operation::CompareAndSet(key, old, _) if self.entries.get(&key) != old.as_ref() => return false,
            Operation::Put(key, new) | Operation::CompareAndSet(key, _, Some(new)) => {
                self.entries.insert(key, new)
            }
            Operation::Delete(key) | Operation::CompareAndSet(key, _, None) => self.entries.remove(&key),
        };
        true
    }
}

impl<K: Data + Ord, V: Data + Eq> Service for Table<K, V> {
    type Command = Call<K, V>;
    type Message = TableMessage<K, V>;

    fn command(&self, message: Self::Message, _: &Context<Server<Self>>) -> Option<Call<K, V>> {
        if let TableMessage::Call(call) = message { Some(call) } else { None }
    }

    fn redirect(message: Self::Message, leader: NodeId) -> Option<(NodeId, Self::Message)> {
        let TableMessage::Call(Call { id, .. }) = message else { return None };
        Some((id.client, TableMessage::Redirect(id, leader)))
    }

    fn apply(&mut self, call: Call<K, V>) -> Vec<Effect<Self::Message>> {
        if Self::is_read(&call) {
            return self.query(call);
        }

        let Call { id, operation } = call;
        let has_written = self.applied.get(&id).copied().unwrap_or_else(|| self.write(operation));
        self.applied.insert(id, has_written);

        let response = if has_written { Response::Written } else { Response::Mismatch };
        vec![Effect::Send(id.client, TableMessage::Reply(id, response))]
    }

    fn is_read(call: &Call<K, V>) -> bool {
        matches!(call.operation, Operation::Get(_))
    }

    fn query(&self, Call { id, operation }: Call<K, V>) -> Vec<Effect<Self::Message>> {
        let Operation::Get(key) = operation else { return Vec::new() };
        let response = Response::Value(self.entries.get(&key).cloned());
        vec![Effect::Send(id.client, TableMessage::Reply(id, response))]
    }

    fn forget_responses(&mut self) {
        self.applied.clear();
    }
}
