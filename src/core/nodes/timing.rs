//! The reports about named durations that observers get.

use super::request::RequestId;
use crate::base::index::WordHasher;
use crate::base::node::NodeId;
use std::hash::{Hash, Hasher};

/// A report about a named duration.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    pub(crate) name: &'static str,
    /// The hash of the value that tells durations of one name apart.
    pub(crate) subject: u64,
    pub(crate) edge: Edge,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Edge {
    Start,
    End,
    HoldOff(bool),
}

impl Timing {
    #[inline]
    pub(crate) fn new(name: &'static str, subject: &impl Hash, edge: Edge) -> Timing {
        let mut hasher = WordHasher::default();
        subject.hash(&mut hasher);
        Timing { name, subject: hasher.finish(), edge }
    }
}

/// The fact behind `Context::report_write` and `Context::report_stored`.
#[derive(Clone, Debug, Hash)]
pub(crate) enum Replication {
    Write { id: RequestId, key: u64, version: u64, known: Option<u64>, replicas: Vec<NodeId> },
    Stored { key: u64, version: u64 },
}
