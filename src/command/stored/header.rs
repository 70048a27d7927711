//! The first line of a saved sweep. The names of the fields are its keys, so a change needs a new [`FORMAT`].

use crate::resolve::Rules;
use anyhow::{Result, ensure};
use netsplit_scenario::internal::stored::{StoredScenario, Values};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The format that this release writes. Files without a number have format 0, which lacks `scenarios` and `values`.
pub(crate) const FORMAT: u64 = 1;

/// Which runs belong to a part, and how many of them are finished.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Header {
    #[serde(default)]
    pub(crate) format: u64,
    pub(crate) sweep: Identity,
    pub(crate) part: u64,
    /// The numbers of its runs. The rows take turns.
    pub(crate) runs: Range<u64>,
    /// The number of finished runs, which are the first ones.
    pub(crate) finished: u64,
    /// The `--plot` flags of a finished sweep.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) plots: Vec<String>,
    /// The scenarios in the order of the command line. Empty if one of them cannot be stored.
    #[serde(default)]
    pub(crate) scenarios: Vec<StoredScenario>,
    /// All values of the first row, and for each other row those that differ.
    #[serde(default)]
    pub(crate) values: Vec<Values>,
}

/// The fields that are equal in all parts of a sweep.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) netsplit: String,
    pub(crate) engine: u32,
    pub(crate) parts: u64,
    #[serde(flatten)]
    pub(crate) command: Command,
    /// A fingerprint of the scenarios of all rows.
    pub(crate) scenario_fingerprint: String,
    /// The same, but without comments and everything else that no run depends on. Version 0.1.0 did not save it.
    #[serde(default)]
    pub(crate) meaning_fingerprint: Option<String>,
    /// The same as earlier releases would have computed it.
    #[serde(skip)]
    pub(crate) earlier_fingerprint: Option<String>,
}

/// The arguments that choose the runs.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Command {
    pub(crate) scenario: PathBuf,
    pub(crate) set: Vec<String>,
    #[serde(default = "rules_up_to_engine_9")]
    pub(crate) rules: Rules,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) others: Vec<PathBuf>,
    pub(crate) seeds: Range<u64>,
    pub(crate) vary: Vec<Varied>,
    #[serde(default)]
    pub(crate) together: Vec<String>,
    #[serde(default)]
    pub(crate) only_measures: bool,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Varied {
    pub(crate) name: String,
    pub(crate) values: Vec<String>,
}

fn rules_up_to_engine_9() -> Rules {
    Rules::AsWritten
}

impl Header {
    /// Returns all values of the row at `index`, if the file has them.
    pub(crate) fn values_of(&self, index: usize) -> Option<Values> {
        Some(self.values.get(index)?.or(self.values.first()?))
    }
}

/// Refuses the first line of a file that a later release has saved, whatever its other keys are.
pub(crate) fn check_format(path: &Path, line: &serde_json::Value) -> Result<()> {
    let format = line["format"].as_u64().unwrap_or_default();
    ensure!(
        format <= FORMAT,
        "{}: a later netsplit saved this sweep, in format {format}; upgrade to read it",
        path.display()
    );
    Ok(())
}
