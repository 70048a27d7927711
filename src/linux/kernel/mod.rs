//! The state of a node's kernel. It never calls into a program: the handlers in [`syscall`](crate::syscall) work on it, and the
//! [`tracer`](crate::tracer) runs the threads that it marks as ready.

mod buffers;
pub(crate) mod epoll;
pub(crate) mod file;
pub(crate) mod inotify;
pub(crate) mod io;
pub(crate) mod output;
pub(crate) mod pipe;
pub(crate) mod process;
pub(crate) mod timer;
pub(crate) mod unix;
mod waits;
mod wall_clock;

use crate::disk::{Disk, Ino, Stored};
use crate::net::{Network, SocketId};
use crate::random::Random;
use crate::sys::start::USER;
use crate::{DiskState, DnsEntry, Event, Input, Note, ThreadFaults, Turn};
use file::File;
use netsplit::process::sorted::{Map, Set};
use process::{Process, Thread};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use timer::Timer;

/// The process with which the node ends.
pub(crate) const INIT: Pid = 1;

/// The id of a process, as programs see it.
pub(crate) type Pid = i32;

/// The id of a thread, as programs see it.
pub(crate) type Tid = i32;

pub(crate) type Fd = i32;

/// Identifies an open file, which several fds can share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FileId(pub(crate) u64);

#[derive(Clone, Copy, Debug)]
struct Descriptor {
    file: FileId,
    is_cloexec: bool,
}

pub(crate) enum Object {
    Output(output::Stream),
    Pipe(pipe::PipeEnd),
    Unix(Box<unix::Unix>),
    Inet(SocketId),
    Netlink(file::Netlink),
    Epoll(epoll::Epoll),
    EventFd {
        count: u64,
        is_semaphore: bool,
    },
    TimerFd(timer::TimerFd),
    /// `pending` is a copy of the real kernel's set for `pid`, which the tracer keeps up to date.
    SignalFd {
        mask: u64,
        pid: Pid,
        pending: u64,
    },
    Inotify(inotify::Inotify),
    /// The fd is a real pidfd.
    PidFd(Pid),
    /// The fd is the real `/dev/random` or `/dev/urandom`.
    Random,
    /// The fd is a real file on the node's disk, and open for writing.
    Disk(file::DiskFile),
}

impl Object {
    /// Returns whether the fd is a real file of the same kind, and not a placeholder.
    pub(crate) fn is_real(&self) -> bool {
        matches!(self, Object::PidFd(_) | Object::Random | Object::Disk(_))
    }

    pub(crate) fn is_socket(&self) -> bool {
        matches!(self, Object::Unix(_) | Object::Inet(_) | Object::Netlink(_))
    }
}

/// A signal that the kernel generates.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Signal {
    pub(crate) number: i32,
    pub(crate) pid: Pid,
    /// The thread, if it is not for the whole process.
    pub(crate) tid: Option<Tid>,
    /// The id and the value of the POSIX timer that sends it.
    pub(crate) timer: Option<(i32, u64)>,
}

impl Signal {
    pub(crate) fn new(number: i32, pid: Pid) -> Signal {
        Signal { number, pid, tid: None, timer: None }
    }
}

pub(crate) struct Kernel {
    /// The monotonic clock, in nanoseconds.
    pub(crate) now: u64,
    pub(crate) wall_offset: u64,
    pub(crate) random: Random,
    pub(crate) boot_id: [u8; 16],
    pub(crate) snapshots: crate::snapshot::Dying,
    /// The user of processes that are started from outside.
    pub(crate) user: crate::User,
    /// As in Linux, [`INIT`] ignores the signals of `kill` that it does not handle.
    pub(crate) protects_init: bool,

    pub(crate) processes: Map<Pid, Process>,
    pub(crate) threads: Map<Tid, Thread>,
    /// The threads that can run.
    pub(crate) ready: Vec<Tid>,
    pub(crate) thread_faults: ThreadFaults,
    /// Signals for the tracer to send.
    pub(crate) signals: Vec<Signal>,
    /// An event that only the tracer can apply.
    pub(crate) request: Option<Event>,
    timers: Set<(u64, Timer)>,
    /// Counts up, for ids and for the order of waiters.
    counter: u64,

    files: Map<FileId, File>,
    pipes: Map<pipe::PipeId, pipe::Pipe>,
    fifos: Map<Ino, pipe::PipeId>,
    unix_names: Map<unix::Key, FileId>,
    pub(crate) socket_files: Map<SocketId, FileId>,
    inotifiers: Set<FileId>,
    pub(crate) net: Network,
    /// Whether this boot has taken the other hosts out of `/etc/hosts`.
    is_dns_only: bool,

    pub(crate) disk: Disk,
    pub(crate) disk_state: DiskState,

    output: output::Output,
    pub(crate) buffers: buffers::Buffers,
    noted: Set<Note>,
    /// The result of the current turn.
    pub(crate) turn: Turn,
    /// The processes were killed, so the next boot finds the same page cache and TCP stack.
    pub(crate) was_killed: bool,
}

/// The simulation and the tracer take turns with a kernel, so the lock is never contended.
#[derive(Clone)]
pub(crate) struct SharedKernel(Arc<Mutex<Kernel>>);

