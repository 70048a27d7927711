//! Finds what the name on a command line stands for.

use crate::results::lessons::Lesson;
use anyhow::{Result, anyhow};
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::{closest, unknown_for};
use netsplit_scenario::internal::failure::file::is_failure;
use netsplit_scenario::internal::file::shipped;
use netsplit_scenario::internal::models::Registry;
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
    let directory = match shipped::find(name) {
        Some(file) if is_failure(&file) => return Ok(Named::Failure(file)),
        Some(file) if !file.is_dir() => return Ok(Named::Scenario(file)),
        // A directory of results can have the name of its model.
        directory => directory,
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
