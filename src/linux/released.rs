//! The released interface to a machine. Its types are exhaustive, so it wraps `internal`, which has grown since.

use crate::{DiskState, DiskUse, Note, Packet, find_executable, internal};
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

/// A command with the files that it needs.
#[derive(Clone, Debug, Default)]
pub struct Program {
    /// A path, or a name to look up in `PATH`.
    pub name: String,
    /// The base of relative paths in `arguments` and `copied`; the current directory by default.
    pub directory: PathBuf,
    /// Files and directories that an argument names are copied in, or mounted if the path is absolute.
    pub arguments: Vec<String>,
    /// Variables, in addition to a few that all programs get.
    pub environment: Vec<(String, String)>,
    /// More paths that are treated like those in `arguments`.
    pub copied: Vec<String>,
    /// Files to create: a path in the node's file system, and the content.
    pub files: Vec<(String, Vec<u8>)>,
    /// Real files and directories that are mounted read-only, at the same path.
    pub mounted: Vec<PathBuf>,
    /// The duration of each simulated syscall, in nanoseconds.
    pub call_time: u64,
}

/// The hosts of a network.
#[derive(Clone, Debug, Default)]
pub struct Hosts {
    /// Each host's address and names. The first name is its hostname.
    pub all: Vec<(Ipv4Addr, Vec<String>)>,
    /// The index of this node in `all`.
    pub own: usize,
}

impl Hosts {
    /// Returns the address of this node.
    pub fn address(&self) -> Ipv4Addr {
        self.all[self.own].0
    }

    /// Returns the hostname of this node.
    pub fn name(&self) -> &str {
        &self.all[self.own].1[0]
    }
}

/// The state of the world at the start of a turn.
#[derive(Debug)]
pub struct Input {
    /// The monotonic clock, in nanoseconds.
    pub now: u64,
    /// The wall clock minus the monotonic clock.
    pub wall_offset: u64,
    /// The cause of the turn.
    pub event: Event,
    /// How the disk behaves during the turn.
    pub disk: DiskState,
    /// Whether to fill [`Turn::calls`].
    pub lists_calls: bool,
}

/// The cause of a turn.
#[derive(Debug)]
pub enum Event {
    /// The node has started, or [`Turn::wake`] is due.
    Timer,
    /// A packet has arrived.
    Packet(Packet),
    /// A line for stdin, without the newline.
    Line(String),
    /// All processes are killed. The kernel closes their connections.
    Kill,
}

/// A line of output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// Whether it went to stderr.
    pub is_error: bool,
    /// The text, without the newline.
    pub text: String,
}

/// The result of a turn.
#[derive(Clone, Debug, Default)]
pub struct Turn {
    /// The lines that were completed.
    pub lines: Vec<Line>,
    /// The text after the last newline of stdout and of stderr, if it has changed.
    pub unfinished: Option<[String; 2]>,
    /// The packets for other nodes.
    pub packets: Vec<Packet>,
    /// The number of bytes that the node has received since it started.
    pub received: u64,
    /// When the next turn is due, on the monotonic clock.
    pub wake: Option<u64>,
    /// The exit status of the first process, or 128 plus its fatal signal, if it ended in this turn.
    pub exit_status: Option<i32>,
    /// How often real CPU time decided which thread ran next.
    pub guesses: u64,
    /// New departures from Linux.
    pub notes: Vec<Note>,
    /// The calls that depended on the state of the disk.
    pub disk: Vec<DiskUse>,
    /// The syscalls that stopped a thread, if [`Input::lists_calls`] is set.
    pub calls: Vec<String>,
}

/// A machine with a program and a disk. Copies share the disk.
#[derive(Clone)]
pub struct Machine(internal::Machine);

/// The processes of one boot. Dropping this kills them, as a power failure does.
pub struct Running(internal::Running);

impl Machine {
    /// Collects the files of a machine.
    ///
    /// # Errors
    /// Fails if the program or one of its files cannot be read.
    pub fn new(program: &Program, Hosts { all, own }: Hosts) -> io::Result<Machine> {
        let Program { name, directory, arguments, environment, copied, files, mounted, call_time } =
            program.clone();
        let (libraries, image) = (Vec::new(), None);
        let program = internal::Program {
            name,
            directory,
            arguments,
            environment,
            copied,
            files,
            mounted,
            libraries,
            call_time,
            image,
            volumes: internal::Volumes::default(),
            private: Vec::new(),
        };
        internal::Machine::new(&program, internal::Hosts { all, own, extra: Vec::new() }).map(Machine)
    }

    /// Sends `SIGABRT` to a thread that exceeds [`BUSY_SECONDS`](crate::limits::BUSY_SECONDS), instead of letting time pass.
    pub fn abort_endless_loops(&mut self) {
        self.0.abort_endless_loops();
    }

    /// Starts the program. Unless the previous boot ended with [`Event::Kill`], it ended with a power failure, and `seed` decides which
    /// unsynced changes are lost.
    ///
    /// # Errors
    /// Says which step failed, and why.
    pub fn boot(&mut self, seed: u64) -> io::Result<Running> {
        self.0.boot(seed).map(Running)
    }
}

impl Running {
    /// Applies an event, and runs the programs until they are blocked or ahead of the simulation.
    ///
    /// # Errors
    /// Fails if the simulator itself has failed. The node cannot go on then.
    pub fn turn(&mut self, Input { now, wall_offset, event, disk, lists_calls }: Input) -> io::Result<Turn> {
        let event = match event {
            Event::Timer => internal::Event::Timer,
            Event::Packet(packet) => internal::Event::Packet(packet),
            Event::Line(line) => internal::Event::Line(line),
            Event::Kill => internal::Event::Kill,
        };
        let turn = self.0.turn(internal::Input {
            dns: Vec::new(),
            thread_faults: None,
            now,
            wall_offset,
            event,
            disk,
            lists_calls,
        })?;
        let internal::Turn {
            lines,
            unfinished,
            packets,
            received,
            wake,
            exit_status,
            guesses,
            notes,
            disk,
            calls,
            ..
        } = turn;
        let lines = lines.into_iter().map(|line| Line { is_error: line.is_error, text: line.text }).collect();
        Ok(Turn { lines, unfinished, packets, received, wake, exit_status, guesses, notes, disk, calls })
    }
}

/// Returns the real file of a script's interpreter, or `None` if it is not a script.
pub fn find_interpreter(script: &Path) -> Option<PathBuf> {
    let name = Path::new(".").join(script).display().to_string();
    find_executable(&internal::Program { name, ..Default::default() }).ok()?.1
}
