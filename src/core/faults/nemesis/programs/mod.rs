//! The random faults of real programs.

pub(crate) mod adaptive;
pub(super) mod few;
pub(super) mod lookups;
pub(super) mod stalls;
