//! The directory of the user's project.

use std::path::{Path, PathBuf};
use std::{env, fs};

/// Returns the repository around the current directory, or else that directory. One with unrelated files is no project.
pub(super) fn root(current: &Path) -> Option<&Path> {
    // A browser has only the files that it was given.
    if cfg!(target_family = "wasm") {
        return Some(current);
    }
    let shared = env::home_dir().into_iter().chain([env::temp_dir(), "/tmp".into()]);
    let shared: Vec<PathBuf> = shared.flat_map(fs::canonicalize).collect();
    let mut candidates = current.ancestors().filter(|path| !shared.iter().any(|it| it.starts_with(path)));
    candidates.clone().find(|path| path.join(".git").exists()).or(candidates.next())
}
