//! Changes a file of a node from outside, as Docker changes `/etc/hosts`.

use super::changes::Changes;
use super::{Disk, image};
use crate::errno::{EINVAL, Result, ensure};
use crate::sys::fs::{open_path, path_of, stat};
use std::fs;
use std::path::Path;

const MAX_SIZE: i64 = 16 << 20;

impl Disk {
    /// Replaces the text of a file durably. `path` is relative to the node's root.
    pub(crate) fn edit(&mut self, path: &str, now: u64, edit: impl FnOnce(&str) -> String) -> Result<()> {
        // A link that a program has put there could lead to a real file.
        let path = Path::new(image::root()).join(path);
        let file = open_path(&self.volume, &path, 0, libc::RESOLVE_NO_SYMLINKS)?;
        let found = stat(&file)?;
        let ino = self.ino(&found);
        let is_plain = found.st_mode & libc::S_IFMT == libc::S_IFREG && !self.mapped.contains_key(&ino);
        ensure(is_plain && found.st_size <= MAX_SIZE, EINVAL)?;

        self.load(&file, &found, true)?;
        let old = fs::read_to_string(path_of(&file))?;
        let new = edit(&old);
        if new != old {
            fs::write(path_of(&file), new)?;
            self.tracked(ino).changes = Changes::default();
            self.touch(ino, now);
        }
        Ok(())
    }
}
