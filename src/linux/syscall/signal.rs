//! Calls that send signals and wait for them.

use super::args::{Ptr, TimePtr};
use super::buffers::Buffers;
use super::{Call, Reply};
use crate::arch::layout::{Pod, Siginfo, bytes};
use crate::errno::{EAGAIN, EFAULT, EINTR, EINVAL, ERESTARTNOHAND, Result, ensure};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, INIT, Object, Pid, Tid};
use crate::sys::ptrace::signal_bit;

const UNBLOCKABLE: u64 = signal_bit(libc::SIGKILL) | signal_bit(libc::SIGSTOP);
/// The size of a `signalfd_siginfo`.
const RECORD: usize = 128;

impl Call<'_> {
    /// Makes a signal mask apply while the call blocks, unless the pointer is null.
    pub(super) fn use_mask(&mut self, mask: Ptr<u64>, size: usize) -> Result<()> {
        if let Some(set) = mask.read_if_given(self)? {
            ensure(size == size_of::<u64>(), EINVAL)?;
            self.progress.mask = Some((mask.0, set & !UNBLOCKABLE));
        }
        Ok(())
    }

    fn pending_signals(&self) -> u64 {
        self.real.pending_signals(false) | self.real.pending_signals(true)
    }
}

/// Executes a call that sends `signal` to the process `target`, or to any.
fn send(call: &mut Call<'_>, target: Option<Pid>, signal: i32) -> Result<i64> {
    target.map_or(Ok(()), |target| call.check_signal(target, signal))?;
    call.progress.has_signalled = signal != 0;
    if (target, signal) == (Some(INIT), libc::SIGKILL) {
        // Linux protects the first process of a namespace from the others.
        call.tracees.real(INIT)?.signal_process(signal);
        return Ok(0);
    }
    let result = call.native()?;
    for (_, process) in
        call.kernel.processes.iter_mut().filter(|(pid, _)| target.is_none_or(|target| target == **pid))
    {
        process.may_have_signals = true;
    }
    Ok(result)
}

/// Also `tkill` and `rt_sigqueueinfo`.
pub(super) fn kill(call: &mut Call<'_>, tid: Tid, signal: i32) -> Result<i64> {
    send(call, call.kernel.threads.get(&tid).map(|thread| thread.pid), signal)
}

/// Also `rt_tgsigqueueinfo`.
pub(super) fn tgkill(call: &mut Call<'_>, _pid: Pid, tid: Tid, signal: i32) -> Result<i64> {
    kill(call, tid, signal)
}

pub(super) fn pidfd_send_signal(call: &mut Call<'_>, _fd: Fd, signal: i32) -> Result<i64> {
    send(call, None, signal)
}

pub(super) fn pause(call: &mut Call<'_>) -> Result<Reply> {
    call.block(Wait::Sleep, ERESTARTNOHAND)
}

pub(super) fn sigsuspend(call: &mut Call<'_>, mask: Ptr<u64>, size: usize) -> Result<Reply> {
    call.use_mask(mask.given().ok_or(EFAULT)?, size)?;
    pause(call)
}

/// Takes a pending signal in `set` from the real kernel.
fn dequeue(call: &mut Call<'_>, set: u64) -> Result<Siginfo> {
    ensure(call.pending_signals() & set != 0, EAGAIN)?;
    // The set, a timeout of zero, and room for the result.
    let scratch = [&bytes![set, 0_u64, 0_u64][..], &[0; size_of::<Siginfo>()]].concat();
    let mut info = call.with_scratch(&scratch, |call, at| {
        call.syscall(libc::SYS_rt_sigtimedwait, [at, at + 24, at + 8, 8])?;
        Ptr::<Siginfo>::new(at + 24).read(call)
    })?;
    info.cpu_times = [0; 2];
    call.kernel.count_overrun(call.pid, &mut info);
    let pending = call.pending_signals();
    call.kernel.set_pending_signals(call.pid, pending);
    Ok(info)
}

pub(super) fn sigtimedwait(
    call: &mut Call<'_>,
    set: Ptr<u64>,
    to: Ptr<Siginfo>,
    timeout: TimePtr,
    size: usize,
) -> Result<Reply> {
    ensure(size == size_of::<u64>(), EINVAL)?;
    let (set, timeout) = (set.read(call)? & !UNBLOCKABLE, timeout.read(call)?);
    match dequeue(call, set) {
        Err(EAGAIN) if !call.times_out(timeout) => call.block(Wait::Signals(set), EINTR),
        info => info.and_then(|info| to.write_if_given(call, &info).map(|()| info.signal.into())),
    }
}

pub(super) fn signalfd(call: &mut Call<'_>, fd: Fd, mask: Ptr<u64>, size: usize) -> Result<Fd> {
    signalfd4(call, fd, mask, size, 0)
}

pub(super) fn signalfd4(call: &mut Call<'_>, fd: Fd, mask: Ptr<u64>, size: usize, flags: i32) -> Result<Fd> {
    call.check_flags(flags, libc::SFD_CLOEXEC | libc::SFD_NONBLOCK)?;
    ensure(size == size_of::<u64>(), EINVAL)?;
    let object = Object::SignalFd { mask: mask.read(call)? & !UNBLOCKABLE, pid: call.pid, pending: 0 };
    let fd = if fd == -1 {
        call.create(flags, |_| object)?
    } else {
        let id = call.file_or(fd, EINVAL)?;
        ensure(matches!(call.kernel.object(id), Object::SignalFd { .. }), EINVAL)?;
        call.kernel.file(id).object = object;
        fd
    };
    call.file(fd).into_iter().for_each(|id| refresh_signalfd(call, id));
    Ok(fd)
}

/// Makes a file report the caller's signals, if it is a signalfd.
pub(super) fn refresh_signalfd(call: &mut Call<'_>, id: FileId) {
    if let Object::SignalFd { pid, .. } = &mut call.kernel.file(id).object {
        *pid = call.pid;
        let pending = call.pending_signals();
        call.kernel.set_pending_signals(call.pid, pending);
    }
}

pub(super) fn read_signalfd(call: &mut Call<'_>, id: FileId, buffers: &Buffers) -> Result<Reply> {
    ensure(buffers.length() >= RECORD, EINVAL)?;
    refresh_signalfd(call, id);
    let Object::SignalFd { mask, .. } = *call.kernel.object(id) else { return Err(EINVAL) };
    while call.progress.moved + RECORD <= buffers.length() {
        let Ok(Siginfo { signal, errno, code, pid, uid, value, .. }) = dequeue(call, mask) else { break };
        let (pid, timer) = if code == libc::SI_TIMER { (0, pid) } else { (pid, 0) };
        let (status, value) =
            if signal == libc::SIGCHLD && code > 0 { (value as u32, 0) } else { (0, value) };
        let record =
            bytes![signal, errno, code, pid, uid, 0_u32, timer, 0_u32, 0_u64, status, value as u32, value];
        call.progress.moved +=
            buffers.scatter(call, call.progress.moved, &<[u8; RECORD]>::from_bytes(&record))?;
    }
    if call.progress.moved == 0 { call.wait_for(id, false) } else { Ok(call.progress.moved.into()) }
}
