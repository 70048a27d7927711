//! Calls that change the content of files on the node's disk, and make it durable.

use super::args::PathPtr;
use super::names::check_space;
use super::path::{Found, Real};
use super::{Call, Reply};
use crate::DiskUse;
use crate::disk::{Ino, reader_of};
use crate::errno::{EBADF, EFBIG, EINVAL, EIO, EOPNOTSUPP, Result, ensure};
use crate::kernel::output::{Channel, Stream};
use crate::kernel::process::Wait;
use crate::kernel::{Fd, FileId, Object};
use crate::sys::fs::{flags, stat};
use std::io::Seek;
use std::ops::Range;

const ALL: Range<u64> = 0..u64::MAX;

/// Applies the disk's faults to a write, and logs it. Returns the range that it will write. `flags` are those of `pwritev2`.
pub(super) fn log_write(
    call: &mut Call<'_>,
    (fd, id): (Fd, FileId),
    offset: Option<u64>,
    count: usize,
    flags: i32,
) -> Result<Range<u64>> {
    let file = call.kernel.file(id);
    let Object::Disk(disk_file) = &file.object else { return Err(EBADF) };
    let (ino, reader, entry) = (disk_file.ino, disk_file.reader.clone(), disk_file.entry.clone());
    let size = stat(&reader)?.st_size as u64;
    let start = match offset {
        _ if file.flags & libc::O_APPEND != 0 || flags & libc::RWF_APPEND != 0 => size,
        Some(offset) => offset,
        None => call.duplicate(fd)?.stream_position()?,
    };
    let limit = call.kernel.process(call.pid).limits[libc::RLIMIT_FSIZE as usize][0];
    let range = start..(start + count as u64).min(limit).max(start);
    if range.is_empty() {
        return Ok(range);
    }
    if call.kernel.disk_state.fails_writes && !call.kernel.disk.is_memory(ino) {
        call.kernel.turn.disk.push(DiskUse::WriteError);
        return Err(EIO);
    }
    if range.end > size {
        check_space(call, &reader)?;
    }
    call.kernel.disk.before_write((ino, &reader), size, range.clone(), call.kernel.wall_clock())?;
    call.kernel.report_file(ino, entry.as_ref(), libc::IN_MODIFY);
    call.progress.changes_disk = true;
    Ok(range)
}

pub(super) fn write(
    call: &mut Call<'_>,
    (fd, id): (Fd, FileId),
    offset: Option<u64>,
    count: usize,
    flags: i32,
) -> Result<Reply> {
    if call.progress.sync.is_some() {
        return await_sync(call);
    }
    let range = log_write(call, (fd, id), offset, count, flags)?;
    let file = call.kernel.file(id);
    // `O_SYNC` includes the bit of `O_DSYNC`.
    let is_durable = file.flags & libc::O_DSYNC != 0 || flags & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
    match &file.object {
        Object::Disk(file) if is_durable && !range.is_empty() => {
            let ino = file.ino;
            call.progress.moved = call.native()? as usize;
            call.hold(id);
            begin_sync(call, Some(ino), range)
        }
        _ => Ok(Reply::Native),
    }
}

fn begin_sync(call: &mut Call<'_>, ino: Option<Ino>, range: Range<u64>) -> Result<Reply> {
    if ino.is_some_and(|ino| call.kernel.disk.is_memory(ino)) {
        return Ok(call.progress.moved.into());
    }
    let (sync, state) = (call.kernel.disk.begin_sync(ino, range)?, call.kernel.disk_state);
    call.kernel.turn.disk.push(DiskUse::Sync);
    call.kernel.turn.disk.extend(state.fails_syncs.then_some(DiskUse::SyncError));
    call.progress.sync = Some((sync, state.fails_syncs));
    call.progress.deadline = Some(call.kernel.now.saturating_add(state.sync_latency));
    await_sync(call)
}

