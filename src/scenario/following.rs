//! Default timers that follow the settings, and the duration and the warm-up that follow them.
//!
//! Only the model knows its timers. So a scenario is read, and then read again with further settings for the times that change.

use crate::file::document::TimeScale;
use crate::file::overrides::{Setting, path_of};
use crate::file::pace::Pace;
use crate::file::time_scale::{KEY, LONGEST, fixed_times, span_of, value_at};
use crate::file::{Content, Scenario, format_long};
use crate::model::Timer;
use crate::models::{AnyModel, Models, Registry};
use crate::short_forms::with_short_keys;
use anyhow::Result;
use netsplit::internal::metrics::default_deadline;
use std::collections::BTreeMap;
use std::time::Duration;

const DEADLINE: &str = "deadline";
/// The timeout of the common client. A model with another one declares it as the leader of the deadline.
const CLIENT_TIMEOUT: &str = "client.timeout";

/// Reads a scenario with settings that can have short keys, and lets the times that nobody has set follow them.
pub fn with_following_times(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let read = |settings: &[Setting]| with_short_keys(models, settings, read);
    let mut scenario = read(settings)?;
    let mut scale = scenario.text.time_scale.clone();
    if scale.is_off {
        return Ok(scenario);
    }
    // The runner reports an unknown model.
    let Some(model) = models.find(scenario.content.model.get_ref()) else { return Ok(scenario) };

    let timers = Timers::of(&**model, &scenario, settings)?;
    let short = timers.too_short()?;
    let ratios = short.iter().filter(|it| timers.follows(it.key)).map(Short::ratio);
    let factor = ratios.max().map_or(1, round_above);
    let mut times = Vec::new();
    if factor > 1 {
        times = timers.scaled(factor);
        scenario = read(&[settings, &times].concat())?;
    }

    if scale.has_default_warm_up {
        let start = model.warm_up(&scenario)?;
        scale.has_limited_load = start.is_none();
        let warm_up = default_warm_up(&scenario.content, start.unwrap_or_default(), factor);
        if warm_up != scenario.content.warm_up {
            times.push(setting("warm_up", warm_up));
            scenario = read(&[settings, &times].concat())?;
        }
    }
    scenario.text.time_scale = TimeScale { factor: (factor > 1).then_some(factor), settings: times, ..scale };
    Ok(scenario)
}

/// Returns the deadline of the operations in a scenario, whether it is set or not.
#[cfg(feature = "plot")]
pub(crate) fn deadline(model: &dyn AnyModel, scenario: &Scenario) -> Option<Duration> {
    Timers::of(model, scenario, &[]).ok()?.value_of(DEADLINE)
}

/// The timers of a model in a scenario.
struct Timers<'s> {
    model: &'s dyn AnyModel,
    scenario: &'s Scenario,
    settings: &'s [Setting],
    declared: Vec<Timer>,
    /// The effective values of all parameters.
    values: toml::Value,
}

/// A timer that ends before the steps that it waits for.
struct Short {
    key: &'static str,
    value: Duration,
    need: Duration,
}

impl Short {
    /// Returns the largest whole factor that does not suffice. A timer that ends together with its steps fires first.
    fn ratio(&self) -> u128 {
        self.need.as_nanos() / self.value.as_nanos()
    }
}

impl<'s> Timers<'s> {
    fn of(model: &'s dyn AnyModel, scenario: &'s Scenario, settings: &'s [Setting]) -> Result<Timers<'s>> {
        let declared = model.timers(scenario)?;
        // The runner reports invalid parameters.
        let values = toml::Table::from_iter(model.values(Some(scenario)).unwrap_or_default()).into();
        Ok(Timers { model, scenario, settings, declared, values })
    }

    fn value_of(&self, key: &str) -> Option<Duration> {
        if key != DEADLINE {
            let path = path_of(key, &Content::names());
            return span_of(value_at(&self.values, path.strip_prefix(&["parameters"])?)?);
        }

        let timeout = self.value_of(self.leader_of(key).unwrap_or(CLIENT_TIMEOUT)).unwrap_or_default();
        Some(self.scenario.content.deadline.unwrap_or(default_deadline(timeout)))
    }

    fn leader_of(&self, key: &str) -> Option<&'static str> {
        self.declared.iter().find(|timer| timer.key == key)?.leader
    }

    /// Returns whether the user or the scenario has chosen the value of a key.
    fn is_set(&self, key: &str) -> bool {
        let names = Content::names();
        let path = path_of(key, &names);
        let text = &self.scenario.text;
        if !text.time_scale.listed.iter().any(|listed| path_of(listed, &names) == path) {
            return text.states(&path);
        }

        // A flag can repeat the value of the file, also in a table.
        let mut chosen = self.settings.iter().filter(|setting| !setting.is_default());
        chosen.any(|setting| match path.strip_prefix(&path_of(setting.key(), &names)[..]) {
            Some([]) => true,
            Some(rest) => setting.value().parse().is_ok_and(|value| value_at(&value, rest).is_some()),
            None => false,
        })
    }

