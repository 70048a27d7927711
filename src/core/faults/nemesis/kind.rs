//! The kinds of faults of a nemesis, and how it generates each.

use crate::base::clock::Offset;
use crate::base::node::NodeId;
use crate::base::random::Stream;
use crate::faults::fault::{DiskFault, DnsFault, Fault, FaultKind, LinkFault};
use crate::network::links::Links;
use std::fmt;
use std::time::Duration;

pub(super) const MILLISECOND: u64 = 1_000_000;
/// The longest delay of slow links, in nanoseconds.
pub(crate) const SLOWEST: u64 = (MILLISECOND << 9) - 1;
/// The drifts of clocks in parts per million, unless they have a bound.
pub(super) const DRIFTS: (u64, u64) = (100, (100 << 12) - 1);
/// The longest jump of a clock, in nanoseconds.
const LONGEST_JUMP: u64 = (MILLISECOND << 18) - 1;
/// The longest time that a slow disk adds to a sync, in nanoseconds.
pub(super) const SLOWEST_DISK: u64 = (MILLISECOND << 12) - 1;

/// The delays of slow lookups, in nanoseconds. Resolvers wait five seconds for an answer.
const LOOKUP_DELAYS: (u64, u64) = (125_000_000, 3_999_999_999);

/// The bandwidths of throttled links, in bytes per second.
const BANDWIDTHS: (u64, u64) = (1_000, 1_000_000);

/// The percentages of messages that links lose or duplicate.
const PERCENTAGES: [u32; 4] = [10, 25, 50, 90];
/// The links of a flapping fault change their state at least so many times.
pub(super) const FLAPS: u64 = 10;

/// The kinds of faults that a nemesis generates. Each is described by the function of the same name, such as
/// [`partitions`](super::partitions).
// Each has a row in `table.rs`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[allow(missing_docs, reason = "the functions describe them")]
#[non_exhaustive]
pub enum Kind {
    Partitions,
    Crashes,
    Pauses,
    Halves,
    Isolations,
    OneWayPartitions,
    MajoritiesRing,
    Bridges,
    Flapping,
    ClockJumps,
    ClockDrifts,
    SlowLinks,
    Kills,
    SlowDisks,
    WriteErrors,
    SyncErrors,
    FullDisks,
    Terminations,
    Resets,
    Throttles,
    Losses,
    Duplicates,
    Wipes,
    MissingNames,
    SlowLookups,
    UnansweredLookups,
    NewAddresses,
    Silences,
    Stalls,
    PowerFailures,
}

/// The name in a scenario: `majorities_ring`.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.row().name)
    }
}

impl Kind {
    /// Returns true if each fault affects a single node, which is then the first node that it names.
    pub fn hits_one_node(self) -> bool {
        self.row().hits_one_node
    }

    pub(super) fn fault(self) -> FaultKind {
        self.row().fault
    }

