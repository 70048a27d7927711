//! Calls on files.

use super::checked;
use crate::arch::layout::{Pod, bytes};
use crate::errno::{EINVAL, Result};
use std::ffi::CString;
use std::fs::File;
use std::ops::Range;
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

fn c_path(path: &Path) -> Result<CString> {
    CString::new(path.as_os_str().as_bytes()).map_err(|_| EINVAL)
}

/// Returns a path through which the standard library reaches an open file, or the entries of an open directory.
pub(crate) fn path_of(file: &File) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", file.as_raw_fd()))
}

/// Creates a file in memory, which stays open when a program is executed.
pub(crate) fn memory_file() -> Result<File> {
    // The wheel supports versions of glibc that have no wrapper for this call.
    // SAFETY: the name ends with a zero, and nothing else owns the new fd.
    unsafe {
        Ok(File::from_raw_fd(checked(libc::syscall(libc::SYS_memfd_create, c"core".as_ptr(), 0))? as i32))
    }
}

/// Lets a file stay open when a program is executed.
pub(crate) fn inheritable(file: File) -> Result<File> {
    // SAFETY: the call takes numbers only.
    checked(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_SETFD, 0) }).map(|_| file)
}

/// Opens `path` with `O_PATH`. `resolve` has the flags of `openat2`.
pub(crate) fn open_path(directory: &File, path: &Path, flags: i32, resolve: u64) -> Result<File> {
    let (path, how) = (c_path(path)?, [(flags | libc::O_PATH | libc::O_CLOEXEC) as u64, 0, resolve]);
    loop {
        // SAFETY: `how` has the layout of `open_how`, and the path ends with a zero.
        let fd = unsafe {
            libc::syscall(libc::SYS_openat2, directory.as_raw_fd(), path.as_ptr(), &how, size_of_val(&how))
        };
        match checked(fd) {
            // A rename anywhere on the system has raced with a `..`.
            Err(crate::errno::EAGAIN) => {}
            // SAFETY: nothing else owns the new fd.
            result => return Ok(unsafe { File::from_raw_fd(result? as i32) }),
        }
    }
}

/// Describes an entry of a directory without following links, or the file itself if `name` is empty.
pub(crate) fn stat_at(directory: &File, name: &Path) -> Result<libc::stat> {
    let (name, mut stat) = (c_path(name)?, libc::stat::zeroed());
    let flags = libc::AT_EMPTY_PATH | libc::AT_SYMLINK_NOFOLLOW;
    // SAFETY: the name ends with a zero, and `stat` lives until the call returns.
    checked(unsafe { libc::fstatat(directory.as_raw_fd(), name.as_ptr(), &mut stat, flags) })?;
    Ok(stat)
}

pub(crate) fn stat(file: &File) -> Result<libc::stat> {
    stat_at(file, Path::new(""))
}

pub(crate) fn statfs(file: &File) -> Result<libc::statfs> {
    let mut statfs = libc::statfs::zeroed();
    // SAFETY: `statfs` lives until the call returns.
    checked(unsafe { libc::fstatfs(file.as_raw_fd(), &mut statfs) })?;
    Ok(statfs)
}

/// Returns the id of the mount through which a file was opened.
pub(crate) fn mount_id(file: &File) -> Result<u64> {
    let (fd, mut statx) = (file.as_raw_fd(), libc::statx::zeroed());
    // SAFETY: the name ends with a zero, and `statx` lives until the call returns.
    checked(unsafe {
        libc::syscall(libc::SYS_statx, fd, c"".as_ptr(), libc::AT_EMPTY_PATH, libc::STATX_MNT_ID, &mut statx)
    })?;
    Ok(statx.stx_mnt_id)
}

/// Returns the access mode and the status flags of an open file.
pub(crate) fn flags(file: &File) -> Result<i32> {
    // SAFETY: the call takes numbers only.
    Ok(checked(unsafe { libc::fcntl(file.as_raw_fd(), libc::F_GETFL) })? as i32)
}

/// Returns the next range at or after `offset` that is not a hole. Moves the file's offset.
pub(crate) fn next_data(file: &File, offset: u64) -> Option<Range<u64>> {
    // SAFETY: the call takes numbers only.
    let seek = |offset, whence| checked(unsafe { libc::lseek(file.as_raw_fd(), offset, whence) }).ok();
    let start = seek(offset as i64, libc::SEEK_DATA)?;
    Some(start as u64..seek(start, libc::SEEK_HOLE)? as u64)
}

/// Creates a FIFO, or the file of a Unix socket.
pub(crate) fn make_node(path: &Path, mode: u32) -> Result<()> {
    let path = c_path(path)?;
    // SAFETY: the path ends with a zero.
    checked(unsafe { libc::mknod(path.as_ptr(), mode, 0) }).map(drop)
}

/// Sends `file` over a Unix datagram socket.
pub(crate) fn send_file(socket: &File, file: &File) -> Result<()> {
    let mut control = bytes![20_usize, libc::SOL_SOCKET, libc::SCM_RIGHTS, file.as_raw_fd(), 0_u32];
    // SAFETY: zero is a value for all fields of the header, and `control` is one control message that lives until the call returns.
    unsafe {
        let mut header = std::mem::zeroed::<libc::msghdr>();
        (header.msg_control, header.msg_controllen) = (control.as_mut_ptr().cast(), control.len());
        checked(libc::sendmsg(socket.as_raw_fd(), &header, 0)).map(drop)
    }
}
