//! Overlapping faults of one node nest: it is down until its last crash ends, and paused until its last pause ends.

use super::Fault;
use crate::base::node::NodeId;
use crate::base::sorted::Map;

/// The number of faults that keep each node down or paused.
#[derive(Clone, Default)]
pub(crate) struct Nesting(Map<NodeId, Depths>);

#[derive(Clone, Default)]
struct Depths {
    down: usize,
    paused: usize,
}

impl Nesting {
    /// Counts a fault or a repair. Returns `false` for a repair that must leave its node to other faults.
    pub(crate) fn admit(&mut self, fault: &Fault) -> bool {
        let Some(node) = fault.node() else { return true };
        let Depths { down, paused } = self.0.entry(node).or_default();
        match fault {
            // A pause ends with its process.
            Fault::Crash(_) | Fault::Kill(_) => (*down, *paused) = (*down + 1, 0),
            Fault::Terminate { .. } => *down += 1,
            Fault::Pause(_) if *down == 0 => *paused += 1,
            Fault::Restart(_) => *down = down.saturating_sub(1),
            Fault::Resume(_) => *paused = paused.saturating_sub(1),
            _ => {}
        }
        self.depth(fault) == 0
    }

    /// Returns the number of faults in force that need this repair.
    pub(crate) fn depth(&self, repair: &Fault) -> usize {
        match repair {
            Fault::Restart(node) => self.0.get(node).map_or(0, |depths| depths.down),
            Fault::Resume(node) => self.0.get(node).map_or(0, |depths| depths.paused),
            _ => 0,
        }
    }
}
