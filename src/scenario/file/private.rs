//! Finds the files that are secrets without a declaration: Git ignores them, or only their owner may read them.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

/// A directory with only secrets, and more than these, counts as one secret. It has libraries or build output.
const MAX_FILES: usize = 100;

/// Returns whether a file is a secret, under this name or as the target of a link.
pub(crate) fn is_secret(file: &Path) -> bool {
    let named = std::path::absolute(file).ok().and_then(|file| {
        let directory = file.parent()?.canonicalize().ok()?;
        Some(directory.join(file.file_name()?))
    });
    let mut paths = named.into_iter().chain(file.canonicalize());
    file.is_file() && paths.any(|path| !secrets_in(&path).is_empty())
}

/// Returns the secrets at or below a canonical path.
pub fn secrets_in(path: &Path) -> Vec<PathBuf> {
    // A sweep asks for each of its rows.
    static KNOWN: Mutex<BTreeMap<PathBuf, Vec<PathBuf>>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);

    let find = || {
        let mut secrets = Listing::of(path, &ignored(path)).secrets;
        secrets.retain(|file| !is_compiled(file));
        secrets
    };
    known.entry(path.to_path_buf()).or_insert_with(find).clone()
}

/// The files at or below a path.
#[derive(Default)]
struct Listing {
    secrets: Vec<PathBuf>,
    /// The number of files behind `secrets`.
    count: usize,
    has_others: bool,
}

impl Listing {
    fn of(path: &Path, ignored: &BTreeSet<PathBuf>) -> Listing {
        if path.is_file() {
            if is_for_owner(path) || path.ancestors().any(|above| ignored.contains(above)) {
                return Listing { secrets: vec![path.to_path_buf()], count: 1, has_others: false };
            }
            return Listing { has_others: true, ..Listing::default() };
        }

        let mut all = Listing::default();
        for entry in fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path()) {
            // A node that follows a link to a directory lists the target among its own files.
            if entry.ends_with(".git") || entry.is_symlink() && entry.is_dir() {
                continue;
            }
            // A submodule has its own rules.
            let inner = match entry.join(".git").exists() {
                true => Listing::of(&entry, &(ignored | &self::ignored(&entry))),
                false => Listing::of(&entry, ignored),
            };
            all.secrets.extend(inner.secrets);
            all.count += inner.count;
            all.has_others |= inner.has_others;
        }

        if all.count > MAX_FILES && !all.has_others {
            all.secrets = vec![path.to_path_buf()];
        }
        all.secrets.sort();
        all
    }
}

/// Returns the root of the Git repository around a canonical path.
pub(crate) fn repository(path: &Path) -> Option<&Path> {
    path.ancestors().find(|above| above.join(".git").exists())
}

/// Returns what Git ignores at or below a path. If Git is missing or refuses the repository, that may be anything.
fn ignored(path: &Path) -> BTreeSet<PathBuf> {
    if repository(path).is_none() {
        return BTreeSet::new();
    }
    let (directory, name) = match path.parent().zip(path.file_name()) {
        Some(parts) if !path.is_dir() => parts,
        _ => (path, OsStr::new(".")),
    };

    let mut git = Command::new("git");
    // The monitor is a command of the repository's choice.
    git.current_dir(directory).args(["--literal-pathspecs", "-c", "core.fsmonitor=false"]);
    git.args(["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--"]).arg(name);
    // A hook of Git sets these for the root of its own repository.
    git.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");

    match git.env("LC_ALL", "C").output() {
        Ok(output) if output.status.success() => {
            let names = String::from_utf8_lossy(&output.stdout);
            names.split_terminator('\0').map(|name| directory.join(name)).collect()
        }
        Ok(output) if output.stderr.starts_with(b"fatal: not a git repository (or any") => BTreeSet::new(),
        _ => BTreeSet::from([path.to_path_buf()]),
    }
}

#[cfg(unix)]
fn is_for_owner(file: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    let lacks = |path: &Path, bits: u32| path.metadata().is_ok_and(|it| it.mode() & bits == 0);

    // A home or a temporary directory around the project is closed, too, and says nothing about one file.
    let current = fs::canonicalize(".").ok().filter(|current| !std::env::temp_dir().starts_with(current));
    let project = repository(file).or(current.as_deref());
    let is_inside = |path: &&Path| project.is_some_and(|root| path.starts_with(root) && *path != root);
    lacks(file, 0o044) || file.ancestors().skip(1).take_while(is_inside).any(|above| lacks(above, 0o011))
}

#[cfg(not(unix))]
fn is_for_owner(_: &Path) -> bool {
    false
}

/// Returns whether a file is a program or a library in ELF. Git ignores these because they are built.
fn is_compiled(file: &Path) -> bool {
    let mut start = [0; 4];
    File::open(file).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *b"\x7fELF"
}
