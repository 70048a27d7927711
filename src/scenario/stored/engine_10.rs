//! The default times of the sweeps and the kept failures of engine 10. They grow in steps, and there is no default client.

use crate::file::document::{Factor, TimeScale};
use crate::file::overrides::{Setting, path_of};
use crate::file::{Content, Scenario};
use crate::following::{Timers, setting};
use crate::models::{Models, Registry};
use crate::short_forms::with_short_keys;
use crate::warm_up::before_faults;
use anyhow::Result;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

/// The models that have got a warm-up since.
const WITHOUT_START: [&str; 5] = ["kafka", "mqtt", "nats", "jetstream", "zeromq"];

/// The settings that turn a built-in scenario back into that of engine 10.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Earlier {
    removed: Vec<String>,
    changed: Vec<String>,
}

static EARLIER: LazyLock<BTreeMap<String, Earlier>> =
    LazyLock::new(|| toml::from_str(include_str!("engine_10.toml")).expect("the table is valid"));

/// Reads a scenario. A built-in one has the client that it had in engine 10.
pub fn with_earlier_client(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let scenario = read(settings)?;
    if !scenario.is_built_in() {
        return Ok(scenario);
    }
    let earlier = EARLIER.get(&scenario.name);
    let Some((earlier, model)) = earlier.zip(models.find(scenario.content.model.get_ref())) else {
        return Ok(scenario);
    };

    let changed = earlier.changed.iter().cloned().map(Setting::of_following);
    let removed = earlier.removed.iter().map(|text| Setting::of_default(text));
    let mut own = Vec::from_iter(changed.chain(removed));

    // Another model may have taken the place of the scenario's.
    let known = model.parameters(None)?;
    own.retain(|setting| match path_of(setting.key(), &Content::names())[..] {
        ["parameters", name, ..] => known.iter().any(|parameter| parameter.name == name),
        _ => true,
    });
    read(&[&own, settings].concat())
}

/// Reads a scenario with the times that its saved runs had.
pub fn with_times_in_steps(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let read = |settings: &[Setting]| {
        with_earlier_client(models, settings, &|all| with_short_keys(models, all, read))
    };
    let mut scenario = read(settings)?;
    let mut scale = scenario.text.time_scale.clone();
    let Some(model) = models.find(scenario.content.model.get_ref()) else { return Ok(scenario) };
    if scale.is_off {
        return Ok(scenario);
    }

    let timers = Timers::of(&**model, &scenario, settings)?;
    let ratios = timers.needs()?.into_iter().map(|it| it.need.as_nanos() / it.value.as_nanos());
    let factor = Factor::whole(round_above(ratios.max().unwrap_or(0)));
    let mut times = Vec::new();
    if factor > Factor::ONE {
        times = timers.scaled(factor, scale.has_default_duration);
        scenario = read(&[settings, &times].concat())?;
    }

    if scale.has_default_warm_up {
        let has_start = !WITHOUT_START.contains(&model.name());
        let start = if has_start { model.warm_up(&scenario)? } else { Some(Duration::ZERO) };
        scale.has_limited_load = start.is_none();
        let warm_up = default_warm_up(&scenario.content, start.unwrap_or_default(), factor);
        if warm_up != scenario.content.warm_up {
            times.push(setting("warm_up", warm_up));
            scenario = read(&[settings, &times].concat())?;
        }
    }
    scenario.text.time_scale = TimeScale { factor, settings: times, ..scale };
    Ok(scenario)
}

fn default_warm_up(content: &Content, start: Duration, factor: Factor) -> Duration {
    let start = start.as_millis().checked_sub(1).map_or(0, round_above);
    before_faults(content, Duration::from_millis(start.into()).max(factor.times(content.warm_up)))
}

/// Returns the first of 1, 2, 5, 10, 20 and so on that exceeds a number, and at most two billion.
fn round_above(number: u128) -> u32 {
    let mut round = (0..9).flat_map(|power| [1, 2, 5].map(|digit| digit * 10u32.pow(power)));
    round.find(|round| u128::from(*round) > number).unwrap_or(2_000_000_000)
}
