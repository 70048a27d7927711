//! The short forms that the command and Rust tests accept: a model in the place of a scenario, and short names of keys.

use crate::file::nodes::PROGRAMS;
use crate::file::overrides::{KnownModels, SHORT_KEYS, Setting};
use crate::file::{DEFAULT_DURATION, Scenario, ScenarioFile};
use crate::models::{Models, Registry};
use anyhow::Result;
use std::path::Path;
use std::sync::Arc;

/// Reads a scenario with settings that can have [short keys](SHORT_KEYS). Each changes only the effective value that it names.
pub fn with_short_keys(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let shared: Arc<dyn KnownModels> = Arc::new(models.clone());
    let settings = Vec::from_iter(settings.iter().map(|setting| setting.among(&shared)));
    with_short_keys_as_written(models, &settings, read)
}

/// Like [`with_short_keys`], but a key inside a parameter resets the other keys to the defaults of their type, as in a file.
///
/// If the settings have [short keys](SHORT_KEYS) that are no parameters or variables, reads the scenario again with the long ones.
pub fn with_short_keys_as_written(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let scenario = read(settings)?;
    let long_key = |setting: &Setting| {
        let is_variable = scenario.variable_names().any(|name| name == setting.key());
        SHORT_KEYS.iter().find(|(short, _)| *short == setting.key() && !is_variable).map(|(_, long)| *long)
    };
    if settings.iter().all(|setting| long_key(setting).is_none()) {
        return Ok(scenario);
    }

    let parameters = models.of(&scenario)?.parameters(None)?;
    let spell_out = |setting: &Setting| match long_key(setting) {
        Some(long) if parameters.iter().all(|parameter| parameter.name != setting.key()) => {
            setting.with_key(long)
        }
        _ => setting.clone(),
    };
    read(&Vec::from_iter(settings.iter().map(spell_out)))
}

/// Returns the scenario of a model with its defaults and `settings`.
pub fn of_model(model: &str, settings: &[Setting]) -> Result<Scenario> {
    // Its settings name the nodes, whose files are in the working directory.
    if model == PROGRAMS && !settings.is_empty() {
        let text = Scenario::text_with(model, format!("duration = \"{DEFAULT_DURATION:?}\"\n"), settings)?;
        return Scenario::of_text(Path::new(&format!("{model}.toml")), model.to_string(), text);
    }
    ScenarioFile::of_model(model)?.scenario(settings)
}
