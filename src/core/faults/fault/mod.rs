//! Faults, fault plans, and edits of single messages.
//!
//! Pass a [`Fault`] to [`schedule`](crate::simulation::Engine::schedule), as [the manual](crate::guide::faults#your-own-faults-in-rust)
//! shows. For random faults, use a [nemesis](crate::nemesis).

mod disk;
pub(crate) mod failures;
mod in_force;
mod lasting;
mod link;
pub(crate) mod nesting;
mod programs;

pub use disk::DiskFault;
pub use failures::Failures;
pub(crate) use in_force::InForce;
pub(crate) use lasting::{Lasting, describe, smaller_side};
pub use link::LinkFault;
pub(crate) use nesting::Nesting;
pub use programs::dns::DnsFault;
pub use programs::threads::{Stall, ThreadFault};

use crate::base::clock::{LOWEST_DRIFT, Offset};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::time::{Time, format_span};
use crate::network::Address;
use crate::network::links::Links;
use std::fmt;
use std::time::Duration;

/// A fault, or a repair that ends one or more faults.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[allow(missing_docs, reason = "the field names are self-explanatory")]
#[non_exhaustive]
pub enum Fault {
    /// Cuts links until they heal.
    Partition(Links),
    /// Ends all faults of links.
    Heal,
    /// Ends one partition of exactly these links.
    HealPartition(Links),
    /// Crashes a node, as if its machine lost power: it loses its state in memory and possibly unsynced writes, and nobody is
    /// told.
    Crash(NodeId),
    /// Ends one crash, kill or termination of a node. After the last one, the node restarts from its storage.
    Restart(NodeId),
    /// Pauses a node. Its messages and timers are buffered.
    Pause(NodeId),
    /// Ends one pause of a node. After the last one, the node handles its buffered events.
    Resume(NodeId),
    /// Makes the wall clock of a node jump. Timers are not affected. At the start of a run, this gives clock skew.
    JumpClock { node: NodeId, by: Offset },
    /// Makes the clocks of a node run fast, or slow if the value is negative. This affects all its timers,
    /// including pending ones. The value must not be zero and must be greater than -1,000,000.
    DriftClock { node: NodeId, parts_per_million: i32 },
    /// Ends all clock faults of a node: its clocks show the true time and run at the true rate again.
    SetClock(NodeId),
    /// Increases the delay of all messages that are sent on some links, until they heal.
    SlowLinks {
        links: Links,
        #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
        by: Duration,
    },
    /// Ends one [`SlowLinks`](Self::SlowLinks) fault with exactly these values.
    HealSlowLinks {
        links: Links,
        #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
        by: Duration,
    },
    /// Kills the process of a node, as `kill -9` does: it loses its state in memory. The operating system stays: it keeps all
    /// writes, closes connections ([`Process::on_kill`](crate::process::Process::on_kill)), and refuses new ones
    /// ([`Process::refuse`](crate::process::Process::refuse)).
    Kill(NodeId),
    /// Makes the disk of a node slow, faulty or full.
    Disk { node: NodeId, fault: DiskFault },
    /// Ends one [`Disk`](Self::Disk) fault with exactly these values.
    RepairDisk { node: NodeId, fault: DiskFault },
    /// Asks the process of a node to exit, as `SIGTERM` does. It is [killed](Self::Kill) after `grace`, or at its restart if that
    /// comes first.
    Terminate {
        node: NodeId,
        #[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))]
        grace: Duration,
    },
    /// Resets the TCP connections of a real program to other nodes, at both ends. It takes no time, and needs no repair.
    Reset(NodeId),
    /// Limits the bandwidth of each of these links between real programs, until they heal.
    Throttle { links: Links, bytes_per_second: u32 },
    /// Ends one [`Throttle`](Self::Throttle) fault with exactly these values.
    HealThrottle { links: Links, bytes_per_second: u32 },
    /// Loses or duplicates a fraction of the messages that are sent on these links, until they heal. A node may be on both sides.
    Link { links: Links, fault: LinkFault },
    /// Ends one [`Link`](Self::Link) fault with exactly these values.
    HealLink { links: Links, fault: LinkFault },
    /// Erases the disk of a node, so that it restarts without its data. A node that is up crashes and restarts at once.
    Wipe(NodeId),
    /// Lets a node make one of its [manual requests](crate::process::Process::manual_requests). It harms nothing, but is planned
    /// and replayed like a fault. It has no effect on a node that is down, paused or busy.
    Request { node: NodeId, request: String },
    /// Fires the timer with this `Debug` text before it is due, which no correct clock does. It has no effect if the timer is not
    /// set, or the node is paused or busy.
    FireEarly { node: NodeId, timer: String },
    /// Makes the lookups of a node's names fail or take longer.
    Dns { node: NodeId, fault: DnsFault },
    /// Ends one [`Dns`](Self::Dns) fault with exactly these values.
    RepairDns { node: NodeId, fault: DnsFault },
    /// Gives a real program a new IP address for good, unless it has a fixed one. Its names follow, and packets to the old address
    /// are lost. A node that is up is killed and restarts at once.
    Readdress(NodeId),
    /// Drops all further packets of the TCP connections that a node has now, as a firewall does that has forgotten them. New
    /// connections work. It takes no time, and has no repair.
    Silence(NodeId),
    /// Stalls threads of a real program, or changes their schedule. It has no repair.
    Threads { node: NodeId, fault: ThreadFault },
}

