//! The operations on both sides of a partition.

use super::{Band, Metrics, Operation, Outcomes};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;

/// One side of a partition: its clients, and the outcomes of the operations that they invoked during the partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Side {
    /// The clients.
    pub clients: Vec<NodeId>,
    /// The outcomes of their operations.
    pub outcomes: Outcomes,
}

impl Metrics {
    /// Returns the two sides of each partition that separated clients, the smaller side first, with the partition's index in
    /// [`bands`](Metrics::bands). One-way partitions have no sides.
    pub fn sides(&self) -> Vec<(usize, [Side; 2])> {
        let sides = self.partitions.iter().map(|(band, links)| {
            let during = |operation: &Operation| {
                let Band { from, to, .. } = self.bands[*band];
                operation.invoked >= from && to.is_none_or(|to| operation.invoked < to)
            };
            let mut groups = [&links.from, &links.to];
            groups.cold_sort_by_key(|group| group.len());
            let sides = groups.map(|group| {
                let clients: Vec<NodeId> =
                    self.clients.iter().filter(|client| group.contains(client)).copied().collect();
                let operations = self.detailed().filter(|(operation, _)| during(operation));
                let outcomes =
                    self.outcomes_of(operations.filter(|(operation, _)| clients.contains(&operation.client)));
                Side { clients, outcomes }
            });
            (*band, sides)
        });
        sides.filter(|(_, sides)| sides.iter().all(|side| !side.clients.is_empty())).collect()
    }

    /// Returns a copy with only the operations of these clients.
    #[must_use]
    pub fn of_clients(&self, clients: &[NodeId]) -> Metrics {
        self.selection(|operation, _| clients.contains(&operation.client))
    }
}
