//! The intervals that figures mark: faults, terms of leaders, and the warm-up.

use crate::base::time::Time;
use crate::faults::fault::FaultKind;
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
