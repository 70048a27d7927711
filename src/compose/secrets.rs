//! Finds the variables behind the `secrets` and `configs` of a project.

use crate::resolve::{call_compose, is_json, value_of};
use netsplit_scenario::file::secrets::{Secret, Values};
use netsplit_scenario::file::{dotenv, read_text};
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
        netsplit_scenario::file::inputs::record(&path);
        Environment { file, text: std::fs::read_to_string(path).unwrap_or_default() }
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
        warnings: &mut Vec<String>,
    ) -> Values {
        if contents(project).next().is_none() {
            return Values::new();
        }
        let is_resolved = matches!(files, [file] if is_json(file, &read_text(file, "").unwrap_or_default()));
        let raw =
            (!is_resolved).then(|| call_compose(files, &[], &["--no-interpolate"], "", &mut Vec::new()));
        let Some(Ok(raw)) = raw else {
            warnings.push(
                "configs: failure files contain each `content`, since its variables are unknown; \
                           if one is private, use `file`"
                    .into(),
            );
            return Values::new();
        };

        let mut values = Values::new();
        for name in contents(&raw).flat_map(names).collect::<BTreeSet<_>>() {
            if parameters.iter().any(|(parameter, _)| parameter == name) {
                warnings.push(is_contained(name));
                continue;
            }

            let known = self.source(name).and_then(|source| Some((source.value(directory).ok()?, source)));
            // Only Compose can compute the others, so a replay needs them in its environment.
            let computed =
                || value_of(name, files, parameters).map(|value| (value, Secret::Variable(name.into())));
            match known.map_or_else(computed, Ok) {
                Ok((value, _)) if value.trim().is_empty() => {}
                Ok((value, source)) => _ = values.insert(source, value.trim().to_string()),
                Err(_) => warnings.push(is_contained(name)),
            }
        }
        values
    }
}

fn is_contained(name: &str) -> String {
    format!("configs: failure files contain the value of {name}; if it is private, set it in the environment")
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
