//! The key `times_follow`: the duration, the warm-up and the window of a scenario follow one of its parameters.
//!
//! Like variables, it is resolved in the text. So failure files and pages have plain times.

use super::overrides::{Setting, Text};
use super::{Content, format_long, parse};
use anyhow::{Result, bail};
use netsplit::distribution::Distribution;
use netsplit::time::{Duration, parse_span, seconds};
use std::ops::Range;
use toml::Spanned;

const KEY: &str = "times_follow";
/// The longest duration that a scenario can have.
const LONGEST: Duration = seconds(3_650 * 86_400);

/// The meaning of `times_follow`.
#[derive(Clone, Debug, Default)]
pub struct TimeScale {}

/// Scales the times that no setting has chosen, and removes the key. `original` is the file before all settings.
pub(super) fn apply(text: &mut Text, file: &str, original: &toml::Table) -> Result<()> {
    let Some(span) = text.find(&[KEY]) else { return Ok(()) };
    let place = text.place(file, span.start);
    let content: Content = parse(text, file)?;
    text.remove(KEY);

    let (parameter, default) = match Vec::from_iter(&content.times_follow)[..] {
        [] => return Ok(()),
        [(parameter, default)] if !default.mean().is_zero() => (parameter, default.mean()),
        _ => bail!(
            "{place}: {KEY}: expected one parameter with a mean above 0, such as {{ service_time = \"10ms\" }}"
        ),
    };

    // The times of a file are written for its own value. The model refuses an invalid one.
    let own = original.get("parameters").and_then(|parameters| parameters.get(parameter));
    let Some(usual) = own.map_or(Some(default), mean_of) else { return Ok(()) };
    let mean = content.parameters.get(parameter).and_then(mean_of).unwrap_or(usual);
    let scaled = |time: Duration| {
        let nanoseconds = time.as_nanos().saturating_mul(mean.as_nanos()) / usual.as_nanos();
        Duration::from_nanos(nanoseconds.min(LONGEST.as_nanos()) as u64)
    };

    let (duration, warm_up) = times(text, &content, &scaled);
    let mut changes = vec![("duration", content.duration, duration), ("warm_up", content.warm_up, warm_up)];
    if let Some(window) = content.availability_window
        && !is_set(text, "availability_window")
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
            text.set(&Setting::of_file(place.clone(), format!("{key}={}", format_long(new))), &[key])?;
        }
    }
    Ok(())
}

/// Returns the duration and the warm-up.
fn times(text: &Text, content: &Content, scaled: &dyn Fn(Duration) -> Duration) -> (Duration, Duration) {
    let fixed = fixed_times(content);

    let mut duration = scaled(content.duration);
    let has_long_warm_up = is_set(text, "warm_up") && content.warm_up > duration / 2;
    if is_set(text, "duration") {
        duration = content.duration;
    } else if has_long_warm_up || fixed.iter().any(|interval| interval.end >= duration) {
        duration = duration.max(content.duration);
    }

    let warm_up = scaled(content.warm_up);
    if is_set(text, "warm_up") || warm_up == content.warm_up && warm_up < duration {
        return (duration, content.warm_up);
    }
    // A warm-up that nobody has chosen leaves the faults and most of the run to measure.
    (duration, fixed.iter().map(|interval| interval.start).fold(warm_up.min(duration / 5), Duration::min))
}

/// Returns the intervals of faults and recorded requests, which do not scale. One that is not known takes all time.
fn fixed_times(content: &Content) -> Vec<Range<Duration>> {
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

fn is_set(text: &Text, key: &str) -> bool {
    text.find(&[key]).is_some_and(|value| text.is_set(value.start))
}
