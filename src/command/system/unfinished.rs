//! Output that is not finished yet. It is removed, however the command ends.

use crate::Exit;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::{fs, io};

/// Temporary files and new directories.
static UNFINISHED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn unfinished() -> MutexGuard<'static, BTreeSet<PathBuf>> {
    UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Ends the process and removes unfinished output.
pub(crate) fn leave(exit: Exit) -> ! {
    // Nothing is created while this is locked. Directories come before their files.
    let unfinished = unfinished();
    unfinished.iter().rev().for_each(|path| remove(path));
    std::process::exit(exit.settled() as i32);
}

/// Removes a file or an empty directory, if it exists.
fn remove(path: &Path) {
    let _ = fs::remove_file(path).or_else(|_| fs::remove_dir(path));
}

/// The path of a temporary file or a new directory, which is removed on drop. This spares finished output: a finished file
/// has been renamed, and a finished directory is not empty.
pub(super) struct Unfinished(pub(super) PathBuf);

impl Unfinished {
    pub(super) fn create<T>(
        path: PathBuf,
        create: impl Fn(&Path) -> io::Result<T>,
    ) -> io::Result<(Unfinished, T)> {
        let mut unfinished = unfinished();
        let created = create(&path)?;
        unfinished.insert(path.clone());
        Ok((Unfinished(path), created))
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // After that, the path may belong to another command, so `leave` must not remove it again.
        let mut unfinished = unfinished();
        remove(&self.0);
        unfinished.remove(&self.0);
    }
}
