//! The key `times_follow`: which times of a scenario follow its settings.
//!
//! Like variables, it is resolved in the tree. So failure files and pages have plain times. This file reads the key, and lets times
//! follow one parameter. `following.rs` lets them follow the timers of the model.

use super::overrides::{Setting, path_of};
use super::{Content, Document, Node, Scenario, format_long};
use anyhow::{Result, bail};
use netsplit::distribution::Distribution;
#[cfg(feature = "plot")]
use netsplit::plot::Plot;
use netsplit::simulation::time::{Duration, parse_span, seconds};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use toml::Spanned;

pub(crate) const KEY: &str = "times_follow";
/// The longest duration that a scenario can have.
pub(crate) const LONGEST: Duration = seconds(3_650 * 86_400);

/// Reads and removes the key.
pub(super) fn apply(text: &mut Document, file: &str) -> Result<()> {
    let Some(span) = text.find(&[KEY]) else { return Ok(()) };
    let place = text.place(file, span.start);
    let content: Content = text.deserialize(file)?;
    text.remove(KEY);
    text.time_scale.is_stated = true;

    let value = content.times_follow.clone().expect("the text has the key");
    if let Ok(keys) = value.clone().try_into::<Vec<String>>() {
        return read_list(text, &place, &content, keys);
    }
    let parameters = value.try_into::<BTreeMap<String, Distribution>>().map(Vec::from_iter);
    match parameters.as_deref() {
        Ok([]) => read_list(text, &place, &content, Vec::new()),
        Ok([(parameter, default)]) if !default.mean().is_zero() => {
            text.time_scale.has_default_duration = !text.is_key_set(&["duration"]);
            text.time_scale.has_default_warm_up = !text.is_key_set(&["warm_up"]);
            follow_parameter(text, &place, &content, (parameter, default.mean()))
        }
        _ => bail!(
            "{place}: {KEY}: expected one parameter with a mean above 0, such as {{ service_time = \"10ms\" }}, or a \
             list of keys, such as [\"duration\", \"client.timeout\"]"
        ),
    }
}

/// Notes the keys whose values count as defaults.
fn read_list(text: &mut Document, place: &str, content: &Content, keys: Vec<String>) -> Result<()> {
    text.time_scale.is_off = keys.is_empty();

    // The story of a file would shrink to a small part of a longer run.
    let has_story = text.original().get(&["faults"]).is_some() && !content.no_faults;
    let names = Content::names();
    for key in keys {
        let path = path_of(&key, &names);
        let own = text.original().get(&path).map(Node::to_value);
        if key != "warm_up" && own.as_ref().and_then(span_of).is_none() {
            bail!("{place}: {KEY}: expected keys that the scenario sets to a duration, not {key}");
        }

        match key.as_str() {
            "duration" => text.time_scale.has_default_duration = !text.is_key_set(&[&key]) && !has_story,
            "warm_up" => text.time_scale.has_default_warm_up = !text.is_key_set(&[&key]),
            _ if text.get(&path).map(Node::to_value) == own => text.time_scale.listed.push(key),
            _ => {}
        }
    }
    Ok(())
}

/// Scales the times that no setting has chosen by the mean of a parameter, which comes with its default.
fn follow_parameter(
    text: &mut Document,
    place: &str,
    content: &Content,
    (parameter, default): (&str, Duration),
) -> Result<()> {
    // The times of a file are written for its own value. The model refuses an invalid one.
    let own = text.original().get(&["parameters", parameter]).map(Node::to_value);
    let Some(usual) = own.as_ref().map_or(Some(default), mean_of) else { return Ok(()) };
    let mean = content.parameters.get(parameter).and_then(mean_of).unwrap_or(usual);
    let scaled = |time: Duration| {
        let nanoseconds = time.as_nanos().saturating_mul(mean.as_nanos()) / usual.as_nanos();
        Duration::from_nanos(nanoseconds.min(LONGEST.as_nanos()) as u64)
    };

    let (duration, warm_up) = times(text, content, &scaled);
    let mut changes = vec![("duration", content.duration, duration), ("warm_up", content.warm_up, warm_up)];
    if let Some(window) = content.availability_window
        && !text.is_key_set(&["availability_window"])
    {
        let widest = if mean == usual { duration / 2 } else { duration / 10 };
        if (duration / 1_000..=widest).contains(&scaled(window)) {
            changes.push(("availability_window", window, scaled(window)));
        } else {
            text.remove("availability_window");
        }
    }

    for (key, old, new) in changes {
        if new != old {
            text.set(&Setting::of_file(place.to_string(), format!("{key}={}", format_long(new))), &[key])?;
        }
    }
    Ok(())
}

