//! Replays, shrinks, reports and explains a failure, and keeps it as a regression test.

pub mod explain;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod finding;
pub(crate) mod programs;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod regressions;
#[allow(missing_docs, missing_debug_implementations, reason = "internal")]
pub mod report;
pub(crate) mod reproduce;
pub(crate) mod scene;
pub(crate) mod shrink;
