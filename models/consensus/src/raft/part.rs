//! The released part whose keys and values are numbers. [`Store`](super::Store) replaces it.

use super::checks::{latest_leader, safety};
use super::{Parameters, Requests, Server};
use crate::key_value::StateMachine;
use netsplit::check::Promise;
use netsplit::checker::specifications::Store;
use netsplit::client::{KeyValueOperation, KeyValueResponse, Protocol, Reply, RequestId};
use netsplit::prelude::*;
use netsplit::service::{AnyMessage, Exchange};
use netsplit::simulation::{Checks, Engine, Group};
use netsplit_models_common::part::expect_valid;

/// Adds the replicas `name-0`, `name-1` and so on, with their [`checks`]. The parameters of clients, spares and the operator have no
/// effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if the simulation has such a part already.
// Inline, so that only its users compile these processes.
#[inline]
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Group {
    expect_valid(name, parameters.validate());
    sim.add_checks(name, checks);
    let replicas =
        sim.add_part(|sim| sim.add_group(name, parameters.replicas, |_, all| Server::new(all, parameters)));
    sim.declare_part(name, &replicas, Checks::default);
    Group::new(replicas)
}

/// Returns Raft's safety properties, the promise that calls are linearizable, and the target `leader`.
#[inline]
pub fn checks() -> Checks {
    let mut checks = Checks::default();
    checks.properties = safety::<StateMachine>(|_| true);
    checks.promises.push(Promise::linearizable(Store).with_server_calls().allow_empty_history());
    checks.add_target("leader", latest_leader);
    checks
}

/// Returns the keys and values that a replica has applied, for properties.
pub fn entries(server: &Server) -> impl Iterator<Item = (u64, u64)> {
    server.state_machine().entries().map(|(key, value)| (key, value.operation))
}

/// Reads the value of a key, or `None` if it was never written.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Get(pub u64);

/// Sets a key to a value. The attempts of one call take effect at most once.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Put(pub u64, pub u64);

/// Implements [`Exchange`] for a request, given its operation and how to get its output from the response.
macro_rules! exchange {
    ($request:ident($($field:ident),+) => $operation:expr, $response:pat => $output:expr, $type:ty) => {
        impl Exchange for $request {
            type Output = $type;

            fn operation(&self) -> AnyMessage {
                let $request($($field),+) = *self;
                AnyMessage::new($operation)
            }

            fn message(&self, id: RequestId) -> AnyMessage {
                let $request($($field),+) = *self;
                AnyMessage::new(Requests.request(id, &$operation))
            }

            fn is_reply(message: &AnyMessage) -> bool {
                message.downcast_ref().and_then(Requests::reply).is_some()
            }

            fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
                let (answered, reply) = Requests::reply(message.downcast_ref()?)?;
                (answered == id).then(|| reply.map(AnyMessage::new))
            }

            fn output(response: AnyMessage) -> $type {
                let Ok($response) = response.downcast() else { unreachable!("the response fits the request") };
                $output
            }
        }
    };
}

exchange!(Get(key) => KeyValueOperation::Read { key }, KeyValueResponse::Read(value) => value.map(|id| id.operation), Option<u64>);
exchange!(
    Put(key, value) => KeyValueOperation::Write { key, value: RequestId { client: NodeId::new(0), operation: value } },
    KeyValueResponse::Written => (), ()
);
