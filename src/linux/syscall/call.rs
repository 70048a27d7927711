//! A syscall in progress, and what all handlers need.

use crate::Note;
use crate::disk::Sync;
use crate::errno::{EAGAIN, EINTR, EINVAL, ERESTARTSYS, Errno, Result};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, Kernel, Object, Pid, Tid};
use crate::sys::ptrace::RealThread;
use crate::tracees::{Site, Tracees};
use std::fmt::Display;
use std::fs::File;

pub(crate) struct Call<'a> {
    pub(crate) kernel: &'a mut Kernel,
    pub(crate) tracees: &'a mut Tracees,
    pub(crate) pid: Pid,
    pub(crate) tid: Tid,
    pub(crate) real: RealThread,
    pub(crate) site: &'a mut Site,
    pub(crate) progress: &'a mut Progress,
}

/// The state of a call across its attempts.
#[derive(Default)]
pub(crate) struct Progress {
    /// It has blocked before.
    pub(crate) is_retry: bool,
    /// A signal is pending, so this attempt must not block.
    pub(crate) is_interrupted: bool,
    pub(crate) deadline: Option<u64>,
    /// The time of the wall clock for which the deadline stands, if any.
    pub(super) wall_deadline: Option<u64>,
    /// The bytes that it has transferred.
    pub(crate) moved: usize,
    /// The file that it has blocked on. That stays open even if another thread closes the fd.
    pub(crate) held: Option<FileId>,
    /// The signal mask that applies while it blocks, and the address of that.
    pub(crate) mask: Option<(u64, u64)>,
    /// The sync that it waits for, and whether that fails.
    pub(super) sync: Option<(Sync, bool)>,
    /// The duration of the thread's previous call, if that was a very short sleep.
    pub(super) last_nap: Option<u64>,
    pub(crate) has_signalled: bool,
    pub(crate) changes_disk: bool,
    /// It only asks which files are ready.
    pub(crate) is_poll: bool,
}

pub(crate) enum Reply {
    Value(i64),
    /// The real kernel executes the call as it is.
    Native,
    Block(Wait),
    /// The call returns 0, and other threads run first.
    Yield,
    /// The leader of a process exits before its other threads.
    Exit,
}

