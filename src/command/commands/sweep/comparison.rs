//! The settings of each row of a sweep. Compared models get only the keys that they have, and share their default times.

use super::plan::Plan;
use crate::arguments::ScenarioArguments;
use crate::resolve::Rules;
use crate::settings::note_foreign_key;
use anyhow::Result;
use netsplit::time::Duration;
use netsplit_scenario::file::overrides::path_of;
use netsplit_scenario::file::{Content, Scenario, format_long};
use netsplit_scenario::models::Models;
use std::collections::{BTreeMap, BTreeSet};

/// Keys and their values.
type Values = Vec<(String, String)>;

/// The scenario of a row, and all that changes it.
pub(crate) struct RowInput {
    pub(super) input: ScenarioArguments,
    pub(super) varied: Values,
}

impl RowInput {
    pub(super) fn read(&self, models: &Models) -> Result<Scenario> {
        self.input.read(models, &self.varied)
    }

    /// Returns the command that runs a seed again.
    pub(super) fn run_line(&self, program: &str, seed: u64) -> String {
        self.input.run_line_with(program, seed, &self.varied)
    }

    fn remove(&mut self, parameter: &str) {
        let names = Content::names();
        let is_other = |key: &str| !path_of(key, &names).starts_with(&["parameters", parameter]);
        self.input.set.0.retain(|setting| is_other(setting.split('=').next().unwrap_or_default()));
        self.varied.retain(|(key, _)| is_other(key));
    }
}

/// Returns the inputs of the rows with these values.
pub(super) fn inputs(plan: &Plan, models: &Models, rows: &[Values]) -> Result<Vec<RowInput>> {
    let mut inputs = Vec::from_iter(rows.iter().map(|values| plan.input_of(values)));
    let is_compared = |key: &str| key == "model" || key == "scenario";
    if plan.input.rules == Rules::Released || !plan.keys().iter().any(|key| is_compared(&key.name)) {
        return Ok(inputs);
    }
    remove_foreign_keys(models, &mut inputs)?;

    let mut groups: BTreeMap<Vec<&String>, Vec<&mut RowInput>> = BTreeMap::new();
    for (values, input) in rows.iter().zip(&mut inputs) {
        let others = values.iter().filter(|(key, _)| !is_compared(key)).map(|(_, value)| value);
        groups.entry(others.collect()).or_default().push(input);
    }
    for group in groups.values_mut() {
        share_times(models, group)?;
    }
    Ok(inputs)
}

/// Takes each parameter from the rows whose model lacks it, if another model has it.
fn remove_foreign_keys(models: &Models, inputs: &mut [RowInput]) -> Result<()> {
    // For each parameter, the models that have it, and the rows whose models do not.
    let mut owners: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    let mut others: BTreeMap<String, Vec<(usize, &str)>> = BTreeMap::new();
    for (index, row) in inputs.iter().enumerate() {
        // Following times would ask the model, which refuses the parameter.
        let fixed = ScenarioArguments { rules: Rules::FixedTimers, ..row.input.clone() };
        let scenario = fixed.read(models, &row.varied)?;
        let model = models.of(&scenario)?;
        let known = model.parameters(None)?;

        for name in scenario.content.parameters.keys() {
            if known.iter().any(|parameter| parameter.name == *name) {
                owners.entry(name.clone()).or_default().insert(model.name());
            } else {
                others.entry(name.clone()).or_default().push((index, model.name()));
            }
        }
    }

    for (name, rows) in others {
        let Some(owners) = owners.remove(&name) else { continue };
        rows.iter().for_each(|(index, _)| inputs[*index].remove(&name));

        let lacking = BTreeSet::from_iter(rows.iter().map(|(_, model)| *model));
        let [owners, lacking] = [owners, lacking].map(|models| Vec::from_iter(models).join(", "));
        note_foreign_key(&name, &owners, &lacking);
    }
    Ok(())
}

/// Gives rows the longest of their default durations and warm-ups. Otherwise a fault would weigh more in one of them.
fn share_times(models: &Models, rows: &mut [&mut RowInput]) -> Result<()> {
    type DefaultOf = fn(&Scenario) -> (bool, Duration);
    let keys: [(&str, DefaultOf); 2] = [
        ("duration", |it| (it.text.time_scale.has_default_duration, it.content.duration)),
        ("warm_up", |it| (it.text.time_scale.has_default_warm_up, it.content.warm_up)),
    ];

    let scenarios = rows.iter().map(|row| row.read(models)).collect::<Result<Vec<_>>>()?;
    // Different scenario files have their own times.
    if scenarios.iter().any(|it| !it.text.time_scale.has_default_warm_up && it.name != scenarios[0].name) {
        return Ok(());
    }

    for (key, default_of) in keys {
        let times = Vec::from_iter(scenarios.iter().map(default_of));
        let longest = times.iter().filter(|(is_default, _)| *is_default).map(|(_, time)| *time).max();
        for (row, (is_default, time)) in rows.iter_mut().zip(times) {
            if let Some(longest) = longest.filter(|longest| is_default && *longest > time) {
                row.input.set.0.push(format!("{key}={}", format_long(longest)));
            }
        }
    }
    Ok(())
}