impl SharedKernel {
    pub(crate) fn new(kernel: Kernel) -> SharedKernel {
        SharedKernel(Arc::new(Mutex::new(kernel)))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Kernel> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The state that one boot leaves to the next.
pub(crate) struct Remains {
    pub(crate) disk: Stored,
    pub(crate) net: Option<Network>,
}

impl Kernel {
    /// Returns a kernel with the process [`INIT`], and its stdin, stdout and stderr.
    pub(crate) fn new(disk: Disk, net: Network, mut random: Random) -> Kernel {
        let mut kernel = Kernel {
            now: 0,
            wall_offset: 0,
            user: crate::User::new(USER, USER),
            protects_init: false,
            boot_id: random.bytes(16).try_into().expect("16 bytes"),
            snapshots: Default::default(),
            random,
            processes: Map::new(),
            threads: Map::new(),
            ready: Vec::new(),
            thread_faults: ThreadFaults::default(),
            signals: Vec::new(),
            request: None,
            timers: Set::new(),
            counter: 0,
            files: Map::new(),
            pipes: Map::new(),
            fifos: Map::new(),
            unix_names: Map::new(),
            socket_files: Map::new(),
            inotifiers: Set::new(),
            net,
            is_dns_only: false,
            disk,
            disk_state: DiskState::default(),
            output: output::Output::default(),
            buffers: buffers::Buffers::default(),
            noted: Set::new(),
            turn: Turn::default(),
            was_killed: false,
        };
        kernel.add_first_process(INIT, None);
        kernel
    }

    pub(crate) fn remains(&mut self, random: &mut Random) -> std::io::Result<Remains> {
        let mut net = self.was_killed.then(|| self.net.clone());
        net.iter_mut().for_each(Network::forget_finished);
        Ok(Remains { disk: self.disk.store((!self.was_killed).then_some(random))?, net })
    }

    fn next_number(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }

    pub(crate) fn wall_clock(&self) -> u64 {
        self.now.saturating_add(self.wall_offset)
    }

    /// Returns the number of CPUs that programs see.
    pub(crate) fn cpus(&self) -> u32 {
        self.thread_faults.cpus.unwrap_or(1)
    }

    pub(crate) fn advance_to(&mut self, now: u64) {
        self.now = self.now.max(now);
        self.net.now = self.now;
    }

    pub(crate) fn spend(&mut self, duration: u64) {
        self.advance_to(self.now + duration);
    }

    /// Tells the user about a departure from Linux, once.
    pub(crate) fn note(&mut self, note: Note) {
        const MAX_NOTES: usize = 200;
        if self.noted.len() < MAX_NOTES && self.noted.insert(note.clone()) {
            self.turn.notes.push(note);
        }
    }

    /// Tells the user that an option or a flag is accepted, but not simulated.
    pub(crate) fn note_ignored(&mut self, what: &str) {
        self.note(Note::Unsupported(format!("{what}, which has no effect")));
    }

    /// Tells the user that something works only within a node, if the file is on a shared volume.
    pub(crate) fn note_if_shared(&mut self, ino: Ino, what: &str) {
        if let Some(name) = self.disk.sharing.name_of(ino) {
            self.note(Note::Unsupported(format!("{what} between nodes, on the shared volume {name}")));
        }
    }

    /// Names the shared volumes on which the end of the previous boot could have lost data.
    pub(crate) fn note_spared_volumes(&mut self, previous: &Kernel) {
        for name in previous.disk.sharing.written().filter(|_| !previous.was_killed) {
            self.note(Note::Unsupported(format!("loss of unsynced data on the shared volume {name}")));
        }
    }

    /// Applies the input of a turn, and returns whether the tracer has work.
    pub(crate) fn begin_turn(&mut self, input: Input) -> bool {
        self.disk.sharing.begin_turn();
        self.advance_to(input.now);
        self.set_wall_offset(input.wall_offset);
        self.disk_state = input.disk;
        if let Some(faults) = input.thread_faults {
            self.thread_faults = *faults;
        }
        if !input.dns.is_empty() {
            self.set_dns(input.dns);
        }
        match input.event {
            Event::Timer => {}
            Event::Packet(packet) => self.net.receive(&packet),
            Event::Line(line) => self.type_line(&line),
            Event::Kill => self.was_killed = true,
            Event::Reset => self.net.reset_connections(),
            event @ (Event::Spawn { .. } | Event::List(_) | Event::Signal { .. }) => {
                self.request = Some(event)
            }
        }
        self.expire();
        self.has_work()
    }

    fn set_dns(&mut self, entries: Vec<DnsEntry>) {
        self.net.set_dns(entries);
        if std::mem::replace(&mut self.is_dns_only, true) {
            return;
        }

        let edit = |text: &str| self.net.hosts.file_without_others(text);
        if self.disk.edit("etc/hosts", self.wall_clock(), edit).is_err() {
            self.note(Note::Unsupported("faults of DNS, since /etc/hosts cannot be edited".into()));
        }
    }

    fn has_work(&self) -> bool {
        !self.ready.is_empty() || !self.signals.is_empty() || self.request.is_some()
    }

    pub(crate) fn end_turn(&mut self) -> Turn {
        self.disk.sharing.end_turn();
        if self.was_killed {
            self.net.end_backoffs();
        }
        self.turn.packets = self.net.take_packets();
        self.turn.closed = std::mem::take(&mut self.net.closed);
        self.turn.lookups = std::mem::take(&mut self.net.dns.lookups);
        self.turn.faulty_lookups = std::mem::take(&mut self.net.dns.events);
        for what in std::mem::take(&mut self.net.dns.unsupported) {
            self.note(Note::Unsupported(what));
        }
        self.output.drain_into(&mut self.turn, self.processes.is_empty());
        self.turn.wake = if self.has_work() { Some(self.now) } else { self.deadline() };
        self.turn.received = self.net.received;
        std::mem::take(&mut self.turn)
    }

    /// Delivers loopback packets, and wakes the waiters of sockets that have changed.
    pub(crate) fn settle_network(&mut self) {
        self.net.run_loopback();
        for (socket, events) in std::mem::take(&mut self.net.changed) {
            if let Some(file) = self.socket_files.get(&socket).copied() {
                self.notify(file, events);
            }
        }
    }
}
