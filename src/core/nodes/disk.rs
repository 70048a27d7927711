//! The disk as seen by a process that keeps files of its own, such as the host of a real program.

use std::time::Duration;

/// How the disk of a node behaves at one moment. See [`Context::disk`](super::process::Context::disk).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Disk {
    /// The duration of a sync that begins now, including slow-disk faults. Zero if syncs are ignored.
    pub sync_latency: Duration,
    /// Syncs return at once and make nothing durable.
    pub ignores_syncs: bool,
    /// Writes fail with `EIO`.
    pub fails_writes: bool,
    /// Syncs fail with `EIO`.
    pub fails_syncs: bool,
    /// Writes that need space fail with `ENOSPC`.
    pub is_full: bool,
}

/// Something that happened on the disk of a process. See [`Context::report_disk`](super::process::Context::report_disk).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum DiskEvent {
    /// A sync began.
    Sync,
    /// A write failed with `EIO`.
    WriteError,
    /// A sync failed with `EIO`.
    SyncError,
    /// A write failed with `ENOSPC`.
    NoSpace,
}