    /// Generates faults that happen at the same time. Returns none if there are too few nodes.
    ///
    /// The order in which a kind takes numbers from `stream` determines the faults of every seed.
    pub(super) fn draw(self, stream: &mut Stream<'_>, nodes: &[NodeId], drifts: (u64, u64)) -> Vec<Fault> {
        let fault = match self {
            Kind::Partitions
            | Kind::Halves
            | Kind::Isolations
            | Kind::OneWayPartitions
            | Kind::MajoritiesRing
            | Kind::Bridges
            | Kind::Flapping => return self.draw_partitions(stream, nodes),

            Kind::Crashes => Fault::Crash(one_of(nodes, stream)),
            Kind::Kills => Fault::Kill(one_of(nodes, stream)),
            Kind::Pauses => Fault::Pause(one_of(nodes, stream)),
            Kind::Terminations => Fault::Terminate { node: one_of(nodes, stream), grace: Fault::GRACE },
            Kind::Resets => Fault::Reset(one_of(nodes, stream)),
            Kind::Wipes => Fault::Wipe(one_of(nodes, stream)),
            Kind::NewAddresses => Fault::Readdress(one_of(nodes, stream)),
            Kind::Silences => Fault::Silence(one_of(nodes, stream)),
            Kind::PowerFailures => return nodes.iter().copied().map(Fault::Crash).collect(),

            Kind::ClockJumps => clock_jump(one_of(nodes, stream), stream),
            Kind::ClockDrifts => clock_drift(one_of(nodes, stream), drifts, stream),

            Kind::SlowLinks => {
                let links = links_of_one(nodes, stream);
                if nodes.len() < 2 {
                    return Vec::new();
                }
                let by = Duration::from_nanos(magnitude(stream, MILLISECOND, SLOWEST));
                Fault::SlowLinks { links, by }
            }
            Kind::Throttles | Kind::Losses | Kind::Duplicates if nodes.len() < 2 => return Vec::new(),
            Kind::Throttles => {
                let links = links_of_one(nodes, stream);
                let bytes_per_second = magnitude(stream, BANDWIDTHS.0, BANDWIDTHS.1) as u32;
                Fault::Throttle { links, bytes_per_second }
            }
            Kind::Losses => link_fault(LinkFault::Loss, nodes, stream),
            Kind::Duplicates => link_fault(LinkFault::Duplication, nodes, stream),

            Kind::SlowDisks => {
                let by = Duration::from_nanos(magnitude(stream, MILLISECOND, SLOWEST_DISK));
                disk_fault(DiskFault::Slow(by), nodes, stream)
            }
            Kind::WriteErrors => disk_fault(DiskFault::WriteErrors, nodes, stream),
            Kind::SyncErrors => disk_fault(DiskFault::SyncErrors, nodes, stream),
            Kind::FullDisks => disk_fault(DiskFault::Full, nodes, stream),

            Kind::MissingNames | Kind::SlowLookups | Kind::UnansweredLookups => {
                Fault::Dns { node: one_of(nodes, stream), fault: self.draw_dns(stream) }
            }
            // They have no times to sample: see `stalls::draw`.
            Kind::Stalls => return Vec::new(),
        };
        vec![fault]
    }

    /// Generates the faults of one of the kinds of partitions.
    fn draw_partitions(self, stream: &mut Stream<'_>, nodes: &[NodeId]) -> Vec<Fault> {
        // Every kind samples this node, even if it does not use it.
        let isolation = links_of_one(nodes, stream);

        let min_nodes = if matches!(self, Kind::MajoritiesRing | Kind::Bridges) { 3 } else { 2 };
        if nodes.len() < min_nodes {
            return Vec::new();
        }

        let links = match self {
            Kind::Partitions => any_partition(isolation, nodes, stream),
            Kind::Isolations => isolation,
            Kind::Halves | Kind::Flapping => halves(&shuffled(nodes, stream)),
            Kind::OneWayPartitions => Links { one_way: true, ..halves(&shuffled(nodes, stream)) },
            Kind::Bridges => halves(&shuffled(nodes, stream)[1..]),
            Kind::MajoritiesRing => return majorities(&shuffled(nodes, stream)),
            _ => unreachable!("{self} are no partitions"),
        };
        vec![Fault::Partition(links)]
    }

    /// Generates the fault of one of the three kinds of DNS.
    pub(super) fn draw_dns(self, stream: &mut Stream<'_>) -> DnsFault {
        match self {
            Kind::SlowLookups => {
                DnsFault::Slow(Duration::from_nanos(magnitude(stream, LOOKUP_DELAYS.0, LOOKUP_DELAYS.1)))
            }
            Kind::UnansweredLookups => DnsFault::Unanswered,
            _ => DnsFault::Missing,
        }
    }

    /// Returns the intervals between `from` and `end` in which the faults are in force: one, or several if they
    /// flap.
    pub(super) fn phases(self, stream: &mut Stream<'_>, from: u64, end: u64) -> Vec<(u64, u64)> {
        if self != Kind::Flapping {
            return vec![(from, end)];
        }
        let shortest = (end - from) / (4 * FLAPS) + 1;
        let longest = (end - from) / FLAPS + 1;
        let mut phases = Vec::new();
        let mut time = from;
        while time < end {
            let healed = (time + stream.between(shortest, longest)).min(end);
            phases.push((time, healed));
            time = healed + stream.between(shortest, longest);
        }
        phases
    }
}

