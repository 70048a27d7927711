//! Scenario files: a model, its environment and its faults, as TOML.
//!
//! A [`ScenarioFile`] parses a file into a [`Document`]. [`overrides`], `variables` and [`time_scale`] change that
//! tree, and `reading` deserializes it into the [`Content`] of a [`Scenario`]. Most other modules read one
//! section.

pub mod changes;
mod command_line;
mod content;
pub mod credentials;
mod default_duration;
pub(crate) mod document;
pub mod dotenv;
mod entries;
mod failures;
mod fault_line;
pub(crate) mod faults;
mod figures;
pub(crate) mod file_fault;
pub mod grade;
pub mod inputs;
mod keys;
mod load;
mod long_times;
mod nemesis;
mod network;
pub(crate) mod node_names;
pub mod nodes;
pub mod overrides;
pub(crate) mod pace;
#[cfg(feature = "plot")]
mod plots;
pub mod private;
pub mod readiness;
mod reading;
mod recorded_failures;
mod requests;
mod roles;
pub mod secrets;
pub mod settable;
mod setting;
pub mod shipped;
pub mod slider;
mod source;
mod steps;
mod syntax;
mod tables;
pub mod tasks;
mod text_files;
pub mod time_scale;
mod topology;
pub(crate) mod unused;
mod variables;
pub mod volumes;
pub mod withheld;

pub use content::{Content, SECTIONS};
pub(crate) use default_duration::DEFAULT_DURATION;
pub use document::Document;
pub(crate) use document::Node;
pub(crate) use fault_line::FaultLine;
pub use long_times::format_long;
pub(crate) use long_times::format_time;
#[cfg(feature = "plot")]
pub use plots::{Plots, is_same_file};
pub use roles::UnknownRole;
pub(crate) use roles::roles_of;
pub use source::ScenarioFile;
pub(crate) use text_files::read_scenario;
pub use text_files::{LARGEST_SCENARIO, read_text, read_text_up_to, why_missing};

use crate::setup::Setup;
use crate::trust::Boundary;
use anyhow::{Result, anyhow};
use netsplit::internal::tables::Reading;
use reading::ReadTable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// A scenario to start from, which `netsplit template` prints.
pub const TEMPLATE: &str = include_str!("template.toml");

/// A parsed scenario file.
pub struct Scenario {
    pub file: String,
    /// What its paths are relative to.
    pub directory: PathBuf,
    pub name: String,
    pub content: Content,
    pub setup: Setup,
    #[cfg(feature = "plot")]
    pub plots: Plots,
    pub matrix: Option<Matrix>,
    /// The times of the section `requests` before the end of the run, in order.
    pub requests: Vec<Duration>,
    /// The number of recorded requests after that.
    pub late_requests: usize,
    /// The tables of the entries of `[[failures]]`, by the index of the entry.
    recorded_failures: BTreeMap<usize, Vec<recorded_failures::Outage>>,
    /// The number of their rows that `recorded_nodes` leaves out.
    failures_of_others: usize,
    /// How its tables were read, except for reference curves.
    pub tables: Vec<Reading>,
    /// The files that it was read from. Empty if it was given as text, as in a failure file.
    pub inputs: Vec<PathBuf>,
    /// The ids that its images had when a failure was saved, by their names.
    pub saved_images: BTreeMap<String, String>,
    /// The limits of its nodes. A scenario that the user has named has none.
    pub boundary: Option<Boundary>,
    pub is_from_compose: bool,
    /// The files from which Compose may have taken variables.
    pub env_files: Vec<PathBuf>,
    /// The name in the scenario and the path of each table, except for reference curves.
    pub(crate) table_files: Vec<(String, PathBuf)>,
    /// The values that stay out of its failure files, besides those of [`private`] files.
    pub secrets: secrets::Values,
    /// The values that have replaced the placeholders of its failure file.
    pub(crate) restored: secrets::Values,
    /// Its text in its failure file, with the placeholders. Empty if it is not from one.
    pub(crate) stored_text: String,
    /// The changes that take the place of its description.
    changes: Vec<String>,
    /// Whether it continues a saved sweep of engine 10. Percentiles then leave out timeouts, and a queue's latency
    /// ends at its confirmation.
    pub has_earlier_measures: bool,
    /// Its values after settings, with the origin of each.
    pub text: Document,
}

/// The file of `topology.round_trip_times`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Matrix {
    pub file: String,
    pub text: String,
}

impl Scenario {
    /// Returns whether it comes with the command.
    pub fn is_built_in(&self) -> bool {
        self.directory.starts_with(shipped::DIRECTORY)
    }

    /// Returns an error with the file and the line of `span`.
    pub fn error(&self, span: Range<usize>, problem: impl fmt::Display) -> anyhow::Error {
        anyhow!("{}: {problem}", self.text.place(&self.file, span.start))
    }

    /// Returns an error with the line of the key at `path`, or of the innermost table of it that exists.
    pub fn setting_error(&self, path: &[&str], problem: &str) -> anyhow::Error {
        let place = (1..=path.len()).rev().find_map(|depth| self.text.find(&path[..depth]));
        self.error(place.unwrap_or(0..0), problem)
    }

    /// Refuses a key that has no effect on the model. A stored scenario must open, so it may have one.
    pub fn refuse(&self, path: &[&str], problem: &str) -> Result<()> {
        if self.inputs.is_empty() || self.text.get(path).is_none() {
            return Ok(());
        }
        Err(self.setting_error(path, problem))
    }

    /// Returns whether nothing but its parameters and its [`Setup`] shapes a run.
    pub(crate) fn is_undisturbed(&self) -> bool {
        !self.has_faults() && self.content.requests.is_none() && self.content.network.delay_of.is_empty()
    }

    pub(crate) fn has_faults(&self) -> bool {
        let Content { faults, failures, nemesis, .. } = &self.content;
        !faults.is_empty() || !failures.is_empty() || nemesis.is_some()
    }

    pub(crate) fn has_only_repairs(&self) -> bool {
        let Content { faults, failures, nemesis, .. } = &self.content;
        faults.iter().all(|entry| entry.get_ref().is_repair()) && failures.is_empty() && nemesis.is_none()
    }
}