/// The kind of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum FaultKind {
    /// Cut links.
    Partition,
    /// A crashed node.
    Crash,
    /// A paused node.
    Pause,
    /// A wrong clock.
    Clock,
    /// Slow links.
    #[cfg_attr(feature = "data", serde(rename = "slow"))]
    SlowLinks,
    /// A killed process.
    Kill,
    /// A slow, faulty or full disk.
    Disk,
    /// A process that is asked to exit.
    Terminate,
    /// Reset connections.
    Reset,
    /// Limited bandwidth.
    Throttle,
    /// Links that lose messages.
    Loss,
    /// Links that duplicate messages.
    Duplication,
    /// An erased disk.
    Wipe,
    /// A manual request.
    Request,
    /// A timer that fires before it is due.
    #[cfg_attr(feature = "data", serde(rename = "fire"))]
    EarlyTimer,
    /// Lookups that fail or are slow.
    Dns,
    /// A new IP address.
    Readdress,
    /// Connections that go silent.
    Silence,
    /// Stalled threads, or another schedule.
    Threads,
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            FaultKind::Partition => "partition",
            FaultKind::Crash => "crash",
            FaultKind::Pause => "pause",
            FaultKind::Clock => "clock",
            FaultKind::SlowLinks => "slow",
            FaultKind::Kill => "kill",
            FaultKind::Disk => "disk",
            FaultKind::Terminate => "terminate",
            FaultKind::Reset => "reset",
            FaultKind::Throttle => "throttle",
            FaultKind::Loss => "loss",
            FaultKind::Duplication => "duplication",
            FaultKind::Wipe => "wipe",
            FaultKind::Dns => "dns",
            FaultKind::Readdress => "readdress",
            FaultKind::Silence => "silence",
            FaultKind::Threads => "threads",
            FaultKind::Request => "request",
            FaultKind::EarlyTimer => "early timer",
        })
    }
}

impl Fault {
    /// The default `grace` of [`Terminate`](Self::Terminate), as for `docker stop`.
    pub const GRACE: Duration = Duration::from_secs(10);