fn clock_jump(node: NodeId, stream: &mut Stream<'_>) -> Fault {
    let size = Duration::from_nanos(magnitude(stream, MILLISECOND, LONGEST_JUMP));
    let by = if stream.below(2) == 0 { Offset::ahead(size) } else { Offset::behind(size) };
    Fault::JumpClock { node, by }
}

fn clock_drift(node: NodeId, drifts: (u64, u64), stream: &mut Stream<'_>) -> Fault {
    let size = magnitude(stream, drifts.0, drifts.1) as i32;
    let parts_per_million = if stream.below(2) == 0 { size } else { -size };
    Fault::DriftClock { node, parts_per_million }
}

/// Returns a fault of the links of a random node. `fault` gets its probability in parts per million.
fn link_fault(fault: fn(u32) -> LinkFault, nodes: &[NodeId], stream: &mut Stream<'_>) -> Fault {
    let links = links_of_one(nodes, stream);
    let percent = one_of(&PERCENTAGES, stream);
    Fault::Link { links, fault: fault(percent * 10_000) }
}

fn disk_fault(fault: DiskFault, nodes: &[NodeId], stream: &mut Stream<'_>) -> Fault {
    Fault::Disk { node: one_of(nodes, stream), fault }
}

/// Returns `isolation` or a random split of `nodes`. One time in four, it cuts only one direction.
fn any_partition(isolation: Links, nodes: &[NodeId], stream: &mut Stream<'_>) -> Links {
    let isolates = stream.below(2) == 0;
    let cut = 1 + stream.below(nodes.len() as u64 - 1) as usize;
    let order = shuffled(nodes, stream);
    let one_way = stream.below(4) == 0;

    if isolates {
        return Links { one_way, ..isolation }.normalized();
    }
    let (from, to) = order.split_at(cut);
    Links { from: from.to_vec(), to: to.to_vec(), one_way }.normalized()
}

/// Returns the links between a random node and all others.
fn links_of_one(nodes: &[NodeId], stream: &mut Stream<'_>) -> Links {
    let node = one_of(nodes, stream);
    Links::between(vec![node], nodes.iter().copied().filter(|other| *other != node).collect())
}

/// Returns the links between the first and the second half of `nodes`.
fn halves(nodes: &[NodeId]) -> Links {
    let (from, to) = nodes.split_at(nodes.len() / 2);
    Links::between(from.to_vec(), to.to_vec()).normalized()
}

/// Returns partitions after which each node receives only from itself and its neighbours in the ring of `nodes`,
/// which together are a majority.
fn majorities(nodes: &[NodeId]) -> Vec<Fault> {
    let (count, majority) = (nodes.len(), nodes.len() / 2 + 1);
    let mut faults = Vec::new();
    for index in 0..count {
        let first = index + count - majority / 2;
        let from = (first + majority..first + count).map(|other| nodes[other % count]).collect();
        let links = Links { from, to: vec![nodes[index]], one_way: true };
        faults.push(Fault::Partition(links.normalized()));
    }
    faults
}

/// Samples a number from `low` to `high`, where each power of two between them is about equally likely.
pub(crate) fn magnitude(stream: &mut Stream<'_>, low: u64, high: u64) -> u64 {
    let from = low << stream.below(u64::from((high / low).ilog2()) + 1);
    stream.between(from, (2 * from - 1).min(high))
}

pub(super) fn one_of<T: Copy>(items: &[T], stream: &mut Stream<'_>) -> T {
    items[stream.below(items.len() as u64) as usize]
}

/// Returns the nodes in random order (Fisher-Yates shuffle).
pub(super) fn shuffled(nodes: &[NodeId], stream: &mut Stream<'_>) -> Vec<NodeId> {
    let mut order = nodes.to_vec();
    for last in (1..order.len()).rev() {
        order.swap(last, stream.below(last as u64 + 1) as usize);
    }
    order
}
