//! A tmpfs that the namespaces of several nodes can mount.
//!
//! Linux copies a mount only for a privileged process in the mount's own namespace. So the tmpfs has namespaces of its own,
//! which fds keep alive, and a helper enters them for each copy.

use super::checked;
use super::helper::in_helper;
use super::refusal::Step;
use super::start::{id_maps, map_ids, move_mount, new_tmpfs, tmpfs_size};
use crate::errno::Result;
use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, FromRawFd};
use std::ptr::null;

pub(crate) struct SharedTmpfs {
    pub(crate) top: File,
    /// The user namespace, then the mount namespace.
    namespaces: [File; 2],
}

impl SharedTmpfs {
    pub(crate) fn new() -> io::Result<SharedTmpfs> {
        let (id_maps, size, mut step) = (id_maps(0), tmpfs_size(), Step::Namespaces);
        // SAFETY: the helper only makes syscalls. All pointers are to values that outlive it, and nothing else owns the new fds.
        let created = unsafe {
            in_helper(libc::CLONE_NEWUSER | libc::CLONE_NEWNS, || {
                step = Step::Users;
                checked(map_ids(&id_maps))?;

                step = Step::Volume;
                let open = |path: &CStr| owned(libc::open(path.as_ptr(), libc::O_CLOEXEC));
                let namespaces = [open(c"/proc/self/ns/user")?, open(c"/proc/self/ns/mnt")?];
                checked(libc::mount(null(), c"/".as_ptr(), null(), libc::MS_REC | libc::MS_PRIVATE, null()))?;
                let top = owned(new_tmpfs(&size))?;
                checked(move_mount(top.as_raw_fd(), c"/"))?;
                Ok(SharedTmpfs { top, namespaces })
            })
        };
        created.map_err(|error| step.failed(error.into()))
    }

    /// Returns a detached mount of one of its files or directories, which a node can attach once.
    pub(crate) fn mount(&self, part: &File) -> io::Result<File> {
        // SAFETY: the helper only makes syscalls, and nothing else owns the new fd.
        let mount = unsafe {
            in_helper(0, || {
                for namespace in &self.namespaces {
                    checked(libc::setns(namespace.as_raw_fd(), 0))?;
                }
                let flags = libc::OPEN_TREE_CLONE | libc::OPEN_TREE_CLOEXEC | libc::AT_EMPTY_PATH as u32;
                owned(libc::syscall(libc::SYS_open_tree, part.as_raw_fd(), c"".as_ptr(), flags) as libc::c_int)
            })
        };
        mount.map_err(|error| Step::Volume.failed(error.into()))
    }
}

/// Takes the result of a call that returns a new fd.
unsafe fn owned(fd: libc::c_int) -> Result<File> {
    // SAFETY: the caller has just opened it.
    checked(fd).map(|_| unsafe { File::from_raw_fd(fd) })
}
