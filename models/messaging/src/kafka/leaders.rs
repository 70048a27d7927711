//! What a client knows of the leaders of partitions.

use super::Partition;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;

/// The leaders that a client knows. It asks them, or any broker for a partition whose leader it does not know.
#[derive(Clone, Debug, Hash)]
pub struct Leaders {
    brokers: Vec<NodeId>,
    known: Map<Partition, NodeId>,
}

impl Leaders {
    /// Creates the view of a client that knows the first leaders.
    pub fn new(brokers: &[NodeId], partitions: u64) -> Self {
        let known = (0..partitions).zip(brokers.iter().copied().cycle()).collect();
        Leaders { brokers: brokers.to_vec(), known }
    }

    /// Returns the broker to ask about `partition`.
    pub fn find<P: Process>(&self, partition: Partition, ctx: &mut Context<P>) -> NodeId {
        let known = self.known.get(&partition).copied();
        known.unwrap_or_else(|| self.brokers[ctx.choose(self.brokers.len() as u32) as usize])
    }

    /// Returns whether it takes this broker for the leader of `partition`.
    pub(super) fn is(&self, partition: Partition, broker: NodeId) -> bool {
        self.known.get(&partition) == Some(&broker)
    }

    /// A broker does not answer: asks another one next.
    pub fn avoid<P: Process>(&mut self, partition: Partition, silent: NodeId, ctx: &mut Context<P>) {
        let others: Vec<NodeId> = self.brokers.iter().copied().filter(|&broker| broker != silent).collect();
        let next = (!others.is_empty()).then(|| others[ctx.choose(others.len() as u32) as usize]);
        self.set(partition, next);
    }

    /// Enters the leader that a broker has named, or that nobody knows it.
    pub fn set(&mut self, partition: Partition, leader: Option<NodeId>) {
        match leader {
            Some(leader) => self.known.insert(partition, leader),
            None => self.known.remove(&partition),
        };
    }
}
