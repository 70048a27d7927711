//! Starts a further program in the namespaces of a running one, as `docker exec` does.

use super::ptrace::{RealThread, Status, wait};
use super::start::{NAMESPACES, Prepared, Report, Start, next_stop};
use libc::{c_int, c_void};
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

/// The bytes of the stack on which the helper and the child run.
const STACK: usize = 64 << 10;

/// The memory that the caller shares with the helper.
struct Job<'a> {
    start: &'a Start,
    prepared: Prepared<'a>,
    pidfd: c_int,
    report: Report,
    /// The id of the child, or the negated error.
    child: c_int,
}

impl Start {
    /// Starts the program beside the process of `pidfd`. It stops before its first instruction, and is a child of the calling thread.
    pub(crate) fn join(&self, pidfd: &File, filter: &[libc::sock_filter]) -> io::Result<RealThread> {
        let (prepared, pidfd) = (self.prepare(filter)?, pidfd.as_raw_fd());
        let mut job = Job { start: self, prepared, pidfd, report: Report::default(), child: -libc::ESRCH };
        let mut stack = vec![0_u128; STACK / size_of::<u128>()];
        // Only a process with one thread can join a user namespace, and only its children are in the new namespace of pids.
        let flags = libc::CLONE_VM | libc::CLONE_VFORK | libc::CLONE_FILES | libc::SIGCHLD;
        // SAFETY: this thread sleeps until the helper has ended, which has a stack of its own and only makes syscalls.
        let helper =
            unsafe { libc::clone(help, stack.as_mut_ptr_range().end.cast(), flags, (&raw mut job).cast()) };
        wait(Some(RealThread(super::checked(helper)? as i32)));
        if job.child < 0 {
            return Err(io::Error::from_raw_os_error(-job.child));
        }
        let (child, report) = (RealThread(job.child), &raw mut job.report);
        let started = next_stop(child, report, Status::Signal(libc::SIGSTOP)).and_then(|_| {
            child.trace_children();
            child.resume(0);
            next_stop(child, report, Status::Event(libc::PTRACE_EVENT_EXEC))
        });
        started.map(|_| child).inspect_err(|_| child.discard())
    }
}

extern "C" fn help(job: *mut c_void) -> c_int {
    // SAFETY: the owner of the job sleeps. The child has a copy of it, and only makes syscalls until it executes the program or ends.
    unsafe {
        let job = &mut *job.cast::<Job<'_>>();
        let flags = libc::CLONE_PARENT | libc::CLONE_FILES | libc::SIGCHLD;
        let child = match libc::setns(job.pidfd, NAMESPACES) {
            0 => libc::syscall(libc::SYS_clone, flags, 0, 0, 0, 0) as c_int,
            _ => -1,
        };
        if child == 0 {
            super::start::be_child(&raw mut job.report, || {
                libc::kill(libc::getpid(), libc::SIGSTOP);
                job.start.execute(&job.prepared)
            });
        }
        job.child = if child < 0 { -*libc::__errno_location() } else { child };
        0
    }
}
