//! Stops, resumes, reads and writes a real thread.

use super::checked;
use crate::arch::Registers;
use crate::arch::layout::{Pod, Siginfo};
use crate::errno::{EFAULT, EINTR, ENAMETOOLONG, Result, ensure};
use std::ffi::c_void;
use std::fs::File;
use std::os::fd::{AsRawFd, FromRawFd};

/// A thread of a program, by the id that the simulator sees. It differs between runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RealThread(pub(crate) libc::pid_t);

/// The reason for which a thread has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// A `PTRACE_EVENT_*`.
    Event(i32),
    /// The entry or the exit of a syscall, after [`RealThread::resume_to_syscall`].
    Syscall,
    /// A signal is about to be delivered.
    Signal(i32),
    /// It has ended, with this exit status or 128 plus the signal.
    Ended { status: i32, by_signal: bool },
}

/// Returns whether a signal comes from the tracer's watch. It sends `SIGSTOP`, which cannot be blocked, from outside of the node.
pub(crate) fn is_kick(info: &Siginfo) -> bool {
    (info.signal, info.code, info.pid) == (libc::SIGSTOP, libc::SI_TKILL, 0)
}

/// Returns the set that contains only this signal.
pub(crate) const fn signal_bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// Waits for a thread that this one traces, or for any. Returns `None` if there is none.
pub(crate) fn wait(thread: Option<RealThread>) -> Option<(RealThread, Status)> {
    let mut status = 0;
    let who = loop {
        let id = thread.map_or(-1, |thread| thread.0);
        // SAFETY: `status` lives until the call returns.
        match checked(unsafe { libc::waitpid(id, &mut status, libc::__WALL | libc::__WNOTHREAD) }) {
            Err(EINTR) => {}
            result => break RealThread(result.ok()? as i32),
        }
    };
    let status = match (libc::WSTOPSIG(status), status >> 16) {
        _ if libc::WIFEXITED(status) => Status::Ended { status: libc::WEXITSTATUS(status), by_signal: false },
        _ if libc::WIFSIGNALED(status) => {
            Status::Ended { status: 128 + libc::WTERMSIG(status), by_signal: true }
        }
        (signal, 0) if signal == libc::SIGTRAP | 0x80 => Status::Syscall,
        (signal, 0) => Status::Signal(signal),
        (_, event) => Status::Event(event),
    };
    Some((who, status))
}

/// Requests fail only if the thread was killed, which the next [`wait`] reports. So most of them return no error.
impl RealThread {
    fn request(self, request: libc::c_uint, address: u64, data: u64) -> Result<i64> {
        // SAFETY: the callers pass numbers, or addresses of values of the right type that live until the call returns.
        checked(unsafe { libc::ptrace(request, self.0, address, data) })
    }

    fn get<T: Pod>(self, request: libc::c_uint, address: u64) -> T {
        let mut value = T::zeroed();
        let _ = self.request(request, address, &raw mut value as u64);
        value
    }

    pub(crate) fn trace_children(self) {
        let options = libc::PTRACE_O_TRACESECCOMP
            | libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC
            | libc::PTRACE_O_EXITKILL
            | libc::PTRACE_O_TRACESYSGOOD;
        let _ = self.request(libc::PTRACE_SETOPTIONS, 0, options as u64);
    }

    /// Resumes the thread, and delivers `signal` unless it is 0.
    pub(crate) fn resume(self, signal: i32) {
        let _ = self.request(libc::PTRACE_CONT, 0, signal as u64);
    }

    /// Resumes the thread for one instruction, or up to the handler of `signal` unless that is 0.
    pub(crate) fn single_step(self, signal: i32) {
        let _ = self.request(libc::PTRACE_SINGLESTEP, 0, signal as u64);
    }

    /// Resumes the thread until it enters or leaves a syscall.
    pub(crate) fn resume_to_syscall(self) {
        let _ = self.request(libc::PTRACE_SYSCALL, 0, 0);
    }

    /// Returns whether a stopped thread has been sent `SIGKILL`.
    pub(crate) fn is_killed(self) -> bool {
        let mut message = 0_u64;
        self.request(libc::PTRACE_GETEVENTMSG, 0, &raw mut message as u64).is_err()
    }

    pub(crate) fn registers(self) -> Registers {
        Registers::read(self.0)
    }

    pub(crate) fn set_registers(self, registers: &Registers) {
        registers.write(self.0);
    }

    /// Skips the syscall that the thread is entering.
    pub(crate) fn skip_syscall(self, result: i64) {
        Registers::skip(self.0, result);
    }

    /// Returns the thread that a ptrace event is about.
    pub(crate) fn subject_of_event(self) -> RealThread {
        RealThread(self.get::<u64>(libc::PTRACE_GETEVENTMSG, 0) as i32)
    }

    /// Describes the signal that is about to be delivered.
    pub(crate) fn siginfo(self) -> Siginfo {
        self.get(libc::PTRACE_GETSIGINFO, 0)
    }

    pub(crate) fn set_siginfo(self, info: &Siginfo) {
        let _ = self.request(libc::PTRACE_SETSIGINFO, 0, std::ptr::from_ref(info) as u64);
    }

    pub(crate) fn blocked_signals(self) -> u64 {
        self.get(libc::PTRACE_GETSIGMASK, 8)
    }

    pub(crate) fn block_signals(self, set: u64) {
        let _ = self.request(libc::PTRACE_SETSIGMASK, 8, &raw const set as u64);
    }

