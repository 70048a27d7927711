//! Calls that create, copy and close fds. The real kernel does that with the placeholders, and the simulated table follows.

use super::args::Ptr;
use super::{Call, Reply, locks};
use crate::errno::{EBADF, EINVAL, Result};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, Object};
use libc::{O_CLOEXEC, O_NONBLOCK};

pub(super) fn close(call: &mut Call<'_>, fd: Fd) -> Result<Reply> {
    if let Some(id) = call.progress.held {
        return Ok(linger(call, id));
    }

    let lingering = call.file(fd).filter(|id| call.kernel.linger_time(*id).is_some());
    lingering.into_iter().for_each(|id| call.hold(id));
    call.kernel.close(call.pid, fd);
    call.kernel.wake_lock_waiters();
    let Some(id) = lingering else { return Ok(Reply::Native) };

    // The fd is free while the call waits.
    call.native()?;
    call.kernel.begin_lingering(id)?;
    Ok(linger(call, id))
}

/// Waits for the ACK of a FIN, even on a nonblocking socket. Neither the timeout nor a signal is an error.
fn linger(call: &mut Call<'_>, id: FileId) -> Reply {
    let time = call.kernel.linger_time(id);
    let is_over = time.is_none() || call.times_out(time) || call.progress.is_interrupted;
    if is_over { 0.into() } else { Reply::Block(Wait::Files(vec![id])) }
}

pub(super) fn close_range(call: &mut Call<'_>, first: u32, last: u32, flags: u32) -> Result<()> {
    call.native()?;
    let [first, last] = [first, last].map(|fd| Fd::try_from(fd).unwrap_or(Fd::MAX));
    for (fd, _) in call.kernel.fds(call.pid, first..=last) {
        match flags & libc::CLOSE_RANGE_CLOEXEC {
            0 => call.kernel.close(call.pid, fd),
            _ => call.kernel.set_cloexec(call.pid, fd, true),
        }
    }
    call.kernel.wake_lock_waiters();
    Ok(())
}

/// Executes a call that returns a copy of `old`.
fn copy(call: &mut Call<'_>, old: Fd, is_cloexec: bool) -> Result<Fd> {
    let new = call.native()? as Fd;
    match call.file(old) {
        _ if new == old => {}
        Some(file) => call.kernel.install(call.pid, new, file, is_cloexec),
        None => call.kernel.close(call.pid, new),
    }
    call.kernel.wake_lock_waiters();
    Ok(new)
}

pub(super) fn dup(call: &mut Call<'_>, old: Fd) -> Result<Fd> {
    copy(call, old, false)
}

pub(super) fn dup2(call: &mut Call<'_>, old: Fd, _new: Fd) -> Result<Fd> {
    copy(call, old, false)
}

pub(super) fn dup3(call: &mut Call<'_>, old: Fd, _new: Fd, flags: i32) -> Result<Fd> {
    copy(call, old, flags & O_CLOEXEC != 0)
}

/// `F_SETOWN_EX` and `F_GETOWN_EX`, and the type of their argument that names a process.
const SET_OWNER: i32 = 15;
const GET_OWNER: i32 = 16;
const OWNER_PID: i32 = 1;

