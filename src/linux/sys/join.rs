//! Starts a further program in the namespaces of a running one, as `docker exec` does.

use super::checked;
use super::helper::in_helper;
use super::ptrace::{RealThread, Status};
use super::start::{NAMESPACES, Report, Start, be_child, next_stop};
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

impl Start {
    /// Starts the program beside the process of `pidfd`. It stops before its first instruction, and is a child of the calling thread.
    pub(crate) fn join(&self, pidfd: &File, filter: &[libc::sock_filter]) -> io::Result<RealThread> {
        let (prepared, mut report) = (self.prepare(filter)?, Report::default());
        let report = &raw mut report;
        // SAFETY: the helper only makes syscalls, and so does its copy until it executes the program or ends.
        let child = unsafe {
            in_helper(0, || {
                checked(libc::setns(pidfd.as_raw_fd(), NAMESPACES))?;
                // Only the helper's children are in the new namespace of pids.
                let flags = libc::CLONE_PARENT | libc::CLONE_FILES | libc::SIGCHLD;
                match checked(libc::syscall(libc::SYS_clone, flags, 0, 0, 0, 0))? {
                    0 => be_child(report, || {
                        libc::kill(libc::getpid(), libc::SIGSTOP);
                        self.execute(&prepared)
                    }),
                    child => Ok(RealThread(child as i32)),
                }
            })
        }?;

        let started = next_stop(child, report, Status::Signal(libc::SIGSTOP)).and_then(|_| {
            child.trace_children();
            child.resume(0);
            next_stop(child, report, Status::Event(libc::PTRACE_EVENT_EXEC))
        });
        started.map(|_| child).inspect_err(|_| child.discard())
    }
}
