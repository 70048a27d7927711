//! Finds the history in a result directory of Jepsen or Maelstrom.

use crate::system::terminal::quoted_path;
use anyhow::{Context, Result, bail};
use std::fs;
use std::path::{Path, PathBuf};

/// The files that hold the whole history, the most precise first.
const FILES: [&str; 4] = ["history.edn", "history.json", "history.txt", "jepsen.log"];

/// How deep a result can lie in a directory: `store/TEST/TIME`.
const DEPTH: usize = 3;

/// How many results an error lists.
const LISTED: usize = 10;

/// Returns the history at `path`: the file itself, or that of the only result in a directory, or of the latest one.
pub(crate) fn find(path: &Path) -> Result<PathBuf> {
    if !path.is_dir() {
        return Ok(path.to_path_buf());
    }
    // Jepsen links the latest result of all tests and of each test.
    if let Some(file) =
        [path.to_path_buf(), path.join("latest")].iter().find_map(|directory| history_in(directory))
    {
        return Ok(file);
    }
    let mut found = Vec::new();
    search(path, DEPTH, &mut found)?;
    found.sort_unstable();
    match &found[..] {
        [] if path.join("client-1").join("operations.json").is_file() => {
            let path = quoted_path(path);
            bail!(
                "{path}: the history is in a file for each client; join them:\n  cat {path}/client-*/operations.json > \
                 history.json"
            )
        }
        [] => {
            let names = FILES.join(", ");
            bail!(
                "{}: no history in this directory: expected a file or a directory with {names}",
                path.display()
            )
        }
        [file] => Ok(file.clone()),
        files => {
            let commands: Vec<String> = files
                .iter()
                .rev()
                .take(LISTED)
                .map(|file| format!("\n  netsplit history {}", quoted_path(file)))
                .collect();
            let more = files.len().saturating_sub(LISTED);
            let more = if more == 0 { String::new() } else { format!("\n  and {more} more") };
            bail!("{}: {} histories; choose one:{}{more}", path.display(), files.len(), commands.concat())
        }
    }
}

fn history_in(directory: &Path) -> Option<PathBuf> {
    FILES.iter().map(|name| directory.join(name)).find(|file| file.is_file())
}

fn search(directory: &Path, depth: usize, found: &mut Vec<PathBuf>) -> Result<()> {
    let context = || format!("{}: cannot read the directory", directory.display());
    for entry in fs::read_dir(directory).with_context(context)? {
        let entry = entry.with_context(context)?;
        // Links lead to directories that are found anyway.
        if entry.file_type().with_context(context)?.is_dir() {
            match history_in(&entry.path()) {
                Some(file) => found.push(file),
                None if depth > 1 => search(&entry.path(), depth - 1, found)?,
                None => {}
            }
        }
    }
    Ok(())
}
