//! Calls that describe files. Inodes, devices, owners and times are replaced, since the real ones differ between runs.

use super::args::{PathPtr, Ptr};
use super::path::{Found, Real, fd_of};
use super::{Call, Reply};
use crate::arch::layout::Pod;
use crate::disk::{FileSystem, MountPoint, Times};
use crate::errno::{EINVAL, Result, ensure};
use crate::kernel::output::Stream;
use crate::kernel::{Fd, FileId, Object};
use crate::sys::fs;
use crate::{EPOCH, SECOND, limits};
use libc::{AT_EMPTY_PATH, AT_FDCWD, AT_SYMLINK_NOFOLLOW};
use std::path::Path;

/// The devices of the real files that a node sees, and of anonymous files.
const SYSTEM: u64 = libc::makedev(8, 2);
const VIRTUAL: u64 = libc::makedev(0, 3);
const BLOCK: i64 = 4_096;

/// Returns the mode and the inode of a simulated file, and its name in `/proc/self/fd`.
pub(super) fn identify(call: &Call<'_>, id: FileId) -> (u32, u64, String) {
    // Far above the inodes of files.
    let ino = |number: u64| (1 << 30) + number;
    let anonymous = |name: &str| (0o600, ino(0), format!("anon_inode:{name}"));
    let pipe = |number: u64| (libc::S_IFIFO | 0o600, ino(number), format!("pipe:[{}]", ino(number)));
    match call.kernel.object(id) {
        Object::Pipe(end) => pipe(end.pipe.0),
        Object::Output(stream) => pipe((1 << 29) + stream.channel as u64),
        Object::Epoll(_) => anonymous("[eventpoll]"),
        Object::EventFd { .. } => anonymous("[eventfd]"),
        Object::TimerFd(_) => anonymous("[timerfd]"),
        Object::SignalFd { .. } => anonymous("[signalfd]"),
        Object::Inotify(_) => anonymous("inotify"),
        Object::PidFd(_) => anonymous("[pidfd]"),
        _ => (libc::S_IFSOCK | 0o777, ino(id.0), format!("socket:[{}]", ino(id.0))),
    }
}

fn mount_of(call: &Call<'_>, real: &Real) -> Option<MountPoint> {
    let mounts = &call.kernel.disk.mounts;
    // Each device is a real mount of its own.
    mounts.of(&real.file).or_else(|| (real.kind() == libc::S_IFCHR).then(|| mounts.around(Path::new("/dev"))))
}

fn describe(call: &mut Call<'_>, found: &Found) -> libc::stat {
    let (mut stat, mut times, mut owner) =
        (libc::stat::zeroed(), Times::at(EPOCH), call.kernel.ids_of(call.pid));
    (stat.st_dev, stat.st_nlink, stat.st_blksize) = (VIRTUAL, 1, BLOCK as libc::blksize_t);
    match found {
        Found::Simulated(id) => {
            if let Object::Output(Stream::STDOUT) = call.kernel.object(*id) {
                call.kernel.buffers.suspect(call.pid, &call.real.proc("exe"));
            }
            (stat.st_mode, stat.st_ino, _) = identify(call, *id);
        }
        Found::Real(real) => {
            let ino = call.kernel.disk.ino(&real.stat);
            (stat.st_ino, stat.st_mode, stat.st_rdev) = (ino.0, real.stat.st_mode, real.stat.st_rdev);
            (stat.st_size, stat.st_blocks) = (real.stat.st_size, real.stat.st_blocks);
            if call.kernel.disk.holds(&real.stat) {
                (stat.st_nlink, times) = (call.kernel.disk.links(&real.stat), *call.kernel.disk.times(ino));
            } else if real.stat.st_nlink == 0 {
                stat.st_nlink = 0;
            } else if matches!(real.kind(), libc::S_IFREG | libc::S_IFDIR | libc::S_IFLNK)
                && real.stat.st_dev != call.tracees.proc_device
            {
                // Caches such as Python's compare the real time of modification.
                let modified =
                    i128::from(real.stat.st_mtime) * i128::from(SECOND) + i128::from(real.stat.st_mtime_nsec);
                times = Times { accessed: modified, modified, changed: modified };
                (stat.st_dev, stat.st_nlink, owner) = (SYSTEM, real.stat.st_nlink, [0; 2]);
            }
            stat.st_dev = mount_of(call, real).map_or(stat.st_dev, MountPoint::device);
            if let Some(ownership) = call.kernel.disk.ownership(&real.stat) {
                owner = ownership.ids;
                stat.st_mode &= !ownership.hidden_bits;
                if real.kind() == libc::S_IFREG && call.kernel.disk.is_missing(&real.stat) {
                    stat.st_blocks = (stat.st_size + BLOCK - 1) / BLOCK * (BLOCK / 512);
                }
            }
            if real.kind() == libc::S_IFDIR {
                (stat.st_size, stat.st_blocks) = (BLOCK, BLOCK / 512);
            }
        }
    }
    let split = |time: i128| (time.div_euclid(SECOND.into()) as i64, time.rem_euclid(SECOND.into()) as i64);
    [stat.st_uid, stat.st_gid] = owner;
    (stat.st_atime, stat.st_atime_nsec) = split(times.accessed);
    (stat.st_mtime, stat.st_mtime_nsec) = split(times.modified);
    (stat.st_ctime, stat.st_ctime_nsec) = split(times.changed);
    stat
}

