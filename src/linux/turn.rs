//! The input and the result of a turn, which runs a node until all of its threads are blocked.

use crate::packet::Packet;
use crate::threads::{ThreadEvent, ThreadFaults};
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};

/// A path that programs can open for writing. Its lines become [`Turn::records`], so neither truncation nor a crash loses any.
pub const RECORDS: &str = "/dev/sdk.jsonl";

/// A node with a `call_time` may be ahead of the simulation by this many nanoseconds, as long as that has no effect outside of it.
pub const MAX_AHEAD: u64 = 1_000_000;

/// The state of the world at the start of a turn.
#[derive(Clone, Debug, Hash)]
pub struct Input {
    /// The monotonic clock, in nanoseconds.
    pub now: u64,
    /// The wall clock minus the monotonic clock.
    pub wall_offset: u64,
    /// The cause of the turn.
    pub event: Event,
    /// How the disk behaves during the turn.
    pub disk: DiskState,
    /// The entry of each of [`Hosts::all`](crate::Hosts::all), or none to change nothing. With entries, the other hosts
    /// leave `/etc/hosts`. The node's own address may change only in the first turn of a boot.
    pub dns: Vec<DnsEntry>,
    /// The faults of threads, if they have changed.
    pub thread_faults: Option<Box<ThreadFaults>>,
    /// Whether to fill [`Turn::calls`].
    pub lists_calls: bool,
}

/// The cause of a turn.
#[derive(Clone, Debug, Hash)]
pub enum Event {
    /// The node has started, or [`Turn::wake`] is due.
    Timer,
    /// A packet has arrived.
    Packet(Packet),
    /// A line for stdin, without the newline.
    Line(String),
    /// All processes are killed. The kernel closes their connections.
    Kill,
    /// All TCP connections to other nodes are reset.
    Reset,
    /// A further process starts, with the user, the directory and the variables of the first. Its stdin is empty. If it cannot start, it
    /// prints the reason and ends with 127 or 126, as in a shell.
    Spawn {
        /// The caller's name for it, in [`Line::process`] and [`Turn::exits`].
        id: u64,
        /// The program and its arguments. A name without a slash is looked up in the node's `PATH`.
        command: Vec<String>,
        /// More variables.
        environment: Vec<(String, String)>,
    },
    /// Fills [`Turn::listed`] with the entries of the directories in this directory, and with its files.
    List(String),
    /// A signal comes from outside.
    Signal {
        /// A further process, which gets it with all its descendants, or `None` for the first process alone.
        process: Option<u64>,
        /// The number of the signal.
        signal: i32,
    },
}

/// The address of a host, and the faults of its lookups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct DnsEntry {
    /// Its current address.
    pub address: Ipv4Addr,
    /// Answers leave it out.
    pub is_missing: bool,
    /// Queries for it are dropped.
    pub is_unanswered: bool,
    /// The time that an answer takes, in nanoseconds.
    pub delay: u64,
}

impl DnsEntry {
    /// Returns an entry without faults.
    pub fn new(address: Ipv4Addr) -> DnsEntry {
        DnsEntry { address, is_missing: false, is_unanswered: false, delay: 0 }
    }
}

/// The queries of one socket for the addresses of a name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Lookup {
    /// The port of the socket.
    pub port: u16,
    /// The indices in [`Input::dns`] of the hosts that have the name. There is at least one.
    pub hosts: Vec<usize>,
}

/// The beginning or the end of a [`Lookup`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LookupEvent {
    /// Its first query.
    Begins,
    /// An answer with an address.
    Resolves,
    /// An answer without one.
    Fails,
    /// Its socket is closed before an answer.
    IsAbandoned,
}

