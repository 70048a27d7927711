//! The surroundings of a command: output files, the terminal, signals and memory.

mod file_names;
pub(crate) mod foreign;
mod in_use;
pub(crate) mod interrupt;
pub(crate) mod memory;
#[cfg(target_family = "wasm")]
pub(crate) mod no_terminal;
pub(crate) mod output;
mod program;
pub(crate) mod progress;
pub(crate) mod terminal;
pub(crate) mod unfinished;
pub(crate) mod written;

use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns the sorted paths in a directory that have one of these extensions, whether they are files or not.
pub(crate) fn paths_in(directory: &Path, extensions: &[&str]) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::from_iter(fs::read_dir(directory)?.flatten().map(|entry| entry.path()));
    paths.retain(|path| path.extension().is_some_and(|own| extensions.iter().any(|it| own == *it)));
    paths.sort();
    Ok(paths)
}
