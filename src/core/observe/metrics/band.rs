//! The intervals that figures mark: faults, terms of leaders, and the warm-up.

use super::Metrics;
use crate::base::node::NodeId;
use crate::base::time::{Time, format_span};
use crate::faults::fault::{Fault, FaultKind};
use crate::network::links::Links;
use std::fmt;

/// The interval of a fault, from its beginning to its repair.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Band {
    /// When the fault began.
    pub from: Time,
    /// When it was repaired; `None` if it was not.
    pub to: Option<Time>,
    /// A description of the fault, such as `crash replica-0`.
    pub label: String,
    /// What has happened.
    pub kind: BandKind,
    /// The part of the system to which it has happened.
    pub target: BandTarget,
}

/// The kind of a [`Band`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum BandKind {
    /// A partition that cuts one node off from all others.
    Isolate,
    /// The time in which a node leads.
    Leader,
    /// The time before measuring begins.
    WarmUp,
    /// Any other fault.
    #[cfg_attr(feature = "data", serde(untagged))]
    Fault(FaultKind),
}

/// The part of a system that a [`Band`] is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum BandTarget {
    /// One node.
    Node,
    /// Two sides that cannot reach each other.
    Sides,
    /// Any other set of links.
    Links,
    /// No part in particular, as when a fault hits different nodes in different runs.
    Unspecified,
}

impl Band {
    /// Returns a band that is labelled only by its kind.
    #[cfg(feature = "plot")]
    pub(crate) fn of_kind(kind: BandKind, from: Time, to: Option<Time>) -> Band {
        Band { from, to, label: kind.to_string(), kind, target: BandTarget::Unspecified }
    }

    /// Returns the faults that began at the same time in two sorted lists, up to the first repair. If they hit
    /// different nodes, only their kind is left. Each band pairs with at most one, so the order of the lists
    /// does not matter.
    #[cfg(feature = "plot")]
    pub(crate) fn shared(bands: &[Band], others: &[Band]) -> Vec<Band> {
        let mut shared = Vec::new();
        for at_once in bands.chunk_by(|one, next| one.from == next.from) {
            let later = &others[others.partition_point(|other| other.from < at_once[0].from)..];
            let mut left = Vec::from_iter(later.iter().take_while(|other| other.from == at_once[0].from));
            let mut take = |band: &Band, needs_label: bool| {
                let fits =
                    |other: &&Band| other.kind == band.kind && (!needs_label || other.label == band.label);
                left.iter().position(fits).map(|index| left.remove(index))
            };

            let same = Vec::from_iter(at_once.iter().map(|band| take(band, true)));
            for (band, same) in at_once.iter().zip(same) {
                let Some(other) = same.or_else(|| take(band, false)) else { continue };
                let to = band.to.into_iter().chain(other.to).min();
                let named = Band { to, ..band.clone() };
                shared.push(if same.is_some() { named } else { Band::of_kind(band.kind, band.from, to) });
            }
        }
        shared
    }
}

impl fmt::Display for BandKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BandKind::Isolate => f.write_str("isolate"),
            BandKind::Leader => f.write_str("leader"),
            BandKind::WarmUp => f.write_str("warm-up"),
            BandKind::Fault(FaultKind::EarlyTimer) => f.write_str("fire"),
            BandKind::Fault(kind) => kind.fmt(f),
        }
    }
}

impl Metrics {
    /// Describes a fault with the names of its nodes.
    pub fn named(&self, fault: &Fault) -> String {
        self.label(fault).unwrap_or_else(|| fault.to_string())
    }

    /// Returns the band that a fault begins, or `None` for a repair.
    pub(super) fn band(&self, from: Time, fault: &Fault) -> Option<Band> {
        let kind = BandKind::Fault(fault.kind()?);
        let (kind, target) = match fault {
            Fault::Partition(links) if self.isolated(links).is_some() => {
                (BandKind::Isolate, BandTarget::Node)
            }
            Fault::Partition(links) if !links.one_way => (kind, BandTarget::Sides),
            _ if fault.node().is_some() => (kind, BandTarget::Node),
            _ => (kind, BandTarget::Links),
        };
        Some(Band { from, to: None, label: self.label(fault)?, kind, target })
    }

