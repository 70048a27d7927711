//! The history of client operations as part of a state: their real-time order, without times.
//!
//! Each operation stores how many operations every other client had completed when it was invoked, like Stateright's
//! `LinearizabilityTester`. Linearizability depends on nothing else, so histories that agree on it are equal.

use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::consistency::checker::{Budget, Specification, is_linearizable};
use crate::consistency::history as checked;
use crate::nodes::process::{AnyValue, Outcome, Value};
use crate::observe::record::{Observer, Record, What};
use crate::world::World;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// The operations of each client, in the order of invocation.
#[derive(Clone, Debug, Default)]
pub struct History {
    clients: Map<NodeId, Vec<Operation>>,
    /// The invocations and responses in order: the client, the index of its operation, and whether it is a response.
    /// Not part of the fingerprint, so this is the order on the path that was found first.
    events: Vec<(NodeId, usize, bool)>,
    /// Whether each node was added as a client.
    is_client: Arc<[bool]>,
}

/// An operation of a client.
#[derive(Clone, Debug)]
pub struct Operation {
    /// The number given by the client.
    pub number: u64,
    /// The argument.
    pub invocation: Arc<dyn AnyValue>,
    /// The number of operations that each other client had completed at the invocation, without zeros.
    pub before: Vec<(NodeId, usize)>,
    /// The result, if the operation is complete.
    pub response: Option<(Outcome, Arc<dyn AnyValue>)>,
}

impl Hash for Operation {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let response = self.response.as_ref().map(|(outcome, value)| (outcome, value.fingerprint()));
        (self.number, self.invocation.fingerprint(), &self.before, response).hash(state);
    }
}

/// The start or the end of an operation.
#[derive(Clone, Debug)]
pub(super) enum ClientEvent {
    Invoke(u64, Arc<dyn AnyValue>),
    Respond(u64, Outcome, Arc<dyn AnyValue>),
}

impl History {
    pub(super) fn new(world: &World) -> Self {
        History { is_client: world.ids().map(|node| world.is_client(node)).collect(), ..History::default() }
    }

    /// Returns each node that has invoked operations, client or not, with these operations, in the order of nodes.
    pub fn clients(&self) -> impl Iterator<Item = (NodeId, &[Operation])> {
        self.clients.iter().map(|(client, operations)| (*client, operations.as_slice()))
    }

    pub(super) fn fingerprint(&self) -> u128 {
        if self.clients.is_empty() { 0 } else { fingerprint(&self.clients) }
    }

    /// Estimates the memory in use, without the values, which histories share.
    pub(super) fn bytes(&self) -> usize {
        let before = |operation: &Operation| 16 + operation.before.capacity() * size_of::<(NodeId, usize)>();
        let of_client = |operations: &Vec<Operation>| {
            operations.capacity() * size_of::<Operation>() + operations.iter().map(before).sum::<usize>()
        };
        // A node of an ordered map has room for eleven entries.
        let nodes = (self.clients.len() / 6 + 1) * 11 * size_of::<(NodeId, Vec<Operation>)>();
        let events = self.events.capacity() * size_of::<(NodeId, usize, bool)>();
        nodes + events + self.clients.values().map(of_client).sum::<usize>()
    }

    pub(super) fn append(&mut self, client: NodeId, event: &ClientEvent) {
        match event {
            ClientEvent::Invoke(number, invocation) => {
                let completed = |operations: &[Operation]| {
                    operations.iter().filter(|operation| operation.response.is_some()).count()
                };
                let before = self.clients().map(|(other, operations)| (other, completed(operations)));
                let before = before.filter(|(other, count)| *other != client && *count > 0).collect();
                let operation =
                    Operation { number: *number, invocation: invocation.clone(), before, response: None };
                let operations = self.clients.entry(client).or_default();
                self.events.push((client, operations.len(), false));
                operations.push(operation);
            }
            ClientEvent::Respond(number, outcome, value) => {
                let operations = self.clients.entry(client).or_default();
                let is_answered = |open: &Operation| open.number == *number && open.response.is_none();
                if let Some(index) = operations.iter().position(is_answered) {
                    operations[index].response = Some((*outcome, value.clone()));
                    self.events.push((client, index, true));
                }
            }
        }
    }

    /// Whether the history is linearizable, by the [checker](crate::consistency::checker). Ignores operations of
    /// other types than the specification's. Returns false if the default budget does not suffice to decide.
    ///
    /// The calls of servers count only if no client has invoked an operation of that type.
    pub fn is_linearizable<S>(&self, specification: &S) -> bool
    where
        S: Specification<Operation: Value, Response: Value>,
    {
        let mut history = checked::History::<S::Operation, S::Response>::new();
        self.replay(&mut history);
        if history.is_empty() {
            history = checked::History::new().with_server_calls();
            self.replay(&mut history);
        }
        is_linearizable(specification, &history, &Budget::default()) == Some(true)
    }

    /// Passes all events to an observer, in the order in which they happened, at time zero.
    pub(super) fn replay(&self, observer: &mut dyn Observer) {
        for (index, &client) in self.is_client.iter().enumerate() {
            let what = What::Added { node: NodeId::new(index), name: "", client };
            observer.observe(Record { time: Time::ZERO, what });
        }
        for &(client, index, is_response) in &self.events {
            let Operation { number: operation, invocation, response, .. } = &self.clients[&client][index];
            let operation = *operation;
            let what = match response {
                Some((outcome, value)) if is_response => {
                    What::Responded { client, operation, outcome: *outcome, value: &**value }
                }
                _ => What::Invoked { client, operation, value: &**invocation },
            };
            observer.observe(Record { time: Time::ZERO, what });
        }
    }
}
