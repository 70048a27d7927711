//! Replays, shrinks, reports and explains a failure, and keeps it as a regression test.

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