/// Waits for the sync that the call has begun, and returns the bytes that it has written.
pub(super) fn await_sync(call: &mut Call<'_>) -> Result<Reply> {
    if call.time_left() > 0 {
        return Ok(Reply::Block(Wait::Delay));
    }
    let (sync, fails) = call.progress.sync.take().expect("the call has begun one");
    if fails {
        call.kernel.disk.fail_sync(&sync);
    } else if !call.kernel.disk_state.ignores_syncs {
        call.kernel.disk.finish_sync(&sync);
    }
    let has_failed = sync.ino.map_or(fails, |ino| {
        let (unseen, failed) = (call.kernel.disk.reported_syncs(ino), call.kernel.disk.report_syncs(ino));
        match call.progress.held.map(|id| &mut call.kernel.file(id).object) {
            Some(Object::Disk(file)) => std::mem::replace(&mut file.reported_syncs, failed) < failed,
            _ => unseen < failed,
        }
    });
    ensure(!has_failed, EIO).map(|()| call.progress.moved.into())
}

/// Also `fdatasync`: the metadata that it may skip is never at risk.
pub(super) fn fsync(call: &mut Call<'_>, fd: Fd) -> Result<Reply> {
    if call.progress.sync.is_some() {
        return await_sync(call);
    }
    let Found::Real(real) = call.find_fd(fd.max(-1))? else { return Err(EINVAL) };
    ensure(flags(&real.file)? & libc::O_PATH == 0, EBADF)?;
    ensure(matches!(real.kind(), libc::S_IFREG | libc::S_IFDIR), EINVAL)?;
    if !call.kernel.disk.holds(&real.stat) {
        return Ok(call.progress.moved.into());
    }
    let ino = call.kernel.disk.ino(&real.stat);
    call.kernel.lookup(call.pid, fd).into_iter().for_each(|id| call.hold(id));
    begin_sync(call, Some(ino), ALL)
}

pub(super) fn sync(call: &mut Call<'_>) -> Result<Reply> {
    sync_all(call).or(Ok(0.into()))
}

pub(super) fn syncfs(call: &mut Call<'_>, fd: Fd) -> Result<Reply> {
    call.duplicate(fd)?;
    sync_all(call)
}

fn sync_all(call: &mut Call<'_>) -> Result<Reply> {
    if call.progress.sync.is_some() { await_sync(call) } else { begin_sync(call, None, ALL) }
}

/// A shared mapping of a file.
pub(super) struct Mapping {
    pub(super) addresses: Range<u64>,
    pub(super) offset: u64,
    pub(super) ino: Ino,
}

pub(super) fn shared_mappings(call: &mut Call<'_>) -> Result<Vec<Mapping>> {
    let maps = std::fs::read(call.real.proc("maps"))?;
    let hexadecimal = |text| u64::from_str_radix(text, 16).ok();
    let parse = |line| {
        let [addresses, access, offset, device, inode] =
            str::split(line, ' ').take(5).collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let ((start, end), (major, minor)) =
            (addresses.split_once('-')?, device.split_once(':').filter(|_| access.ends_with('s'))?);
        let device = libc::makedev(hexadecimal(major)? as u32, hexadecimal(minor)? as u32);
        let ino = call.kernel.disk.number(device, inode.parse().ok()?);
        Some(Mapping { addresses: hexadecimal(start)?..hexadecimal(end)?, offset: hexadecimal(offset)?, ino })
    };
    Ok(String::from_utf8_lossy(&maps).lines().filter_map(parse).collect())
}

pub(super) fn msync(call: &mut Call<'_>, address: u64, length: u64, flags: i32) -> Result<Reply> {
    if call.progress.sync.is_some() {
        return await_sync(call);
    }
    call.native()?;
    let mut synced: Option<(Ino, Range<u64>)> = None;
    for Mapping { addresses, offset, ino } in
        shared_mappings(call)?.into_iter().filter(|_| flags & libc::MS_SYNC != 0)
    {
        let part = address.max(addresses.start)..address.saturating_add(length).min(addresses.end);
        if !part.is_empty() {
            let range = offset + (part.start - addresses.start)..offset + (part.end - addresses.start);
            synced = Some(match synced {
                None => (ino, range),
                Some((first, known)) if first == ino => {
                    (ino, known.start.min(range.start)..known.end.max(range.end))
                }
                // Several files in one call are rare enough to sync everything.
                Some(_) => return sync_all(call),
            });
        }
    }
    synced.map_or(Ok(0.into()), |(ino, range)| begin_sync(call, Some(ino), range))
}

