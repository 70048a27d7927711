//! `poll`, `select` and `epoll`.

use super::args::{Ptr, TimePtr};
use super::{Call, Reply};
use crate::arch::layout::{EpollEvent, Pod, Time};
use crate::errno::{EBADF, EINTR, EINVAL, EPERM, ERESTARTNOHAND, Result, ensure};
use crate::kernel::epoll::{ALWAYS, Epoll};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, Object};
use libc::{EPOLLERR, EPOLLHUP, EPOLLIN, EPOLLOUT, pollfd};

fn milliseconds(timeout: i32) -> Option<u64> {
    u64::try_from(timeout).ok().map(|timeout| timeout * 1_000_000)
}

/// Returns whether a call that has found `count` events blocks.
fn must_wait(call: &mut Call<'_>, count: usize, timeout: Option<u64>) -> bool {
    call.progress.is_poll = true;
    !call.times_out(timeout) && count == 0
}

/// Returns the events that are ready on an fd, and adds its file to those to wait for.
fn ready(call: &mut Call<'_>, fd: Fd, files: &mut Vec<FileId>) -> Result<i32> {
    let Some(id) = call.kernel.lookup(call.pid, fd) else {
        return call.duplicate(fd).map(|_| EPOLLIN | EPOLLOUT | libc::EPOLLRDNORM | libc::EPOLLWRNORM);
    };
    super::signal::refresh_signalfd(call, id);
    files.push(id);
    Ok(call.kernel.poll(id))
}

fn poll_for(call: &mut Call<'_>, at: Ptr<pollfd>, count: u32, timeout: Option<u64>) -> Result<Reply> {
    let [max_fds, _] = call.kernel.process(call.pid).limits[libc::RLIMIT_NOFILE as usize];
    ensure(u64::from(count) <= max_fds, EINVAL)?;
    let (mut entries, mut files) = (at.read_many(call, count as usize)?, Vec::new());
    for entry in &mut entries {
        entry.revents = match entry.fd {
            ..0 => 0,
            fd => ready(call, fd, &mut files)
                .map_or(libc::POLLNVAL, |events| events as i16 & (entry.events | ALWAYS as i16)),
        };
    }
    let count = entries.iter().filter(|entry| entry.revents != 0).count();
    if must_wait(call, count, timeout) {
        return call.block(Wait::Files(files), ERESTARTNOHAND);
    }
    at.write_many(call, &entries).map(|()| count.into())
}

pub(super) fn poll(call: &mut Call<'_>, entries: Ptr<pollfd>, count: u32, timeout: i32) -> Result<Reply> {
    poll_for(call, entries, count, milliseconds(timeout))
}

