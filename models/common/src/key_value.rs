//! Clients of key-value stores, shared by all models of such stores.
//!
//! All stores can run the same scenario: their replicas have the role `replica`, and their clients the role `client`.

mod steps;

pub use steps::{StoreSteps, StoredValue};

use netsplit::client::{
    Client, ClientOptions, KeyValueOperation, KeyValueOptions, KeyValueResponse, KeyValueWorkload, Protocol,
    RequestId,
};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// A client of a key-value store.
pub type StoreClient<P> = Client<P, KeyValueWorkload>;

/// Adds `count` clients. The first server that each asks is the next one of `servers`, in turn.
///
/// # Panics
/// Panics if there are no servers, or if the options are invalid.
#[track_caller]
pub fn add_clients<P: Protocol<Operation = KeyValueOperation>>(
    sim: &mut Simulation<P::Message>,
    protocol: &P,
    servers: &[NodeId],
    count: usize,
    options: &ClientOptions,
    workload: &KeyValueOptions,
) -> Vec<netsplit::simulation::Handle<StoreClient<P>>> {
    add_clients_with(sim, protocol, servers, count, options, &KeyValueWorkload::new(workload))
}

/// Like [`add_clients`], with any workload.
pub fn add_clients_with<P: Protocol<Operation = KeyValueOperation>>(
    sim: &mut Simulation<P::Message>,
    protocol: &P,
    servers: &[NodeId],
    count: usize,
    options: &ClientOptions,
    workload: &KeyValueWorkload,
) -> Vec<netsplit::simulation::Handle<StoreClient<P>>> {
    sim.number_operations("client", "");
    let mut place = 0;
    sim.add_clients("client", count, |_, _| {
        let mut nearest_first = servers.to_vec();
        nearest_first.rotate_left(place % servers.len());
        place += 1;
        Client::with_workload(protocol.clone(), workload.clone(), nearest_first, options.clone())
    })
}

/// The state machine of a replicated log: a key-value store that applies each write once.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateMachine {
    store: Map<u64, RequestId>,
    sessions: Map<NodeId, Session>,
}

/// The requests of a client that were applied (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.3).
///
/// Clients have several requests at a time, and do not say which responses they got. So their numbers are kept, as ranges:
/// the first number of each, and the last. Responses are not: a write always has the same one, and a read that comes again reads
/// again.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Session(Map<u64, u64>);

impl Session {
    fn contains(&self, number: u64) -> bool {
        self.0.range(..=number).next_back().is_some_and(|(_, last)| number <= *last)
    }

    /// Adds the number of a request. Returns false if it was applied before.
    fn insert(&mut self, number: u64) -> bool {
        let mut range = (number, number);
        if let Some((&first, &last)) = self.0.range(..=number).next_back() {
            if number <= last {
                return false;
            }
            if last + 1 == number {
                range.0 = first;
            }
        }
        if let Some(last) = self.0.remove(&(number + 1)) {
            range.1 = last;
        }
        self.0.insert(range.0, range.1);
        true
    }
}

impl StateMachine {
    /// Applies a request, unless it is a write that was applied before. Returns its response.
    pub fn apply(&mut self, request: RequestId, operation: KeyValueOperation) -> KeyValueResponse {
        let is_new = self.sessions.entry(request.client).or_default().insert(request.operation);
        match operation {
            KeyValueOperation::Read { key } => self.read(key),
            KeyValueOperation::Write { key, value } => {
                if is_new {
                    self.store.insert(key, value);
                }
                KeyValueResponse::Written
            }
        }
    }

    /// Returns whether a request was applied before.
    pub fn has_applied(&self, request: RequestId) -> bool {
        self.sessions.get(&request.client).is_some_and(|session| session.contains(request.operation))
    }

    /// Forgets which requests were applied. They are part of the state: see `raft_forgets_responses` in the zoo.
    pub fn forget_responses(&mut self) {
        self.sessions.clear();
    }

    /// Returns all keys with their values.
    pub fn entries(&self) -> impl Iterator<Item = (u64, RequestId)> {
        self.store.iter().map(|(key, value)| (*key, *value))
    }

    /// Returns the response to a read.
    pub fn read(&self, key: u64) -> KeyValueResponse {
        KeyValueResponse::Read(self.store.get(&key).copied())
    }
}

/// Returns true if clients are served: the latest operation of some client succeeded, or all clients are done.
pub fn serves<P: Protocol<Operation = KeyValueOperation>>(world: &World) -> bool {
    let clients = || world.each::<StoreClient<P>>();
    clients().any(|client| client.last_took_place()) || clients().all(|client| client.is_done())
}

/// Checks the parameters of clients.
///
/// # Errors
/// Returns the parameter that is out of range, and what was expected.
pub fn validate(clients: usize, options: &ClientOptions, workload: &KeyValueOptions) -> Result<(), String> {
    crate::validate_count("clients", clients, crate::MOST_NODES)?;
    options.validate().map_err(|error| format!("client.{error}"))?;
    workload.validate().map_err(|error| format!("workload.{error}"))
}

/// Implements the protocol between clients and a key-value store: for a request, the message that carries it, and for each answer its
/// message. A leading `#[recognizes_retries = false]` sets that constant of the protocol.
#[macro_export]
macro_rules! key_value_requests {
    (
        $(#[recognizes_retries = $recognizes:literal])?
        $requests:ident, $message:ident, |$id:ident, $operation:ident, $response:ident|
        $request:expr, $done:pat $(, |$leader:ident| $redirect:pat)? $(,)?
    ) => {
        impl netsplit::client::Protocol for $requests {
            type Message = $message;
            type Operation = netsplit::client::KeyValueOperation;
            type Response = netsplit::client::KeyValueResponse;
            $(const RECOGNIZES_RETRIES: bool = $recognizes;)?

            fn request(
                &self,
                $id: netsplit::client::RequestId,
                $operation: &netsplit::client::KeyValueOperation,
            ) -> $message {
                let $operation = *$operation;
                $request
            }

            fn reply(
                message: &$message,
            ) -> Option<(
                netsplit::client::RequestId,
                netsplit::client::Reply<netsplit::client::KeyValueResponse>,
            )> {
                match message {
                    $done => Some((*$id, netsplit::client::Reply::Done(*$response))),
                    $($redirect => Some((*$id, netsplit::client::Reply::Redirect(*$leader))),)?
                    _ => None,
                }
            }

            fn describe_client(activity: netsplit::client::Activity<'_, Self>) -> Option<String> {
                Some($crate::words::store::client(&activity))
            }
        }
    };
}
