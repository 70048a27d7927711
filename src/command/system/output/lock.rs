//! The lock that lets one command at a time write its results into a directory.

use crate::system::unfinished::Unfinished;
use anyhow::{Context, Result, bail};
use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;

/// The operating system releases it when the command ends, even by a kill.
pub(super) struct Lock {
    // Removed before it is unlocked.
    _path: Unfinished,
    _file: File,
}

impl Lock {
    pub(super) fn take(directory: &Path) -> Result<Lock> {
        let locked =
            Unfinished::create(directory.join(".netsplit.lock"), |path| claim(File::create(path)?, path));
        let directory = directory.display();
        match locked {
            Ok((path, file)) => Ok(Lock { _path: path, _file: file }),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                bail!(
                    "{directory}: another netsplit command is writing there; wait for it, or choose another directory"
                )
            }
            Err(error) => Err(error).with_context(|| format!("{directory}: cannot write to this directory")),
        }
    }
}

/// Locks the file that was opened at `path`.
fn claim(file: File, path: &Path) -> io::Result<File> {
    // Other errors pass, because some network file systems have no locks.
    let is_locked = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    // The last owner may have removed the file since it was opened. A lock on it would not exclude the next command.
    if is_locked || !is_at(&file, path)? {
        return Err(io::ErrorKind::WouldBlock.into());
    }
    Ok(file)
}

#[cfg(unix)]
fn is_at(file: &File, path: &Path) -> io::Result<bool> {
    use std::os::unix::fs::MetadataExt;
    let opened = file.metadata()?;
    Ok(path.metadata().is_ok_and(|found| (found.dev(), found.ino()) == (opened.dev(), opened.ino())))
}

#[cfg(not(unix))]
fn is_at(_: &File, path: &Path) -> io::Result<bool> {
    Ok(path.exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_on_a_removed_file_is_none() {
        let path = std::env::temp_dir().join(format!("netsplit-lock-{}", std::process::id()));
        let open = || File::create(&path).expect("a file");
        let (first, second) = (open(), open());
        let first = claim(first, &path).expect("nobody else has it");
        std::fs::remove_file(&path).expect("the file");
        drop(first);
        let third = claim(open(), &path).expect("nobody else has it");
        let late = claim(second, &path).map(drop).map_err(|error| error.kind());
        std::fs::remove_file(&path).expect("the file");
        drop(third);
        assert_eq!(late, Err(io::ErrorKind::WouldBlock));
    }
}
