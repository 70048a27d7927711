//! Lets a turn go on through syscalls that have no effect outside of their node. With a `call_time`, most syscalls would take a turn
//! of the whole simulation otherwise.
//!
//! A turn consists of slices of [`AHEAD`]. In all but the first, a thread stops before it sends, prints or changes the disk, and waits
//! for the simulation. So faults still fall between any two such calls, and only a packet can be noticed up to [`MAX_AHEAD`] late.

use super::run::Stop;
use super::{AHEAD, Tracer};
use crate::MAX_AHEAD;
use crate::arch::numbers::*;
use crate::kernel::{Fd, Kernel, Object, Tid};
use libc::{O_ACCMODE, O_CREAT, O_RDONLY, O_TRUNC};

/// The frequent syscalls that are local for all arguments.
const LOCAL: [i64; 20] = [
    SYS_newfstatat,
    SYS_fstat,
    SYS_stat,
    SYS_lstat,
    SYS_statx,
    SYS_getdents64,
    SYS_readlink,
    SYS_fcntl,
    SYS_futex,
    SYS_nanosleep,
    SYS_clock_nanosleep,
    SYS_sched_yield,
    SYS_epoll_ctl,
    SYS_epoll_wait,
    SYS_epoll_pwait,
    SYS_wait4,
    SYS_getrandom,
    SYS_getsockname,
    SYS_socket,
    SYS_dup,
];

/// The state of the current slice.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Slice {
    /// The simulation has reached its start.
    Due,
    Early,
    /// It is early, and the next step of this thread is not local.
    Held(Tid),
}

impl Tracer {
    /// Returns when the slice that is held can go on.
    pub(super) fn held_until(&self) -> Option<u64> {
        matches!(self.slice, Slice::Held(_)).then(|| self.horizon - AHEAD)
    }

    /// Begins the first slice of a turn. Returns the index in `ready` of a thread that was held, unless another has woken since.
    pub(super) fn begin_turn(&mut self, kernel: &Kernel, now: u64) -> Option<usize> {
        self.horizon = now + AHEAD;
        let slice = std::mem::replace(&mut self.slice, Slice::Due);
        (slice == Slice::Held(*kernel.ready.last()?)).then(|| kernel.ready.len() - 1)
    }

    /// Holds a thread if its next step must wait for the simulation, and returns whether it does.
    pub(super) fn holds(&mut self, kernel: &mut Kernel, tid: Tid) -> bool {
        let holds = self.slice == Slice::Early && !self.is_local(kernel, tid);
        if holds {
            self.slice = Slice::Held(tid);
        }
        holds
    }

    /// Begins the next slice of the turn that has begun at `start`, and returns whether there is one.
    pub(super) fn begin_slice(&mut self, kernel: &Kernel, start: u64) -> bool {
        // The timers of TCP send packets, and must not expire early.
        let limit = kernel.net.deadline().unwrap_or(u64::MAX).min(start + MAX_AHEAD);
        let goes_on =
            self.runs_ahead && !kernel.ready.is_empty() && kernel.now + AHEAD + self.call_time < limit;
        if goes_on {
            (self.slice, self.horizon) = (Slice::Early, kernel.now + AHEAD);
        }
        goes_on
    }

    /// Returns whether the next step of a thread has no effect outside of the node, and none on its disk.
    fn is_local(&self, kernel: &mut Kernel, tid: Tid) -> bool {
        let registers = match self.stops.get(&tid) {
            Some(Stop::Call(call)) => &call.0.registers,
            stop => return matches!(stop, Some(Stop::Plain)),
        };
        let (number, [fd, _, flags, ..], pid) =
            (registers.number(), registers.arguments(), kernel.thread(tid).pid);
        let object = || kernel.lookup(pid, fd as Fd).map(|file| kernel.object(file));

        match number {
            libc::SYS_openat => flags as i32 & (O_ACCMODE | O_CREAT | O_TRUNC) == O_RDONLY,
            // A file on the disk has an object if it is open for writing.
            libc::SYS_read | libc::SYS_write | libc::SYS_close => {
                matches!(object(), None | Some(Object::Pipe(_) | Object::EventFd { .. }))
            }
            _ => LOCAL.contains(&number),
        }
    }
}
