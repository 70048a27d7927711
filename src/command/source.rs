//! Reads what a name stands for once, and makes a scenario of it for any settings.

use crate::consent::Consent;
use crate::resolve::{Named, resolve};
use crate::results::failure::replay_line;
use crate::rules::Rules;
use crate::scenario_file::scenario_of;
use crate::system::terminal::{note_once, warn_once};
use anyhow::Result;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Saved;
use netsplit_scenario::internal::file::nodes::PROGRAMS;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, ScenarioFile};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::short_forms::{of_model, with_short_keys};
use netsplit_scenario::internal::stored::StoredScenario;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// A scenario before all settings.
pub(crate) enum Source {
    File(Box<ScenarioFile>),
    /// Its settings name the nodes.
    Programs,
    /// It lives as long as the command, because threads cannot own its runner in turn.
    Failure(&'static Saved),
    Stored(Arc<StoredScenario>),
}

/// The sources that a command has opened, by their names.
#[derive(Default)]
pub(crate) struct Sources(Mutex<BTreeMap<PathBuf, Arc<Source>>>);

impl Sources {
    pub(crate) fn open(&self, models: &Models, name: &Path, consent: &Consent) -> Result<Arc<Source>> {
        let mut opened = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !opened.contains_key(name) {
            opened.insert(name.to_path_buf(), Arc::new(Source::open(models, name, consent)?));
        }
        Ok(opened[name].clone())
    }
}

impl Source {
    /// Reads what a name stands for, and says what that is unless it has this name.
    pub(crate) fn open(models: &Models, name: &Path, consent: &Consent) -> Result<Source> {
        let typed = name.display().to_string();
        let say_meaning = |meaning: String| note_once(&format!("{typed} stands for {meaning}"));

        match resolve(models, name)? {
            Named::Scenario(path) => {
                let file = ScenarioFile::read(&path)?;
                if path.file_stem() != name.file_stem() {
                    say_meaning(format!("the scenario {}", file.name()));
                } else if path != name && path.is_file() && models.find(&typed).is_some() {
                    say_meaning(format!("the file {}, and not for the model", path.display()));
                }
                Ok(Source::File(Box::new(file)))
            }
            Named::Model(model) => {
                say_meaning(format!(
                    "the model with its defaults; `netsplit list {model}` shows them, and its scenarios"
                ));
                if model == PROGRAMS {
                    return Ok(Source::Programs);
                }
                Ok(Source::File(Box::new(ScenarioFile::of_model(model)?)))
            }
            Named::Failure(path) => {
                let saved = consent.open(models, &path)?;
                say_meaning(format!("its scenario; `{}` runs the failure itself", replay_line(&typed)));
                Ok(Source::Failure(Box::leak(Box::new(saved))))
            }
        }
    }

    /// Returns the scenario after `settings` and the defaults that follow from them.
    ///
    /// A failure file or a saved sweep must open, so its doubtful tables only get warnings.
    pub(crate) fn read(
        &self,
        models: &Models,
        settings: &[Setting],
        rules: Rules,
        is_saved: bool,
    ) -> Result<Scenario> {
        let read = |settings: &[Setting]| self.scenario(models, settings);
        let scenario = match self {
            Source::Stored(_) => return rules.apply(models, settings, &read),
            // It keeps the timers that it ran with.
            Source::Failure(_) => with_short_keys(models, settings, &read)?,
            Source::File(_) | Source::Programs => rules.apply(models, settings, &read)?,
        };

        if !is_saved && !matches!(self, Source::Failure(_)) {
            scenario.check_tables()?;
        }
        report_tables(&scenario);
        Ok(scenario)
    }

    /// Returns the scenario after `settings` alone, and prints the warnings of Compose.
    pub(crate) fn scenario(&self, models: &Models, settings: &[Setting]) -> Result<Scenario> {
        match self {
            Source::File(file) => {
                let mut warnings = Vec::new();
                let scenario = scenario_of(file, settings, &mut warnings);
                warnings.iter().for_each(|warning| warn_once(warning));
                scenario
            }
            Source::Programs => of_model(PROGRAMS, settings),
            Source::Failure(saved) => saved.scenario(settings, &warn_once),
            Source::Stored(stored) => stored.scenario(models, settings, &warn_once),
        }
    }
}

/// Says how the user's files were read. Tables inside a scenario or the command only get their warnings.
fn report_tables(scenario: &Scenario) {
    for table in &scenario.tables {
        if !scenario.inputs.is_empty() && Path::new(&table.file).exists() {
            note_once(&table.to_string());
        }
        table.warnings().for_each(|warning| warn_once(&warning));
    }
}