    /// Returns the kind of the fault, or `None` if it is a repair.
    pub fn kind(&self) -> Option<FaultKind> {
        match self {
            Fault::Partition(_) => Some(FaultKind::Partition),
            Fault::Crash(_) => Some(FaultKind::Crash),
            Fault::Kill(_) => Some(FaultKind::Kill),
            Fault::Pause(_) => Some(FaultKind::Pause),
            Fault::JumpClock { .. } | Fault::DriftClock { .. } => Some(FaultKind::Clock),
            Fault::SlowLinks { .. } => Some(FaultKind::SlowLinks),
            Fault::Disk { .. } => Some(FaultKind::Disk),
            Fault::Terminate { .. } => Some(FaultKind::Terminate),
            Fault::Reset(_) => Some(FaultKind::Reset),
            Fault::Throttle { .. } => Some(FaultKind::Throttle),
            Fault::Link { fault, .. } => Some(fault.kind()),
            Fault::Wipe(_) => Some(FaultKind::Wipe),
            Fault::Dns { .. } => Some(FaultKind::Dns),
            Fault::Readdress(_) => Some(FaultKind::Readdress),
            Fault::Silence(_) => Some(FaultKind::Silence),
            Fault::Threads { .. } => Some(FaultKind::Threads),
            Fault::Request { .. } => Some(FaultKind::Request),
            Fault::FireEarly { .. } => Some(FaultKind::EarlyTimer),
            Fault::HealThrottle { .. } | Fault::HealLink { .. } | Fault::RepairDns { .. } => None,
            Fault::Heal | Fault::HealPartition(_) | Fault::HealSlowLinks { .. } => None,
            Fault::Restart(_) | Fault::Resume(_) | Fault::SetClock(_) | Fault::RepairDisk { .. } => None,
        }
    }

    /// Returns the repair that ends the fault, or `None` if it takes no time or is itself a repair.
    pub fn repair(&self) -> Option<Fault> {
        match self {
            Fault::Partition(links) => Some(Fault::HealPartition(links.clone())),
            Fault::Crash(node) | Fault::Kill(node) => Some(Fault::Restart(*node)),
            Fault::Pause(node) => Some(Fault::Resume(*node)),
            Fault::JumpClock { node, .. } => Some(Fault::SetClock(*node)),
            Fault::DriftClock { node, .. } => Some(Fault::SetClock(*node)),
            Fault::SlowLinks { links, by } => Some(Fault::HealSlowLinks { links: links.clone(), by: *by }),
            &Fault::Disk { node, fault } => Some(Fault::RepairDisk { node, fault }),
            Fault::Terminate { node, .. } => Some(Fault::Restart(*node)),
            &Fault::Throttle { ref links, bytes_per_second } => {
                Some(Fault::HealThrottle { links: links.clone(), bytes_per_second })
            }
            Fault::Link { links, fault } => Some(Fault::HealLink { links: links.clone(), fault: *fault }),
            &Fault::Dns { node, fault } => Some(Fault::RepairDns { node, fault }),
            Fault::RepairDns { .. } | Fault::Readdress(_) | Fault::Silence(_) => None,
            Fault::Request { .. } | Fault::FireEarly { .. } | Fault::Threads { .. } => None,
            Fault::Reset(_) | Fault::Wipe(_) | Fault::HealThrottle { .. } | Fault::HealLink { .. } => None,
            Fault::Heal | Fault::HealPartition(_) | Fault::HealSlowLinks { .. } => None,
            Fault::Restart(_) | Fault::Resume(_) | Fault::SetClock(_) | Fault::RepairDisk { .. } => None,
        }
    }

