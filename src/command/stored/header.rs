//! The first line of a saved sweep. The names of the fields are its keys, so a change needs a new [`FORMAT`].

use super::fingerprints::Fingerprints;
use crate::rules::Rules;
use anyhow::{Context, Result, anyhow, ensure};
use netsplit::check::seeds::Part;
use netsplit_scenario::internal::stored::{StoredScenario, Values};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind};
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
    #[serde(flatten)]
    pub(crate) fingerprints: Fingerprints,
}

/// The arguments that choose the runs.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Command {
    pub(crate) scenario: PathBuf,
    pub(crate) set: Vec<String>,
    #[serde(with = "StoredRules", default = "rules_up_to_engine_9")]
    pub(crate) rules: Rules,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) others: Vec<PathBuf>,
    pub(crate) seeds: Range<u64>,
    pub(crate) vary: Vec<Varied>,
    #[serde(default)]
    pub(crate) together: Vec<String>,
    #[serde(default)]
    pub(crate) only_measures: bool,
    #[serde(default)]
    pub(crate) chooses: Chooses,
}

/// The settings that a sweep chooses for each row, as far as its scenario allows.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Chooses {
    #[default]
    Nothing,
    Times,
    /// Only the start of its `seeds` counts.
    TimesAndSeeds,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Varied {
    pub(crate) name: String,
    pub(crate) values: Vec<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Rules", rename_all = "snake_case")]
enum StoredRules {
    #[serde(rename = "released")]
    AsWritten,
    #[serde(rename = "following_timers")]
    TimersInSteps,
    FixedTimers,
    #[serde(rename = "proportional_timers")]
    FollowingTimers,
}

fn rules_up_to_engine_9() -> Rules {
    Rules::AsWritten
}

impl Header {
    /// Reads the first line of a file. Returns `None` if there is no file.
    pub(crate) fn read(path: &Path) -> Result<Option<Header>> {
        let file = match File::open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            file => file.with_context(|| path.display().to_string())?,
        };
        let Some(line) = BufReader::new(file).lines().next() else { return Ok(None) };
        let line: Json = serde_json::from_str(&line?).map_err(|error| invalid(path, &error))?;

        // A later format may have any other keys.
        let format = line["format"].as_u64().unwrap_or_default();
        ensure!(
            format <= FORMAT,
            "{}: a later netsplit saved this sweep, in format {format}; upgrade to read it",
            path.display()
        );
        Header::deserialize(line).map(Some).map_err(|error| invalid(path, &error))
    }

    pub(crate) fn part(&self) -> Part {
        Part { number: self.part, of: self.sweep.parts }
    }

    /// Returns the numbers of the runs that are left.
    pub(crate) fn left(&self) -> Range<u64> {
        self.runs.start + self.finished..self.runs.end
    }

    /// Returns all values of the row at `index`, if the file has them.
    pub(crate) fn values_of(&self, index: usize) -> Option<Values> {
        Some(self.values.get(index)?.or(self.values.first()?))
    }
}

/// Returns the error for a line that does not have its format.
pub(crate) fn invalid(path: &Path, error: &serde_json::Error) -> anyhow::Error {
    anyhow!("{}: {error}; expected a part, as saved by `netsplit sweep --part`", path.display())
}
