//! The set-up that both stores share: their replicas, and the protocol of their clients.

use super::{Message, Options, Replica};
use netsplit::prelude::*;
use std::time::Duration;

/// The protocol between clients and the store.
#[derive(Clone, Debug, Hash)]
pub struct Requests;

netsplit_models_common::key_value_requests!(
    // A second coordinator would give the same value a second version.
    #[recognizes_retries = false]
    Requests,
    Message,
    |id, operation, response| Message::Request { id, operation },
    Message::Done { id, response },
);

/// Adds `count` replicas of a store.
pub fn add_replicas(sim: &mut Simulation<Message>, count: usize, options: &Options) -> Vec<NodeId> {
    let replicas = sim.add_group("replica", count, |id, all| Replica::new(id, all, options.clone()));
    replicas.into_iter().map(NodeId::from).collect()
}

/// Checks the parameters that both stores have.
pub(super) fn validate(replicas: usize, resend_interval: Duration) -> Result<(), String> {
    crate::validate_count("replicas", replicas, crate::MOST_MEMBERS)?;
    crate::validate_span("resend_interval", resend_interval)
}
