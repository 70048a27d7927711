//! Gives a scenario the [default client](crate::model::DefaultClient).
//!
//! Its values are written into the scenario. So failure files state them, and a stored text keeps its meaning.

use crate::file::Scenario;
use crate::file::overrides::Setting;
use crate::models::{AnyModel, Models, Registry};
use crate::short_forms::{of_model, with_short_keys};
use anyhow::Result;
use netsplit::internal::viewer::Parameter;

/// Reads a scenario with settings that can have short keys, and with the default client. No time follows another.
pub fn with_default_client(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let scenario = with_short_keys(models, settings, read)?;
    // The runner reports an unknown model.
    let Some(model) = models.find(scenario.content.model.get_ref()) else { return Ok(scenario) };
    let defaults = defaults(&**model, &scenario)?;
    if defaults.is_empty() {
        return Ok(scenario);
    }
    with_short_keys(models, &[settings, &defaults].concat(), read)
}

/// Describes the parameters of a model with the values that they have in a scenario that sets none.
pub fn default_parameters(model: &dyn AnyModel) -> Result<Vec<Parameter>> {
    let defaults = defaults(model, &of_model(model.name(), &[])?)?;
    if defaults.is_empty() {
        return model.parameters(None);
    }
    model.parameters(Some(&of_model(model.name(), &defaults)?))
}

/// Returns the parameters that no longer follow the settings once a scenario states them.
pub fn following_parameters(model: &dyn AnyModel) -> Result<Vec<&'static str>> {
    let bare = of_model(model.name(), &[])?;
    let mut names = Vec::from_iter(model.timers(&bare)?.iter().map(|timer| timer.parameter()));
    if let Some(client) = model.default_client(&bare)? {
        names.extend(client.parameters().into_iter().flatten().chain(client.elected));
    }
    Ok(names)
}

fn defaults(model: &dyn AnyModel, scenario: &Scenario) -> Result<Vec<Setting>> {
    let Some(client) = model.default_client(scenario)? else { return Ok(Vec::new()) };
    let values = toml::Table::from_iter(model.values(Some(scenario))?);
    Ok(client.settings(scenario, &values.into()))
}
