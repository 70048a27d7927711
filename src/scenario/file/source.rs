//! Reads a file that stands for a scenario, and tells whether it needs Compose.

use super::overrides::Setting;
use super::{
    DEFAULT_DURATION, Document, Scenario, default_duration, read_scenario, shipped, time_scale, variables,
};
use anyhow::{Result, bail};
use std::path::{Path, PathBuf};

/// A parsed file, before settings.
pub struct ScenarioFile {
    pub path: PathBuf,
    /// Whether it is a compose file or the JSON of one. Its document then only names that file.
    pub is_compose_file: bool,
    document: Document,
}

impl ScenarioFile {
    /// Reads a file or a built-in scenario.
    pub fn read(path: &Path) -> Result<ScenarioFile> {
        let path = shipped::resolve(path)?;
        let file = shipped::shown(&path);
        let text = read_scenario(&path)?;
        let is_json = text.trim_start().starts_with('{');
        let is_yaml = path.extension().is_some_and(|extension| extension == "yaml" || extension == "yml");
        if is_json && !is_yaml && text.contains("\"netsplit failure\"") {
            bail!("{file}: this is a saved failure; run it with `netsplit replay`");
        }

        let parsed = parse(&file, &text);
        if is_yaml || (parsed.is_err() && has_services(&path, &text)) {
            let name = path.file_name().unwrap_or_default().display().to_string();
            let document = parse(&file, &format!("compose = {}\n", toml::Value::from(name)))?;
            return Ok(ScenarioFile { path, is_compose_file: true, document });
        }
        if is_json {
            bail!("{file}:1: expected a scenario in TOML, not JSON");
        }
        Ok(ScenarioFile { path, is_compose_file: false, document: parsed? })
    }

    /// Returns the file that a model with its defaults stands for.
    pub fn of_model(model: &str) -> Result<ScenarioFile> {
        let times =
            format!("duration = \"{DEFAULT_DURATION:?}\"\ntimes_follow = [\"duration\", \"warm_up\"]");
        let document = parse(model, &format!("model = \"{model}\"\n{times}\n"))?;
        let path = Path::new(shipped::DIRECTORY).join(format!("{model}.toml"));
        Ok(ScenarioFile { path, is_compose_file: false, document })
    }

    /// Returns whether it is a compose file or names one. Only `netsplit-compose` makes a scenario of those.
    pub fn needs_compose(&self) -> bool {
        self.document.get(&["compose"]).is_some()
    }

    /// Returns the name of its file without the extension.
    pub fn name(&self) -> String {
        self.path.file_stem().unwrap_or_default().display().to_string()
    }

    /// Returns its document after `settings`.
    pub fn document(&self, settings: &[Setting]) -> Result<Document> {
        resolve(self.document.clone(), &shipped::shown(&self.path), settings)
    }

    /// Applies `settings`, and reads the files that the scenario names.
    pub fn scenario(&self, settings: &[Setting]) -> Result<Scenario> {
        Scenario::of_text(&self.path, self.name(), self.document(settings)?)
    }
}

impl Scenario {
    /// Returns the document of a scenario after `settings`. Errors name `file`.
    pub fn text_with(file: &str, text: String, settings: &[Setting]) -> Result<Document> {
        resolve(parse(file, &text)?, file, settings)
    }
}

fn parse(file: &str, text: &str) -> Result<Document> {
    if text.trim().is_empty() {
        bail!("{file}:1: the scenario is empty; `netsplit template` prints an example");
    }
    Document::parse(file, text)
}

/// Applies the settings, the variables, the default duration and `times_follow`.
fn resolve(mut document: Document, file: &str, settings: &[Setting]) -> Result<Document> {
    document.is_changed = !settings.iter().all(Setting::is_derived);
    variables::apply(&mut document, file, settings)?;
    let had_no_duration = default_duration::apply(&mut document, file)?;
    time_scale::apply(&mut document, file)?;
    document.time_scale.has_default_duration |= had_no_duration && !document.time_scale.is_off;
    default_duration::make_room_for_warm_up(&mut document, file)?;
    Ok(document)
}

/// Returns whether a text that is not TOML looks like a compose file, in YAML or JSON.
fn has_services(path: &Path, text: &str) -> bool {
    let is_json = text.trim_start().starts_with('{') || path.extension().is_some_and(|ext| ext == "json");
    text.lines().any(|line| line.starts_with("services:")) || (is_json && text.contains("\"services\""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn only_a_compose_file_and_a_scenario_that_names_one_need_compose() {
        let directory = std::env::temp_dir().join(format!("netsplit-source-{}", std::process::id()));
        fs::create_dir_all(&directory).expect("a directory");
        for (name, text, needs_compose) in [
            ("model.toml", "model = 'raft'\ndescription = '''\nservices:'''", false),
            ("named.toml", "compose = 'compose.yaml'", true),
            ("compose.yaml", "", true),
            ("stack", "services:\n  db: {}", true),
            ("stack.json", r#"{"services": {}}"#, true),
        ] {
            fs::write(directory.join(name), text).expect("a file");
            let source = ScenarioFile::read(&directory.join(name)).expect(name);
            assert_eq!(source.needs_compose(), needs_compose, "{name}");
        }
        fs::remove_dir_all(&directory).expect("it was created");
    }
}
