//! The lock service as a part of your own simulation: [`add`] its replicas, and call them with [`Lock`].

use super::parameters::fairness;
use super::{Call, Locks, Message, Parameters, Request};
use crate::raft::{self, leader_among};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::service::{AnyMessage, Exchange};
use netsplit::simulation::{Checks, Engine, Group};
use netsplit_models_common::part::expect_valid;
use std::time::Duration;

/// Adds the replicas `name-0`, `name-1` and so on. They bring the check that callers get the lock in turn, and the target
/// `name-leader`. Of the parameters, only `replicas` and `lock_delay` have an effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if another part has this name.
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Group {
    expect_valid(name, parameters.validate());
    let replicas = Group::new(sim.add_part(|sim| parameters.add_replicas(sim, name)));

    sim.declare_part(name, replicas, move || {
        let mut checks = Checks::default();
        checks.properties.push(fairness(move |node| replicas.contains(node)));
        checks.add_target("leader", move |world| leader_among::<Locks>(replicas, world));
        checks
    });
    replicas
}

/// Makes a call, and extends the node's session by a lease. Returns the sequencer, a fencing token, if the node then holds the lock.
///
/// [`Call::Acquire`] joins the line and returns at once: ask with [`Call::KeepAlive`] until there is a sequencer. A node makes one call
/// at a time. Only the leader answers, so allow an attempt for each replica.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Lock(pub Call, pub Duration);

impl Exchange for Lock {
    type Output = Option<u64>;

    fn message(&self, RequestId { client: worker, operation: number }: RequestId) -> AnyMessage {
        let request = Request { worker, number, call: self.0, lease: self.1 };
        AnyMessage::new(raft::Message::<Locks>::Client(Message::Call(request)))
    }

    fn is_reply(message: &AnyMessage) -> bool {
        message.downcast_ref::<raft::Message<Locks>>().is_some()
    }

    fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let raft::Message::<Locks>::Client(Message::Answer { number, sequencer }) = message.downcast_ref()?
        else {
            return None;
        };
        (*number == id.operation).then(|| Reply::Done(AnyMessage::new(*sequencer)))
    }
}