/// Returns the duration and the warm-up.
fn times(text: &Document, content: &Content, scaled: &dyn Fn(Duration) -> Duration) -> (Duration, Duration) {
    let fixed = fixed_times(content);

    let mut duration = scaled(content.duration);
    let has_long_warm_up = text.is_key_set(&["warm_up"]) && content.warm_up > duration / 2;
    if text.is_key_set(&["duration"]) {
        duration = content.duration;
    } else if has_long_warm_up || fixed.iter().any(|interval| interval.end >= duration) {
        duration = duration.max(content.duration);
    }

    let warm_up = scaled(content.warm_up);
    if text.is_key_set(&["warm_up"]) || warm_up == content.warm_up && warm_up < duration {
        return (duration, content.warm_up);
    }
    // A warm-up that nobody has chosen leaves the faults and most of the run to measure.
    (duration, fixed.iter().map(|interval| interval.start).fold(warm_up.min(duration / 5), Duration::min))
}

/// Returns the intervals of faults and recorded requests, which do not scale. One that is not known takes all time.
pub(crate) fn fixed_times(content: &Content) -> Vec<Range<Duration>> {
    const ANY: Range<Duration> = Duration::ZERO..Duration::MAX;
    if content.nemesis.is_some() || content.requests.is_some() {
        return vec![ANY];
    }

    let span = |text: &Option<Spanned<String>>| parse_span(text.as_ref()?.get_ref()).ok();
    let faults = content.faults.iter().map(Spanned::get_ref);
    faults
        .map(|fault| span(&fault.at).map_or(ANY, |at| at..at + span(&fault.r#for).unwrap_or_default()))
        .collect()
}

fn mean_of(value: &toml::Value) -> Option<Duration> {
    let distribution: Distribution = value.clone().try_into().ok()?;
    Some(distribution.mean()).filter(|mean| !mean.is_zero())
}

pub(crate) fn value_at<'v>(table: &'v toml::Value, path: &[&str]) -> Option<&'v toml::Value> {
    path.iter().try_fold(table, |value, key| value.get(key))
}

pub(crate) fn span_of(value: &toml::Value) -> Option<Duration> {
    parse_span(value.as_str()?).ok()
}

/// States the factors of the default timers in these scenarios, unless all are 1.
pub fn describe_factors<'s>(scenarios: impl IntoIterator<Item = &'s Scenario>) -> Option<String> {
    let scales = Vec::from_iter(scenarios.into_iter().map(|it| &it.text.time_scale));
    let factors = BTreeSet::from_iter(scales.iter().map(|scale| scale.factor));
    let largest = factors.last()?.above_one()?;

    let bound = if factors.len() > 1 { "up to " } else { "" };
    let load = if scales.iter().any(|scale| scale.has_lighter_load) { ", and requests rarer" } else { "" };
    Some(format!("Default timers are {bound}{largest} times as long{load}, to suit the settings"))
}

/// Returns a figure that states the factors of these scenarios, unless it has a note of its own.
#[cfg(feature = "plot")]
pub fn noted<'s>(plot: &Plot, scenarios: impl IntoIterator<Item = &'s Scenario>) -> Plot {
    let note = describe_factors(scenarios).map(|factors| Plot::default().note(format!("{factors}.")));
    plot.clone().or(&note.unwrap_or_default())
}
