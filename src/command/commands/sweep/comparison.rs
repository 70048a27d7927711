//! Makes the rows of a sweep comparable: models get only the keys that they have.

use super::plan::Plan;
use super::row_input::Values;
use crate::arguments::ScenarioArguments;
use crate::rules::Rules;
use crate::settings::note_foreign_key;
use crate::stored::shared_times;
use anyhow::Result;
use netsplit_scenario::Models;
use netsplit_scenario::internal::models::Registry;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the inputs of the rows with these values.
pub(super) fn inputs(plan: &Plan, models: &Models, rows: &[Values]) -> Result<Vec<ScenarioArguments>> {
    let mut inputs = Vec::from_iter(rows.iter().map(|values| plan.input_of(values)));
    let compares_models = plan.keys().iter().any(|key| is_compared(&key.name));
    if compares_models && plan.input.rules != Rules::AsWritten {
        remove_foreign_keys(models, &mut inputs)?;
    }

    if plan.input.rules == Rules::TimersInSteps {
        share_times(models, rows, &mut inputs)?;
    }
    if plan.input.rules != Rules::FollowingTimers {
        inputs.iter_mut().for_each(|row| row.add_repeating_flags(models));
    }
    Ok(inputs)
}

fn is_compared(key: &str) -> bool {
    key == "model" || key == "scenario"
}

/// Gives the rows of a saved sweep the times that they have shared.
fn share_times(models: &Models, rows: &[Values], inputs: &mut [ScenarioArguments]) -> Result<()> {
    let scenarios = inputs.iter().map(|row| row.read(models)).collect::<Result<Vec<_>>>()?;
    let has_faults = inputs.iter().any(|row| row.set.added_faults() > 0);
    let has_factor = scenarios.iter().any(|it| it.text.time_scale.factor.above_one().is_some());

    for (index, input) in inputs.iter_mut().enumerate() {
        let is_alike = |other: &Values| {
            let mut pairs = rows[index].iter().zip(other);
            has_faults && has_factor || pairs.all(|(own, other)| own == other || is_compared(&own.0))
        };
        let group = rows.iter().zip(&scenarios).filter(|(values, _)| is_alike(values));
        let group = Vec::from_iter(group.map(|(_, scenario)| scenario));
        input.set.0.extend(shared_times::settings(&scenarios[index], &group));
    }
    Ok(())
}

/// Takes each parameter from the rows whose model lacks it, if another model has it.
fn remove_foreign_keys(models: &Models, inputs: &mut [ScenarioArguments]) -> Result<()> {
    // For each parameter, the models that have it, and the rows whose models do not.
    let mut owners: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    let mut others: BTreeMap<String, Vec<(usize, &str)>> = BTreeMap::new();
    for (index, row) in inputs.iter().enumerate() {
        let scenario = row.read_as_written(models)?;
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
