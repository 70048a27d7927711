//! The kinds of faults that a nemesis draws, and how it draws them.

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

/// The kinds of faults that a nemesis draws. Each is described by the function of the same name, such as
/// [`partitions`](super::partitions).
// Users match on all variants, so new kinds go into `AnyKind`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[allow(missing_docs, reason = "the functions describe them")]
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
}

/// The name in a scenario: `majorities_ring`.
impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        AnyKind::Listed(*self).fmt(f)
    }
}

impl Kind {
    /// Returns true if each fault affects a single node, which is then the first node that it names.
    pub fn hits_one_node(self) -> bool {
        AnyKind::Listed(self).hits_one_node()
    }

    /// Draws faults that happen at the same time. Returns none if there are too few nodes.
    pub(super) fn draw(self, stream: &mut Stream<'_>, nodes: &[NodeId], drifts: (u64, u64)) -> Vec<Fault> {
        let node = one_of(nodes, stream);
        let others = || nodes.iter().copied().filter(|&other| other != node).collect();
        let required = match self {
            Kind::Crashes | Kind::Kills | Kind::Pauses | Kind::ClockJumps | Kind::ClockDrifts => 1,
            Kind::MajoritiesRing | Kind::Bridges => 3,
            _ => 2,
        };
        if nodes.len() < required {
            return Vec::new();
        }
        match self {
            Kind::Crashes => vec![Fault::Crash(node)],
            Kind::Kills => vec![Fault::Kill(node)],
            Kind::Pauses => vec![Fault::Pause(node)],
            Kind::Partitions => {
                let isolates = stream.below(2) == 0;
                let cut = 1 + stream.below(nodes.len() as u64 - 1) as usize;
                let order = shuffled(nodes, stream);
                let (from, to) = match isolates {
                    true => (vec![node], others()),
                    false => (order[..cut].to_vec(), order[cut..].to_vec()),
                };
                let one_way = stream.below(4) == 0;
                vec![Fault::Partition(Links { from, to, one_way }.normalized())]
            }
            Kind::Isolations => vec![Fault::Partition(Links::between(vec![node], others()))],
            Kind::Halves | Kind::Flapping => {
                vec![Fault::Partition(halves(&shuffled(nodes, stream)))]
            }
            Kind::OneWayPartitions => {
                vec![Fault::Partition(Links { one_way: true, ..halves(&shuffled(nodes, stream)) })]
            }
            Kind::Bridges => vec![Fault::Partition(halves(&shuffled(nodes, stream)[1..]))],
            Kind::MajoritiesRing => majorities(&shuffled(nodes, stream)),
            Kind::ClockJumps => {
                let span = Duration::from_nanos(magnitude(stream, MILLISECOND, (MILLISECOND << 18) - 1));
                let by = if stream.below(2) == 0 { Offset::ahead(span) } else { Offset::behind(span) };
                vec![Fault::JumpClock { node, by }]
            }
            Kind::ClockDrifts => {
                let size = magnitude(stream, drifts.0, drifts.1) as i32;
                let parts_per_million = if stream.below(2) == 0 { size } else { -size };
                vec![Fault::DriftClock { node, parts_per_million }]
            }
            Kind::SlowLinks => {
                let by = Duration::from_nanos(magnitude(stream, MILLISECOND, SLOWEST));
                vec![Fault::SlowLinks { links: Links::between(vec![node], others()), by }]
            }
        }
    }
}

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

/// A [`Kind`], or one that was added later. Each has a row in the [table](super::table).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AnyKind {
    Listed(Kind),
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

impl fmt::Display for AnyKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.row().name)
    }
}

impl AnyKind {
    pub(super) fn fault(self) -> FaultKind {
        self.row().fault
    }

    pub(super) fn hits_one_node(self) -> bool {
        self.row().hits_one_node
    }

    pub(super) fn draw(self, stream: &mut Stream<'_>, nodes: &[NodeId], drifts: (u64, u64)) -> Vec<Fault> {
        let fault = match self {
            AnyKind::Listed(kind) => return kind.draw(stream, nodes, drifts),
            AnyKind::Terminations => {
                return vec![Fault::Terminate { node: one_of(nodes, stream), grace: Fault::GRACE }];
            }
            AnyKind::PowerFailures => return nodes.iter().copied().map(Fault::Crash).collect(),
            AnyKind::Resets => return vec![Fault::Reset(one_of(nodes, stream))],
            AnyKind::Wipes => return vec![Fault::Wipe(one_of(nodes, stream))],
            AnyKind::NewAddresses => return vec![Fault::Readdress(one_of(nodes, stream))],
            // They have no times to sample: see `stalls::draw`.
            AnyKind::Stalls => return Vec::new(),
            AnyKind::Silences => return vec![Fault::Silence(one_of(nodes, stream))],
            AnyKind::MissingNames | AnyKind::SlowLookups | AnyKind::UnansweredLookups => {
                return vec![Fault::Dns { node: one_of(nodes, stream), fault: self.draw_dns(stream) }];
            }
            AnyKind::Throttles | AnyKind::Losses | AnyKind::Duplicates if nodes.len() < 2 => {
                return Vec::new();
            }
            AnyKind::Losses | AnyKind::Duplicates => {
                let (links, percent) = (links_of_one(nodes, stream), one_of(&PERCENTAGES, stream));
                let fault = if self == AnyKind::Losses { LinkFault::Loss } else { LinkFault::Duplication };
                return vec![Fault::Link { links, fault: fault(percent * 10_000) }];
            }
            AnyKind::Throttles => {
                let links = links_of_one(nodes, stream);
                let bytes_per_second = magnitude(stream, BANDWIDTHS.0, BANDWIDTHS.1) as u32;
                return vec![Fault::Throttle { links, bytes_per_second }];
            }
            AnyKind::SlowDisks => {
                DiskFault::Slow(Duration::from_nanos(magnitude(stream, MILLISECOND, SLOWEST_DISK)))
            }
            AnyKind::WriteErrors => DiskFault::WriteErrors,
            AnyKind::SyncErrors => DiskFault::SyncErrors,
            AnyKind::FullDisks => DiskFault::Full,
        };
        vec![Fault::Disk { node: one_of(nodes, stream), fault }]
    }

    /// Draws the fault of one of the three kinds of DNS.
    pub(super) fn draw_dns(self, stream: &mut Stream<'_>) -> DnsFault {
        match self {
            AnyKind::SlowLookups => {
                DnsFault::Slow(Duration::from_nanos(magnitude(stream, LOOKUP_DELAYS.0, LOOKUP_DELAYS.1)))
            }
            AnyKind::UnansweredLookups => DnsFault::Unanswered,
            _ => DnsFault::Missing,
        }
    }

    /// Returns the intervals between `from` and `end` in which the faults are in force: one, or several if they
    /// flap.
    pub(super) fn phases(self, stream: &mut Stream<'_>, from: u64, end: u64) -> Vec<(u64, u64)> {
        if self != AnyKind::Listed(Kind::Flapping) {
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

/// Draws a number from `low` to `high`, where each power of two between them is about equally likely.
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
