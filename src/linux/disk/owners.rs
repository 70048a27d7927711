//! The owners of files in a node with an image. For the real kernel, all files belong to the user who runs the simulator.

use super::Disk;
use super::image::Ownership;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

impl Disk {
    /// Returns `None` for a file whose permissions are left to the real kernel.
    pub(crate) fn ownership(&mut self, stat: &libc::stat) -> Option<Ownership> {
        (self.has_image() && self.holds(stat)).then(|| {
            let ino = self.ino(stat);
            self.home_of(ino).overlay.owners.get(&ino).copied().unwrap_or_default()
        })
    }

    pub(crate) fn set_ownership(&mut self, stat: &libc::stat, ownership: Ownership) {
        let ino = self.ino(stat);
        self.home_of(ino).overlay.owners.insert(ino, ownership);
    }

    /// Records the owner of a file whose mode a program has just set. `path` is the simulator's.
    pub(crate) fn own(&mut self, path: &Path, stat: &libc::stat, ids: [u32; 2]) -> io::Result<()> {
        let ownership = Ownership::new(ids, stat.st_mode, stat.st_mode & libc::S_IFMT == libc::S_IFDIR);
        self.set_ownership(stat, ownership);
        if ownership.hidden_bits != 0 {
            fs::set_permissions(path, Permissions::from_mode(stat.st_mode | ownership.hidden_bits))?;
        }
        Ok(())
    }
}
