//! Limits on one node. A node that exceeds one is killed, and its last line names the limit.

/// Bytes of memory that the processes of a node may have touched, without shared files.
pub const MEMORY: u64 = 4 << 30;
/// Bytes in the files of a node, without holes.
pub const DISK: u64 = 4 << 30;
/// Processes and threads that exist at the same time.
pub const THREADS: usize = 2_000;
/// Bytes that a node prints in one boot.
pub const OUTPUT_BYTES: usize = 256 << 20;
/// Lines that a node prints in one boot.
pub const OUTPUT_LINES: usize = 2_000_000;
/// Seconds of CPU time without a syscall, only after [`Machine::abort_endless_loops`](crate::Machine::abort_endless_loops).
pub const BUSY_SECONDS: u32 = 3;
/// The line on stderr that reports [`BUSY_SECONDS`]. A stack trace of the program may follow it.
pub const ENDLESS_LOOP: &str = "netsplit: aborted the node, which is in an endless loop";
/// Seconds by which the CPU time of one boot may exceed the simulated time, if [`BUSY_SECONDS`] applies.
pub const EXTRA_CPU_SECONDS: u64 = 10;