impl Call<'_> {
    /// Makes the thread execute a real syscall that does not block.
    pub(super) fn syscall<const N: usize>(&mut self, number: i64, arguments: [u64; N]) -> Result<i64> {
        let arguments = std::array::from_fn(|index| arguments.get(index).copied().unwrap_or(0));
        self.tracees.syscall(self.real, self.site, number, arguments)
    }

    /// Executes the call in the real kernel, and returns its result. That takes one more stop than [`Reply::Native`].
    pub(super) fn native(&mut self) -> Result<i64> {
        self.syscall(self.site.registers.number(), self.site.registers.arguments())
    }

    /// Like `native`, with another value for one argument.
    pub(super) fn native_with(&mut self, index: usize, value: u64) -> Result<i64> {
        let mut arguments = self.site.registers.arguments();
        arguments[index] = value;
        self.syscall(self.site.registers.number(), arguments)
    }

    /// Calls `work` with the address of a copy of `bytes` on the thread's stack, which is restored afterwards.
    pub(super) fn with_scratch<T>(
        &mut self,
        bytes: &[u8],
        work: impl FnOnce(&mut Self, u64) -> Result<T>,
    ) -> Result<T> {
        const RED_ZONE: u64 = 128;
        let (address, mut saved) =
            ((self.site.registers.stack() - RED_ZONE - bytes.len() as u64) & !15, bytes.to_vec());
        self.real.read(address, &mut saved)?;
        self.real.write(address, bytes)?;
        let result = work(self, address);
        self.real.write(address, &saved).and(result)
    }

    /// Tells the user that something is not simulated, and returns the error of a kernel without it.
    pub(super) fn unsupported(&mut self, what: impl Display, error: Errno) -> Errno {
        self.kernel.note(Note::Unsupported(what.to_string()));
        error
    }

    /// Fails unless `flags` are all in `known`.
    pub(super) fn check_flags(&mut self, flags: i32, known: i32) -> Result<()> {
        let name = super::name_of(self.site.registers.number());
        match flags & !known {
            0 => Ok(()),
            unknown => Err(self.unsupported(format_args!("{name} with flags {unknown:#x}"), EINVAL)),
        }
    }

    /// Returns the file of the call's fd, unless that is closed or left to the real kernel.
    pub(super) fn file(&self, fd: Fd) -> Option<FileId> {
        self.progress.held.or_else(|| self.kernel.lookup(self.pid, fd))
    }

    /// Returns the file of an fd that is a placeholder.
    pub(super) fn simulated(&self, fd: Fd) -> Option<FileId> {
        self.kernel.lookup(self.pid, fd).filter(|id| !self.kernel.object(*id).is_real())
    }

    /// Returns the file of the call's fd. Fails with `error` if the fd is open, but left to the real kernel.
    pub(super) fn file_or(&mut self, fd: Fd, error: Errno) -> Result<FileId> {
        self.file(fd).ok_or_else(|| self.duplicate(fd).err().unwrap_or(error))
    }

    /// Returns the real file of an fd.
    pub(super) fn duplicate(&mut self, fd: Fd) -> Result<File> {
        self.tracees.duplicate(self.pid, self.tid, fd)
    }

    /// Occupies the lowest free fd.
    pub(super) fn placeholder(&mut self, flags: i32) -> Result<Fd> {
        let kind = libc::SOCK_STREAM | flags & libc::O_CLOEXEC;
        Ok(self.syscall(libc::SYS_socket, [libc::AF_UNIX as u64, kind as u64])? as Fd)
    }

    /// Gives an existing file a new fd. `flags` may have `O_CLOEXEC`.
    pub(super) fn install(&mut self, file: FileId, flags: i32) -> Result<Fd> {
        let fd = self.placeholder(flags)?;
        self.kernel.install(self.pid, fd, file, flags & libc::O_CLOEXEC != 0);
        Ok(fd)
    }

    /// Creates a simulated file with an fd. `flags` may have `O_CLOEXEC` and `O_NONBLOCK`.
    pub(super) fn create(&mut self, flags: i32, object: impl FnOnce(&mut Kernel) -> Object) -> Result<Fd> {
        let fd = self.placeholder(flags)?;
        let object = object(self.kernel);
        self.attach(fd, object, libc::O_RDWR | flags & (libc::O_CLOEXEC | libc::O_NONBLOCK));
        Ok(fd)
    }

    /// Creates the file for an fd that the real kernel has just opened with `flags`.
    pub(super) fn attach(&mut self, fd: Fd, object: Object, flags: i32) {
        let file = self.kernel.create(object, flags & !libc::O_CLOEXEC);
        self.kernel.install(self.pid, fd, file, flags & libc::O_CLOEXEC != 0);
    }

    /// Starts a timeout at the first attempt, and returns whether it has expired.
    pub(super) fn times_out(&mut self, timeout: Option<u64>) -> bool {
        if !self.progress.is_retry {
            self.progress.deadline = timeout.map(|timeout| self.kernel.now.saturating_add(timeout));
        }
        self.progress.deadline.is_some_and(|deadline| deadline <= self.kernel.now)
    }

    pub(super) fn time_left(&self) -> u64 {
        self.progress.deadline.map_or(0, |deadline| deadline.saturating_sub(self.kernel.now))
    }

    /// Waits, or fails with `interrupted` if there is a signal.
    pub(super) fn block(&mut self, wait: Wait, interrupted: Errno) -> Result<Reply> {
        if self.progress.is_interrupted {
            return Err(interrupted);
        }
        self.kernel.thread(self.tid).wall_deadline = self.progress.wall_deadline;
        Ok(Reply::Block(wait))
    }

    pub(super) fn hold(&mut self, id: FileId) {
        if self.progress.held.is_none() {
            self.kernel.hold(id);
            self.progress.held = Some(id);
        }
    }

    pub(super) fn is_blocking(&mut self, id: FileId) -> bool {
        self.kernel.file(id).flags & libc::O_NONBLOCK == 0
    }

    /// Waits for a file that is not ready, as long as its flags and its timeout for reading or writing allow.
    pub(super) fn wait_for(&mut self, id: FileId, writes: bool) -> Result<Reply> {
        let options = self.kernel.options(id);
        let timeout = options.and_then(|it| if writes { it.send_timeout } else { it.receive_timeout });
        if !self.is_blocking(id) || self.times_out(timeout) {
            return Err(EAGAIN);
        }
        self.hold(id);
        self.block(Wait::Files(vec![id]), if timeout.is_some() { EINTR } else { ERESTARTSYS })
    }

    /// Turns an error into a short count if the call has transferred anything.
    pub(super) fn or_partial(&self, result: Result<Reply>) -> Result<Reply> {
        result.or_else(
            |error| if self.progress.moved > 0 { Ok(self.progress.moved.into()) } else { Err(error) },
        )
    }
}
