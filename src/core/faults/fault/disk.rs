//! The faults of a disk.

use crate::base::time::{format_span, parse_span};
use std::fmt;
use std::time::Duration;

/// A fault of a node's disk. It outlasts crashes and restarts.
///
/// A slow disk affects all processes. The other faults affect only processes that read
/// [`Context::disk`](crate::process::Context::disk), such as real programs: [`Context::write`](crate::process::Context::write)
/// cannot fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum DiskFault {
    /// Each sync takes this much longer.
    Slow(#[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))] Duration),
    /// Writes fail with `EIO`.
    WriteErrors,
    /// Syncs fail with `EIO`.
    SyncErrors,
    /// Writes that need space fail with `ENOSPC`.
    Full,
}

impl DiskFault {
    /// Parses the output of `Display`.
    pub(crate) fn parse(text: &str) -> Option<DiskFault> {
        let mut errors = [DiskFault::WriteErrors, DiskFault::SyncErrors, DiskFault::Full].into_iter();
        match text.strip_prefix("slow +") {
            Some(by) => parse_span(by).ok().map(DiskFault::Slow),
            None => errors.find(|fault| fault.to_string() == text),
        }
    }
}

impl fmt::Display for DiskFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskFault::Slow(by) => write!(f, "slow +{}", format_span(*by)),
            DiskFault::WriteErrors => f.write_str("write errors"),
            DiskFault::SyncErrors => f.write_str("sync errors"),
            DiskFault::Full => f.write_str("full"),
        }
    }
}