    fn follows(&self, key: &str) -> bool {
        !self.is_set(key) && self.leader_of(key).is_none_or(|leader| self.follows(leader))
    }

    fn pace(&self) -> Result<Pace> {
        let setup = self.model.setup(Some(self.scenario));

        // The runner reports a parameter that is out of range.
        let mut fan_in = 0;
        if !setup.processing.is_empty()
            && let Ok(sim) = self.model.simulation(Some(self.scenario))?(0)
        {
            // Clients also wait for other nodes, and between their requests.
            let world = sim.world();
            fan_in = world.ids().count() - world.ids().filter(|id| world.is_client(*id)).count() / 2;
        }
        Ok(Pace::of(self.scenario, setup, fan_in))
    }

    fn too_short(&self) -> Result<Vec<Short>> {
        let mut short = Vec::new();
        if self.declared.is_empty() {
            return Ok(short);
        }

        let pace = self.pace()?;
        let has_own_deadline = self.scenario.text.time_scale.listed.iter().any(|key| key == DEADLINE);
        for timer in &self.declared {
            // Zero turns a timer off, or the model refuses it.
            let Some(value) = self.value_of(timer.key).filter(|value| !value.is_zero()) else { continue };
            let mut need = pace.need_of(timer);
            if let Some(deadline) = self.scenario.content.deadline
                && has_own_deadline
                && need >= deadline
            {
                short.push(Short { key: DEADLINE, value: deadline, need });
            }

            if let Some(inner) = self.longest_set_within(timer.key) {
                need = need.max(inner + pace.need_of(&Timer::new(timer.key).messages(1)));
            }
            if need >= value {
                short.push(Short { key: timer.key, value, need });
            }
        }
        Ok(short)
    }

    /// Returns the longest timer that is set, and must stay shorter than this one.
    fn longest_set_within(&self, key: &str) -> Option<Duration> {
        let inner = self.declared.iter().filter(|timer| timer.is_within && timer.leader == Some(key));
        let length = |timer: &Timer| match self.value_of(timer.key) {
            Some(value) if self.is_set(timer.key) => Some(value),
            _ => self.longest_set_within(timer.key),
        };
        inner.filter_map(length).max()
    }

    /// Returns the settings that multiply all times that follow, except for the warm-up.
    fn scaled(&self, factor: u32) -> Vec<Setting> {
        let Scenario { content, text, .. } = self.scenario;
        let mut times = BTreeMap::new();
        for timer in self.declared.iter().filter(|timer| self.follows(timer.key)) {
            times.extend(self.value_of(timer.key).map(|value| (timer.key, value)));
        }

        let names = Content::names();
        for key in &text.time_scale.listed {
            if self.declared.iter().all(|timer| timer.key != key) && !self.is_set(key) {
                let value = text.get(&path_of(key, &names)).and_then(|value| span_of(value.as_scalar()?));
                times.extend(value.map(|value| (key.as_str(), value)));
            }
        }

        if text.time_scale.has_default_duration {
            times.insert("duration", content.duration);
        }
        times.into_iter().map(|(key, time)| setting(key, time.saturating_mul(factor))).collect()
    }
}

/// Returns a warm-up that outlasts the `start` of the model, ends before the first fault, and leaves half of the run to measure.
fn default_warm_up(content: &Content, start: Duration, factor: u32) -> Duration {
    let start = start.as_millis();
    let start = if start == 0 { 0 } else { round_above(start - 1) };

    let mut warm_up = Duration::from_millis(start.into()).max(content.warm_up.saturating_mul(factor));
    if warm_up != content.warm_up {
        warm_up = warm_up.min(content.duration / 2);
    }
    // Random faults and recorded requests begin at once, which only a warm-up of the file may leave out.
    if content.warm_up.is_zero() || content.nemesis.is_none() && content.requests.is_none() {
        warm_up = fixed_times(content).iter().map(|interval| interval.start).fold(warm_up, Duration::min);
    }
    warm_up
}

/// Returns the first of 1, 2, 5, 10, 20 and so on that exceeds a number, and at most two billion.
fn round_above(number: u128) -> u32 {
    let mut round = (0..9).flat_map(|power| [1, 2, 5].map(|digit| digit * 10u32.pow(power)));
    round.find(|round| u128::from(*round) > number).unwrap_or(2_000_000_000)
}

fn setting(key: &str, time: Duration) -> Setting {
    Setting::of_file(KEY.to_string(), format!("{key}={}", format_long(time.min(LONGEST))))
}