pub(super) fn mmap(
    call: &mut Call<'_>,
    _address: u64,
    _length: u64,
    protection: i32,
    flags: i32,
    fd: Fd,
) -> Result<Reply> {
    if let Some(Object::Disk(file)) = call.file(fd).map(|id| call.kernel.object(id))
        && flags & libc::MAP_ANONYMOUS == 0
        && protection != libc::PROT_READ
    {
        let (ino, reader) = (file.ino, file.reader.clone());
        call.kernel.disk.map(ino, &reader)?;
    }
    Ok(Reply::Native)
}

/// Runs `work`, which gives a file on the disk the size `size`.
pub(super) fn resize<T>(
    call: &mut Call<'_>,
    file: &Real,
    size: u64,
    work: impl FnOnce(&mut Call<'_>) -> Result<T>,
) -> Result<T> {
    let ino = call.kernel.disk.ino(&file.stat);
    let resize = call.kernel.disk.before_resize(ino, &file.file, size)?;
    let result = work(call)?;
    call.kernel.disk.after_resize(resize, call.kernel.wall_clock());
    call.progress.changes_disk = true;
    super::attributes::report(call, file, libc::IN_MODIFY);
    Ok(result)
}

fn own_file(call: &Call<'_>, found: Found) -> Option<Real> {
    let Found::Real(real) = found else { return None };
    (real.kind() == libc::S_IFREG && call.kernel.disk.holds(&real.stat)).then_some(real)
}

fn truncate_to(call: &mut Call<'_>, found: Found, size: i64) -> Result<Reply> {
    // Go's SDK stops reporting if it cannot truncate its file.
    if let Found::Simulated(id) = found
        && let Object::Output(Stream { channel: Channel::Records, .. }) = call.kernel.object(id)
    {
        return Ok(0.into());
    }
    let (Some(file), Ok(size)) = (own_file(call, found), u64::try_from(size)) else {
        return Ok(Reply::Native);
    };
    resize(call, &file, size, |call| call.native()).map(Reply::from)
}

pub(super) fn truncate(call: &mut Call<'_>, path: PathPtr, size: i64) -> Result<Reply> {
    let found = call.find(libc::AT_FDCWD, &path.read(call)?, 0)?;
    if let Found::Real(real) = &found
        && real.kind() == libc::S_IFREG
    {
        call.check_access(real, libc::W_OK)?;
    }
    truncate_to(call, found, size)
}

pub(super) fn ftruncate(call: &mut Call<'_>, fd: Fd, size: i64) -> Result<Reply> {
    let found = call.find_fd(fd.max(-1))?;
    truncate_to(call, found, size)
}

pub(super) fn fallocate(call: &mut Call<'_>, fd: Fd, mode: i32, offset: i64, length: i64) -> Result<Reply> {
    const PUNCH: i32 = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
    let found = call.find_fd(fd.max(-1))?;
    let (Some(file), Some(_)) = (own_file(call, found), call.file(fd)) else { return Ok(Reply::Native) };
    ensure(offset >= 0 && length > 0, EINVAL)?;
    let (start, end, size) =
        (offset as u64, offset.checked_add(length).ok_or(EFBIG)? as u64, file.stat.st_size as u64);
    match mode {
        // The file stays sparse, since its pages would be the simulator's memory.
        0 if end > size => {
            check_space(call, &file.file)?;
            resize(call, &file, end, |call| call.syscall(libc::SYS_ftruncate, [fd as u64, end]))
                .map(Reply::from)
        }
        0 | libc::FALLOC_FL_KEEP_SIZE => Ok(0.into()),
        PUNCH => {
            let (reader, ino, mut at) = (reader_of(&file.file)?, call.kernel.disk.ino(&file.stat), start);
            while let Some(data) = crate::sys::fs::next_data(&reader, at).filter(|data| data.start < end) {
                at = data.end;
                let range = data.start..data.end.min(end);
                call.kernel.disk.before_write((ino, &reader), size, range, call.kernel.wall_clock())?;
            }
            call.native().map(Reply::from)
        }
        _ => Err(call.unsupported(format_args!("fallocate with mode {mode:#x}"), EOPNOTSUPP)),
    }
}
