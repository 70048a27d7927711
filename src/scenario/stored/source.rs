//! The scenario of a model before all settings, with its tables. Reading it opens no file, and runs no program.

use crate::file::overrides::Setting;
use crate::file::private::is_secret;
use crate::file::{Matrix, Scenario, read_text};
use crate::models::{Models, Registry};
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The number of bytes of the largest table. A sweep writes its file again and again.
const LARGEST_TABLE: u64 = 1_000_000;

/// A scenario that needs nothing outside itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StoredScenario {
    name: String,
    /// Whether it is inside the command with all its tables, so that only a release can change it.
    pub built_in: bool,
    text: String,
    /// The text of each table, by its name in the scenario.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    tables: BTreeMap<String, String>,
}

impl StoredScenario {
    /// Returns the source of scenarios of a model that differ only in their settings.
    ///
    /// Returns `None` if they come from a failure file, if their file is a secret, or if a table is secret, large
    /// or a pipe.
    pub fn of(scenarios: &[&Scenario]) -> Option<StoredScenario> {
        let first = scenarios.first()?;
        let file = first.inputs.first()?;
        if is_secret(file) {
            return None;
        }

        let mut stored = StoredScenario {
            name: first.name.clone(),
            built_in: !file.exists(),
            text: first.text.source().to_string(),
            tables: BTreeMap::new(),
        };
        for scenario in scenarios {
            stored.add_tables(scenario)?;
        }
        Some(stored)
    }

    fn add_tables(&mut self, scenario: &Scenario) -> Option<()> {
        for (name, path) in &scenario.table_files {
            if self.tables.contains_key(name) {
                continue;
            }
            if let Ok(file) = path.metadata() {
                if !file.is_file() || file.len() > LARGEST_TABLE || scenario.has_secret_table() {
                    return None;
                }
                self.built_in = false;
            }
            self.tables.insert(name.clone(), read_text(path, "the table").ok()?);
        }
        Some(())
    }

    /// Returns the scenario after `settings`.
    pub fn scenario(&self, models: &Models, settings: &[Setting], warn: &dyn Fn(&str)) -> Result<Scenario> {
        let file = format!("the saved scenario {}", self.name);
        let document = Scenario::text_with(&file, self.text.clone(), settings)?;
        let only_models = || format!("{file}: expected a model; a saved sweep cannot choose programs");
        ensure!(document.get(&["nodes"]).is_none(), only_models());

        let matrix = Box::new(|name: &str| self.table(name));
        let table = |name: &str, _: &str| self.table(name).map(Arc::new);
        let mut scenario =
            Scenario::parse_with_tables(file.clone(), self.name.clone(), document, matrix, &table, None)?;
        ensure!(!models.of(&scenario)?.runs_programs(), only_models());

        if scenario.plots.remove_readers_of_files() {
            warn(
                "figures that read a file are left out, because a saved scenario may read none; add them with --plot",
            );
        }
        Ok(scenario)
    }

    fn table(&self, name: &str) -> Result<Matrix> {
        let text =
            self.tables.get(name).with_context(|| format!("the saved sweep does not contain {name}"))?;
        Ok(Matrix { file: name.to_string(), text: text.clone() })
    }
}