fn describe_at(call: &mut Call<'_>, from: Fd, path: PathPtr, flags: i32) -> Result<libc::stat> {
    let known = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | libc::AT_NO_AUTOMOUNT | libc::AT_STATX_SYNC_TYPE;
    call.check_flags(flags, known)?;
    let found = call.find(from, &path.read(call)?, flags)?;
    Ok(describe(call, &found))
}

pub(super) fn stat(call: &mut Call<'_>, path: PathPtr, to: Ptr<libc::stat>) -> Result<()> {
    fstatat(call, AT_FDCWD, path, to, 0)
}

pub(super) fn lstat(call: &mut Call<'_>, path: PathPtr, to: Ptr<libc::stat>) -> Result<()> {
    fstatat(call, AT_FDCWD, path, to, AT_SYMLINK_NOFOLLOW)
}

pub(super) fn fstat(call: &mut Call<'_>, fd: Fd, to: Ptr<libc::stat>) -> Result<()> {
    let found = call.find_fd(fd.max(-1))?;
    let stat = describe(call, &found);
    to.write(call, &stat)
}

pub(super) fn fstatat(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    to: Ptr<libc::stat>,
    flags: i32,
) -> Result<()> {
    let stat = describe_at(call, from, path, flags)?;
    to.write(call, &stat)
}

pub(super) fn statx(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    flags: i32,
    _mask: u32,
    to: Ptr<libc::statx>,
) -> Result<()> {
    let (stat, mut statx) = (describe_at(call, from, path, flags)?, libc::statx::zeroed());
    (statx.stx_mask, statx.stx_blksize, statx.stx_nlink) =
        (libc::STATX_BASIC_STATS, BLOCK as u32, stat.st_nlink as _);
    (statx.stx_uid, statx.stx_gid, statx.stx_mode, statx.stx_ino) =
        (stat.st_uid, stat.st_gid, stat.st_mode as u16, stat.st_ino);
    (statx.stx_size, statx.stx_blocks) = (stat.st_size as u64, stat.st_blocks as u64);
    (statx.stx_atime.tv_sec, statx.stx_atime.tv_nsec) = (stat.st_atime, stat.st_atime_nsec as u32);
    (statx.stx_mtime.tv_sec, statx.stx_mtime.tv_nsec) = (stat.st_mtime, stat.st_mtime_nsec as u32);
    (statx.stx_ctime.tv_sec, statx.stx_ctime.tv_nsec) = (stat.st_ctime, stat.st_ctime_nsec as u32);
    (statx.stx_dev_major, statx.stx_dev_minor) = (libc::major(stat.st_dev), libc::minor(stat.st_dev));
    (statx.stx_rdev_major, statx.stx_rdev_minor) = (libc::major(stat.st_rdev), libc::minor(stat.st_rdev));
    to.write(call, &statx)
}

