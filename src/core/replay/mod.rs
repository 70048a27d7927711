//! What happens to a failure once it is found: it is replayed, shrunk, reported, explained, and kept as a regression test.

pub mod explain;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod finding;
pub(crate) mod programs;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod regressions;
#[doc(hidden)]
#[allow(missing_debug_implementations, reason = "internal")]
pub mod report;
pub(crate) mod reproduce;
pub mod scene;
pub(crate) mod shrink;
