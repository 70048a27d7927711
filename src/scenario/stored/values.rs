//! The values that a scenario ran with, whether it states them or not.
//!
//! They are stored beside its text, because a stated value does not behave like a default: a timer stops
//! following the delays, and the search respects a delay. So only a value that would be another one today is
//! written into the scenario.

use crate::file::{Document, Node, Scenario};
use crate::following::deadline;
use crate::models::AnyModel;
use anyhow::Result;
use netsplit::simulation::time::{Duration, format_span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Values in the syntax of a scenario, by their keys, such as `parameters.replicas`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Values(BTreeMap<String, String>);

impl Values {
    /// Returns the values of all keys that have a default, and that runs or measures depend on.
    pub fn of(model: &dyn AnyModel, scenario: &Scenario) -> Values {
        let mut values = Values::default();

        // The parameters of programs can have secrets, and choose what runs.
        if !model.runs_programs() {
            // The runner reports invalid parameters.
            for parameter in model.parameters(Some(scenario)).unwrap_or_default() {
                values.0.insert(format!("parameters.{}", parameter.name), parameter.value);
            }
        }

        let setup = model.setup(Some(scenario));
        values.insert("network.delay", setup.link.delay);
        values.insert("network.loss_probability", setup.link.loss_probability);
        values.insert("network.duplication_probability", setup.link.duplication_probability);
        values.insert("storage.sync_latency", setup.sync_latency);

        let content = &scenario.content;
        values.insert("duration", format_span(content.duration));
        values.insert("warm_up", format_span(content.warm_up));
        if let Some(window) = content.availability_window {
            values.insert("availability_window", format_span(window));
        }
        match deadline(model, scenario) {
            Some(Duration::MAX) => values.insert("deadline", "none"),
            Some(deadline) => values.insert("deadline", format_span(deadline)),
            None => {}
        }
        values
    }

    fn insert(&mut self, key: &str, value: impl Serialize) {
        if let Ok(value) = toml::Value::try_from(value) {
            self.0.insert(key.to_string(), value.to_string());
        }
    }

    /// Returns whether there are none, as in the files of releases that stored none.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns those that are different in `today`, with their keys. Keys that `today` lacks are left out, so
    /// a file cannot set any other key.
    pub fn changed(&self, today: &Values) -> Vec<(&str, &str)> {
        let mut changed = Vec::new();
        for (key, value) in &self.0 {
            // An absent parameter has no syntax.
            if !value.is_empty() && today.0.get(key).is_some_and(|now| now != value) {
                changed.push((key.as_str(), value.as_str()));
            }
        }
        changed
    }

    /// Returns those that `base` lacks, or has with another value.
    #[must_use]
    pub fn without(mut self, base: &Values) -> Values {
        self.0.retain(|key, value| base.0.get(key) != Some(value));
        self
    }

    /// Returns them together with the other keys of `base`.
    #[must_use]
    pub fn or(&self, base: &Values) -> Values {
        let mut values = base.clone();
        values.0.extend(self.0.clone());
        values
    }

    /// Returns the text of a scenario, in which the values that [have changed](Self::changed) are stated.
    ///
    /// A value that the text states already stays, because a user may have edited it.
    pub(crate) fn state_changed(&self, text: &str, today: &Values) -> Result<String> {
        let changed = self.changed(today);
        if changed.is_empty() {
            return Ok(text.to_string());
        }

        let mut document = Document::parse("text", text)?;
        for (key, value) in changed {
            let path = Vec::from_iter(key.split('.'));
            let place = format!("the stored {key}");
            let Some(stated) = document.get(&path) else {
                document.write(&path, value, &place)?;
                continue;
            };
            for (name, value) in missing_entries(stated, value) {
                document.write(&[&path[..], &[&name]].concat(), &value.to_string(), &place)?;
            }
        }
        Ok(document.to_string())
    }
}

/// Returns the entries of a stored table that `stated` leaves to their defaults.
fn missing_entries(stated: &Node, stored: &str) -> toml::Table {
    let (Some(entries), Ok(toml::Value::Table(mut missing))) = (stated.as_table(), stored.parse()) else {
        return toml::Table::new();
    };
    for entry in entries {
        // A table with other keys has another form, such as another distribution.
        if missing.remove(entry.name()).is_none() {
            return toml::Table::new();
        }
    }
    missing
}
