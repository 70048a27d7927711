//! Calls on the files of a container that the standard library lacks.

use super::Thread;
use std::ffi::{CStr, CString};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// Returns the parts of a file that are no holes, with their offsets.
pub(crate) fn read_parts(file: &File) -> io::Result<Vec<(u64, Vec<u8>)>> {
    let (mut parts, mut at) = (Vec::new(), 0);
    loop {
        // SAFETY: the calls take numbers only.
        let (start, end) = unsafe {
            let start = libc::lseek(file.as_raw_fd(), at, libc::SEEK_DATA);
            (start, libc::lseek(file.as_raw_fd(), start.max(0), libc::SEEK_HOLE))
        };
        if start < 0 || end <= start {
            return Ok(parts);
        }
        let mut bytes = vec![0; (end - start) as usize];
        file.read_exact_at(&mut bytes, start as u64)?;
        parts.push((start as u64, bytes));
        at = end;
    }
}

/// Creates a named pipe.
pub(crate) fn make_pipe(path: &CStr) -> io::Result<()> {
    make(libc::AT_FDCWD, path, libc::S_IFIFO | 0o666)
}

/// Creates the file of a Unix socket for a thread.
pub(crate) fn make_socket(thread: Thread, path: &Path) -> io::Result<()> {
    let (Some(folder), Some(name)) = (path.parent(), path.file_name()) else {
        return Err(io::ErrorKind::AlreadyExists.into());
    };
    let folder = find(thread, libc::AT_FDCWD, folder, libc::O_DIRECTORY)?;
    make(folder.as_raw_fd(), &CString::new(name.as_bytes())?, libc::S_IFSOCK | 0o777)
}

/// Sets when a file of a thread was modified, in nanoseconds since 1970. The path is relative to a descriptor of the thread.
pub(crate) fn set_modified(
    thread: Thread,
    from: i32,
    path: &Path,
    is_link: bool,
    time: u64,
) -> io::Result<()> {
    let file = find(thread, from, path, if is_link { libc::O_NOFOLLOW } else { 0 })?;
    let time =
        libc::timespec { tv_sec: (time / 1_000_000_000) as i64, tv_nsec: (time % 1_000_000_000) as i64 };
    // SAFETY: the path ends with a zero, and the call reads two times.
    match unsafe { libc::utimensat(file.as_raw_fd(), c"".as_ptr(), [time; 2].as_ptr(), libc::AT_EMPTY_PATH) }
    {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

/// Finds a file as a thread does, from one of its descriptors or from `AT_FDCWD`. Neither links nor `..` lead out of its container.
fn find(thread: Thread, from: i32, path: &Path, flags: i32) -> io::Result<OwnedFd> {
    let from = if from == libc::AT_FDCWD { "cwd".to_string() } else { format!("fd/{from}") };
    let mut whole = std::fs::read_link(format!("/proc/{thread}/{from}"))?;
    whole.extend(path.components());
    let whole = CString::new(whole.as_os_str().as_bytes())?;
    let root = File::open(format!("/proc/{thread}/root"))?;
    let flags = flags | libc::O_PATH | libc::O_CLOEXEC;
    let how = [flags as u64, 0, libc::RESOLVE_IN_ROOT | libc::RESOLVE_NO_MAGICLINKS];
    // SAFETY: `how` has the layout of `open_how`, the path ends with a zero, and nothing else owns the new descriptor.
    unsafe {
        match libc::syscall(libc::SYS_openat2, root.as_raw_fd(), whole.as_ptr(), &how, size_of_val(&how)) {
            ..0 => Err(io::Error::last_os_error()),
            file => Ok(OwnedFd::from_raw_fd(file as i32)),
        }
    }
}

fn make(folder: i32, path: &CStr, mode: libc::mode_t) -> io::Result<()> {
    // SAFETY: the path ends with a zero.
    match unsafe { libc::mknodat(folder, path.as_ptr(), mode, 0) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}
