//! What the event loop waits for: scheduled events, messages in flight, and aimed faults.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::network::Address;
use crate::nodes::mail::Letter;
use crate::world::World;
use std::panic::Location;
use std::time::Duration;

/// A message in flight.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Message {
    pub(crate) address: Address,
    pub(super) letter: Letter,
    /// Whether this is the copy of a duplicated message.
    pub(crate) is_copy: bool,
    /// Whether the message has arrived and waits for its node to be ready.
    pub(crate) has_arrived: bool,
}

/// A scheduled event.
///
/// A tag of a whole word keeps the copies of the fields aligned. Reading across two earlier writes stalls the CPU.
#[derive(Clone, Copy, Debug)]
#[repr(u64)]
pub(super) enum Pending {
    Start(NodeId),
    /// A message arrives, or is handled if it has arrived before.
    Message(Message),
    /// `order` is that of the [`Alarm`](crate::nodes::timers::Alarm).
    Fire {
        slot: usize,
        order: u64,
        node: NodeId,
        /// Whether a pause suspends the timer. It is `false` once the timer is overdue.
        is_work: bool,
    },
    Synced(NodeId),
    /// The node has finished processing a message.
    Processed(NodeId),
    /// An index into `Faults::planned`.
    Fault(usize),
    /// An aimed fault happens or is repaired. An index into `Faults::aimed`.
    Aim(usize),
    /// The adaptive fault with this number stops waiting.
    AdaptiveFault(usize),
    /// The grace period of a terminated node ends.
    GraceEnds(NodeId),
    /// From now on, random numbers come from this seed.
    Reseed(u64),
    /// See `add_periodic_message`. The interval is in nanoseconds.
    Periodic(u64),
}

impl Message {
    pub(super) fn new(address: Address, letter: Letter) -> Self {
        Message { address, letter, is_copy: false, has_arrived: false }
    }
}

impl Pending {
    /// Returns the node that this event concerns.
    pub(super) fn about(&self) -> Option<NodeId> {
        match self {
            Pending::Message(message) => Some(message.address.to),
            Pending::Start(node) | Pending::Fire { node, .. } => Some(*node),
            Pending::Synced(node) | Pending::Processed(node) | Pending::GraceEnds(node) => Some(*node),
            Pending::Fault(_) | Pending::Aim(_) | Pending::AdaptiveFault(_) => None,
            Pending::Reseed(_) | Pending::Periodic(_) => None,
        }
    }
}

/// Finds the node that a fault is aimed at, or returns `None` if there is no such node at that time.
pub type Target = fn(&World) -> Option<NodeId>;

/// Determines the targets of aimed faults.
pub(super) type Resolve = Box<dyn FnOnce(&World) -> Vec<Fault>>;

/// Faults that are determined by the state of the world when they happen.
pub(super) struct AimedFaults {
    /// Describes the target, for the error if it never matches.
    pub(super) target: String,
    pub(super) at: Time,
    /// When they are repaired.
    pub(super) until: Option<Time>,
    /// `None` once the faults have happened.
    pub(super) resolve: Option<Resolve>,
    pub(super) resolved: Vec<Fault>,
}

impl AimedFaults {
    /// Returns a copy, or `None` if the faults have not happened yet.
    pub(super) fn fork(&self) -> Option<AimedFaults> {
        if self.resolve.is_some() {
            return None;
        }
        let target = self.target.clone();
        let resolved = self.resolved.clone();
        Some(AimedFaults { target, at: self.at, until: self.until, resolve: None, resolved })
    }
}

type Find = Box<dyn FnMut(&World) -> Vec<Fault>>;

/// Faults that happen as soon as a condition holds.
pub(super) struct Trigger {
    pub(super) caller: &'static Location<'static>,
    /// See [`AimedFaults::target`].
    pub(super) target: String,
    pub(super) lasting: Option<Duration>,
    /// Called after every event until it returns faults.
    pub(super) find: Find,
}