    /// Returns the description of a fault, or `None` for a repair.
    fn label(&self, fault: &Fault) -> Option<String> {
        let name = |node: &NodeId| &self.names[node];
        Some(match fault {
            Fault::Partition(links) => match self.isolated(links) {
                Some(node) => format!("isolate {}", name(node)),
                None => format!("partition {}", self.label_of_sides(links)),
            },
            Fault::Crash(node) => format!("crash {}", name(node)),
            Fault::Kill(node) => format!("kill {}", name(node)),
            Fault::Terminate { node, .. } => format!("terminate {}", name(node)),
            Fault::Wipe(node) => format!("wipe {}", name(node)),
            Fault::Request { node, request } => format!("request {} ({request})", name(node)),
            Fault::FireEarly { node, timer } => format!("fire {} ({timer})", name(node)),
            Fault::Link { links, fault } if links.from == links.to && links.to.len() == self.names.len() => {
                fault.to_string()
            }
            Fault::Link { links, fault } => format!("{fault} on {}", self.label_of_sides(links)),
            Fault::Threads { node, fault } => format!("threads of {} {fault}", name(node)),
            Fault::Reset(node) => format!("reset {}", name(node)),
            Fault::Silence(node) => format!("silence {}", name(node)),
            Fault::Readdress(node) => format!("readdress {}", name(node)),
            Fault::Dns { node, fault } => format!("dns {} {fault}", name(node)),
            Fault::Throttle { links, bytes_per_second } => {
                format!("throttle {} to {bytes_per_second}B/s", self.label_of_sides(links))
            }
            Fault::Disk { node, fault } => format!("disk {} {fault}", name(node)),
            Fault::Pause(node) => format!("pause {}", name(node)),
            Fault::JumpClock { node, by } => format!("clock {} {by}", name(node)),
            Fault::DriftClock { node, parts_per_million } => {
                format!("clock {} {parts_per_million:+}ppm", name(node))
            }
            Fault::SlowLinks { links, by } => {
                format!("slow {} +{}", self.label_of_sides(links), format_span(*by))
            }
            _ => {
                debug_assert!(fault.kind().is_none(), "{fault} has no label");
                return None;
            }
        })
    }

    /// Returns the node that these links connect to all others, if there is one.
    fn isolated<'a>(&self, Links { from, to, one_way }: &'a Links) -> Option<&'a NodeId> {
        let everybody = from.len() + to.len() == self.names.len();
        let side = if from.len() <= to.len() { from } else { to };
        if everybody && !one_way && side.len() == 1 { side.first() } else { None }
    }

    /// Returns the names of both sides, the smaller side first. A side with all nodes is left out.
    fn label_of_sides(&self, Links { from, to, one_way }: &Links) -> String {
        let everybody = from.len() + to.len() == self.names.len() && from != to;
        let (side, other) = if from.len() <= to.len() { (from, to) } else { (to, from) };
        match one_way {
            true => format!("{} > {}", self.names(from), self.names(to)),
            false if other.len() == self.names.len() => self.names(side),
            false if everybody => format!("{} | the rest", self.names(side)),
            false => format!("{} | {}", self.names(side), self.names(other)),
        }
    }
}

#[cfg(all(test, feature = "plot"))]
mod tests {
    use super::*;

    #[test]
    fn shared_faults_do_not_depend_on_the_order_of_runs() {
        let any = Band::of_kind(BandKind::Fault(FaultKind::Crash), Time::ZERO, None);
        let [a, b, c] = ["a", "b", "c"].map(|label| Band { label: label.to_string(), ..any.clone() });
        let both = [a, b.clone()];
        for (other, expected) in [([b.clone()], [b]), ([c], [any])] {
            assert_eq!([Band::shared(&both, &other), Band::shared(&other, &both)], [&expected; 2]);
        }
    }
}
