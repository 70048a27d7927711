//! Tells the failure files that were saved in this project, on this machine, from those of other people.

use netsplit_scenario::internal::failure::file::FailureFile;

/// Marks a failure file as the user's own, if it reads any files.
pub(crate) fn sign(file: &mut FailureFile) {
    if file.reads_files() {
        file.signature = signature(file);
    }
}

pub(super) fn is_own(file: &FailureFile) -> bool {
    file.signature.is_some() && file.signature == signature(file)
}

/// The key is the inode of the project's directory with its time of birth, in nanoseconds. Nobody else knows it, no copy of the
/// project has it, and nothing needs to be stored.
#[cfg(unix)]
fn signature(file: &FailureFile) -> Option<String> {
    use sha2::{Digest, Sha256};
    use std::os::unix::fs::MetadataExt;

    let current = std::fs::canonicalize(".").ok()?;
    let root = super::root::root(&current)?.metadata().ok()?;
    let birth = root.created().ok()?.duration_since(std::time::UNIX_EPOCH).ok()?;
    // Some file systems invent a time.
    if birth.subsec_nanos() == 0 {
        return None;
    }

    let hash = Sha256::digest(format!("{} {} {}", root.ino(), birth.as_nanos(), file.signed_part()));
    Some(hash.iter().take(16).map(|byte| format!("{byte:02x}")).collect())
}

#[cfg(not(unix))]
fn signature(_: &FailureFile) -> Option<String> {
    None
}