    /// Returns the node that the fault hits or repairs, or `None` if it is about links.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Fault::Partition(_) | Fault::HealPartition(_) | Fault::Heal => None,
            Fault::SlowLinks { .. } | Fault::HealSlowLinks { .. } => None,
            Fault::Throttle { .. } | Fault::HealThrottle { .. } => None,
            Fault::Link { .. } | Fault::HealLink { .. } => None,
            Fault::Terminate { node, .. } | Fault::Reset(node) | Fault::Wipe(node) => Some(*node),
            Fault::Request { node, .. } | Fault::FireEarly { node, .. } => Some(*node),
            Fault::Crash(node) | Fault::Kill(node) | Fault::Restart(node) => Some(*node),
            Fault::Pause(node) | Fault::Resume(node) => Some(*node),
            Fault::Dns { node, .. } | Fault::RepairDns { node, .. } => Some(*node),
            Fault::Readdress(node) | Fault::Silence(node) | Fault::Threads { node, .. } => Some(*node),
            Fault::JumpClock { node, .. } | Fault::DriftClock { node, .. } => Some(*node),
            Fault::SetClock(node) | Fault::Disk { node, .. } | Fault::RepairDisk { node, .. } => Some(*node),
        }
    }

    /// Returns the links that the fault hits or repairs, if it names some.
    pub fn links(&self) -> Option<&Links> {
        match self {
            Fault::Partition(links) | Fault::HealPartition(links) => Some(links),
            Fault::SlowLinks { links, .. } | Fault::HealSlowLinks { links, .. } => Some(links),
            Fault::Throttle { links, .. } | Fault::HealThrottle { links, .. } => Some(links),
            Fault::Link { links, .. } | Fault::HealLink { links, .. } => Some(links),
            _ => None,
        }
    }

    pub(crate) fn links_mut(&mut self) -> Option<&mut Links> {
        match self {
            Fault::Partition(links) | Fault::HealPartition(links) => Some(links),
            Fault::SlowLinks { links, .. } | Fault::HealSlowLinks { links, .. } => Some(links),
            Fault::Throttle { links, .. } | Fault::HealThrottle { links, .. } => Some(links),
            Fault::Link { links, .. } | Fault::HealLink { links, .. } => Some(links),
            _ => None,
        }
    }

    fn nodes_mut(&mut self) -> Vec<&mut NodeId> {
        match self {
            Fault::Partition(links) | Fault::HealPartition(links) => links.nodes_mut(),
            Fault::SlowLinks { links, .. } | Fault::HealSlowLinks { links, .. } => links.nodes_mut(),
            Fault::Throttle { links, .. } | Fault::HealThrottle { links, .. } => links.nodes_mut(),
            Fault::Link { links, .. } | Fault::HealLink { links, .. } => links.nodes_mut(),
            Fault::Heal => Vec::new(),
            Fault::Terminate { node, .. } | Fault::Reset(node) | Fault::Wipe(node) => vec![node],
            Fault::Request { node, .. } | Fault::FireEarly { node, .. } => vec![node],
            Fault::Crash(node) | Fault::Kill(node) | Fault::Restart(node) => vec![node],
            Fault::Pause(node) | Fault::Resume(node) => vec![node],
            Fault::Dns { node, .. } | Fault::RepairDns { node, .. } => vec![node],
            Fault::Readdress(node) | Fault::Silence(node) | Fault::Threads { node, .. } => vec![node],
            Fault::Disk { node, .. } | Fault::RepairDisk { node, .. } => vec![node],
            Fault::JumpClock { node, .. } | Fault::DriftClock { node, .. } | Fault::SetClock(node) => {
                vec![node]
            }
        }
    }

    /// Returns the nodes that the fault names.
    pub fn nodes(&self) -> Vec<NodeId> {
        self.each_node().collect()
    }

    pub(crate) fn each_node(&self) -> impl Iterator<Item = NodeId> {
        let of_links = self.links().into_iter().flat_map(|links| links.from.iter().chain(&links.to));
        of_links.copied().chain(self.node())
    }

    /// Returns the fault with two nodes swapped.
    pub(crate) fn swapped(&self, a: NodeId, b: NodeId) -> Fault {
        let mut fault = self.clone();
        for node in fault.nodes_mut() {
            if *node == a {
                *node = b;
            } else if *node == b {
                *node = a;
            }
        }
        fault.normalized()
    }

    /// Returns why the fault is invalid, or `None` if it is valid. Does not check whether its nodes exist.
    pub fn flaw(&self) -> Option<String> {
        match self {
            Fault::DriftClock { parts_per_million: 0, .. } => Some("a drift must not be zero".to_string()),
            Fault::DriftClock { parts_per_million, .. } if *parts_per_million < LOWEST_DRIFT => {
                Some(format!("a drift must be at least {LOWEST_DRIFT} parts per million"))
            }
            Fault::Disk { fault: DiskFault::Slow(Duration::ZERO), .. } => {
                Some("a slow disk must add more than 0s".to_string())
            }
            Fault::Dns { fault: DnsFault::Slow(Duration::ZERO), .. } => {
                Some("a slow lookup must add more than 0s".to_string())
            }
            Fault::Threads { fault, .. } => fault.flaw(),
            Fault::Throttle { bytes_per_second: 0, .. } => Some("a bandwidth must not be zero".to_string()),
            Fault::Link { fault, .. } | Fault::HealLink { fault, .. } => {
                (!fault.is_valid()).then(|| "a probability must be from 0 to 1".to_string())
            }
            Fault::Partition(links) | Fault::HealPartition(links) => {
                links.on_both_sides().map(|both| format!("{both} is on both sides"))
            }
            _ => None,
        }
    }

    /// Returns the fault with its links normalized, so that equal faults compare equal.
    #[must_use]
    pub fn normalized(&self) -> Fault {
        let mut fault = self.clone();
        if let Some(links) = fault.links_mut() {
            links.normalize();
        }
        fault
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Partition(links) => write!(f, "partition {links}"),
            Fault::HealPartition(links) => write!(f, "heal {links}"),
            Fault::Heal => f.write_str("heal"),
            Fault::Crash(node) => write!(f, "crash {node}"),
            Fault::Kill(node) => write!(f, "kill {node}"),
            Fault::Restart(node) => write!(f, "restart {node}"),
            Fault::Pause(node) => write!(f, "pause {node}"),
            Fault::Resume(node) => write!(f, "resume {node}"),
            Fault::JumpClock { node, by } => write!(f, "clock {node} {by}"),
            Fault::DriftClock { node, parts_per_million } => {
                write!(f, "clock {node} {parts_per_million:+}ppm")
            }
            Fault::SetClock(node) => write!(f, "set clock {node}"),
            Fault::SlowLinks { links, by } => write!(f, "slow {links} +{}", format_span(*by)),
            Fault::HealSlowLinks { links, by } => write!(f, "heal slow {links} +{}", format_span(*by)),
            Fault::Disk { node, fault } => write!(f, "disk {node} {fault}"),
            Fault::RepairDisk { node, fault } => write!(f, "repair disk {node} {fault}"),
            Fault::Terminate { node, grace } => write!(f, "terminate {node} within {}", format_span(*grace)),
            Fault::Reset(node) => write!(f, "reset {node}"),
            Fault::Wipe(node) => write!(f, "wipe {node}"),
            Fault::Dns { node, fault } => write!(f, "dns {node} {fault}"),
            Fault::RepairDns { node, fault } => write!(f, "repair dns {node} {fault}"),
            Fault::Readdress(node) => write!(f, "readdress {node}"),
            Fault::Silence(node) => write!(f, "silence {node}"),
            Fault::Threads { node, fault } => write!(f, "threads of {node} {fault}"),
            Fault::Request { node, request } => write!(f, "request {node} ({request})"),
            Fault::FireEarly { node, timer } => write!(f, "fire {node} ({timer})"),
            Fault::Link { links, fault } => write!(f, "{fault} on {links}"),
            Fault::HealLink { links, fault } => write!(f, "heal {fault} on {links}"),
            Fault::Throttle { links, bytes_per_second } => {
                write!(f, "throttle {links} to {bytes_per_second}B/s")
            }
            Fault::HealThrottle { links, bytes_per_second } => {
                write!(f, "heal throttle {links} to {bytes_per_second}B/s")
            }
        }
    }
}

