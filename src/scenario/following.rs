//! Default timers that follow the settings, and the load, the duration and the warm-up that follow them.
//!
//! Only the model knows its timers. So a scenario is read, and then read again with further settings for the times that change.

use crate::client::{DefaultClient, INTERVAL, TIMEOUT};
use crate::default_client::with_default_client;
use crate::file::document::{Factor, TimeScale};
use crate::file::overrides::{Setting, path_of};
use crate::file::pace::Pace;
use crate::file::time_scale::{LONGEST, span_of, value_at};
use crate::file::{Content, Scenario, format_long};
use crate::model::Timer;
use crate::models::{AnyModel, Models, Registry};
use crate::short_forms::with_short_keys;
use crate::warm_up::{WARM_UP, default_warm_up, has_scheduled_faults, start_of};
use anyhow::Result;
use netsplit::internal::metrics::default_deadline;
use std::collections::BTreeMap;
use std::time::Duration;

const DEADLINE: &str = "deadline";
/// The timeout of the common client. A model with another one declares it as the leader of the deadline.
const CLIENT_TIMEOUT: &str = "client.timeout";

/// Reads a scenario with settings that can have short keys. It has the default client, and the times that nobody
/// has set follow the settings.
pub fn with_following_times(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    follow(models, settings, true, &|settings| with_default_client(models, settings, read))
}

/// Like [`with_following_times`], but without the default client, whose retries would change the steps of a script.
pub(crate) fn with_times_for_script(
    models: &Models,
    settings: &[Setting],
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    follow(models, settings, false, &|settings| with_short_keys(models, settings, read))
}

fn follow(
    models: &Models,
    settings: &[Setting],
    has_default_client: bool,
    read: &dyn Fn(&[Setting]) -> Result<Scenario>,
) -> Result<Scenario> {
    let mut scenario = read(settings)?;
    let scale = scenario.text.time_scale.clone();
    if scale.is_off {
        return Ok(scenario);
    }
    // The runner reports an unknown model.
    let Some(model) = models.find(scenario.content.model.get_ref()) else { return Ok(scenario) };

    let mut timers = Timers::of(&**model, &scenario, settings)?;
    let client = if has_default_client { model.default_client(&scenario)? } else { None };
    if let Some(client) = &client {
        timers.add_client(client);
    }

    // A slow protocol must not get a lighter load, or a later deadline.
    let needs = timers.needs()?;
    let factor = Need::factor_for(needs.iter());
    let client_factor = Need::factor_for(needs.iter().filter(|need| need.is_of_client));

    let has_lighter_load = client_factor > Factor::ONE && timers.has_default_arrivals();
    let mut times = Vec::new();
    if factor > Factor::ONE {
        // A scheduled fault keeps its length, so it would weigh less in a longer run.
        let scales_duration = scale.has_default_duration && !has_scheduled_faults(&scenario.content);
        times = timers.scaled(factor, scales_duration);
        times.extend(timers.scaled_client(client_factor));
        scenario = read(&[settings, &times].concat())?;
    }

    // A file that says which times follow has chosen its warm-up, even if that is zero.
    let is_silent = !scale.is_stated && !scenario.text.states(&["warm_up"]);
    let has_default_warm_up = scale.has_default_warm_up || is_silent;
    if has_default_warm_up {
        let start = start_of(&**model, &scenario, client.as_ref(), client_factor)?;
        let warm_up = default_warm_up(&scenario.content, start, factor);
        let earlier = times.len();
        if warm_up != scenario.content.warm_up {
            times.push(setting("warm_up", warm_up));
        }
        // A user who sets a long timer and a short run gets the election that they have asked for.
        let may_skip_election = factor > Factor::ONE || has_scheduled_faults(&scenario.content);
        if may_skip_election && start > warm_up.max(WARM_UP) {
            times.extend(client.as_ref().and_then(|client| client.after_election(&scenario)));
        }
        if times.len() > earlier {
            scenario = read(&[settings, &times].concat())?;
        }
    }
    scenario.text.time_scale =
        TimeScale { factor, has_lighter_load, has_default_warm_up, settings: times, ..scale };
    Ok(scenario)
}

/// Returns the deadline of the operations in a scenario, whether it is set or not.
#[cfg(feature = "plot")]
pub(crate) fn deadline(model: &dyn AnyModel, scenario: &Scenario) -> Option<Duration> {
    Timers::of(model, scenario, &[]).ok()?.value_of(DEADLINE)
}

/// The timers of a model in a scenario.
pub(crate) struct Timers<'s> {
    model: &'s dyn AnyModel,
    scenario: &'s Scenario,
    settings: &'s [Setting],
    declared: Vec<Timer>,
    /// The effective values of all parameters.
    values: toml::Value,
    /// The default client, if it decides the arrivals or the timeout.
    client: Option<&'s DefaultClient>,
    /// The key of the timeout, if the default client decides it.
    client_timeout: Option<&'static str>,
}

/// The value of a timer that follows the settings, and the time of the steps that it waits for.
pub(crate) struct Need {
    pub(crate) value: Duration,
    pub(crate) need: Duration,
    is_of_client: bool,
}

