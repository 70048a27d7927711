//! One Kafka cluster among several: its leaders, and the check that it brings as a part.

use super::{Broker, Controller, OffsetAndEpoch, Partition, Replica};
use netsplit::check::Property;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit::simulation::Checks;

/// Finds the processes of one cluster.
#[derive(Clone, Copy)]
pub(super) struct Cluster {
    /// `None` stands for the only one of the simulation.
    pub(super) controller: Option<NodeId>,
    pub(super) broker: fn(&World, NodeId) -> Option<&Broker>,
}

impl Cluster {
    /// The only cluster of a simulation, whose brokers have no payloads.
    pub(super) const ONLY: Cluster = Cluster { controller: None, broker: |world, node| world.get(node) };

    pub(super) fn checks(self) -> Checks {
        let stay = move |committed: &mut _, world: &World| self.committed_records_stay(committed, world);

        let mut checks = Checks::default();
        checks.properties.push(Property::always_remembering(
            "no acknowledged record is lost",
            Map::new(),
            stay,
        ));
        checks
    }

    fn controller(self, world: &World) -> Option<&Controller> {
        self.controller.map_or_else(|| world.each().next(), |controller| world.get(controller))
    }

    /// Returns the leader of a partition, as the controller knows it.
    pub(super) fn elected(self, world: &World, partition: Partition) -> Option<NodeId> {
        self.controller(world)?.partitions().get(&partition)?.leader
    }

    /// Returns that leader with its replica, if it knows that it leads.
    pub(super) fn leader(self, world: &World, partition: Partition) -> Option<(NodeId, &Replica)> {
        let known = self.controller(world)?.partitions().get(&partition)?;
        let replica = (self.broker)(world, known.leader?)?.replicas().get(partition as usize)?;
        (replica.leads() == Some(known.leader_epoch)).then_some((known.leader?, replica))
    }

    /// Checks that each leader has the position up to which its partition was committed, and thus all records before it.
    fn committed_records_stay(
        self,
        committed: &mut Map<Partition, OffsetAndEpoch>,
        world: &World,
    ) -> Result<(), String> {
        let Some(controller) = self.controller(world) else { return Ok(()) };
        for &partition in controller.partitions().keys() {
            // A leader that waits for a sync has acknowledged nothing yet.
            let Some((node, replica)) =
                self.leader(world, partition).filter(|(node, _)| !world.is_syncing(*node))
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
                *position = OffsetAndEpoch {
                    offset,
                    epoch: replica.log().records()[offset as usize - 1].leader_epoch,
                };
            }
        }
        Ok(())
    }
}
