//! Reads the section `parameters` into the fields of a model.

use super::Field;
use crate::did_you_mean::{unknown, unknown_for};
use crate::file::document::{Entry, Node};
use crate::file::{Scenario, settable};
use anyhow::Result;
use netsplit::client::ClientOptions;

/// Returns the names and the current values of parameters.
pub fn values_of(fields: &[Field<'_>]) -> Vec<(String, toml::Value)> {
    fields.iter().filter_map(|field| Some((field.name.to_string(), field.value.get()?))).collect()
}

impl Scenario {
    /// Reads the section `parameters` into `fields`.
    pub fn read_parameters(&self, mut fields: Vec<Field<'_>>) -> Result<()> {
        self.refuse_unused_variables(&fields)?;

        let entries = self.text.get(&["parameters"]).and_then(Node::as_table).unwrap_or_default();
        let mut entries = Vec::from_iter(entries);
        entries.sort_by_key(|entry| entry.name());

        for entry in entries {
            let name = entry.name();
            let Some(field) = fields.iter_mut().find(|it| it.name == name || it.alias == Some(name)) else {
                return Err(self.unknown_parameter(entry, &fields));
            };
            if field.name != name && self.has_parameter(field.name) {
                let problem = format!("{name} is an earlier name of {}; set only one", field.name);
                return Err(self.error(entry.key.span.clone(), problem));
            }
            if let Err(error) = field.value.read(&entry.value) {
                return Err(error.within(&entry.value).locate(&self.text, &self.file).into());
            }
        }
        Ok(())
    }

    fn has_parameter(&self, name: &str) -> bool {
        self.text.get(&["parameters", name]).is_some()
    }

    /// Refuses a variable that has the name of a parameter, but does not reach it.
    fn refuse_unused_variables(&self, fields: &[Field<'_>]) -> Result<()> {
        for name in &self.text.unused_variables {
            if fields.iter().any(|field| field.name == name) && !self.has_parameter(name) {
                let problem = format!(
                    "the variable {name} does not set the parameter; write {name} = \"= {name}\" in [parameters]"
                );
                self.refuse(&["variables", name], &problem)?;
            }
        }
        Ok(())
    }

    fn unknown_parameter(&self, entry: &Entry, fields: &[Field<'_>]) -> anyhow::Error {
        let name = entry.name();
        let span = entry.key.span.clone();
        let names = Vec::from_iter(fields.iter().map(|field| field.name.to_string()));
        if !self.text.is_set(span.start) {
            return self.error(span, unknown("key", name, &names));
        }

        // A flag can also mean a key of the scenario, or a variable.
        let mut keys = settable::keys(names, &values_of(fields));
        keys.extend(self.variable_names().map(String::from));
        self.error(span, unknown_for("key", name, settable::meant(name, &keys), &keys))
    }

    /// Returns `options` with those keys of `table` that `parameters.client` sets.
    pub(crate) fn merge_client(
        &self,
        table: ClientOptions,
        mut options: ClientOptions,
        synonyms: &[(&str, &str)],
    ) -> Result<ClientOptions> {
        macro_rules! merge {
            ($($key:ident),+) => {$(
                if options.$key != table.$key && self.sets_client_key(stringify!($key), synonyms)? {
                    options.$key = table.$key;
                }
            )+};
        }
        merge!(arrivals, timeout, attempts, backoff, operations);
        Ok(options)
    }

    /// Returns whether `parameters.client` has `key`.
    ///
    /// Fails if its synonym is set, too, unless `--set` overrides that.
    fn sets_client_key(&self, key: &str, synonyms: &[(&str, &str)]) -> Result<bool> {
        let Some(place) = self.text.find(&["parameters", "client", key]) else { return Ok(false) };
        let Some((_, synonym)) = synonyms.iter().find(|(known, _)| *known == key) else { return Ok(true) };

        let path = ["parameters", synonym];
        let problem = format!("{synonym} contradicts client.{key}; set only one");
        if self.text.is_key_set(&path) {
            return Err(self.setting_error(&path, &problem));
        }
        // A failure file has both keys after an override, and `refuse` accepts that.
        if !self.text.is_set(place.start) {
            self.refuse(&path, &problem)?;
        }
        Ok(true)
    }
}