    /// Returns the signals that are queued for this thread, or for its whole process.
    pub(crate) fn queued_signals(self, of_process: bool) -> Vec<Siginfo> {
        let mut infos = [Siginfo::zeroed(); 32];
        let mut asked = libc::ptrace_peeksiginfo_args { off: 0, flags: of_process.into(), nr: 32 };
        let count = self.request(libc::PTRACE_PEEKSIGINFO, &raw mut asked as u64, &raw mut infos as u64);
        infos[..count.unwrap_or(0) as usize].to_vec()
    }

    /// Returns the set of signals that are pending for this thread, or for its whole process.
    pub(crate) fn pending_signals(self, of_process: bool) -> u64 {
        let queued = self.queued_signals(of_process);
        queued.iter().filter(|info| !is_kick(info)).fold(0, |set, info| set | signal_bit(info.signal))
    }

    pub(crate) fn signal(self, signal: i32) {
        // SAFETY: the call takes numbers only.
        unsafe { libc::syscall(libc::SYS_tkill, self.0, signal) };
    }

    /// Kills and reaps a stopped child that has not become a program.
    pub(crate) fn discard(self) {
        if !self.is_killed() {
            self.signal(libc::SIGKILL);
            wait(Some(self));
        }
    }

    /// Sends a signal with a negative code to the process of this leader, or to one of its threads.
    pub(crate) fn queue_signal(self, thread: Option<RealThread>, info: &Siginfo) {
        // SAFETY: `info` has the layout of `siginfo_t`.
        unsafe {
            match thread {
                Some(thread) => {
                    libc::syscall(libc::SYS_rt_tgsigqueueinfo, self.0, thread.0, info.signal, info)
                }
                None => libc::syscall(libc::SYS_rt_sigqueueinfo, self.0, info.signal, info),
            }
        };
    }

    pub(crate) fn signal_process(self, signal: i32) {
        // SAFETY: the call takes numbers only.
        unsafe { libc::kill(self.0, signal) };
    }

    /// Sets a soft limit of the thread's process, as far as its hard limit allows.
    pub(crate) fn set_limit(self, resource: u32, soft: u64) {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        // SAFETY: the limits live until the calls return.
        unsafe {
            libc::prlimit(self.0, resource, std::ptr::null(), &mut limit);
            limit.rlim_cur = soft.min(limit.rlim_max);
            libc::prlimit(self.0, resource, &limit, std::ptr::null_mut());
        }
    }

    /// Opens a pidfd. For a thread that does not lead its process, this needs Linux 6.9.
    pub(crate) fn pidfd(self, is_leader: bool) -> Result<File> {
        let flags = if is_leader { 0 } else { libc::PIDFD_THREAD };
        // SAFETY: the call takes numbers only, and nothing else owns the new fd.
        unsafe { Ok(File::from_raw_fd(checked(libc::syscall(libc::SYS_pidfd_open, self.0, flags))? as i32)) }
    }

    /// Copies as many bytes as can be read, and returns their number.
    fn copy_from(self, address: u64, to: *mut c_void, length: usize) -> usize {
        let local = libc::iovec { iov_base: to, iov_len: length };
        let remote = libc::iovec { iov_base: address as *mut c_void, iov_len: length };
        // SAFETY: the callers own `length` bytes of plain data at `to`, and the kernel checks `remote`.
        unsafe { libc::process_vm_readv(self.0, &local, 1, &remote, 1, 0) }.max(0) as usize
    }

    pub(crate) fn read<T: Pod>(self, address: u64, values: &mut [T]) -> Result<()> {
        let length = size_of_val(values);
        ensure(length == 0 || self.copy_from(address, values.as_mut_ptr().cast(), length) == length, EFAULT)
    }

    /// Reads a string that ends with a zero.
    pub(crate) fn read_string(self, address: u64) -> Result<Vec<u8>> {
        for length in [256, libc::PATH_MAX as usize] {
            let mut bytes = vec![0_u8; length];
            let count = self.copy_from(address, bytes.as_mut_ptr().cast(), length);
            if let Some(end) = bytes[..count].iter().position(|byte| *byte == 0) {
                bytes.truncate(end);
                return Ok(bytes);
            }
            ensure(count == length, EFAULT)?;
        }
        Err(ENAMETOOLONG)
    }

    pub(crate) fn write<T: Pod>(self, address: u64, values: &[T]) -> Result<()> {
        let length = size_of_val(values);
        let local = libc::iovec { iov_base: values.as_ptr().cast_mut().cast(), iov_len: length };
        let remote = libc::iovec { iov_base: address as *mut c_void, iov_len: length };
        // SAFETY: `local` describes `values`, which are only read, and the kernel checks `remote`.
        let write = || unsafe { libc::process_vm_writev(self.0, &local, 1, &remote, 1, 0) };
        ensure(length == 0 || write() == length as isize, EFAULT)
    }
}

/// Returns a duplicate of an fd of another process. It shares the offset.
pub(crate) fn duplicate_fd(pidfd: &File, fd: i32) -> Result<File> {
    // SAFETY: the call takes numbers only, and nothing else owns the new fd.
    unsafe {
        let new = checked(libc::syscall(libc::SYS_pidfd_getfd, pidfd.as_raw_fd(), fd, 0))?;
        Ok(File::from_raw_fd(new as i32))
    }
}