pub(super) fn fcntl(call: &mut Call<'_>, fd: Fd, command: i32, argument: u64) -> Result<Reply> {
    match command {
        libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => {
            return locks::lock_range(call, fd, command, Ptr::new(argument));
        }
        libc::F_NOTIFY | libc::F_SETLEASE => {
            return Err(call.unsupported(format_args!("fcntl {command}"), EINVAL));
        }
        _ => {}
    }
    let Some(id) = call.file(fd) else { return Ok(Reply::Native) };
    let file = call.kernel.file(id);
    match (command, &file.object) {
        (libc::F_DUPFD | libc::F_DUPFD_CLOEXEC, _) => {
            copy(call, fd, command == libc::F_DUPFD_CLOEXEC).map(Reply::from)
        }
        (libc::F_SETFD, _) => {
            call.kernel.set_cloexec(call.pid, fd, argument as i32 & libc::FD_CLOEXEC != 0);
            Ok(Reply::Native)
        }
        (libc::F_SETFL, object) => {
            const CHANGEABLE: i32 = libc::O_APPEND | O_NONBLOCK | libc::O_ASYNC | libc::O_NOATIME;
            let is_real = object.is_real();
            file.flags = file.flags & !CHANGEABLE | argument as i32 & CHANGEABLE;
            if is_real {
                call.native_with(2, argument & !(libc::O_DIRECT as u64)).map(Reply::from)
            } else {
                Ok(0.into())
            }
        }
        (_, object) if object.is_real() => Ok(Reply::Native),
        (libc::F_GETFL, _) => Ok(file.flags.into()),
        (libc::F_GETOWN, _) => Ok(file.owner.into()),
        (libc::F_SETOWN, _) => {
            file.owner = argument as i32;
            Ok(0.into())
        }
        (GET_OWNER, _) => {
            let owner = [OWNER_PID, file.owner];
            Ptr::new(argument).write(call, &owner).map(Reply::from)
        }
        (SET_OWNER, _) => {
            call.kernel.file(id).owner = Ptr::<[i32; 2]>::new(argument).read(call)?[1];
            Ok(0.into())
        }
        (libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ, _) => {
            pipe_size(call, id, (command == libc::F_SETPIPE_SZ).then_some(argument))
        }
        (libc::F_GETLK | libc::F_OFD_GETLK | libc::F_GET_SEALS | libc::F_ADD_SEALS, _) => Ok(Reply::Native),
        _ => Err(call.unsupported(format_args!("fcntl {command}"), EINVAL)),
    }
}

fn pipe_size(call: &mut Call<'_>, id: FileId, new: Option<u64>) -> Result<Reply> {
    let end = match call.kernel.object(id) {
        Object::Pipe(end) => *end,
        Object::Output { .. } => return Ok((1 << 16).into()),
        _ => return Err(EBADF),
    };
    let pipe = call.kernel.pipe(end.pipe);
    let Some(size) = new else { return Ok(pipe.capacity.into()) };
    let capacity = pipe.resize(size as u32 as usize)?;
    call.kernel.notify_ends(end.pipe, libc::EPOLLOUT);
    Ok(capacity.into())
}

/// Gives two new files fds, and writes those to `to`.
pub(super) fn install_pair(
    call: &mut Call<'_>,
    files: [FileId; 2],
    flags: i32,
    to: Ptr<[Fd; 2]>,
) -> Result<()> {
    files.iter().for_each(|file| call.kernel.hold(*file));
    let kind = libc::SOCK_STREAM | flags & O_CLOEXEC;
    let created = call.syscall(libc::SYS_socketpair, [libc::AF_UNIX as u64, kind as u64, 0, to.0]);
    let fds = created.and_then(|_| to.read(call));
    for (index, file) in files.into_iter().enumerate() {
        fds.iter().for_each(|fds| call.kernel.install(call.pid, fds[index], file, flags & O_CLOEXEC != 0));
        call.kernel.release(file);
    }
    fds.map(drop)
}

pub(super) fn pipe(call: &mut Call<'_>, fds: Ptr<[Fd; 2]>) -> Result<()> {
    pipe2(call, fds, 0)
}

pub(super) fn pipe2(call: &mut Call<'_>, fds: Ptr<[Fd; 2]>, flags: i32) -> Result<()> {
    call.check_flags(flags, O_CLOEXEC | O_NONBLOCK)?;
    let pipe = call.kernel.new_pipe();
    let ends =
        [libc::O_RDONLY, libc::O_WRONLY].map(|mode| call.kernel.open_pipe(pipe, mode | flags & O_NONBLOCK));
    install_pair(call, ends, flags, fds)
}

pub(super) fn eventfd(call: &mut Call<'_>, count: u32) -> Result<Fd> {
    eventfd2(call, count, 0)
}

pub(super) fn eventfd2(call: &mut Call<'_>, count: u32, flags: i32) -> Result<Fd> {
    call.check_flags(flags, O_CLOEXEC | O_NONBLOCK | libc::EFD_SEMAPHORE)?;
    let is_semaphore = flags & libc::EFD_SEMAPHORE != 0;
    call.create(flags, |_| Object::EventFd { count: count.into(), is_semaphore })
}
