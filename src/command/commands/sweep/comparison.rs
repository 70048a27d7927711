//! Makes the rows of a sweep comparable: models get only the keys that they have, and share their default times.

use super::plan::Plan;
use super::row_input::Values;
use crate::arguments::ScenarioArguments;
use crate::rules::Rules;
use crate::settings::note_foreign_key;
use anyhow::Result;
use netsplit::simulation::time::Duration;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::{Scenario, format_long};
use netsplit_scenario::internal::models::Registry;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the inputs of the rows with these values.
pub(super) fn inputs(plan: &Plan, models: &Models, rows: &[Values]) -> Result<Vec<ScenarioArguments>> {
    let mut inputs = Vec::from_iter(rows.iter().map(|values| plan.input_of(values)));
    if plan.input.rules == Rules::AsWritten {
        inputs.iter_mut().for_each(|row| row.keep_timers(models));
        return Ok(inputs);
    }

    let is_compared = |key: &str| key == "model" || key == "scenario";
    let compares_models = plan.keys().iter().any(|key| is_compared(&key.name));
    if compares_models {
        remove_foreign_keys(models, &mut inputs)?;
    }
    let has_faults = plan.input.set.added_faults() > 0;
    if inputs.len() == 1 || !compares_models && !has_faults {
        return Ok(inputs);
    }

    // A fault keeps its length, so it would weigh less in a row whose duration has followed its timers.
    let scenarios = inputs.iter().map(|row| row.read(models)).collect::<Result<Vec<_>>>()?;
    let are_all_alike = has_faults && scenarios.iter().any(|it| it.text.time_scale.factor.is_some());

    let mut groups: BTreeMap<Vec<&String>, Vec<_>> = BTreeMap::new();
    for (values, row) in rows.iter().zip(inputs.iter_mut().zip(&scenarios)) {
        let others = values.iter().filter(|(key, _)| !are_all_alike && !is_compared(key));
        groups.entry(others.map(|(_, value)| value).collect()).or_default().push(row);
    }
    groups.values_mut().for_each(|group| share_times(group));
    Ok(inputs)
}

/// Takes each parameter from the rows whose model lacks it, if another model has it.
fn remove_foreign_keys(models: &Models, inputs: &mut [ScenarioArguments]) -> Result<()> {
    // For each parameter, the models that have it, and the rows whose models do not.
    let mut owners: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    let mut others: BTreeMap<String, Vec<(usize, &str)>> = BTreeMap::new();
    for (index, row) in inputs.iter().enumerate() {
        // Following times would ask the model, which refuses the parameter.
        let fixed = ScenarioArguments { rules: Rules::FixedTimers, ..row.clone() };
        let scenario = fixed.read(models)?;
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

/// Gives rows the longest of their default durations and warm-ups.
fn share_times(rows: &mut [(&mut ScenarioArguments, &Scenario)]) {
    let scenarios = Vec::from_iter(rows.iter().map(|(_, scenario)| *scenario));
    // Different scenario files have their own times.
    if scenarios.iter().any(|it| !it.text.time_scale.has_default_warm_up && it.name != scenarios[0].name) {
        return;
    }

    let duration = scenarios.iter().map(|it| it.content.duration).max().unwrap_or_default();
    let mut warm_up = scenarios.iter().map(|it| it.content.warm_up).max().unwrap_or_default();
    if scenarios.iter().any(|it| it.text.time_scale.has_limited_load) {
        warm_up = Duration::ZERO;
    }

    for (row, Scenario { content, text, .. }) in rows {
        if text.time_scale.has_default_duration && content.duration != duration {
            row.set.0.push(format!("duration={}", format_long(duration)));
        }
        if text.time_scale.has_default_warm_up && content.warm_up != warm_up {
            row.set.0.push(format!("warm_up={}", format_long(warm_up)));
        }
    }
}
