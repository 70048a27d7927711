//! Kafka as a part of your own simulation: [`add`] its brokers, and call them with [`Produce`] and [`Fetch`].
//!
//! A record is a number. Calls use no TCP connections and no consumer group: a consumer keeps its own position.

use super::checks::{first_leader, leader};
use super::{Acks, Controller, Message, OffsetAndEpoch, Parameters, Partition, Record};
use netsplit::client::{Reply, RequestId};
use netsplit::node::Group;
use netsplit::prelude::*;
use netsplit::property::Property;
use netsplit::service::{AnyMessage, Exchange};
use netsplit::simulation::{Checks, Engine};
use netsplit::sorted::Map;

/// Adds the brokers `name-0`, `name-1` and so on, with `name-controller` and their [`checks`]. The parameters of producers and consumers
/// have no effect.
///
/// # Panics
/// Panics if a parameter is out of range, or if the simulation has such a part already.
#[track_caller]
pub fn add(sim: &mut Engine, name: &str, parameters: &Parameters) -> Group {
    if let Err(error) = parameters.validate() {
        panic!("{name}: {error}");
    }
    sim.add_checks(name, checks);
    Group::new(sim.add_part(|sim| parameters.add_brokers(sim, name, &format!("{name}-controller"))))
}

/// Returns the property that no acknowledged record is lost, and the target `leader`: that of the first partition.
pub fn checks() -> Checks {
    let mut checks = Checks::default();
    checks.properties.push(Property::always_remembering(
        "no acknowledged record is lost",
        Map::new(),
        committed_records_stay,
    ));
    checks.targets.push(("leader".to_string(), first_leader));
    checks
}

/// Checks that each leader has the position up to which its partition was committed, and thus all records before it.
fn committed_records_stay(
    committed: &mut Map<Partition, OffsetAndEpoch>,
    world: &World,
) -> Result<(), String> {
    for &partition in world.each::<Controller>().flat_map(|controller| controller.partitions().keys()) {
        // A leader that waits for a sync has acknowledged nothing yet.
        let Some((node, replica)) = leader(world, partition).filter(|(node, _)| !world.is_syncing(*node))
        else {
            continue;
        };
        let position = committed.entry(partition).or_default();
        if !replica.log().contains(*position) {
            return Err(format!(
                "{node} leads partition {partition} without the committed records up to {position:?}"
            ));
        }
        if let Some(offset) = Some(replica.high_watermark()).filter(|offset| *offset > position.offset) {
            *position =
                OffsetAndEpoch { offset, epoch: replica.log().records()[offset as usize - 1].leader_epoch };
        }
    }
    Ok(())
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

impl Exchange for Produce {
    type Output = ();

    fn message(&self, id: RequestId) -> AnyMessage {
        let records = vec![Record { id, key: self.1, leader_epoch: 0 }];
        AnyMessage::new(Message::Produce {
            partition: self.0,
            acks: Acks::All,
            is_idempotent: false,
            records,
        })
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