impl Need {
    fn factor_for<'n>(needs: impl Iterator<Item = &'n Need>) -> Factor {
        needs.map(Need::factor).fold(Factor::ONE, Factor::max)
    }

    /// Returns the factor with which the timer outlasts its steps. If they end together, the timer fires first.
    ///
    /// The margin grows from nothing to a quarter, so that the factor rises from 1 without a step.
    fn factor(&self) -> Factor {
        let margin = self.need.saturating_sub(self.value) / 4;
        Factor::above(self.need.saturating_add(margin), self.value)
    }
}

impl<'s> Timers<'s> {
    pub(crate) fn of(
        model: &'s dyn AnyModel,
        scenario: &'s Scenario,
        settings: &'s [Setting],
    ) -> Result<Timers<'s>> {
        let declared = model.timers(scenario)?;
        // The runner reports invalid parameters.
        let values = toml::Table::from_iter(model.values(Some(scenario)).unwrap_or_default()).into();
        Ok(Timers { model, scenario, settings, declared, values, client: None, client_timeout: None })
    }

    fn add_client(&mut self, client: &'s DefaultClient) {
        self.client_timeout = client.free_timeout(self.scenario);
        if self.client_timeout.is_some() || client.arrivals(INTERVAL, self.scenario).is_some() {
            self.client = Some(client);
        }
    }

    fn has_default_arrivals(&self) -> bool {
        self.client.is_some_and(|client| client.arrivals(INTERVAL, self.scenario).is_some())
    }

    /// Returns whether the default client decides a time.
    fn is_of_client(&self, key: &str) -> bool {
        let Some([_, timeout, _]) = self.client.and_then(DefaultClient::parameters) else { return false };
        if key != DEADLINE {
            return self.client_timeout == Some(key);
        }

        // A timeout that the file lists in `times_follow` takes the deadline with it.
        let is_listed = self.client_timeout.is_none() && self.follows(timeout);
        self.scenario.content.deadline.is_none() && !is_listed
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

    /// Returns the needs of all timers that follow the settings.
    pub(crate) fn needs(&self) -> Result<Vec<Need>> {
        let mut needs = Vec::new();
        if self.declared.is_empty() && self.client.is_none() {
            return Ok(needs);
        }

        let pace = self.pace()?;
        if let Some(client) = self.client {
            let need = pace.need_of_client(client.syncs, client.work);
            needs.push(Need { value: TIMEOUT, need, is_of_client: true });
        }

        let has_own_deadline = self.scenario.text.time_scale.listed.iter().any(|key| key == DEADLINE);
        for timer in &self.declared {
            // Zero turns a timer off, or the model refuses it.
            let Some(value) = self.value_of(timer.key).filter(|value| !value.is_zero()) else { continue };
            let mut need = pace.need_of(timer);
            if let Some(deadline) = self.scenario.content.deadline
                && has_own_deadline
                && self.follows(DEADLINE)
            {
                needs.push(Need { value: deadline, need, is_of_client: false });
            }

            if let Some(inner) = self.longest_set_within(timer.key) {
                need = need.max(inner + pace.need_of(&Timer::new(timer.key).messages(1)));
            }
            // A model's own estimate is for clients that all wait at once, which the default arrivals avoid.
            let is_of_client = self.client_timeout == Some(timer.key);
            if self.follows(timer.key) && !(is_of_client && self.has_default_arrivals()) {
                needs.push(Need { value, need, is_of_client });
            }
        }
        Ok(needs)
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

    /// Returns the settings that multiply all times that follow, except for the warm-up and those of the default client.
    pub(crate) fn scaled(&self, factor: Factor, scales_duration: bool) -> Vec<Setting> {
        let Scenario { content, text, .. } = self.scenario;
        let mut times = BTreeMap::new();
        for timer in self.declared.iter().filter(|it| self.follows(it.key) && !self.is_of_client(it.key)) {
            times.extend(self.value_of(timer.key).map(|value| (timer.key, value)));
        }

        let names = Content::names();
        for key in &text.time_scale.listed {
            if self.declared.iter().all(|timer| timer.key != key) && !self.is_set(key) {
                let value = text.get(&path_of(key, &names)).and_then(|value| span_of(value.as_scalar()?));
                times.extend(value.map(|value| (key.as_str(), value)));
            }
        }

        if scales_duration {
            times.insert("duration", content.duration);
        }
        times.into_iter().map(|(key, time)| setting(key, factor.times(time))).collect()
    }

    /// Returns the settings that multiply the times of the default client.
    fn scaled_client(&self, factor: Factor) -> Vec<Setting> {
        let Some(client) = self.client else { return Vec::new() };
        let interval = factor.times(INTERVAL).min(LONGEST);
        let mut settings =
            Vec::from_iter(client.arrivals(interval, self.scenario).map(Setting::of_following));

        settings.extend(self.client_timeout.map(|key| setting(key, factor.times(TIMEOUT))));
        if self.is_of_client(DEADLINE) {
            let shortest = self.value_of(DEADLINE).unwrap_or_default();
            settings.push(setting(DEADLINE, factor.times(default_deadline(TIMEOUT)).max(shortest)));
        }
        settings
    }
}

pub(crate) fn setting(key: &str, time: Duration) -> Setting {
    Setting::of_following(format!("{key}={}", format_long(time.min(LONGEST))))
}
