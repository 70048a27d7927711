//! The events that the transition function takes.

use crate::base::clock::Clock;
use crate::base::node::NodeId;
use crate::base::time::Duration;
use crate::faults::fault::{FaultKind, LinkFault};
use crate::network::links::Links;
use crate::nodes::mail::Letter;
use crate::nodes::process::Notice;

/// An event that changes the world.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    Start(NodeId),
    Message {
        from: NodeId,
        to: NodeId,
        letter: Letter,
    },
    Fire {
        node: NodeId,
        slot: usize,
    },
    /// The sync that the node waits for has completed.
    Synced(NodeId),
    /// The first `kept` unsynced writes survive. `torn` says whether the next one is torn.
    Crash {
        node: NodeId,
        kept: usize,
        torn: bool,
    },
    Kill(NodeId),
    Notice(NodeId, Notice),
    /// `index` is a place among the manual requests of the node.
    Request {
        node: NodeId,
        index: usize,
    },
    Restart(NodeId),
    Pause(NodeId),
    Resume(NodeId),
    /// Sets the clocks of a node; `None` resets them to the true time and rate.
    Clock {
        node: NodeId,
        clock: Option<Clock>,
    },
    /// A fault of the node's disk or names begins. The simulation knows which one.
    Impair(NodeId, FaultKind),
    Repair(NodeId, FaultKind),
    Partition(Links),
    Slow(Links, Duration),
    /// Repairs all links.
    Heal,
    HealPartition(Links),
    HealSlow(Links, Duration),
    Throttle(Links, u32),
    HealThrottle(Links, u32),
    LinkFault(Links, LinkFault),
    HealLink(Links, LinkFault),
    /// Erases the storage of a node that is down.
    Wipe(NodeId),
}

impl Event {
    /// Returns the node that the event changes, or `None` if it changes only links, clocks, disks or names.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Event::Start(node) | Event::Synced(node) | Event::Restart(node) => Some(*node),
            Event::Kill(node) | Event::Pause(node) | Event::Resume(node) => Some(*node),
            Event::Fire { node, .. } | Event::Message { to: node, .. } => Some(*node),
            Event::Notice(node, _) | Event::Request { node, .. } => Some(*node),
            Event::Crash { node, .. } | Event::Wipe(node) => Some(*node),
            Event::Partition(_) | Event::Slow(..) | Event::Throttle(..) | Event::LinkFault(..) => None,
            Event::Heal | Event::HealPartition(_) | Event::HealSlow(..) | Event::HealThrottle(..) => None,
            Event::HealLink(..) | Event::Clock { .. } | Event::Impair(..) | Event::Repair(..) => None,
        }
    }
}
