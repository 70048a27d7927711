//! The secret files of a failure file, which has their names and hashes in place of their content.

use crate::file::private::repository;
use netsplit::process::fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SecretFiles {
    /// The directory of the scenario, as it was named on the command line.
    pub(super) directory: String,
    /// The same from the root of the repository, for a replay in another of its directories.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    in_repository: Option<PathBuf>,
    /// The hash of each file, by its path from there.
    hashes: BTreeMap<String, String>,
}

/// Returns four hex digits: enough to notice a change, and few enough that many wrong guesses of a password have them, too.
fn hash(file: &Path) -> Option<String> {
    // A pipe can be read only once.
    if !file.is_file() {
        return None;
    }
    let content = std::fs::read(file).ok()?;
    Some(format!("{:04x}", fingerprint(&content) as u16))
}

/// Returns the way from the root of the current repository to a directory in it.
fn from_root(directory: &Path) -> Option<PathBuf> {
    let current = Path::new(".").canonicalize().ok()?;
    let real = directory.join(".").canonicalize().ok()?;
    real.strip_prefix(repository(&current)?).ok().map(Path::to_path_buf)
}

impl SecretFiles {
    /// Describes these files of the scenario in `directory`, as they are now.
    pub(super) fn of(directory: &Path, names: impl Iterator<Item = String>) -> SecretFiles {
        let hashes = names.filter_map(|name| Some((name.clone(), hash(&directory.join(name))?))).collect();
        SecretFiles {
            directory: directory.display().to_string(),
            in_repository: from_root(directory),
            hashes,
        }
    }

    /// Returns the directory of the scenario in the current repository, if its old name leads elsewhere from here.
    pub(super) fn elsewhere(&self, named: &Path) -> Option<PathBuf> {
        let wanted = self.in_repository.as_ref().filter(|it| Some(*it) != from_root(named).as_ref())?;
        let to_root = PathBuf::from_iter(from_root(Path::new(""))?.iter().map(|_| ".."));
        Some(to_root.join(wanted)).filter(|directory| directory.is_dir())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    /// Returns the canonical paths of those that exist in `directory`.
    pub(super) fn paths(&self, directory: &Path) -> Vec<PathBuf> {
        self.hashes.keys().flat_map(|name| directory.join(name).canonicalize()).collect()
    }

    /// Describes how the files in `directory` differ, one line for each.
    pub(super) fn differences(&self, directory: &Path) -> Vec<String> {
        let difference = |(name, was): (&String, &String)| match hash(&directory.join(name)) {
            Some(now) if now == *was => None,
            Some(_) => Some(format!("the secret {name} has changed since the failure was saved")),
            None => Some(format!("the secret {name} is missing, and the failure file does not contain it")),
        };
        self.hashes.iter().filter_map(difference).collect()
    }
}
