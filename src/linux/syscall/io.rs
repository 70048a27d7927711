//! Reads and writes, for all kinds of files.

use super::args::Ptr;
use super::buffers::Buffers;
use super::{Call, Reply, signal, storage};
use crate::arch::layout::Iovec;
use crate::errno::{EAGAIN, EINVAL, EOPNOTSUPP, EPIPE, ESPIPE, Result, ensure};
use crate::kernel::io::{Incoming, Outgoing, Passed};
use crate::kernel::output::Stream;
use crate::kernel::{Fd, FileId, Object, Signal};
use libc::{MSG_DONTWAIT, MSG_NOSIGNAL, MSG_PEEK, MSG_TRUNC, MSG_WAITALL};

/// The simulator copies at most this many bytes at a time. No datagram is longer.
pub(super) const CHUNK: usize = 1 << 18;

/// The outcome of an attempt to receive.
pub(super) enum Received {
    /// The call returns `count`. `is_cut` if a datagram was longer than the buffers.
    Done {
        count: usize,
        is_cut: bool,
        incoming: Incoming,
        passed: Vec<Passed>,
    },
    Blocked(Reply),
}

/// Returns whether a call has transferred something, and must leave the error of a TCP socket to the next one.
fn leaves_error(call: &Call<'_>, id: FileId) -> bool {
    call.progress.moved > 0
        && matches!(call.kernel.object(id), Object::Inet(_))
        && call.kernel.poll(id) & libc::EPOLLERR != 0
}

/// Returns the number of bytes for which a read waits, if its buffers hold them.
fn wanted(call: &mut Call<'_>, id: FileId, flags: i32) -> usize {
    if !call.kernel.is_stream(id) {
        0
    } else if flags & MSG_WAITALL != 0 || matches!(call.kernel.object(id), Object::Random) {
        usize::MAX
    } else {
        let options = call.kernel.options(id);
        options.map_or(0, |options| options.get((libc::SOL_SOCKET, libc::SO_RCVLOWAT)) as usize)
    }
}

/// Reads from a simulated file. `flags` are those of `recv`.
pub(super) fn receive(call: &mut Call<'_>, id: FileId, buffers: &Buffers, flags: i32) -> Result<Received> {
    let (is_stream, blocks) = (call.kernel.is_stream(id), flags & MSG_DONTWAIT == 0 && call.is_blocking(id));
    let is_tcp = is_stream && matches!(call.kernel.object(id), Object::Inet(_));
    let wanted = wanted(call, id, flags).min(buffers.length());
    loop {
        let moved = call.progress.moved;
        let partial =
            Received::Done { count: moved, is_cut: false, incoming: Incoming::default(), passed: Vec::new() };
        if leaves_error(call, id) {
            return Ok(partial);
        }
        let incoming = match call.kernel.peek(id, (buffers.length() - moved).min(CHUNK), blocks) {
            Ok(incoming) => incoming,
            Err(error) => {
                let result = if error == EAGAIN && blocks { call.wait_for(id, false) } else { Err(error) };
                return Ok(match call.or_partial(result)? {
                    Reply::Value(_) => partial,
                    blocked => Received::Blocked(blocked),
                });
            }
        };
        let length = incoming.data.len();
        let is_short_peek = flags & MSG_PEEK != 0 && length < wanted.min(CHUNK);
        let is_open = |call: &Call<'_>| call.kernel.poll(id) & (libc::EPOLLRDHUP | libc::EPOLLERR) == 0;
        if is_short_peek
            && is_tcp
            && blocks
            && is_open(call)
            && let Ok(blocked) = call.wait_for(id, false)
        {
            return Ok(Received::Blocked(blocked));
        }
        let discards = flags & MSG_TRUNC != 0 && is_tcp;
        let count = if discards { length } else { buffers.scatter(call, moved, &incoming.data)? };
        let passed = if flags & MSG_PEEK == 0 { call.kernel.consume(id, length) } else { Vec::new() };
        call.progress.moved += count;
        if flags & MSG_PEEK != 0 || count == 0 || !passed.is_empty() || call.progress.moved >= wanted {
            let is_cut = count < length;
            let count = if flags & MSG_TRUNC != 0 { moved + length } else { moved + count };
            return Ok(Received::Done { count, is_cut, incoming, passed });
        }
    }
}

/// Writes to a simulated file. `flags` are those of `send`, and `outgoing` has everything but the data.
pub(super) fn send(
    call: &mut Call<'_>,
    id: FileId,
    buffers: &Buffers,
    flags: i32,
    mut outgoing: Outgoing<'_>,
) -> Result<Reply> {
    while !leaves_error(call, id) {
        let data = match buffers.gather(call, call.progress.moved, CHUNK) {
            Ok(data) => data,
            Err(error) => return call.or_partial(Err(error)),
        };
        let passed = std::mem::take(&mut outgoing.passed);
        let expects_more = outgoing.expects_more || call.progress.moved + data.len() < buffers.length();
        let mut chunk = Outgoing { data: &data, pid: call.pid, passed, expects_more, ..outgoing };
        match call.kernel.write(id, &mut chunk) {
            Ok(count) => call.progress.moved += count,
            Err(EAGAIN) if flags & MSG_DONTWAIT == 0 => {
                let result = call.wait_for(id, true);
                return call.or_partial(result);
            }
            Err(error) => {
                let is_pipe = matches!(call.kernel.object(id), Object::Pipe(_));
                if error == EPIPE
                    && flags & MSG_NOSIGNAL == 0
                    && call.kernel.is_stream(id)
                    && (is_pipe || call.progress.moved == 0)
                {
                    raise_sigpipe(call);
                }
                return call.or_partial(Err(error));
            }
        }
        if call.progress.moved == buffers.length() || !call.kernel.is_stream(id) {
            break;
        }
    }
    Ok(call.progress.moved.into())
}

