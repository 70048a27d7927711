//! Finds the program behind a shim of a version manager, such as pyenv, rbenv, asdf, mise or Volta.
//!
//! A shim cannot run in a node: it reads its settings from the user's home directory, and takes thousands of syscalls.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};

/// Returns the program that `file` starts in the current directory: `file` itself, unless it is a shim.
///
/// Returns `None` if the version manager has no such program, and says so once.
pub(super) fn behind(file: PathBuf) -> Option<PathBuf> {
    static KNOWN: Mutex<BTreeMap<PathBuf, Option<PathBuf>>> = Mutex::new(BTreeMap::new());
    let Some(manager) = manager(&file) else { return Some(file) };
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry(file).or_insert_with_key(|shim| ask(&manager, shim)).clone()
}

/// Returns the command of the version manager if `file` is a shim.
fn manager(file: &Path) -> Option<PathBuf> {
    let is_among_shims = file.parent()?.ends_with("shims");
    let target = fs::canonicalize(file).ok()?;
    match target.file_name()?.to_str()? {
        "volta-shim" => Some(target.with_file_name("volta")),
        "mise" if is_among_shims => Some(target),
        _ if is_among_shims => fs::read_to_string(file).ok()?.lines().find_map(manager_in_line),
        _ => None,
    }
}

/// Reads a line such as `exec "/home/ada/.pyenv/libexec/pyenv" exec "$program" "$@"`.
fn manager_in_line(line: &str) -> Option<PathBuf> {
    let (manager, _) = line.trim_start().strip_prefix("exec ")?.split_once(" exec ")?;
    Some(manager.trim_matches(['"', '\'']).into())
}

fn ask(manager: &Path, shim: &Path) -> Option<PathBuf> {
    let name = shim.file_name()?;
    let answer = Command::new(manager).arg("which").arg(name).stderr(Stdio::null()).output().ok();
    let program = answer
        .filter(|answer| answer.status.success())
        .map(|answer| PathBuf::from(String::from_utf8_lossy(&answer.stdout).trim()))
        .filter(|program| program.is_absolute() && program.is_file());
    if program.is_none() {
        let (shim, manager, name) = (shim.display(), manager.display(), name.display());
        eprintln!(
            "netsplit: taking the next {name} on PATH instead of {shim}: `{manager} which {name}` names no program"
        );
    }
    program
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shims_of_pyenv_and_asdf_name_their_manager() {
        let pyenv = r#"exec "/home/a b/.pyenv/libexec/pyenv" exec "$program" "$@""#;
        assert_eq!(manager_in_line(pyenv), Some("/home/a b/.pyenv/libexec/pyenv".into()));
        assert_eq!(manager_in_line(r#"exec asdf exec "node" "$@""#), Some("asdf".into()));
        assert_eq!(manager_in_line(r#"exec /opt/node "$@""#), None);
    }
}
