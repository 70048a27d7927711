//! Finds the variables of a project that are secrets: those behind `secrets` and `configs`, and the credentials of the environment.

use crate::resolve::{call_compose, is_resolved, value_of};
use anyhow::{Context, Result};
use netsplit_scenario::internal::file::secrets::{Secret, Values};
use netsplit_scenario::internal::file::{credentials, dotenv};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The variables of a project: those of the environment, and then those of `.env` beside its first compose file.
pub(crate) struct Environment {
    /// The path of `.env`, relative to the scenario.
    file: String,
    text: String,
}

impl Environment {
    /// `directory` is that of the scenario.
    pub(crate) fn read(compose: &Path, directory: &Path) -> Environment {
        let path = compose.with_file_name(".env");
        let file = path.strip_prefix(directory).unwrap_or(&path).display().to_string();
        netsplit_scenario::internal::file::inputs::record(&path);
        let bytes = std::fs::read(path).unwrap_or_default();
        Environment { file, text: String::from_utf8_lossy(&bytes).into_owned() }
    }

    /// Returns the source of a variable, if it is set.
    fn source(&self, name: &str) -> Option<Secret> {
        let variable = Secret::Variable(name.into());
        if variable.read(Path::new("")).is_ok() {
            return Some(variable);
        }
        let is_in_file = dotenv::variables(&self.text).contains_key(name);
        is_in_file.then(|| Secret::Dotenv { file: self.file.clone(), variable: name.into() })
    }

    /// Returns the value of a variable, if `parameters`, the environment or `.env` has it.
    pub(crate) fn value(&self, name: &str, parameters: &[(String, String)]) -> Option<String> {
        let set = parameters.iter().find(|(parameter, _)| parameter == name).map(|(_, value)| value.clone());
        let inherited = || Secret::Variable(name.into()).value(Path::new("")).ok();
        set.or_else(inherited).or_else(|| dotenv::variables(&self.text).remove(name)?)
    }

    /// Makes the secrets of a node refer to `.env` if their variables are there.
    pub(crate) fn locate(&self, node: &mut toml::Table) {
        let secrets = node.get_mut("secrets").and_then(toml::Value::as_table_mut);
        for (_, secret) in secrets.into_iter().flat_map(|secrets| secrets.iter_mut()) {
            if let Some(source) = secret.get("variable").and_then(|name| self.source(name.as_str()?)) {
                *secret = toml::Value::try_from(source).expect("it has only strings");
            }
        }
    }

    /// Returns the variables that Compose has put into the `content` of `configs`.
    pub(crate) fn in_configs(
        &self,
        project: &Value,
        files: &[PathBuf],
        parameters: &[(String, String)],
        directory: &Path,
    ) -> Result<Values> {
        if contents(project).next().is_none() {
            return Ok(Values::new());
        }
        let raw = match is_resolved(files) {
            true => None,
            false => call_compose(files, &[], &["--no-interpolate"], "", &mut Vec::new()).ok(),
        };
        // The names are gone. A value is still found if it comes from a secret file, or is a credential of the environment.
        let Some(raw) = raw else { return Ok(Values::new()) };

        let mut values = Values::new();
        for name in contents(&raw).flat_map(names).collect::<BTreeSet<_>>() {
            // A replay could not read it again.
            if parameters.iter().any(|(parameter, _)| parameter == name) {
                continue;
            }

            let known = self.source(name).and_then(|source| Some((source.value(directory).ok()?, source)));
            // Only Compose can compute the others, so a replay needs them in its environment.
            let computed =
                || value_of(name, files, parameters).map(|value| (value, Secret::Variable(name.into())));
            let (value, source) = known.map_or_else(computed, Ok).with_context(|| {
                format!(
                    "configs: cannot keep the value of {name} out of failure files; set it in the environment"
                )
            })?;
            if !value.trim().is_empty() {
                values.insert(source, value.trim().to_string());
            }
        }
        Ok(values)
    }
}

/// Returns the credentials of netsplit's own environment that have reached a project.
pub(crate) fn of_environment(project: &Value) -> Values {
    let text = project.to_string();
    let mut values = Values::new();
    for (name, value) in std::env::vars_os() {
        let Some((name, value)) = name.to_str().zip(value.to_str()) else { continue };
        let escaped = Value::from(value.trim()).to_string();
        let is_used = text.contains(&escaped[1..escaped.len() - 1]);
        if is_used && name != "PWD" && name != "OLDPWD" && credentials::is_named(name, value.trim()) {
            values.insert(Secret::Variable(name.into()), value.trim().into());
        }
    }
    values
}

fn contents(project: &Value) -> impl Iterator<Item = &str> {
    let configs = project["configs"].as_object().into_iter().flatten();
    let configs = configs.filter(|(_, config)| config.get("environment").is_none());
    configs.filter_map(|(_, config)| config["content"].as_str())
}

/// Returns the names in `$NAME` and `${NAME:-default}`. `$$` is a dollar sign.
fn names(text: &str) -> impl Iterator<Item = &str> {
    let starts = text.split("$$").flat_map(|part| part.split('$').skip(1));
    let is_end = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    starts
        .filter_map(move |rest| rest.trim_start_matches('{').split(is_end).next())
        .filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_are_found_in_all_forms() {
        assert_eq!(Vec::from_iter(names("$A:${B_1} $$no $$$C ${D:-${E}} $")), ["A", "B_1", "C", "D", "E"]);
    }
}
