//! File locks and System V semaphores. The real kernel keeps them. A call that would block there is tried again after each release.

use super::args::{Ptr, TimePtr};
use super::{Call, Reply};
use crate::arch::layout::bytes;
use crate::errno::{EACCES, EAGAIN, EDEADLK, EINTR, ERESTARTSYS, Result, ensure};
use crate::kernel::Fd;
use crate::kernel::process::Wait;
use crate::sys::fs::stat;
use libc::flock as Flock;

/// The nanoseconds between two attempts on a shared volume, where a release by another node wakes nobody.
const RETRY: u64 = 10_000_000;

/// `awaited` is the file, if the call waits for its lock.
fn lock(call: &mut Call<'_>, result: Result<i64>, awaited: Option<Fd>) -> Result<Reply> {
    match (result, awaited) {
        (Err(EAGAIN | EACCES), Some(fd)) => {
            let file = stat(&call.duplicate(fd)?)?;
            if call.kernel.disk.is_shared(&file) {
                call.progress.deadline = Some(call.kernel.now + RETRY);
            }
            call.block(Wait::Lock, ERESTARTSYS)
        }
        _ => result.inspect(|_| call.kernel.wake_lock_waiters()).map(Reply::from),
    }
}

pub(super) fn flock(call: &mut Call<'_>, fd: Fd, operation: i32) -> Result<Reply> {
    let result = call.native_with(1, (operation | libc::LOCK_NB) as u64);
    lock(call, result, (operation & libc::LOCK_NB == 0).then_some(fd))
}

/// The commands of `fcntl` that set locks.
pub(super) fn lock_range(call: &mut Call<'_>, fd: Fd, command: i32, range: Ptr<Flock>) -> Result<Reply> {
    let trying = match command {
        libc::F_SETLKW => libc::F_SETLK,
        libc::F_OFD_SETLKW => libc::F_OFD_SETLK,
        _ => command,
    };
    let result = call.native_with(1, trying as u64);
    call.kernel.process(call.pid).waits_for_lock_of = None;
    if command == libc::F_SETLKW && result.is_err() && !call.progress.is_interrupted {
        wait_for_holder(call, fd, range)?;
    }
    lock(call, result, (trying != command).then_some(fd))
}

/// Records whose lock the caller waits for, unless that closes a cycle.
fn wait_for_holder(call: &mut Call<'_>, fd: Fd, range: Ptr<Flock>) -> Result<()> {
    let asked = Ptr::<u8>::new(range.0).read_many(call, size_of::<Flock>())?;
    let Flock { l_pid: holder, .. } = call.with_scratch(&asked, |call, at| {
        call.syscall(libc::SYS_fcntl, [fd as u64, libc::F_GETLK as u64, at])?;
        Ptr::new(at).read(call)
    })?;
    let processes = &call.kernel.processes;
    let chain = std::iter::successors(Some(holder), |pid| processes.get(pid)?.waits_for_lock_of);
    ensure(!chain.take(processes.len()).any(|pid| pid == call.pid), EDEADLK)?;
    call.kernel.process(call.pid).waits_for_lock_of = Some(holder);
    Ok(())
}

pub(super) fn semop(
    call: &mut Call<'_>,
    id: i32,
    operations: Ptr<libc::sembuf>,
    count: u32,
) -> Result<Reply> {
    semtimedop(call, id, operations, count, TimePtr(Ptr::new(0)))
}

pub(super) fn semtimedop(
    call: &mut Call<'_>,
    id: i32,
    operations: Ptr<libc::sembuf>,
    count: u32,
    timeout: TimePtr,
) -> Result<Reply> {
    let timeout = timeout.read(call)?;
    let result = call.with_scratch(&bytes![0_u64, 0_u64], |call, no_time| {
        call.syscall(libc::SYS_semtimedop, [id as u64, operations.0, count.into(), no_time])
    });
    let may_wait = |operation: &libc::sembuf| i32::from(operation.sem_flg) & libc::IPC_NOWAIT == 0;
    match result {
        Err(EAGAIN | EINTR)
            if operations.read_many(call, count as usize)?.iter().all(may_wait)
                && !call.times_out(timeout) =>
        {
            call.block(Wait::Lock, EINTR)
        }
        _ => lock(call, result, None),
    }
}

pub(super) fn semctl(call: &mut Call<'_>, _id: i32, _number: i32, _command: i32) -> Result<Reply> {
    call.kernel.wake_lock_waiters();
    Ok(Reply::Native)
}
