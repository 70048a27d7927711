//! The released part whose records are numbers. [`Topic`](super::Topic) replaces it, and builds on its requests.

use super::checks::first_leader;
use super::cluster::Cluster;
use super::{Acks, Broker, Message, OffsetAndEpoch, Parameters, Partition, Record};
use netsplit::client::{Reply, RequestId};
use netsplit::prelude::*;
use netsplit::service::{AnyMessage, Exchange};
use netsplit::simulation::{Checks, Engine, Group};
use netsplit_models_common::part::expect_valid;

/// Adds the brokers `name-0`, `name-1` and so on, with `name-controller` and their [`checks`]. The parameters of producers and consumers
/// have no effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if another part has this name.
// Inline, so that only its users compile these processes.
#[inline]
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Group {
    add_wrapped(sim, name, parameters, |broker| broker, Cluster::ONLY.broker)
}

/// Adds a cluster whose brokers are inside processes `B`, where `broker` finds them.
#[track_caller]
pub(super) fn add_wrapped<B: Process>(
    sim: &mut Engine,
    name: &str,
    parameters: &Parameters,
    wrap: fn(Broker) -> B,
    broker: fn(&World, NodeId) -> Option<&Broker>,
) -> Group {
    expect_valid(name, parameters.validate());
    let brokers = parameters.add_brokers(sim, name, &format!("{name}-controller"), wrap);
    let cluster = Cluster { controller: sim.world().ids().last(), broker };

    let nodes: Vec<NodeId> = brokers.iter().copied().chain(cluster.controller).collect();
    sim.declare_part(name, nodes, move || {
        let mut checks = cluster.checks();
        checks.add_target("leader", move |world| cluster.elected(world, 0));
        checks
    });
    Group::new(brokers)
}

/// Returns the property that no acknowledged record is lost, and the target `leader`: that of the first partition.
pub fn checks() -> Checks {
    let mut checks = Cluster::ONLY.checks();
    checks.add_target("leader", first_leader);
    checks
}

/// Appends a record to a partition, and returns when it is committed (`acks=all`). A retry may append it again.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Produce(pub Partition, pub u64);

/// Reads the committed records of a partition from a position on, and returns them with the next position. The first position is the
/// default one. The call times out if there are no such records.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub struct Fetch(pub Partition, pub OffsetAndEpoch);

/// Returns the redirect in a message about a partition.
fn redirect(of: Partition, message: &Message) -> Option<Reply<AnyMessage>> {
    let Message::NotLeaderOrFollower { partition, leader } = *message else { return None };
    leader.filter(|_| partition == of).map(Reply::Redirect)
}

impl Produce {
    pub(super) fn request(self, id: RequestId) -> Message {
        let records = vec![Record { id, key: self.1, leader_epoch: 0 }];
        Message::Produce { partition: self.0, acks: Acks::All, is_idempotent: false, records }
    }
}

impl Exchange for Produce {
    type Output = ();

    fn message(&self, id: RequestId) -> AnyMessage {
        AnyMessage::new(self.request(id))
    }

    fn is_reply(message: &AnyMessage) -> bool {
        message.downcast_ref::<Message>().is_some()
    }

    fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        match message.downcast_ref()? {
            Message::ProduceResponse { sequence, .. } if *sequence == id.operation => {
                Some(Reply::Done(AnyMessage::new(())))
            }
            other => redirect(self.0, other),
        }
    }
}

impl Exchange for Fetch {
    type Output = (Vec<u64>, OffsetAndEpoch);

    fn message(&self, _: RequestId) -> AnyMessage {
        AnyMessage::new(Message::Fetch { partition: self.0, leader_epoch: None, position: self.1 })
    }

    fn is_reply(message: &AnyMessage) -> bool {
        Produce::is_reply(message)
    }

    fn reply(&mut self, _: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let output: Self::Output = match message.downcast_ref()? {
            Message::FetchResponse { partition, position, records, .. }
                if Fetch(*partition, *position) == *self =>
            {
                let (offset, epoch) = (position.offset + records.len() as u64, records.last()?.leader_epoch);
                (records.iter().map(|record| record.key).collect(), OffsetAndEpoch { offset, epoch })
            }
            // After an unclean election, the consumer goes back to the last record that the leader has, too.
            Message::DivergingEpoch { partition, position, end, .. }
                if Fetch(*partition, *position) == *self =>
            {
                (Vec::new(), *end)
            }
            other => return redirect(self.0, other),
        };
        Some(Reply::Done(AnyMessage::new(output)))
    }
}
