//! Calls that change the mode, the owner and the times of files, and inotify, which watches all changes.

use super::args::{PathPtr, Ptr};
use super::path::{Found, Real};
use super::{Call, Reply};
use crate::SECOND;
use crate::errno::{EACCES, EINVAL, ENOTDIR, EPERM, Result, ensure};
use crate::kernel::inotify::Inotify;
use crate::kernel::{Fd, Object};
use crate::sys::fs::{path_of, stat};
use libc::{AT_EMPTY_PATH, AT_FDCWD, timespec};

/// Returns whether a syscall sets or removes an ACL. `sed -i` and `cp -p` try that first, and use `chmod` on a file system without ACLs,
/// so the failure is not worth a report.
pub(super) fn changes_acl(call: &Call<'_>, syscall: &str) -> bool {
    let name = || call.real.read_string(call.site.registers.arguments()[1]);
    syscall.ends_with("xattr") && name().is_ok_and(|name| name.starts_with(b"system.posix_acl_"))
}

/// Tells inotify about a change of a file, and of its entry in its directory.
pub(super) fn report(call: &mut Call<'_>, file: &Real, event: u32) {
    if call.kernel.has_inotifiers() {
        let entry = std::fs::read_link(path_of(&file.file)).ok().and_then(|path| call.entry(AT_FDCWD, &path));
        let entry = entry.and_then(|entry| call.kernel.disk.identify(&entry));
        let ino = call.kernel.disk.ino(&file.stat);
        let kind = if file.kind() == libc::S_IFDIR { libc::IN_ISDIR } else { 0 };
        call.kernel.report_file(ino, entry.as_ref(), event | kind);
    }
}

#[derive(Clone, Copy)]
enum Change {
    /// Without an image, also the owner.
    Mode,
    /// The times of access and modification that are given.
    Times([Option<i128>; 2]),
    /// Both times become the present, for which the permission to write is enough.
    Touch,
}

/// Executes a call that changes the attributes of a file.
fn change_file(call: &mut Call<'_>, found: Result<Found>, change: Change) -> Result<Reply> {
    let file = match found {
        Ok(Found::Real(file)) if call.kernel.disk.holds(&file.stat) => file,
        Err(EACCES) if call.is_restricted() => return Err(EACCES),
        _ => return Ok(Reply::Native),
    };
    match (call.check_owner(&file), change) {
        (Err(EPERM), Change::Touch) => call.check_access(&file, libc::W_OK)?,
        (result, _) => result?,
    }

    call.native()?;
    if let (Change::Mode, Some(ownership)) = (change, call.kernel.disk.ownership(&file.stat)) {
        call.kernel.disk.own(&path_of(&file.file), &stat(&file.file)?, ownership.ids)?;
    }

    let (ino, now) = (call.kernel.disk.ino(&file.stat), call.kernel.wall_clock());
    let [accessed, modified] = match change {
        Change::Mode => [None; 2],
        Change::Times(times) => times,
        Change::Touch => [Some(now.into()); 2],
    };
    let times = call.kernel.disk.times(ino);
    (times.accessed, times.modified, times.changed) =
        (accessed.unwrap_or(times.accessed), modified.unwrap_or(times.modified), now.into());
    report(call, &file, libc::IN_ATTRIB);
    Ok(0.into())
}

pub(super) fn change(call: &mut Call<'_>, path: PathPtr) -> Result<Reply> {
    change_at(call, AT_FDCWD, path)
}

pub(super) fn change_at(call: &mut Call<'_>, from: Fd, path: PathPtr) -> Result<Reply> {
    let found = call.find(from, &path.read(call)?, AT_EMPTY_PATH);
    change_file(call, found, Change::Mode)
}

pub(super) fn change_fd(call: &mut Call<'_>, fd: Fd) -> Result<Reply> {
    let found = call.find_fd(fd);
    change_file(call, found, Change::Mode)
}

