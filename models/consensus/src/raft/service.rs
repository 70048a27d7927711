//! Services that Raft replicates, and the first of them: a key-value store.

use super::{Connections, Message, Server};
use crate::key_value::StateMachine;
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// A replicated service: a state machine, and the messages of its clients.
///
/// All servers apply the same commands in the same order, so they have the same state. Only the leader carries out the
/// [effects](Effect).
pub trait Service: Value + Eq + Serialize + DeserializeOwned {
    /// The commands in the log.
    type Command: Value + Eq + Serialize + DeserializeOwned;

    /// The messages between clients and servers.
    type Message: Value + Eq;

    /// How clients and servers talk over TCP. A follower then notices at once that the process of its leader has ended. By default they
    /// send plain messages, which may be lost, and notice only silence.
    const CONNECTIONS: Option<Connections<Self>> = None;

    /// Returns the command that the leader appends to its log for a client's message, if any.
    fn command(&self, message: Self::Message, ctx: &Context<Server<Self>>) -> Option<Self::Command>;

    /// Returns what a follower sends, and to whom, when it receives a client's message. Nothing by default.
    #[allow(unused_variables)]
    fn redirect(message: Self::Message, leader: NodeId) -> Option<(NodeId, Self::Message)> {
        None
    }

    /// Applies a committed command. Returns what the leader does then.
    fn apply(&mut self, command: Self::Command) -> Vec<Effect<Self::Message>>;

    /// Returns what a new leader does when it has applied everything that earlier leaders have committed.
    fn resume(&self) -> Vec<Effect<Self::Message>> {
        Vec::new()
    }

    /// Replaces the state by that of a snapshot.
    fn restore(&mut self, snapshot: &Self) {
        self.clone_from(snapshot);
    }

    /// Returns the gauges that the first member reports. They are durable, like the replicated state.
    fn gauges(&self) -> Vec<(&'static str, u64)> {
        Vec::new()
    }

    /// Returns whether a command changes nothing, so that it needs no entry in the log; see [`Reads`](super::Reads).
    #[allow(unused_variables)]
    fn is_read(command: &Self::Command) -> bool {
        false
    }

    /// Returns the answer to a command that changes nothing.
    fn query(&self, command: Self::Command) -> Vec<Effect<Self::Message>> {
        self.clone().apply(command)
    }

    /// Forgets which requests were applied, for [`Mistake::ForgetsResponses`](super::Mistake).
    fn forget_responses(&mut self) {}
}

/// A side effect of a command, which only the leader carries out. `M` is the type of the messages of the service.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Effect<M> {
    /// Sends a message to a client.
    Send(NodeId, M),
    /// Handles a message after this time, as if a client had sent it.
    Later(Duration, M),
}

// ---- The key-value store ----

/// An operation of a client. Displayed as its id: `n4/1`.
#[derive(Clone, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Request {
    pub request: RequestId,
    pub operation: KeyValueOperation,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // In reports, a request is a number, which could be taken for the index of its entry.
        let noun = if netsplit::simulation::prints_names() { "request " } else { "" };
        write!(f, "{noun}{:?}", self.request)
    }
}

/// The messages between clients and servers of the store.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum ClientMessage {
    /// From a client.
    Request { request: RequestId, operation: KeyValueOperation },
    /// To a client: the result of its request.
    Done { request: RequestId, response: KeyValueResponse },
    /// To a client: this server is the leader.
    Redirect { request: RequestId, leader: NodeId },
}

impl Service for StateMachine {
    type Command = Request;
    type Message = ClientMessage;

    fn command(&self, message: ClientMessage, _: &Context<Server<Self>>) -> Option<Request> {
        match message {
            ClientMessage::Request { request, operation } => Some(Request { request, operation }),
            _ => None,
        }
    }

    fn redirect(message: ClientMessage, leader: NodeId) -> Option<(NodeId, ClientMessage)> {
        match message {
            ClientMessage::Request { request, .. } => {
                Some((request.client, ClientMessage::Redirect { request, leader }))
            }
            _ => None,
        }
    }

    fn apply(&mut self, Request { request, operation }: Request) -> Vec<Effect<ClientMessage>> {
        let response = self.apply(request, operation);
        vec![Effect::Send(request.client, ClientMessage::Done { request, response })]
    }

    fn is_read(command: &Request) -> bool {
        matches!(command.operation, KeyValueOperation::Read { .. })
    }

    fn query(&self, Request { request, operation }: Request) -> Vec<Effect<ClientMessage>> {
        let KeyValueOperation::Read { key } = operation else { return Vec::new() };
        vec![Effect::Send(request.client, ClientMessage::Done { request, response: self.read(key) })]
    }

    fn forget_responses(&mut self) {
        self.forget_responses();
    }
}

/// The protocol between the clients and the servers of the store.
#[derive(Clone, Debug, Hash)]
pub struct Requests;

netsplit_models_common::key_value_requests!(
    Requests,
    Message,
    |request, operation, response| Message::Client(ClientMessage::Request { request, operation }),
    Message::Client(ClientMessage::Done { request, response }),
    |leader| Message::Client(ClientMessage::Redirect { request, leader }),
);