/// A fault and its time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct PlannedFault {
    /// The time of the fault. It is serialized as the duration since the start.
    #[cfg_attr(feature = "data", serde(with = "instant"))]
    pub at: Time,
    /// The fault.
    pub fault: Fault,
}

impl fmt::Display for PlannedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}", self.fault, self.at)
    }
}

/// A list of faults with their times, in chronological order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct FaultPlan {
    faults: Vec<PlannedFault>,
}

impl FaultPlan {
    /// Adds `fault` at `at`, after the faults that are already planned for the same time.
    pub fn add(&mut self, at: Time, fault: Fault) {
        let index = self.faults.partition_point(|earlier| earlier.at <= at);
        self.faults.insert(index, PlannedFault { at, fault });
    }

    /// Adds all faults of `other`.
    pub fn extend(&mut self, other: &FaultPlan) {
        let Some(first) = other.faults.first() else { return };

        // A walk adds a few faults at a time, near the end of a long plan.
        let earlier = self.faults.partition_point(|planned| planned.at <= first.at);
        self.faults.extend_from_slice(&other.faults);
        self.faults[earlier..].cold_sort_by_key(|planned| planned.at);
    }

    /// Returns the plan with each time replaced.
    pub(crate) fn moved(&self, to: impl Fn(Time) -> Time) -> FaultPlan {
        let moved =
            |planned: &PlannedFault| PlannedFault { at: to(planned.at), fault: planned.fault.clone() };
        FaultPlan { faults: self.iter().map(moved).collect() }
    }

