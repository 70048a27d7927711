//! Files that cannot be replaced for now. On Windows, a PDF reader or a spreadsheet locks the file that it shows.

use anyhow::{Result, ensure};
use std::path::Path;

/// Fails if another program prevents that the file at `path` is replaced, moved or removed.
pub(super) fn refuse(path: &Path) -> Result<()> {
    ensure!(!is_in_use(path), "{} is open in another program; close it", path.display());
    Ok(())
}

#[cfg(windows)]
fn is_in_use(path: &Path) -> bool {
    use std::os::windows::fs::OpenOptionsExt;

    /// The access right that a rename needs. Asking for it deletes nothing.
    const DELETE: u32 = 0x1_0000;
    const ERROR_SHARING_VIOLATION: i32 = 32;

    let opened = std::fs::File::options().access_mode(DELETE).open(path);
    opened.is_err_and(|error| error.raw_os_error() == Some(ERROR_SHARING_VIOLATION))
}

#[cfg(not(windows))]
fn is_in_use(_: &Path) -> bool {
    false
}
