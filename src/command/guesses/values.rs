//! Guesses the spelling of a value: its unit, its range, or the several values that it holds.

use super::line::{Argument, Guess, Line};
use super::units::{quantity, with_units};
use super::{faults, is_among};
use netsplit::time::{format_span, parse_span};

/// Returns a guess, and then the same with other spellings of its value.
pub(super) fn spellings(line: &Line<'_>, guess: Guess) -> Vec<Guess> {
    let (name, value) = (guess.argument.name(), guess.argument.value());
    let (flag, value) = match (line.flag(name), value) {
        // The parser would take the value of a switch for an input.
        (Some(flag), _) if flag.get_action().takes_values() != value.is_some() => return Vec::new(),
        (Some(flag), Some(value)) => (flag, value),
        _ => return vec![guess],
    };

    let unit = flag.get_value_names().and_then(<[_]>::first).map(|name| name.as_str());
    let others = match (name, unit) {
        ("fault", _) => faults::spellings(line, value),
        ("plot" | "part", _) => vec![Guess::flag(name, value).and(Argument::flag("out", "out"))],
        ("set" | "vary", _) => of_setting(name, value),
        ("seeds", _) => vec![Guess::flag(name, value.replace('-', "..=").replace('k', "000"))],
        (_, Some(unit @ ("SECONDS" | "MILLISECONDS"))) => {
            let scale = if unit == "SECONDS" { 1e9 } else { 1e6 };
            let number = parse_span(value).map(|duration| duration.as_nanos() as f64 / scale);
            Vec::from_iter(number.map(|number| Guess::flag(name, number.to_string())))
        }
        _ => vec![Guess::flag(name, with_units(value, usual_unit(name)))],
    };

    let with_notes = |other: Guess| Guess { notes: [guess.notes.clone(), other.notes].concat(), ..other };
    std::iter::once(guess.clone()).chain(others.into_iter().map(with_notes)).collect()
}

fn of_setting(flag: &str, setting: &str) -> Vec<Guess> {
    let Some((key, value)) = setting.split_once('=') else { return Vec::new() };
    let guess = |value: &str| Guess::flag(flag, format!("{key}={value}"));
    let spellings = [with_units(value, ""), with_units(value, usual_unit(key))];

    let mut guesses = Vec::from_iter(spellings.iter().map(|value| guess(value)));
    if key.ends_with("percent") {
        guesses.push(guess(&value.replace('%', "")));
    }
    if flag == "vary" {
        guesses.extend(spellings.iter().filter_map(|range| Some(guess(&steps(range)?))));
    }
    guesses
}

/// Returns the unit that people leave out after this flag or key.
fn usual_unit(name: &str) -> &'static str {
    match name {
        "duration" | "time" | "budget" | "warm_up" => "s",
        _ if name == "loss" || name.ends_with("probability") => "%",
        _ => "ms",
    }
}

/// Lists the values of `FIRST..LAST..STEP`. Without a step, they are the ends and the middle.
fn steps(range: &str) -> Option<String> {
    const MAX_STEPS: f64 = 50.0;
    let parts = range.split("..").map(quantity).collect::<Option<Vec<_>>>()?;
    let is_one_unit = parts.iter().all(|(_, unit)| *unit == parts[0].1);
    let (first, last, step, unit) = match parts[..] {
        [_, _] if !is_one_unit => return Some(range.replace("..", ",")),
        [(first, unit), (last, _)] => (first, last, (last - first) / 2.0, unit),
        [(first, unit), (last, _), (step, _)] if is_one_unit => (first, last, step, unit),
        _ => return None,
    };

    let rounded = |number: f64| (number * 1e9).round() / 1e9;
    let count = Some(rounded((last - first) / step)).filter(|count| (1.0..=MAX_STEPS).contains(count))?;
    let values =
        (0..=count as u32).map(|index| format!("{}{unit}", rounded(first + step * f64::from(index))));
    Some(Vec::from_iter(values).join(","))
}

/// Splits a flag that holds several settings or faults.
pub(super) fn split(argument: Argument) -> Vec<Argument> {
    let parts = match (argument.name(), argument.value()) {
        ("set" | "vary", Some(value)) if !value.contains(['{', '[', '"']) => settings(value),
        ("fault" | "faults", Some(value)) => faults::split(value),
        _ => return vec![argument],
    };
    parts.into_iter().map(|part| Argument::flag(argument.name(), part)).collect()
}

/// Splits `a=1,2,b=3` before each key.
fn settings(text: &str) -> Vec<String> {
    let separators = [',', ';', ' '];
    let mut settings: Vec<String> = Vec::new();
    for part in text.split_inclusive(separators) {
        match settings.last_mut() {
            Some(setting) if !part.contains('=') || !setting.contains('=') => *setting += part,
            _ => settings.push(part.to_string()),
        }
    }
    settings.iter().map(|setting| setting.trim_end_matches(separators).to_string()).collect()
}

/// Turns `--delay 10ms --jitter 2ms` into a range, as netem reads them. Returns a note if it has done so.
pub(super) fn merge_jitter(typed: &mut Vec<Argument>) -> Option<String> {
    let duration = |argument: &Argument| parse_span(&with_units(argument.value()?, "ms")).ok();
    let is_delay = |argument: &Argument| is_among("delay latency", argument.name());
    let jitter = duration(typed.iter().find(|argument| argument.name() == "jitter")?)?;
    let delay = typed.iter().find(|argument| is_delay(argument)).map_or(Some(jitter), duration)?;

    let [low, high] = [delay.saturating_sub(jitter), delay + jitter].map(format_span);
    typed.retain(|argument| !is_delay(argument) && argument.name() != "jitter");
    typed.push(Argument::flag("delay", format!("{low}..{high}")));
    Some(format!("jitter is a range of delays: each message takes from {low} to {high}"))
}
