//! Guesses which key of a scenario or parameter of a model a name stands for.

use super::line::{Argument, Guess, Line};
use super::{rehearsal, similar, synonyms};
use netsplit::page::Parameter;
use netsplit_scenario::file::settable;
use std::time::Duration;

/// Replicated stores, and words for their side of the CAP theorem.
const STORES: [(&str, &str); 2] =
    [("abd", "cp strong linearizable consistent"), ("dynamo", "ap eventual weak available")];

/// Returns the settings of the key or the parameter that resembles `typed`.
pub(super) fn as_key(line: &Line<'_>, typed: &str, value: &str, is_varied: bool) -> Vec<Guess> {
    let parameters = rehearsal::parameters(line);
    let keys = settable::keys(&parameters);
    let typed = typed.replace('-', "_");
    // The section `requests` names a trace, so it takes no number.
    let key = keys.iter().map(String::as_str).find(|key| *key == typed && typed != "requests");
    if key.is_none()
        && let Some(guess) = translated(line, &parameters, &typed, value)
    {
        return vec![guess];
    }
    let Some(key) = key.or_else(|| settable::meant(&typed, &keys)) else { return Vec::new() };

    let parameter = parameters.iter().find(|parameter| parameter.name == key);
    let choices = Vec::from_iter(parameter.iter().flat_map(|it| &it.choices).map(|it| it.trim_matches('"')));
    let mut notes = Vec::from_iter(parameter.map(|it| format!("{key}: {}", it.help)));
    let value = match (key, value) {
        ("checks", _) => match rehearsal::check_named(line, value) {
            Some(check) => toml::Value::from(vec![check]).to_string(),
            None => return Vec::new(),
        },
        ("mistake", "true") if choices.len() > 1 => {
            notes.push(format!("{key} is one of {}", choices.join(", ")));
            choices[1].to_string()
        }
        _ if value.contains(',') => value.to_string(),
        _ => similar(value, &choices).unwrap_or(value).to_string(),
    };

    let is_list = value.contains([',', ':']) || value.contains("..");
    let flags = [("set", !is_varied), ("vary", is_varied || is_list)].into_iter().filter(|(_, fits)| *fits);
    flags
        .map(|(flag, _)| Guess { notes: notes.clone(), ..Guess::flag(flag, format!("{key}={value}")) })
        .collect()
}

/// Returns the settings for a term of the subject that no single key takes as it is.
fn translated(line: &Line<'_>, parameters: &[Parameter], term: &str, values: &str) -> Option<Guess> {
    let parameter = |name: &str| parameters.iter().find(|parameter| parameter.name == name);
    let flag = if values.contains(',') { "vary" } else { "set" };
    let set_each = |key: &str, translate: &dyn Fn(&str) -> Option<String>| {
        let values = values.split(',').map(translate).collect::<Option<Vec<_>>>()?;
        Some(Guess::flag(flag, format!("{key}={}", values.join(","))))
    };
    let rate = |key: &str| {
        let note = format!("{key}: {}; the rate is per second, for each node", parameter(key)?.help);
        Some(set_each(key, &interval)?.noting(note))
    };

    match term {
        "rate" | "rps" | "arrival_rate" | "lambda" => rate("arrivals"),
        "service_rate" | "mu" => rate("service"),
        "quorum" => parameter("read_quorum").map(|_| {
            let writes = Argument::flag(flag, format!("write_quorum={values}"));
            Guess::flag(flag, format!("read_quorum={values}")).and(writes)
        }),
        "consistency" | "mode" => {
            let model = rehearsal::model_name(line)?;
            STORES.iter().find(|(store, _)| *store == model)?;
            let store = |side: &str| synonyms(&STORES, &side.to_lowercase()).pop().map(str::to_string);
            Some(
                set_each("model", &store)?
                    .noting("in a partition, abd stays consistent, and dynamo available"),
            )
        }
        _ => None,
    }
}

/// Turns the rate of a Poisson process into the time between two events.
fn interval(rate: &str) -> Option<String> {
    let rate: f64 = rate.trim_end_matches("/s").parse().ok()?;
    let mean = Duration::try_from_secs_f64(1.0 / rate).ok()?.as_micros();
    Some(format!("{{exponential=\"{mean}us\"}}"))
}
