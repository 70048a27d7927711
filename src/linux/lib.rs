//! A simulated Linux kernel for unchanged programs. It serves netsplit's other crates, and can change in any version.
//!
#![doc = include_str!("README.md")]
#![warn(unreachable_pub)]

mod cancel;
pub mod limits;
mod packet;
mod program;
mod random;
mod rootfs;
mod snapshot;
mod threads;
mod turn;
mod volumes;

cfg_select! {
    all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")) => {
        mod arch;
        mod container;
        mod disk;
        mod errno;
        mod kernel;
        mod machine;
        mod net;
        mod sys;
        mod syscall;
        mod tracees;
        mod tracer;
        pub use {
            container::installation::{find_executable, find_program},
            container::native::native_command,
            container::real_files::real_files,
            disk::SharedDisks,
            machine::{Machine, Running},
            net::stack::TcpStack,
            sys::function::variable_for,
        };
    }
    _ => {
        mod elsewhere;
        pub use elsewhere::{
            Machine, Running, SharedDisks, find_executable, find_program, native_command, real_files, variable_for,
        };
    }
}

pub use cancel::{cancel, is_cancelled};
pub use packet::{Packet, Payload, Segment};
pub use program::{Hosts, Program, RealFiles};
pub use random::Random;
pub use rootfs::{InImage, RootFile, RootFs, RootKind, Source, User, Volume};
pub use snapshot::Snapshot;
pub use threads::{Position, Route, Stall, ThreadEvent, ThreadFaults};
pub use turn::{Closed, DiskState, DiskUse, DnsEntry, Event, Input, Line, Lookup, LookupEvent};
pub use turn::{MAX_AHEAD, Note, Overrun, RECORDS, Turn};
pub use volumes::{SharedMount, SharedVolume, Volumes};

/// The wall clock at the start of a run, 1 January 2026, in nanoseconds since 1970.
pub const EPOCH: u64 = 1_767_225_600 * SECOND;

const SECOND: u64 = 1_000_000_000;
