//! A simulated Linux kernel for unchanged programs.
//!
#![doc = include_str!("README.md")]

mod cancel;
pub mod limits;
mod packet;
mod program;
mod random;
mod released;
mod rootfs;
mod snapshot;
mod threads;
mod turn;
mod volumes;

#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod arch;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod container;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod disk;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod errno;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod kernel;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod machine;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod net;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod sys;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod syscall;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod tracees;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod tracer;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub use {
    container::installation::{find_executable, find_program},
    sys::function::variable_for,
};

#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
mod elsewhere;
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub use elsewhere::{find_executable, find_program, variable_for};

pub use packet::{Packet, Payload, Segment};
pub use random::Random;
pub use rootfs::{InImage, RootFile, RootFs, RootKind, Source, User, Volume};
pub use snapshot::Snapshot;
pub use turn::{Closed, DiskState, DiskUse, Note, RECORDS};

pub use released::{Event, Hosts, Input, Line, Machine, Program, Running, Turn, find_interpreter};

/// The types that `netsplit-host` uses. They gain fields and variants, which those of the same names in the root cannot.
#[doc(hidden)]
pub mod internal {
    pub use crate::cancel::{cancel, is_cancelled};
    #[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
    pub use crate::elsewhere::{Machine, Running, SharedDisks, native_command, real_files};
    pub use crate::program::{Hosts, Program, RealFiles};
    pub use crate::threads::{Position, Route, Stall, ThreadEvent, ThreadFaults};
    pub use crate::turn::{DnsEntry, Event, Input, Line, Lookup, LookupEvent, MAX_AHEAD, Overrun, Turn};
    pub use crate::volumes::{SharedMount, SharedVolume, Volumes};
    #[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
    pub use crate::{
        container::native::native_command,
        container::real_files::real_files,
        disk::SharedDisks,
        machine::{Machine, Running},
        net::stack::TcpStack,
    };
}

/// The wall clock at the start of a run, 1 January 2026, in nanoseconds since 1970.
pub const EPOCH: u64 = 1_767_225_600 * SECOND;

const SECOND: u64 = 1_000_000_000;
