//! Finds what the name on a command line stands for, and reads it as a scenario.

use crate::consent::Consent;
use crate::results::failure::replay_line;
use crate::results::lessons::Lesson;
use crate::rules::Rules;
use crate::scenario_file::scenario_of;
use crate::system::terminal::{note_once, warn_once};
use anyhow::{Result, anyhow};
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::{closest, unknown_for};
use netsplit_scenario::internal::failure::file::is_failure;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, ScenarioFile, shipped};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::short_forms::{of_model, with_short_keys};
use std::path::{Path, PathBuf};

/// The meaning of a name.
pub(crate) enum Named {
    /// A scenario file, a compose file, or a built-in scenario.
    Scenario(PathBuf),
    Failure(PathBuf),
    /// A model with its defaults.
    Model(&'static str),
}

/// Looks for a file, a built-in scenario, a model and the subject of a lesson, in this order.
pub(crate) fn resolve(models: &Models, name: &Path) -> Result<Named> {
    let directory = match shipped::resolve(name) {
        Ok(file) if is_failure(&file) => return Ok(Named::Failure(file)),
        Ok(file) if !file.is_dir() => return Ok(Named::Scenario(file)),
        // A directory of results can have the name of its model.
        directory => directory.ok(),
    };

    let name = name.to_string_lossy();
    if let Some(model) = models.find(&name) {
        return Ok(Named::Model(model.name()));
    }
    if let Some(scenario) = Lesson::find(models, &name).and_then(|lesson| lesson.main_scenario()) {
        return shipped::resolve(Path::new(scenario)).map(Named::Scenario);
    }
    directory.map(Named::Scenario).ok_or_else(|| unknown_name(models, &name))
}

/// Returns the error for a name that is no model, subject or built-in scenario.
fn unknown_name(models: &Models, name: &str) -> anyhow::Error {
    let scenarios = models.scenarios();
    let mut known = Vec::from_iter(models.iter().map(|model| model.name()));
    known.extend(Lesson::all(models).filter_map(|lesson| lesson.subject()));
    known.extend(scenarios.iter().filter_map(|(file, _)| file.strip_suffix(".toml")));

    match closest(name, &known) {
        None => {
            anyhow!("unknown scenario \"{name}\"; expected a file, or a model or scenario of `netsplit list`")
        }
        meant => anyhow!(unknown_for("scenario", name, meant, &known)),
    }
}

/// Reads the scenario that a name stands for, and says which one that is unless it has this name.
///
/// A failure file or a saved sweep must open, so its doubtful tables only get warnings.
pub(crate) fn read(
    models: &Models,
    name: &Path,
    settings: &[Setting],
    rules: Rules,
    consent: &Consent,
    is_saved: bool,
) -> Result<Scenario> {
    let named = resolve(models, name)?;
    let is_saved = is_saved || matches!(named, Named::Failure(_));

    let typed = name.display().to_string();
    let (scenario, meaning) = match named {
        Named::Scenario(file) => {
            let source = ScenarioFile::read(&file)?;
            let scenario = rules.apply(models, settings, &|settings| read_source(&source, settings))?;
            let meaning = format!("the scenario {}", scenario.name);
            (scenario, (file.file_stem() != name.file_stem()).then_some(meaning))
        }
        Named::Model(model) => {
            let meaning =
                format!("the model with its defaults; `netsplit list {model}` shows them, and its scenarios");
            (rules.apply(models, settings, &|settings| of_model(model, settings))?, Some(meaning))
        }
        Named::Failure(file) => {
            // It keeps the timers that it ran with.
            let saved = consent.open(models, &file)?;
            let meaning = format!("its scenario; `{}` runs the failure itself", replay_line(&typed));
            (
                with_short_keys(models, settings, &|settings| saved.scenario(settings, &warn_once))?,
                Some(meaning),
            )
        }
    };

    if let Some(meaning) = meaning {
        note_once(&format!("{typed} stands for {meaning}"));
    }

    if !is_saved {
        scenario.check_tables()?;
    }
    report_tables(&scenario);
    Ok(scenario)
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

/// Returns the scenario of a file after `settings`, and prints the warnings of Compose.
fn read_source(source: &ScenarioFile, settings: &[Setting]) -> Result<Scenario> {
    let mut warnings = Vec::new();
    let scenario = scenario_of(source, settings, &mut warnings);
    warnings.iter().for_each(|warning| warn_once(warning));
    scenario
}
