//! The properties of operations by which a figure can divide them into lines or panels.

use crate::observe::metrics::PROCESSING;

/// The groups of [`Grouping::Stage`] in a queue. Each other named duration is such a group, too.
pub(crate) const STAGES: [&str; 2] = ["confirmation", PROCESSING];
/// The name of the first stage outside of queues.
pub(crate) const LATENCY: &str = "latency";

/// A way to divide operations. Saved parts depend on the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grouping {
    Region,
    Side,
    Operation,
    Stage,
}

impl Grouping {
    pub(crate) const ALL: [Grouping; 4] =
        [Grouping::Region, Grouping::Side, Grouping::Operation, Grouping::Stage];

    pub(crate) fn name(self) -> &'static str {
        ["region", "side", "operation", "stage"][self as usize]
    }

    /// Returns what runs must have for there to be groups.
    pub(crate) fn needs(self) -> &'static str {
        match self {
            Grouping::Region => "clients that a topology places in regions",
            Grouping::Side => "a partition that separates clients",
            Grouping::Operation => "operations of clients",
            Grouping::Stage => "a queue with consumers, or a model that reports named durations",
        }
    }
}
