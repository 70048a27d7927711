//! Gives an ordinary child process a root directory of its own, and no network.

use super::checked;
use super::start::{Mount, ROOT, USER, fill, new_tmpfs};
use crate::errno::Result;
use crate::limits;
use std::ffi::{CStr, CString};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::ptr::null;

/// The content of a path in the new root.
pub(crate) enum Entry {
    /// A new directory in memory.
    Empty,
    /// The real directory, read-only.
    Directory,
    /// The real file, read-only.
    File,
    /// The real directory.
    Writable,
    Link(CString),
}

/// Makes `command` start in `directory`, in a root that has only these absolute paths. Outer paths must come first.
pub(crate) fn confine(
    command: &mut Command,
    entries: Vec<(PathBuf, Entry)>,
    directory: CString,
) -> io::Result<()> {
    let mut steps = Vec::new();
    for (path, entry) in entries {
        let parents: Vec<&Path> = path.ancestors().skip(1).collect();
        for parent in parents.into_iter().rev() {
            steps.push((mount_of(parent)?, Entry::Empty));
        }
        steps.push((mount_of(&path)?, entry));
    }

    // SAFETY: the calls take no arguments.
    let id_maps = unsafe { [libc::geteuid(), libc::getegid()] }.map(|id| format!("{USER} {id} 1"));
    let size = CString::new(limits::DISK.to_string())?;
    let enter = move || {
        begin_root(&id_maps, &size)?;
        steps.iter().try_for_each(|(mount, entry)| create(mount, entry))?;
        limit_resources();
        enter_root(&directory)
    };

    // SAFETY: the closure only makes syscalls.
    unsafe { command.pre_exec(move || enter().map_err(|_| io::Error::last_os_error())) };
    Ok(())
}

/// Source code can make a compiler fill the memory or the disk, or leave a child that never ends.
fn limit_resources() {
    for (resource, max) in
        [(libc::RLIMIT_DATA, limits::MEMORY), (libc::RLIMIT_FSIZE, limits::DISK), (libc::RLIMIT_CPU, 600)]
    {
        // SAFETY: the pointer is valid during the call, which fails only if the limit is lower already.
        unsafe { libc::setrlimit(resource, &libc::rlimit { rlim_cur: max, rlim_max: max }) };
    }
}

fn mount_of(path: &Path) -> io::Result<Mount> {
    let bytes = path.as_os_str().as_bytes();
    Ok(Mount {
        is_read_only: true,
        source: Some(CString::new(bytes)?),
        target: CString::new([b".", bytes].concat())?,
        is_optional: path.starts_with("/etc"),
    })
}

/// Enters new namespaces, and makes an empty tmpfs the working directory. Absolute paths still lead to the real files.
fn begin_root(id_maps: &[String; 2], size: &CStr) -> Result<()> {
    let (empty, top) = (c"".as_ptr(), c"/".as_ptr());
    // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
    unsafe {
        checked(libc::unshare(libc::CLONE_NEWUSER | libc::CLONE_NEWNS | libc::CLONE_NEWNET))?;
        checked(fill(c"/proc/self/setgroups", "deny"))?;
        checked(fill(c"/proc/self/uid_map", &id_maps[0]))?;
        checked(fill(c"/proc/self/gid_map", &id_maps[1]))?;
        checked(libc::mount(null(), top, null(), libc::MS_REC | libc::MS_PRIVATE, null()))?;

        let volume = checked(new_tmpfs(size))?;
        let flags = libc::MOVE_MOUNT_F_EMPTY_PATH;
        checked(libc::syscall(libc::SYS_move_mount, volume, empty, libc::AT_FDCWD, top, flags))?;
        checked(libc::fchdir(volume as i32))?;
        checked(libc::mkdir(ROOT.as_ptr(), 0o755))?;
        checked(libc::mount(ROOT.as_ptr(), ROOT.as_ptr(), null(), libc::MS_BIND, null()))?;
        checked(libc::chdir(ROOT.as_ptr())).map(drop)
    }
}

fn create(mount: &Mount, entry: &Entry) -> Result<()> {
    let (source, target) = (mount.source.as_deref().unwrap_or_default().as_ptr(), mount.target.as_ptr());
    // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
    unsafe {
        // The path may exist already. After any other error, the mount fails.
        match entry {
            Entry::Link(to) => libc::symlink(to.as_ptr(), target),
            Entry::File => libc::mknod(target, libc::S_IFREG | 0o644, 0),
            _ => libc::mkdir(target, 0o755),
        };
        match entry {
            Entry::Empty | Entry::Link(_) => Ok(()),
            Entry::Directory | Entry::File => checked(mount.apply(None)).map(drop),
            Entry::Writable => checked(libc::mount(source, target, null(), libc::MS_BIND, null())).map(drop),
        }
    }
}

/// Makes the working directory the root, and then changes to `directory`.
fn enter_root(directory: &CStr) -> Result<()> {
    let here = c".".as_ptr();
    // SAFETY: all pointers are to values that live until the end, and the kernel checks the arguments.
    unsafe {
        checked(libc::syscall(libc::SYS_pivot_root, here, here))?;
        // First the tmpfs, then the real root.
        checked(libc::umount2(here, libc::MNT_DETACH))?;
        checked(libc::umount2(here, libc::MNT_DETACH))?;
        // Inherited files could be opened through `/proc/self/fd`.
        checked(libc::syscall(libc::SYS_close_range, 3, u32::MAX, libc::CLOSE_RANGE_CLOEXEC))?;
        checked(libc::chdir(directory.as_ptr())).map(drop)
    }
}