pub(super) fn raise_sigpipe(call: &mut Call<'_>) {
    call.kernel.signals.push(Signal { tid: Some(call.tid), ..Signal::new(libc::SIGPIPE, call.pid) });
}

fn read_into(
    call: &mut Call<'_>,
    fd: Fd,
    flags: i32,
    buffers: impl FnOnce(&Call<'_>) -> Result<Buffers>,
) -> Result<Reply> {
    let Some(id) =
        call.file(fd).filter(|id| !matches!(call.kernel.object(*id), Object::Disk(_) | Object::PidFd(_)))
    else {
        return Ok(Reply::Native);
    };
    let buffers = buffers(call)?;
    match call.kernel.object(id) {
        Object::SignalFd { .. } => return signal::read_signalfd(call, id, &buffers),
        object if object.is_socket() && buffers.length() == 0 => return Ok(0.into()),
        _ => {}
    }
    match receive(call, id, &buffers, flags)? {
        Received::Done { count, passed, .. } => {
            call.kernel.release_passed(passed);
            Ok(count.into())
        }
        Received::Blocked(reply) => Ok(reply),
    }
}

pub(super) fn read(call: &mut Call<'_>, fd: Fd, buffer: Ptr<u8>, count: usize) -> Result<Reply> {
    read_into(call, fd, 0, |_| Ok(Buffers::one(buffer.0, count)))
}

pub(super) fn readv(call: &mut Call<'_>, fd: Fd, iov: Ptr<Iovec>, count: u32) -> Result<Reply> {
    read_into(call, fd, 0, |call| Buffers::read(call, iov.0, count as usize))
}

pub(super) fn preadv2(
    call: &mut Call<'_>,
    fd: Fd,
    iov: Ptr<Iovec>,
    count: u32,
    offset: i64,
    _high: u64,
    flags: i32,
) -> Result<Reply> {
    if offset != -1 {
        // Whether a real file is in the page cache differs between runs.
        return call.native_with(5, (flags & !libc::RWF_NOWAIT) as u64).map(Reply::from);
    }
    let flags = if flags & libc::RWF_NOWAIT != 0 { MSG_DONTWAIT } else { 0 };
    read_into(call, fd, flags, |call| Buffers::read(call, iov.0, count as usize))
}

/// `flags` are those of `pwritev2`.
fn write_from(
    call: &mut Call<'_>,
    fd: Fd,
    offset: Option<i64>,
    flags: i32,
    buffers: impl FnOnce(&Call<'_>) -> Result<Buffers>,
) -> Result<Reply> {
    let Some(id) = call.file(fd) else { return Ok(Reply::Native) };
    let buffers = buffers(call)?;
    let offset = offset.map(|offset| u64::try_from(offset).map_err(|_| EINVAL)).transpose()?;
    if let Object::Disk(_) = call.kernel.object(id) {
        return storage::write(call, (fd, id), offset, buffers.length(), flags);
    }
    ensure(offset.is_none(), ESPIPE)?;
    let flags = if flags & libc::RWF_NOWAIT != 0 { MSG_DONTWAIT } else { 0 };
    send(call, id, &buffers, flags, Outgoing::default())
}

pub(super) fn write(call: &mut Call<'_>, fd: Fd, buffer: Ptr<u8>, count: usize) -> Result<Reply> {
    write_from(call, fd, None, 0, |_| Ok(Buffers::one(buffer.0, count)))
}

pub(super) fn writev(call: &mut Call<'_>, fd: Fd, iov: Ptr<Iovec>, count: u32) -> Result<Reply> {
    // The two parts are the buffer of musl's stdio, and the new data.
    if count == 2
        && call.file(fd).is_some_and(|id| matches!(call.kernel.object(id), Object::Output(Stream::STDOUT)))
    {
        call.kernel.buffers.suspect(call.pid, &call.real.proc("exe"));
    }
    write_from(call, fd, None, 0, |call| Buffers::read(call, iov.0, count as usize))
}

pub(super) fn pwrite(
    call: &mut Call<'_>,
    fd: Fd,
    buffer: Ptr<u8>,
    count: usize,
    offset: i64,
) -> Result<Reply> {
    write_from(call, fd, Some(offset), 0, |_| Ok(Buffers::one(buffer.0, count)))
}

pub(super) fn pwritev(
    call: &mut Call<'_>,
    fd: Fd,
    iov: Ptr<Iovec>,
    count: u32,
    offset: i64,
) -> Result<Reply> {
    write_from(call, fd, Some(offset), 0, |call| Buffers::read(call, iov.0, count as usize))
}

pub(super) fn pwritev2(
    call: &mut Call<'_>,
    fd: Fd,
    iov: Ptr<Iovec>,
    count: u32,
    offset: i64,
    _high: u64,
    flags: i32,
) -> Result<Reply> {
    let known = libc::RWF_HIPRI | libc::RWF_DSYNC | libc::RWF_SYNC | libc::RWF_NOWAIT | libc::RWF_APPEND;
    call.check_flags(flags, known).map_err(|_| EOPNOTSUPP)?;
    let offset = if offset == -1 { None } else { Some(offset) };
    write_from(call, fd, offset, flags, |call| Buffers::read(call, iov.0, count as usize))
}
