//! The operations on both sides of a partition.

use super::{Band, Metrics, Operation, Outcomes};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::Time;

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
        self.each_sides().collect()
    }

    pub(crate) fn each_sides(&self) -> impl Iterator<Item = (usize, [Side; 2])> {
        self.partitions.iter().filter_map(|(band, links)| {
            let mut groups = [&links.from, &links.to];
            groups.cold_sort_by_key(|group| group.len());
            let clients = groups
                .map(|group| Vec::from_iter(self.clients.iter().filter(|it| group.contains(it)).copied()));
            if clients.iter().any(Vec::is_empty) {
                return None;
            }
            Some((*band, clients.map(|clients| self.side(clients, &self.bands[*band]))))
        })
    }

    fn side(&self, clients: Vec<NodeId>, band: &Band) -> Side {
        let during = band.from..band.to.unwrap_or(Time::MAX);
        let is_own = |operation: &Operation| {
            during.contains(&operation.invoked) && clients.contains(&operation.client)
        };
        let outcomes = self.outcomes_of(self.detailed().filter(|(operation, _)| is_own(operation)));
        Side { clients, outcomes }
    }

    /// Returns a copy with only the operations of these clients.
    #[must_use]
    pub fn of_clients(&self, clients: &[NodeId]) -> Metrics {
        self.selection(|operation, _| clients.contains(&operation.client))
    }
}
