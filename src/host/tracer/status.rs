//! The times and inodes of files, which the real kernel takes from its clock and from a counter for the whole machine.
//!
//! A file that was written in this run gets the simulated time at which a program next looks at it. Inodes matter because programs
//! hash them: Java does for its archives.

use super::Machine;
use super::answer::Next;
use super::memory::{number_at, path_at, seconds_and};
use crate::system::{Registers, Thread, read, set_modified, write};

/// Where a `stat` or a `statx` has the device, the inode and the kind of the file, and its times.
struct Layout {
    device: fn(&[u8]) -> u64,
    inode: usize,
    mode: usize,
    modified: usize,
    changed: usize,
    others: &'static [usize],
}

const STAT: Layout = Layout {
    device: |status| number_at(status, 0),
    inode: 8,
    mode: 24,
    modified: 88,
    changed: 104,
    others: &[72],
};
const STATX: Layout = Layout {
    device: |status| libc::makedev(number_at(status, 136) as u32, (number_at(status, 136) >> 32) as u32),
    inode: 32,
    mode: 28,
    modified: 112,
    changed: 96,
    others: &[64, 80],
};

impl Machine {
    /// Lets the real kernel describe a file, and replaces its inode, and all of its times by that of its last change.
    pub(super) fn describe_file(&mut self, id: Thread, call: &Registers) -> Next {
        let (folder, path, to, layout) = match call.orig_rax as i64 {
            libc::SYS_fstat => (call.rdi as i32, 0, call.rsi, STAT),
            libc::SYS_newfstatat => (call.rdi as i32, call.rsi, call.rdx, STAT),
            libc::SYS_statx => (call.rdi as i32, call.rsi, call.r8, STATX),
            _ => (libc::AT_FDCWD, call.rdi, call.rsi, STAT),
        };
        let Some(result) = self.call_instead(id, call) else { return Next::Park };
        let mut status = [0; 144];
        if result != 0 || !read(id, to, &mut status) {
            return Next::Go;
        }
        let time =
            |at| number_at(&status, at).wrapping_mul(1_000_000_000).wrapping_add(number_at(&status, at + 8));
        let mut modified = time(layout.modified);
        // The time of the last change of its status is always real, and nothing can be written later.
        if (self.container.created()..=time(layout.changed)).contains(&modified) {
            modified = self.clock + self.ahead;
            let is_link = number_at(&status, layout.mode) as u32 & libc::S_IFMT == libc::S_IFLNK;
            let _ = set_modified(id, folder, &path_at(id, path), is_link, modified);
        }
        for at in layout.others.iter().chain([&layout.modified, &layout.changed]) {
            status[*at..at + 16].copy_from_slice(&seconds_and(modified, 1));
        }
        let inode = self.container.inode((layout.device)(&status), number_at(&status, layout.inode));
        status[layout.inode..][..8].copy_from_slice(&inode.to_ne_bytes());
        write(id, to, &status);
        Next::Go
    }
}
