//! Selects the checks of a model that a scenario asks for.

use crate::did_you_mean::unknown;
use crate::file::Scenario;
use crate::models::AnyModel;
use anyhow::{Result, bail};
use netsplit::check::{Promise, Property, When};
use netsplit::internal::judge::CheckKind;
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Checks {
    pub(super) properties: Vec<Property<'static>>,
    pub(super) promises: Vec<Promise<'static>>,
}

impl Checks {
    /// Returns the checks that a scenario names, or all of its model, and then the other checks of the model.
    pub(super) fn chosen(model: &dyn AnyModel, scenario: &Scenario) -> Result<(Checks, Checks)> {
        let mut all = Checks::of_model(model, scenario)?;
        let Some(named) = &scenario.content.checks else {
            // A system that is meant to be overloaded need not catch up.
            let mut others = Checks::default();
            if scenario.content.overload {
                others.properties.extend(all.properties.extract_if(.., |property| is_liveness(property)));
            }
            return Ok((all, others));
        };

        let optional = Checks { properties: Vec::new(), promises: optional_promises(model) };
        let optional_names = optional.names();
        all.extend(optional);
        let known = all.names();
        if let Some(name) = named.iter().find(|name| !known.contains(name.get_ref())) {
            return Err(scenario.error(name.span(), unknown("check", name.get_ref(), &known)));
        }

        let asked = all.take(|check| named.iter().any(|name| name.get_ref() == check));
        all.promises.retain(|promise| optional_names.iter().all(|name| name != promise.name()));
        Ok((asked, all))
    }

    /// Returns the checks of a model, and those of the parts in its simulation.
    fn of_model(model: &dyn AnyModel, scenario: &Scenario) -> Result<Checks> {
        let properties = model.properties(Some(scenario));
        let mut checks = Checks { properties, promises: model.promises(Some(scenario)) };

        // Setting up the runner reports a parameter that is out of range.
        if !model.runs_programs()
            && let Ok(sim) = model.simulation(Some(scenario))?(scenario.content.seed)
        {
            let own = checks.names();
            let parts = sim.checks();
            let mut of_parts = Checks { properties: parts.properties, promises: parts.promises };
            checks.extend(of_parts.take(|name| own.iter().all(|other| other != name)));
        }
        Ok(checks)
    }

    /// Adds a check of the model that the scenario may not ask for.
    pub(super) fn add_by_name(
        &mut self,
        name: &str,
        model: &dyn AnyModel,
        scenario: &Scenario,
    ) -> Result<()> {
        let mut known = BTreeSet::from_iter(self.names());
        if known.contains(name) {
            return Ok(());
        }

        let mut all = Checks::of_model(model, scenario)?;
        all.promises.extend(optional_promises(model));
        known.extend(all.names());
        if !known.contains(name) {
            bail!("expect_violation: {}", unknown("check", name, &Vec::from_iter(known)));
        }
        self.extend(all.take(|check| check == name));
        Ok(())
    }

    /// Applies the key `within` to the liveness checks.
    pub(super) fn with_time_limit(self, scenario: &Scenario) -> Result<Checks> {
        let Some(within) = scenario.content.within else { return Ok(self) };
        if within.is_zero() {
            return Err(scenario.setting_error(&["within"], "within: expected a duration above 0s"));
        }
        let limit =
            |check: Property<'static>| if check.phase().is_some() { check.within(within) } else { check };
        Ok(Checks { properties: self.properties.into_iter().map(limit).collect(), ..self })
    }

    pub(super) fn names(&self) -> Vec<String> {
        names(&self.properties, &self.promises).into_iter().map(|(name, _)| name).collect()
    }

    fn extend(&mut self, other: Checks) {
        self.properties.extend(other.properties);
        self.promises.extend(other.promises);
    }

    /// Removes and returns the checks with the wanted names.
    fn take(&mut self, is_wanted: impl Fn(&str) -> bool) -> Checks {
        Checks {
            properties: self.properties.extract_if(.., |property| is_wanted(&property.name)).collect(),
            promises: self.promises.extract_if(.., |promise| is_wanted(promise.name())).collect(),
        }
    }
}

fn is_liveness(property: &Property<'_>) -> bool {
    property.phase().is_some() || property.when == When::EventuallyAfterHeal
}

/// Returns the names of checks and when they must hold.
pub fn names(properties: &[Property<'_>], promises: &[Promise<'_>]) -> Vec<(String, CheckKind)> {
    let of_world = properties.iter().map(|property| (property.name.clone(), property.when.into()));
    let of_history = promises.iter().map(|promise| (promise.name().to_string(), CheckKind::History));
    of_world.chain(of_history).collect()
}

/// Returns the promises that are checked only if a scenario names them.
pub fn optional_promises(model: &dyn AnyModel) -> Vec<Promise<'static>> {
    let mut promises = model.optional_promises();
    promises.push(Promise::no_read_is_stale());
    promises
}
