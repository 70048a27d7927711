//! A key with a value, from a flag or from a set of settings in a file.

use super::Scenario;
use anyhow::Result;
use netsplit::distribution::Distribution;
use std::fmt::Debug;
use std::sync::Arc;

/// The start of a setting that adds a fault: `faults+=crash replica-0 at 1s`.
pub const ADD_FAULT: &str = "faults+=";

/// The keys for which `--set` and `--vary` also take the name of their flag, unless it is a parameter.
pub const SHORT_KEYS: [(&str, &str); 2] = [("loss", "network.loss_probability"), ("delay", "network.delay")];

/// `KEY=VALUE` with the flag or the line that has it.
#[derive(Clone, Debug)]
pub struct Setting {
    set_by: SetBy,
    text: String,
    /// The types and defaults of parameters. Without them, a key inside one is written as in a file.
    pub(in crate::file) models: Option<Arc<dyn KnownModels>>,
}

impl PartialEq for Setting {
    fn eq(&self, other: &Setting) -> bool {
        self.set_by == other.set_by && self.text == other.text
    }
}

#[derive(Clone, Debug, PartialEq)]
enum SetBy {
    Flag(&'static str),
    /// The place of a key in a set of settings, which a variable has chosen.
    File(String),
    /// It takes the place of a default, so it yields to the file and to other settings.
    Default,
    /// It gives a time that follows the other settings.
    Following,
}

impl Setting {
    pub fn new(flag: &'static str, text: &str) -> Setting {
        Setting { set_by: SetBy::Flag(flag), text: text.to_string(), models: None }
    }

    pub(crate) fn of_file(place: String, text: String) -> Setting {
        Setting { set_by: SetBy::File(place), text, models: None }
    }

    pub(crate) fn of_following(text: String) -> Setting {
        Setting { set_by: SetBy::Following, text, models: None }
    }

    pub(crate) fn of_default(text: &str) -> Setting {
        Setting { set_by: SetBy::Default, text: text.to_string(), models: None }
    }

    pub(crate) fn is_default(&self) -> bool {
        self.set_by == SetBy::Default
    }

    /// Returns whether it follows from the scenario, so that it does not make it another one.
    pub(in crate::file) fn is_derived(&self) -> bool {
        matches!(self.set_by, SetBy::Default | SetBy::Following)
    }

    /// Returns the setting for a scenario of one of `models`.
    ///
    /// It changes the effective value, which can be the model's default.
    pub(crate) fn among(&self, models: &Arc<dyn KnownModels>) -> Setting {
        Setting { models: Some(models.clone()), ..self.clone() }
    }

    pub(in crate::file) fn is_flag(&self) -> bool {
        matches!(self.set_by, SetBy::Flag(_))
    }

    pub(in crate::file) fn is_varied(&self) -> bool {
        self.set_by == SetBy::Flag("--vary")
    }

    /// Returns the flag or the line that errors name.
    pub(in crate::file) fn place(&self) -> String {
        match &self.set_by {
            SetBy::Flag(flag) => format!("{flag} {}", self.text),
            SetBy::File(place) => place.clone(),
            SetBy::Following => "times_follow".to_string(),
            SetBy::Default => format!("the default {}", self.text),
        }
    }

    /// Returns the fault that it adds, as reports print it.
    pub(in crate::file) fn added_fault(&self) -> Option<&str> {
        self.text.strip_prefix(ADD_FAULT)
    }

    pub(super) fn has_value(&self) -> bool {
        self.text.contains('=')
    }

    /// Returns the value after the `=`.
    pub(crate) fn value(&self) -> &str {
        self.text.split_once('=').map_or("", |(_, value)| value)
    }

    /// Returns the key before the `=`.
    pub fn key(&self) -> &str {
        self.text.split('=').next().unwrap_or_default().trim()
    }

    /// Returns the setting of the same value under another key.
    pub fn with_key(&self, key: &str) -> Setting {
        let value = self.text.find('=').map_or("", |at| &self.text[at..]);
        Setting { text: format!("{key}{value}"), ..self.clone() }
    }

    /// Returns the settings of `--set`.
    pub fn all(settings: &[String]) -> Vec<Setting> {
        settings.iter().map(|text| Setting::new("--set", text)).collect()
    }
}

impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.text)
    }
}

/// Returns the path of a key. A key that does not start with one of `keys` is a parameter of the model.
pub fn path_of<'a>(key: &'a str, keys: &[&str]) -> Vec<&'a str> {
    let mut path: Vec<&str> = key.trim().split('.').collect();
    let is_parameter = match path[..] {
        // Alone, these are parameters of models: `nodes=5`.
        ["nodes" | "files" | "variables" | "failures"] => true,
        // Entries of the section `failures` have a number.
        ["failures", index, ..] => index.parse::<usize>().is_err(),
        _ => false,
    };
    if is_parameter || !keys.contains(&path[0]) {
        path.insert(0, "parameters");
    }
    path
}

/// The models that a scenario can name.
pub trait KnownModels: Debug + Send + Sync {
    fn defaults_of(&self, name: &str) -> Option<&dyn Defaults>;
}

/// The values that a model gives the keys which a scenario omits.
pub trait Defaults {
    fn model(&self) -> &'static str;
    fn parameter_names(&self) -> Vec<String>;
    /// Returns the effective value of each parameter in a scenario.
    fn values_in(&self, scenario: &Scenario) -> Result<toml::Table>;
    fn delay(&self) -> Distribution;
}
