//! Nodes that are unchanged programs.
//!
#![doc = include_str!("README.md")]
//!
//! # Architecture
//!
//! The crate `netsplit-linux` runs the programs. This one connects it to a simulation.
//!
//! | file or directory | holds |
//! |---|---|
//! | `node` | a host as a node of the simulation, its default checks, and the account of a failure |
//! | `notes.rs` | the lines that a host adds to the trace |
//! | `names.rs` | the addresses and names of the nodes |
//! | `restart.rs` | restart policies |
//! | `signal.rs` | the names of signals |
//! | `startup.rs` | the order of starts, and readiness |
//! | `shaper.rs` | the queues of throttled links |
//! | `firewall.rs` | drops the packets of silent connections |
//! | `packet.rs` | the packets that hosts send each other |
//! | `tcp` | TCP for async nodes |
//! | `message.rs`, `streams.rs` | programs that exchange messages over stdin and stdout |
//! | `ending.rs` | the reason why a program has ended |
//! | `history.rs` | the events that client programs print |
//! | `wire` | follows connections, and decodes their protocols |
//! | `operations.rs` | records the operations of a client, printed or derived from its traffic |
//! | `memo` | answers known turns from a table |
//! | `inspection.rs` | whole lines and machines, for logs, files and debuggers |
//! | `harness` | assertions and test commands |
//! | `maelstrom` | tests of such programs: clients, services and checks |

#![warn(missing_debug_implementations, unreachable_pub)]

mod colors;
mod ending;
mod firewall;
pub mod harness;
mod history;
mod inspection;
pub mod maelstrom;
mod memo;
mod message;
mod names;
mod node;
mod notes;
mod operations;
mod packet;
mod restart;
mod shaper;
mod signal;
mod startup;
mod streams;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
mod tcp;
mod wire;

pub use history::{ClientEvent, consistent};
pub use names::{AddressBook, Identity, address};
pub use node::{Host, Line, Runs};
pub use notes::DISCARDED;
pub use packet::{Content, Packet, Segment};
pub use restart::Restart;
pub use signal::Signal;
pub use startup::{Probe, Ready, Stage, Startup};
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub use tcp::{TcpListener, TcpStream};

/// The items that netsplit's other crates need. They can change in any version.
#[doc(hidden)]
pub mod internal {
    pub use crate::node::{Deployment, checks, last_lines, no_dependency_fails, recovery, test_commands};
    pub use netsplit_linux::cancel;

    pub mod colors {
        pub use crate::colors::{shows, without_colors};
    }

    pub mod inspection {
        pub use crate::inspection::{Inspector, Machine, Snapshot, Turn, inspect};
    }
}

/// The version of the simulated kernel. Runs of programs have equal digests only under equal versions.
///
/// Raise it whenever the digest of a run of programs changes. Failure files include it.
pub const KERNEL: u32 = 6;
