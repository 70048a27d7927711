//! The secret files of a failure file, which has their names and hashes in place of their content.

use netsplit::fingerprint::fingerprint;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SecretFiles {
    /// The directory of the scenario, as it was named on the command line.
    pub(super) directory: String,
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

impl SecretFiles {
    /// Describes these files of the scenario in `directory`, as they are now.
    pub(super) fn of(directory: &Path, names: impl Iterator<Item = String>) -> SecretFiles {
        let hashes = names.filter_map(|name| Some((name.clone(), hash(&directory.join(name))?))).collect();
        SecretFiles { directory: directory.display().to_string(), hashes }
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