/// A file system has 64 GiB, half of which is free. Some servers refuse to start with less than a few times [`limits::DISK`].
fn describe_file_system(call: &mut Call<'_>, found: Found, to: Ptr<libc::statfs>) -> Result<()> {
    const BLOCKS: u64 = 16 * limits::DISK / BLOCK as u64;
    let Found::Real(real) = found else { return call.native().map(drop) };
    let file_system = mount_of(call, &real).map_or(FileSystem::Disk, |mount| mount.file_system);
    let (blocks, free) = match file_system {
        FileSystem::Proc | FileSystem::Sys => (0, 0),
        _ if call.kernel.disk_state.is_full && file_system != FileSystem::Memory => (BLOCKS, 0),
        _ => (BLOCKS, BLOCKS / 2),
    };

    let mut statfs = fs::statfs(&real.file)?;
    statfs.f_fsid = libc::statfs::zeroed().f_fsid;
    (statfs.f_type, statfs.f_bsize, statfs.f_frsize) = (file_system.magic(), BLOCK, BLOCK);
    (statfs.f_blocks, statfs.f_bfree, statfs.f_bavail) = (blocks, free, free);
    (statfs.f_files, statfs.f_ffree) = (blocks, blocks / 2);
    to.write(call, &statfs)
}

pub(super) fn statfs(call: &mut Call<'_>, path: PathPtr, to: Ptr<libc::statfs>) -> Result<()> {
    let found = call.find(AT_FDCWD, &path.read(call)?, 0)?;
    describe_file_system(call, found, to)
}

pub(super) fn fstatfs(call: &mut Call<'_>, fd: Fd, to: Ptr<libc::statfs>) -> Result<()> {
    let found = call.find_fd(fd.max(-1))?;
    describe_file_system(call, found, to)
}

pub(super) fn getdents64(call: &mut Call<'_>, fd: Fd, buffer: Ptr<u8>, _size: u32) -> Result<usize> {
    /// The offset of `d_reclen`. An entry starts with its inode.
    const LENGTH: usize = 16;
    let count = call.native()? as usize;
    if count > 0 {
        let (mut entries, device, mut at) =
            (buffer.read_many(call, count)?, fs::stat(&call.duplicate(fd)?)?.st_dev, 0);
        while at < count {
            let ino = call.kernel.disk.number(device, u64::from_bytes(&entries[at..]));
            entries[at..at + 8].copy_from_slice(&ino.0.to_ne_bytes());
            at += usize::from(u16::from_bytes(&entries[at + LENGTH..])).max(LENGTH);
        }
        buffer.write_many(call, &entries)?;
    }

    Ok(count)
}

pub(super) fn readlink(call: &mut Call<'_>, path: PathPtr, buffer: Ptr<u8>, size: i32) -> Result<Reply> {
    readlinkat(call, AT_FDCWD, path, buffer, size)
}

pub(super) fn readlinkat(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    buffer: Ptr<u8>,
    size: i32,
) -> Result<Reply> {
    let path = path.read(call)?;
    call.reach(from, &path, AT_SYMLINK_NOFOLLOW)?;
    let is_number =
        path.file_name().is_some_and(|name| name.as_encoded_bytes().iter().all(u8::is_ascii_digit));
    let is_namespace = path.parent().is_some_and(|parent| parent.ends_with("ns"));
    if !is_number && !is_namespace {
        return Ok(Reply::Native);
    }
    let Found::Real(Real { in_proc: Some(link), .. }) = call.find(from, &path, AT_SYMLINK_NOFOLLOW)? else {
        return Ok(Reply::Native);
    };
    let file = fd_of(&Path::new("/proc").join(&link)).and_then(|(pid, fd)| call.kernel.lookup(pid, fd));
    let mut target = match (file, link.split_once("/ns/")) {
        (Some(id), _) if !matches!(call.kernel.object(id), Object::Disk(_) | Object::Random) => {
            identify(call, id).2
        }
        (_, Some((_, kind))) => format!("{kind}:[4026532000]"),
        _ => return Ok(Reply::Native),
    };
    ensure(size > 0, EINVAL)?;
    target.truncate(size as usize);
    buffer.write_many(call, target.as_bytes()).map(|()| target.len().into())
}