    /// Returns the faults in chronological order.
    pub fn iter(&self) -> impl Iterator<Item = &PlannedFault> {
        self.faults.iter()
    }

    /// Returns true if the plan has no faults.
    pub fn is_empty(&self) -> bool {
        self.faults.is_empty()
    }
}

impl fmt::Display for FaultPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<String> = self.iter().map(PlannedFault::to_string).collect();
        f.write_str(&lines.join("; "))
    }
}

/// The change that an [`Edit`] makes to the fate of its message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// The message is lost.
    Drop,
    /// The message arrives after this delay.
    Delay(Duration),
    /// In addition to the message, a copy arrives after this delay.
    Duplicate(Duration),
}

impl Change {
    /// Returns what happens to the message, such as `is dropped`.
    pub(crate) fn describe(&self) -> String {
        match *self {
            Change::Drop => "is dropped".to_string(),
            Change::Delay(delay) => format!("takes {}", format_span(delay)),
            Change::Duplicate(delay) => format!("has a duplicate that takes {}", format_span(delay)),
        }
    }
}

/// An override of the fate of one message, for example "this message is lost". The random numbers of all other
/// messages stay the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    /// The message.
    pub address: Address,
    /// The kind of message that the edit applies to. If the message at the address has another kind, the edit is
    /// ignored. `None` applies to any kind.
    pub kind: Option<String>,
    /// The new fate of the message.
    pub change: Change,
}

impl Edit {
    /// Returns `message 4 from proposer-0 to acceptor-1 (Accept) is dropped`.
    pub(crate) fn describe(&self) -> String {
        let kind = self.kind.as_ref().filter(|kind| !kind.is_empty());
        let kind = kind.map(|kind| format!(" ({kind})")).unwrap_or_default();
        format!("{}{kind} {}", self.address.in_words(), self.change.describe())
    }

    /// Drops the message at `address`, such as `n3>n1#4`.
    ///
    /// # Panics
    /// Panics if `address` is invalid.
    #[track_caller]
    pub fn drop(address: &str) -> Edit {
        Edit::new(address, Change::Drop)
    }

    /// Delays the message at `address` by exactly `delay`.
    ///
    /// # Panics
    /// Panics if `address` is invalid.
    #[track_caller]
    pub fn delay(address: &str, delay: Duration) -> Edit {
        Edit::new(address, Change::Delay(delay))
    }

    /// Duplicates the message at `address`. The copy arrives after `delay`.
    ///
    /// # Panics
    /// Panics if `address` is invalid.
    #[track_caller]
    pub fn duplicate(address: &str, delay: Duration) -> Edit {
        Edit::new(address, Change::Duplicate(delay))
    }

    /// Restricts the edit to messages of this kind.
    #[must_use]
    pub fn of_kind(mut self, kind: &str) -> Edit {
        self.kind = Some(kind.to_string());
        self
    }

    #[track_caller]
    fn new(address: &str, change: Change) -> Edit {
        match address.parse() {
            Ok(address) => Edit { address, kind: None, change },
            Err(error) => panic!("{error}"),
        }
    }
}

#[cfg(feature = "data")]
mod instant {
    use crate::base::time::{Time, span};
    use serde::{Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(time: &Time, serializer: S) -> Result<S::Ok, S::Error> {
        span::serialize(&time.since(Time::ZERO), serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Time, D::Error> {
        Ok(Time::ZERO + span::deserialize(deserializer)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::seconds;

    #[test]
    fn a_plan_is_in_chronological_order() {
        let (a, b) = (NodeId::new(0), NodeId::new(1));
        let mut plan = FaultPlan::default();
        plan.add(Time::ZERO + seconds(2), Fault::Heal);
        plan.add(Time::ZERO + seconds(1), Fault::Partition(Links::between(vec![a], vec![b])));
        plan.add(Time::ZERO + seconds(2), Fault::Crash(b));
        assert_eq!(plan.to_string(), "partition {n0} | {n1} at 1s; heal at 2s; crash n1 at 2s");
    }
}
