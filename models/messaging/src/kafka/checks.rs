//! Checks over all nodes: what the properties of the partitioned log are made of.

use super::cluster::Cluster;
use super::{
    Acks, Broker, Consumer, Controller, Offset, Partition, PartitionRegistration, Producer, Replica,
};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeSet, Map, Set};
use netsplit::simulation::Checkpoint;
use std::time::Duration;

/// Returns the leader of a partition and its replica, if the controller is up and the leader knows that it leads.
pub fn leader(world: &World, partition: Partition) -> Option<(NodeId, &Replica)> {
    Cluster::ONLY.leader(world, partition)
}

/// Returns the leader of the first partition, as the controller knows it.
pub fn first_leader(world: &World) -> Option<NodeId> {
    Cluster::ONLY.elected(world, 0)
}

/// The acknowledged records, for [`leaders_have_acknowledged_records`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Acknowledged {
    partitions: Map<Partition, AcknowledgedRecords>,
    seen: Checkpoint,
}

/// The acknowledged records of a partition.
#[derive(Clone, Debug, Default, Hash)]
struct AcknowledgedRecords {
    records: LargeSet<RequestId>,
    /// Those that were acknowledged since the leader was last seen.
    new: Vec<RequestId>,
    /// The epoch whose leader has all other records.
    epoch: u64,
}

/// Checks that each leader has all records that were acknowledged, in its own epoch or earlier.
pub fn leaders_have_acknowledged_records(known: &mut Acknowledged, world: &World) -> Result<(), String> {
    let Acknowledged { partitions, seen } = known;
    for producer in world.changed::<Producer>(seen) {
        for (&partition, &operation) in world.get(producer).into_iter().flat_map(Producer::last_acknowledged)
        {
            let (known, id) =
                (partitions.entry(partition).or_default(), RequestId { client: producer.id(), operation });
            if known.records.insert(id) {
                known.new.push(id);
            }
        }
    }
    for (&partition, known) in partitions {
        let Some((leader, replica)) = leader(world, partition) else { continue };
        let epoch = replica.leads().unwrap_or(0);
        let ids = replica.log().records().iter().rev().map(|record| record.id);
        let lost = match known.epoch == epoch {
            true => known.new.iter().find(|new| !ids.clone().any(|id| id == **new)),
            false => {
                let has: Set<RequestId> = ids.collect();
                known.records.iter().find(|id| !has.contains(id))
            }
        };
        if let Some(id) = lost {
            let leader = world.name(leader);
            return Err(format!(
                "record {id:?} was acknowledged, but {leader}, which leads partition {partition} in epoch {epoch}, does not \
                 have it"
            ));
        }
        known.epoch = epoch;
        known.new.clear();
    }
    Ok(())
}

/// What the consumers of a group have processed.
#[derive(Clone, Debug, Default, Hash)]
pub struct Progress {
    /// The offsets before which all records of a partition were processed.
    processed: Map<Partition, Offset>,
    /// The offset of each consumer in each of its partitions.
    offsets: Map<NodeId, Map<Partition, Offset>>,
    seen: Checkpoint,
}

/// Checks that consumers leave out no record when they take over a partition.
pub fn no_record_is_skipped(progress: &mut Progress, world: &World) -> Result<(), String> {
    let Progress { processed, offsets, seen } = progress;
    for consumer in world.changed::<Consumer>(seen) {
        let now: Map<Partition, Offset> =
            world.get(consumer).into_iter().flat_map(Consumer::offsets).collect();
        let before = offsets.insert(consumer.id(), now.clone()).unwrap_or_default();
        for (partition, offset) in now {
            let processed = processed.entry(partition).or_default();
            if offset > *processed && before.get(&partition) != Some(&(offset - 1)) {
                let consumer = world.name(consumer);
                return Err(format!(
                    "{consumer} goes on with record {offset} of partition {partition}, but nobody has processed record \
                     {processed}"
                ));
            }
            *processed = offset.max(*processed);
        }
    }
    Ok(())
}

/// Returns whether each partition has all replicas in sync, no producer waits, and consumers have processed all committed
/// records.
pub fn works(world: &World) -> bool {
    let is_processed = |partition: Partition| {
        let end = leader(world, partition).map(|(_, replica)| replica.high_watermark());
        let mut offsets = world.each::<Consumer>().flat_map(Consumer::offsets);
        offsets.any(|(of, offset)| of == partition && Some(offset) == end)
    };
    let in_sync = |controller: &Controller| {
        let all = |partition: &PartitionRegistration| partition.isr.len() == partition.replicas.len();
        let has_consumers = world.nodes_of::<Consumer>().next().is_some();
        let mut partitions = controller.partitions().iter();
        partitions.all(|(&partition, known)| all(known) && (is_processed(partition) || !has_consumers))
    };
    world.each::<Controller>().all(in_sync) && world.each::<Producer>().all(|producer| producer.open() == 0)
}

/// Convergence has a time limit, so it says nothing about consumers that need more than this for their backlog.
const MAX_BACKLOG: Duration = seconds(30);

/// The consumers are fast enough to catch up.
pub(super) fn is_not_overloaded(world: &World) -> Result<(), String> {
    let Some(consumer) = world.each::<Consumer>().next() else { return Ok(()) };
    let records = |broker: &Broker| broker.replicas().iter().map(|it| it.log().end().offset).sum();
    let appended: u64 = world.each().map(records).max().unwrap_or(0);
    let processed: u64 = world.each().flat_map(Consumer::offsets).map(|(_, offset)| offset).sum();

    let backlog = appended.saturating_sub(processed);
    match consumer.options.processing.mean().saturating_mul(backlog as u32) > MAX_BACKLOG {
        true => Err(format!("the consumers are overloaded: {backlog} records wait")),
        false => Ok(()),
    }
}

/// Producers wait for the answer of a broker.
pub(super) fn has_acks(world: &World) -> Result<(), String> {
    match world.each::<Producer>().any(|producer| producer.options.acks == Acks::None) {
        true => Err("acks = none turns it off".to_string()),
        false => Ok(()),
    }
}
