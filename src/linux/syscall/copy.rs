//! Calls that copy between two fds.

use super::args::Ptr;
use super::io::{CHUNK, raise_sigpipe};
use super::{Call, Reply, storage};
use crate::errno::{EAGAIN, EBADF, EINVAL, EPIPE, ESPIPE, Result, ensure};
use crate::kernel::io::Outgoing;
use crate::kernel::{Fd, FileId, Object};

use crate::sys::fs::{flags, stat};
use std::fs::File;
use std::io::{Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;

/// The source or the destination of a copy.
enum End {
    Simulated(FileId),
    /// With a pointer, the file's own offset stays as it is.
    Real {
        fd: Fd,
        file: File,
        pointer: Option<Ptr<i64>>,
    },
}

impl End {
    fn new(call: &mut Call<'_>, fd: Fd, pointer: Ptr<i64>, forbidden_mode: i32) -> Result<End> {
        if let Some(id) =
            call.kernel.lookup(call.pid, fd).filter(|id| !matches!(call.kernel.object(*id), Object::Disk(_)))
        {
            ensure(call.kernel.file(id).flags & libc::O_ACCMODE != forbidden_mode, EBADF)?;
            ensure(pointer.given().is_none(), ESPIPE)?;
            return Ok(End::Simulated(id));
        }
        let file = call.duplicate(fd)?;
        ensure(flags(&file)? & libc::O_ACCMODE != forbidden_mode, EBADF)?;
        ensure(forbidden_mode == libc::O_WRONLY || flags(&file)? & libc::O_APPEND == 0, EINVAL)?;
        Ok(End::Real { fd, file, pointer: pointer.given() })
    }

    fn is_pipe(&self, call: &Call<'_>) -> bool {
        matches!(self, End::Simulated(id) if matches!(call.kernel.object(*id), Object::Pipe(_) | Object::Output { .. }))
    }

    /// Returns the device and the inode.
    fn inode(&self, call: &Call<'_>) -> Result<(u64, u64)> {
        match self {
            End::Simulated(id) => Ok((0, super::stat::identify(call, *id).1)),
            End::Real { file, .. } => stat(file).map(|stat| (stat.st_dev, stat.st_ino)),
        }
    }

    fn offset(&self, call: &Call<'_>) -> Result<u64> {
        match self {
            End::Real { pointer: Some(pointer), .. } => {
                u64::try_from(pointer.read(call)?).map_err(|_| EINVAL)
            }
            End::Real { file, .. } => Ok({ file }.stream_position()?),
            End::Simulated(_) => Ok(0),
        }
    }

    fn set_offset(&self, call: &Call<'_>, offset: u64) -> Result<()> {
        match self {
            End::Real { pointer: Some(pointer), .. } => pointer.write(call, &(offset as i64)),
            End::Real { file, .. } => Ok({ file }.seek(SeekFrom::Start(offset)).map(drop)?),
            End::Simulated(_) => Ok(()),
        }
    }
}

/// Copies one chunk. With `EAGAIN`, returns the file that is not ready.
fn copy_chunk(
    call: &mut Call<'_>,
    from: &End,
    to: &End,
    max: usize,
    expects_more: bool,
) -> Result<std::result::Result<usize, FileId>> {
    let (from_offset, to_offset) = (from.offset(call)?, to.offset(call)?);
    let data = match from {
        End::Simulated(id) => match call.kernel.peek(*id, max, false) {
            Err(EAGAIN) => return Ok(Err(*id)),
            incoming => incoming?.data,
        },
        End::Real { file, .. } => {
            let mut data = vec![0; max];
            let count = file.read_at(&mut data, from_offset).map_err(|_| EINVAL)?;
            data[..count].to_vec()
        }
    };
    let count = match to {
        _ if data.is_empty() => 0,
        End::Simulated(id) => {
            let mut outgoing = Outgoing { data: &data, pid: call.pid, expects_more, ..Outgoing::default() };
            match call.kernel.write(*id, &mut outgoing) {
                Err(EAGAIN) => return Ok(Err(*id)),
                Err(EPIPE) => {
                    raise_sigpipe(call);
                    return Err(EPIPE);
                }
                count => count?,
            }
        }
        End::Real { fd, file, .. } if stat(file)?.st_mode & libc::S_IFMT == libc::S_IFREG => {
            if let Some(id) = call.kernel.lookup(call.pid, *fd) {
                storage::log_write(call, (*fd, id), Some(to_offset), data.len(), 0)?;
            }
            file.write_at(&data, to_offset)?
        }
        End::Real { file, .. } => { file }.write(&data)?,
    };
    if let End::Simulated(id) = from {
        let passed = call.kernel.consume(*id, count);
        call.kernel.release_passed(passed);
    }
    from.set_offset(call, from_offset + count as u64)?;
    to.set_offset(call, to_offset + count as u64)?;
    Ok(Ok(count))
}

/// Copies from a real file until `count` is reached, and from a simulated one what is there.
fn copy(call: &mut Call<'_>, from: &End, to: &End, count: usize, splice_flags: u32) -> Result<Reply> {
    let pipes_block = splice_flags & libc::SPLICE_F_NONBLOCK == 0;
    let expects_more = splice_flags & libc::SPLICE_F_MORE != 0;
    if call.progress.sync.is_some() {
        return storage::await_sync(call);
    }
    while call.progress.moved < count {
        match copy_chunk(call, from, to, CHUNK.min(count - call.progress.moved), expects_more) {
            Ok(Ok(0)) => break,
            Ok(Ok(copied)) => call.progress.moved += copied,
            Ok(Err(id))
                if (pipes_block || call.kernel.object(id).is_socket())
                    && !(to.is_pipe(call) && call.progress.moved > 0) =>
            {
                let result = call.wait_for(id, matches!(to, End::Simulated(to) if *to == id));
                return call.or_partial(result);
            }
            Ok(Err(_)) => return call.or_partial(Err(EAGAIN)),
            Err(error) => return call.or_partial(Err(error)),
        }
        if let End::Simulated(_) = from {
            break;
        }
    }
    match to {
        End::Real { fd, file, .. } if flags(file)? & libc::O_DSYNC != 0 => storage::fsync(call, *fd),
        _ => Ok(call.progress.moved.into()),
    }
}

pub(super) fn sendfile(
    call: &mut Call<'_>,
    to: Fd,
    from: Fd,
    offset: Ptr<i64>,
    count: usize,
) -> Result<Reply> {
    let from = End::new(call, from, offset, libc::O_WRONLY)?;
    let to = End::new(call, to, Ptr::new(0), libc::O_RDONLY)?;
    ensure(matches!(from, End::Real { .. }) || to.is_pipe(call) && !from.is_pipe(call), EINVAL)?;
    ensure(isize::try_from(count).is_ok(), EINVAL)?;
    copy(call, &from, &to, count, 0)
}

pub(super) fn splice(
    call: &mut Call<'_>,
    from: Fd,
    from_offset: Ptr<i64>,
    to: Fd,
    to_offset: Ptr<i64>,
    count: usize,
    flags: u32,
) -> Result<Reply> {
    call.check_flags(flags as i32, 0xf)?;
    let from = End::new(call, from, from_offset, libc::O_WRONLY)?;
    let to = End::new(call, to, to_offset, libc::O_RDONLY)?;
    ensure(from.is_pipe(call) || to.is_pipe(call), EINVAL)?;
    ensure(from.inode(call)? != to.inode(call)?, EINVAL)?;
    copy(call, &from, &to, count, flags)
}

pub(super) fn copy_file_range(
    call: &mut Call<'_>,
    from: Fd,
    from_offset: Ptr<i64>,
    to: Fd,
    to_offset: Ptr<i64>,
    count: usize,
    flags: u32,
) -> Result<Reply> {
    for fd in [from, to] {
        ensure(stat(&call.duplicate(fd)?)?.st_mode & libc::S_IFMT == libc::S_IFREG && flags == 0, EINVAL)?;
    }
    let from = End::new(call, from, from_offset, libc::O_WRONLY)?;
    let to = End::new(call, to, to_offset, libc::O_RDONLY).map_err(|_| EBADF)?;
    if from.inode(call)? == to.inode(call)? {
        ensure(from.offset(call)?.abs_diff(to.offset(call)?) >= count as u64, EINVAL)?;
    }
    copy(call, &from, &to, count, libc::SPLICE_F_NONBLOCK)
}