/// The settings and faults of a disk.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct DiskState {
    /// The duration of a sync, in nanoseconds.
    pub sync_latency: u64,
    /// Syncs succeed and make nothing durable.
    pub ignores_syncs: bool,
    /// Writes fail with `EIO`.
    pub fails_writes: bool,
    /// Syncs fail with `EIO`.
    pub fails_syncs: bool,
    /// Calls that need space fail with `ENOSPC`.
    pub is_full: bool,
}

/// A call that depended on the [`DiskState`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DiskUse {
    /// A sync has begun.
    Sync,
    /// A write has failed with `EIO`.
    WriteError,
    /// A sync fails with `EIO`.
    SyncError,
    /// A call has failed with `ENOSPC`.
    NoSpace,
}

/// A line of output.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Line {
    /// The further process to whose output it went, or `None` for the output of the first.
    pub process: Option<u64>,
    /// Whether it went to stderr.
    pub is_error: bool,
    /// The text, without the newline.
    pub text: String,
}

/// A way in which a run departs from Linux. Each is reported once for each boot.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Note {
    /// A program used a syscall, flag or option that is not simulated.
    Unsupported(String),
    /// A program saw something real, which may differ between runs or machines.
    Unrepeatable(String),
}

/// A TCP connection with another node that has been closed. Packets do not always tell: a FIN may be a half-close, and a timeout sends
/// nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Closed {
    /// The address of this end.
    pub local: SocketAddr,
    /// The address of the peer.
    pub remote: SocketAddr,
    /// Whether the program has closed its socket, after which the kernel may still send. Otherwise the kernel has forgotten the connection.
    pub by_program: bool,
}

/// A limit on computing that a program has exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Overrun {
    /// [`BUSY_SECONDS`](crate::limits::BUSY_SECONDS).
    EndlessLoop,
    /// [`EXTRA_CPU_SECONDS`](crate::limits::EXTRA_CPU_SECONDS).
    CpuTime,
}

/// The result of a turn.
#[derive(Clone, Debug, Default, Hash)]
pub struct Turn {
    /// The lines that were completed.
    pub lines: Vec<Line>,
    /// The text after the last newline of the first process's stdout and stderr, if it has changed.
    pub unfinished: Option<[String; 2]>,
    /// The packets for other nodes.
    pub packets: Vec<Packet>,
    /// The connections that were closed, in order.
    pub closed: Vec<Closed>,
    /// The number of bytes that the node has received since it started.
    pub received: u64,
    /// When the next turn is due, on the monotonic clock.
    pub wake: Option<u64>,
    /// The exit status of the first process, or 128 plus its fatal signal, if it ended in this turn.
    pub exit_status: Option<i32>,
    /// The limit for which the program is being ended.
    pub overrun: Option<Overrun>,
    /// The further processes that have ended, each with its status. All are killed when the first process ends.
    pub exits: Vec<(u64, i32)>,
    /// The lines that were written to [`RECORDS`], each with the further process that opened it.
    pub records: Vec<(Option<u64>, String)>,
    /// The text after the last newline in [`RECORDS`], if this turn has left it with a closing brace at its end.
    pub unfinished_records: Vec<(Option<u64>, String)>,
    /// The answer to [`Event::List`]: paths such as `directory/entry`, in order.
    pub listed: Option<Vec<String>>,
    /// How often real CPU time decided which thread ran next.
    pub guesses: u64,
    /// Stalls and spins.
    pub threads: Vec<ThreadEvent>,
    /// New departures from Linux.
    pub notes: Vec<Note>,
    /// The calls that depended on the state of the disk.
    pub disk: Vec<DiskUse>,
    /// The indices in [`Input::dns`] of the hosts that were looked up.
    pub lookups: BTreeSet<usize>,
    /// The events of the lookups that a fault delays or fails.
    pub faulty_lookups: Vec<(Lookup, LookupEvent)>,
    /// Whether a file or directory was renamed.
    pub has_renamed: bool,
    /// The syscalls that stopped a thread, if [`Input::lists_calls`] is set.
    pub calls: Vec<String>,
}
