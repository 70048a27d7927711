//! A process at one moment, for a debugger.

use std::fs::File;

/// The core file of a process, with the files that a debugger needs for its symbols. All fds stay open when a program is executed.
#[derive(Debug)]
pub struct Snapshot {
    /// The pid in the node.
    pub pid: i32,
    /// The command line.
    pub command: String,
    /// The event that ends the process, such as `dies of SIGSEGV`. Empty if it goes on.
    pub cause: String,
    /// The registers of all threads, and the memory, in the ELF format.
    pub core: File,
    /// The program.
    pub executable: File,
    /// The node's `/`.
    pub root: File,
    /// Keeps the mounts below `root` after the node has ended.
    pub mounts: File,
}

/// The snapshots of the processes of one boot that are about to die.
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
#[derive(Default)]
pub(crate) struct Dying {
    pub(crate) are_taken: bool,
    pub(crate) has_died: bool,
    pub(crate) last: Option<std::io::Result<Snapshot>>,
}
