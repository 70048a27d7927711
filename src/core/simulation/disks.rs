//! The latency and the faults of disks.

use crate::base::distribution::{Distribution, constant};
use crate::base::node::NodeId;
use crate::base::time::milliseconds;
use crate::faults::fault::DiskFault;
use crate::nodes::disk::Disk;

/// The disks of all nodes.
#[derive(Clone, Debug)]
pub(super) struct Disks {
    pub(super) sync_latency: Distribution,
    pub(super) ignores_syncs: bool,
    /// The faults in force, oldest first.
    pub(super) faults: Vec<(NodeId, DiskFault)>,
}

impl Disks {
    pub(super) fn new() -> Disks {
        Disks { sync_latency: constant(milliseconds(1)), ignores_syncs: false, faults: Vec::new() }
    }

    /// Returns how the disk of `node` behaves now. Its latency is sampled with the random number `number`.
    pub(super) fn of(&self, node: NodeId, number: u64) -> Disk {
        let mut disk = Disk { ignores_syncs: self.ignores_syncs, ..Disk::default() };
        let mut latency = self.sync_latency.sample(number);
        for (_, fault) in self.faults.iter().filter(|(faulty, _)| *faulty == node) {
            match fault {
                DiskFault::Slow(by) => latency = latency.saturating_add(*by),
                DiskFault::WriteErrors => disk.fails_writes = true,
                DiskFault::SyncErrors => disk.fails_syncs = true,
                DiskFault::Full => disk.is_full = true,
            }
        }
        if !self.ignores_syncs {
            disk.sync_latency = latency;
        }
        disk
    }

    /// Ends one such fault. Returns false if there is none.
    pub(super) fn repair(&mut self, node: NodeId, fault: DiskFault) -> bool {
        let place = self.faults.iter().position(|other| *other == (node, fault));
        place.map(|place| self.faults.remove(place)).is_some()
    }
}
