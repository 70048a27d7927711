//! Changes the arguments of one row of a sweep.

use crate::arguments::ScenarioArguments;
use crate::rules::Rules;
use anyhow::Result;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::Content;
use netsplit_scenario::internal::file::overrides::path_of;
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::stored;
use std::collections::BTreeSet;

/// Keys and their values.
pub(super) type Values = Vec<(String, String)>;

impl ScenarioArguments {
    /// Lets the commands that repeat the runs of a saved sweep state the values that would be others today.
    pub(super) fn add_repeating_flags(&mut self, models: &Models) {
        let mut today = ScenarioArguments { rules: Rules::FollowingTimers, ..self.clone() };
        // Preparing the row reports its errors.
        if self.values(models).and_then(|saved| today.keep_values(models, &saved)).is_ok() {
            self.repeating = today.set.0.split_off(self.set.0.len());
        }
    }

    /// Adds flags for the values that it was saved with, if they would be others today.
    pub(super) fn keep_values(&mut self, models: &Models, saved: &stored::Values) -> Result<()> {
        // Each flag can move the defaults that follow its key.
        let mut stated = BTreeSet::new();
        loop {
            let mut changed = saved.changed(&self.values(models)?);
            changed.retain(|(key, _)| stated.insert(*key));
            if changed.is_empty() {
                return Ok(());
            }
            self.set.0.extend(changed.iter().map(|(key, value)| format!("{key}={value}")));
        }
    }

    fn values(&self, models: &Models) -> Result<stored::Values> {
        let scenario = self.read(models)?;
        Ok(stored::Values::of(&*models.of(&scenario)?, &scenario))
    }

    /// Removes the flags that set a parameter, or a key inside it.
    pub(super) fn remove(&mut self, parameter: &str) {
        let names = Content::names();
        let is_other = |key: &str| !path_of(key, &names).starts_with(&["parameters", parameter]);
        self.set.0.retain(|setting| is_other(setting.split('=').next().unwrap_or_default()));
        self.varied.retain(|(key, _)| is_other(key));
    }
}