/// `times` has seconds and nanoseconds.
fn set_times(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    times: Option<[(i64, i64); 2]>,
    flags: i32,
) -> Result<Reply> {
    let now = call.kernel.wall_clock().into();
    let times = times.unwrap_or([(0, libc::UTIME_NOW); 2]);
    let is_touch = times.iter().all(|(_, fraction)| *fraction == libc::UTIME_NOW);
    let times = times.map(|(seconds, fraction)| match fraction {
        libc::UTIME_NOW => Some(now),
        libc::UTIME_OMIT => None,
        _ => Some(i128::from(seconds) * i128::from(SECOND) + i128::from(fraction)),
    });
    let found = if path.0 == 0 { call.find_fd(from) } else { call.find(from, &path.read(call)?, flags) };
    match times {
        [None, None] => Ok(Reply::Native),
        _ if is_touch => change_file(call, found, Change::Touch),
        _ => change_file(call, found, Change::Times(times)),
    }
}

pub(super) fn utime(call: &mut Call<'_>, path: PathPtr, seconds: Ptr<[i64; 2]>) -> Result<Reply> {
    let times = seconds.read_if_given(call)?.map(|times| times.map(|seconds| (seconds, 0)));
    set_times(call, AT_FDCWD, path, times, 0)
}

pub(super) fn utimes(call: &mut Call<'_>, path: PathPtr, times: Ptr<[libc::timeval; 2]>) -> Result<Reply> {
    futimesat(call, AT_FDCWD, path, times)
}

pub(super) fn futimesat(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    times: Ptr<[libc::timeval; 2]>,
) -> Result<Reply> {
    let times = times.read_if_given(call)?;
    let times = times.map(|times| times.map(|time| (time.tv_sec, time.tv_usec.saturating_mul(1_000))));
    set_times(call, from, path, times, 0)
}

pub(super) fn utimensat(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    times: Ptr<[timespec; 2]>,
    flags: i32,
) -> Result<Reply> {
    let times = times.read_if_given(call)?.map(|times| times.map(|time| (time.tv_sec, time.tv_nsec)));
    set_times(call, from, path, times, flags)
}

pub(super) fn inotify_init(call: &mut Call<'_>) -> Result<Fd> {
    inotify_init1(call, 0)
}

pub(super) fn inotify_init1(call: &mut Call<'_>, flags: i32) -> Result<Fd> {
    call.check_flags(flags, libc::O_CLOEXEC | libc::O_NONBLOCK)?;
    let fd = call.placeholder(flags)?;
    call.attach(fd, Object::Inotify(Inotify::default()), flags);
    Ok(fd)
}

fn inotify<'c>(call: &'c mut Call<'_>, fd: Fd) -> Result<&'c mut Inotify> {
    let id = call.file_or(fd, EINVAL)?;
    if let Object::Inotify(inotify) = &mut call.kernel.file(id).object { Ok(inotify) } else { Err(EINVAL) }
}

pub(super) fn inotify_add_watch(call: &mut Call<'_>, fd: Fd, path: PathPtr, mask: u32) -> Result<i32> {
    ensure(mask != 0, EINVAL)?;
    inotify(call, fd)?;
    let flags = if mask & libc::IN_DONT_FOLLOW != 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
    let Found::Real(file) = call.find(AT_FDCWD, &path.read(call)?, flags)? else { return Err(EINVAL) };
    ensure(mask & libc::IN_ONLYDIR == 0 || file.kind() == libc::S_IFDIR, ENOTDIR)?;
    call.check_access(&file, libc::R_OK)?;
    if mask & (libc::IN_ACCESS | libc::IN_OPEN | libc::IN_CLOSE_NOWRITE) != 0 {
        call.unsupported("inotify events for files that are only read", EINVAL);
    }
    let ino = call.kernel.disk.ino(&file.stat);
    call.kernel.note_if_shared(ino, "inotify events");
    inotify(call, fd)?.add_watch(ino, mask)
}

pub(super) fn inotify_rm_watch(call: &mut Call<'_>, fd: Fd, watch: i32) -> Result<()> {
    inotify(call, fd)?.remove_watch(watch)?;
    call.file(fd).into_iter().for_each(|id| call.kernel.notify(id, libc::EPOLLIN));
    Ok(())
}