/// Runs `wait` with the timeout at `at`, and writes back the time that is left.
fn with_timeout<T: Time>(
    call: &mut Call<'_>,
    at: Ptr<T>,
    wait: impl FnOnce(&mut Call<'_>, Option<u64>) -> Result<Reply>,
) -> Result<Reply> {
    let timeout = at.read_if_given(call)?.map(Time::nanoseconds).transpose()?;
    let result = wait(call, timeout);
    if timeout.is_some_and(|timeout| timeout > 0)
        && call.progress.deadline.is_some()
        && !matches!(result, Ok(Reply::Block(_)))
    {
        // The timeout may be in read-only memory.
        let _ = at.write(call, &T::from_nanoseconds(call.time_left()));
    }
    result
}

pub(super) fn ppoll(
    call: &mut Call<'_>,
    entries: Ptr<pollfd>,
    count: u32,
    timeout: TimePtr,
    mask: Ptr<u64>,
    size: usize,
) -> Result<Reply> {
    call.use_mask(mask, size)?;
    with_timeout(call, timeout.0, |call, timeout| poll_for(call, entries, count, timeout))
}

fn select_for(call: &mut Call<'_>, end: i32, sets: [Ptr<u64>; 3], timeout: Option<u64>) -> Result<Reply> {
    let end = usize::try_from(end).map_err(|_| EINVAL)?.min(1 << 16);
    let (mut files, mut found, mut count) = (Vec::new(), Vec::new(), 0);
    let events = [EPOLLIN | EPOLLHUP | EPOLLERR, EPOLLOUT | EPOLLERR, libc::EPOLLPRI];
    for (set, wanted) in sets.into_iter().zip(events) {
        let Some(set) = set.given() else { continue };
        let asked = set.read_many(call, end.div_ceil(64))?;
        let mut words = vec![0; asked.len()];
        for fd in (0..end).filter(|fd| asked[fd / 64] >> (fd % 64) & 1 == 1) {
            if ready(call, fd as Fd, &mut files).map_err(|_| EBADF)? & wanted != 0 {
                words[fd / 64] |= 1 << (fd % 64);
                count += 1;
            }
        }
        found.push((set, words));
    }
    if must_wait(call, count, timeout) {
        return call.block(Wait::Files(files), ERESTARTNOHAND);
    }
    found.iter().try_for_each(|(set, words)| set.write_many(call, words)).map(|()| count.into())
}

pub(super) fn select(
    call: &mut Call<'_>,
    end: i32,
    read: Ptr<u64>,
    write: Ptr<u64>,
    except: Ptr<u64>,
    timeout: Ptr<libc::timeval>,
) -> Result<Reply> {
    // Unlike other calls, this one takes more than a second of microseconds.
    if let Some(time) = timeout.read_if_given(call)?.filter(|time| time.tv_usec >= 1_000_000) {
        let tv_sec = time.tv_sec.saturating_add(time.tv_usec / 1_000_000);
        timeout.write(call, &libc::timeval { tv_sec, tv_usec: time.tv_usec % 1_000_000 })?;
    }
    with_timeout(call, timeout, |call, timeout| select_for(call, end, [read, write, except], timeout))
}

pub(super) fn pselect(
    call: &mut Call<'_>,
    end: i32,
    read: Ptr<u64>,
    write: Ptr<u64>,
    except: Ptr<u64>,
    timeout: TimePtr,
    mask: Ptr<[u64; 2]>,
) -> Result<Reply> {
    let [mask, size] = mask.read_if_given(call)?.unwrap_or_default();
    call.use_mask(Ptr::new(mask), size as usize)?;
    with_timeout(call, timeout.0, |call, timeout| select_for(call, end, [read, write, except], timeout))
}

pub(super) fn epoll_create(call: &mut Call<'_>, size: i32) -> Result<Fd> {
    ensure(size > 0, EINVAL).and_then(|()| epoll_create1(call, 0))
}

pub(super) fn epoll_create1(call: &mut Call<'_>, flags: i32) -> Result<Fd> {
    call.check_flags(flags, libc::EPOLL_CLOEXEC)?;
    call.create(flags, |_| Object::Epoll(Epoll::default()))
}

pub(super) fn epoll_ctl(
    call: &mut Call<'_>,
    epoll: Fd,
    operation: i32,
    fd: Fd,
    event: Ptr<EpollEvent>,
) -> Result<()> {
    let event = if operation == libc::EPOLL_CTL_DEL { EpollEvent::zeroed() } else { event.read(call)? };
    let epoll = call.file_or(epoll, EINVAL);
    ensure(epoll != Err(EBADF), EBADF)?;
    let file = call.file_or(fd, EPERM)?;
    ensure(!matches!(call.kernel.object(file), Object::Disk(_) | Object::Random), EPERM)?;
    super::signal::refresh_signalfd(call, file);
    call.kernel.epoll_control(epoll?, operation, (fd, file), event.events as i32, event.data)
}

fn epoll_wait_for(
    call: &mut Call<'_>,
    fd: Fd,
    to: Ptr<EpollEvent>,
    max: i32,
    timeout: Option<u64>,
) -> Result<Reply> {
    ensure(max > 0, EINVAL)?;
    let id = call.file_or(fd, EINVAL)?;
    let taken = call.kernel.take_events(id, max as usize)?;
    if must_wait(call, taken.len(), timeout) {
        call.hold(id);
        return call.block(Wait::Files(vec![id]), EINTR);
    }
    let events: Vec<EpollEvent> =
        taken.into_iter().map(|(events, data)| EpollEvent::new(events as u32, data)).collect();
    to.write_many(call, &events).map(|()| events.len().into())
}

pub(super) fn epoll_wait(
    call: &mut Call<'_>,
    fd: Fd,
    to: Ptr<EpollEvent>,
    max: i32,
    timeout: i32,
) -> Result<Reply> {
    epoll_wait_for(call, fd, to, max, milliseconds(timeout))
}

pub(super) fn epoll_pwait(
    call: &mut Call<'_>,
    fd: Fd,
    to: Ptr<EpollEvent>,
    max: i32,
    timeout: i32,
    mask: Ptr<u64>,
    size: usize,
) -> Result<Reply> {
    call.use_mask(mask, size)?;
    epoll_wait(call, fd, to, max, timeout)
}

pub(super) fn epoll_pwait2(
    call: &mut Call<'_>,
    fd: Fd,
    to: Ptr<EpollEvent>,
    max: i32,
    timeout: TimePtr,
    mask: Ptr<u64>,
    size: usize,
) -> Result<Reply> {
    call.use_mask(mask, size)?;
    let timeout = timeout.read(call)?;
    epoll_wait_for(call, fd, to, max, timeout)
}
