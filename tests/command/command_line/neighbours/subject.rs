//! The models and scenarios, with the effective values of their keys.

use netsplit::distribution::Distribution;
use netsplit::simulation::time::Duration;
use netsplit_scenario::Models;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::following::with_following_times;
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::internal::short_forms::of_model;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use toml::Value;

pub struct Subject {
    pub name: String,
    pub values: BTreeMap<String, Value>,
    /// The timers of its model.
    pub timers: BTreeSet<String>,
    /// Whether its model has timers, and all of them follow.
    pub follows: bool,
    pub is_overloaded: bool,
}

/// Returns the names of all models and of their correct scenarios.
pub fn names(models: &Models) -> Vec<String> {
    shipped::provide(models.scenarios());
    let scenarios = shipped::names().into_iter().map(|name| name.display().to_string());
    let bare = models.iter().map(|model| model.name().to_string());
    Vec::from_iter(BTreeSet::from_iter(bare.chain(scenarios)))
}

impl Subject {
    pub fn of(models: &Models, name: &str) -> Subject {
        let scenario = read(models, name, &[]);
        let model = models.of(&scenario).expect("a model");

        let mut values = BTreeMap::new();
        for parameter in model.parameters(Some(&scenario)).expect("valid parameters") {
            add_values(&mut values, &parameter.name, &parameter.value.parse().expect("a value"));
        }
        let setup = model.setup(Some(&scenario));
        for (key, value) in
            [("network.delay", setup.link.delay), ("storage.sync_latency", setup.sync_latency)]
        {
            values.insert(key.to_string(), Value::try_from(value).expect("a distribution"));
        }

        let timers = following_keys(models, model.name());
        let mut own = following_keys(models, name);
        let has_fixed_deadline = scenario.content.deadline.is_some() && !own.contains("deadline");
        own.insert("deadline".to_string());
        let follows = !timers.is_empty() && own.is_superset(&timers) && !has_fixed_deadline;
        Subject { name: name.to_string(), values, timers, follows, is_overloaded: scenario.content.overload }
    }
}

fn read(models: &Models, name: &str, settings: &[&str]) -> Scenario {
    let settings = Vec::from_iter(settings.iter().map(|text| Setting::new("--set", text)));
    let read = |settings: &[Setting]| match shipped::resolve(Path::new(name)) {
        Ok(file) => Scenario::read(&file, settings),
        Err(_) => of_model(name, settings),
    };
    with_following_times(models, &settings, &read).expect(name)
}

/// Returns the keys that a very slow network changes.
fn following_keys(models: &Models, name: &str) -> BTreeSet<String> {
    let scenario = read(models, name, &["network.delay=100s", "no_faults=true"]);
    let keys = scenario.text.time_scale.settings.iter().map(Setting::key);
    keys.filter(|key| *key != "warm_up" && !key.ends_with("arrivals"))
        .map(|key| key.trim_start_matches("parameters.").to_string())
        .collect()
}

/// Adds a value, or the values in a table that is no distribution.
fn add_values(values: &mut BTreeMap<String, Value>, key: &str, value: &Value) {
    match value {
        Value::Table(table) if mean_of(value).is_none() => {
            table.iter().for_each(|(inner, value)| add_values(values, &format!("{key}.{inner}"), value));
        }
        _ => _ = values.insert(key.to_string(), value.clone()),
    }
}

/// Returns the mean of a duration or a distribution.
pub fn mean_of(value: &Value) -> Option<Duration> {
    value.clone().try_into::<Distribution>().ok().map(|it| it.mean())
}
