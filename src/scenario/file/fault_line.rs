//! Reads a fault as reports print it, for `--fault`: `crash acceptor-0 at 1s for 2s`.
//!
//! The result is an entry of `[[faults]]`, so names and values are checked like those of a file.

use crate::did_you_mean::unknown;
use anyhow::{Context, Result, bail, ensure};
use netsplit::time::{format_span, parse_span};
use toml::{Table, Value};

/// The first word of each fault, and an example of the others.
const FORMS: [(&str, &str); 20] = [
    ("crash", "NODE at 1s for 2s"),
    ("kill", "NODE at 1s for 2s"),
    ("pause", "NODE at 1s for 2s"),
    ("isolate", "NODE at 1s for 2s"),
    ("partition", "NODE NODE | the rest at 1s for 2s"),
    ("loss", "30% on NODE | NODE at 1s for 2s"),
    ("duplication", "30% on NODE | NODE at 1s for 2s"),
    ("slow", "NODE | NODE +50ms at 1s for 2s"),
    ("clock", "NODE +2s at 1s"),
    ("disk", "NODE slow +50ms at 1s for 2s"),
    ("drop", "when NODE sends KIND"),
    ("delay", "50ms when NODE sends KIND"),
    ("duplicate", "50ms when NODE sends KIND"),
    ("terminate", "NODE within 10s at 1s"),
    ("reset", "NODE at 1s"),
    ("throttle", "NODE | NODE to 1000B/s at 1s for 2s"),
    ("restart", "NODE at 3s"),
    ("resume", "NODE at 3s"),
    ("set", "clock NODE at 3s"),
    ("heal", "at 3s"),
];

/// Returns the keys of the entry for a line. A fault without a time begins with the run.
pub(super) fn entry(line: &str) -> Result<Table> {
    let spaced = line.replace(['{', '}'], " ").replace('|', " | ").replace('>', " > ").replace(',', " , ");
    let words: Vec<&str> = spaced.split_whitespace().collect();
    let kind = words.first().copied().unwrap_or_default();
    let Some((_, form)) = FORMS.iter().find(|(known, _)| *known == kind) else {
        bail!(unknown("fault", kind, &FORMS.map(|(kind, _)| kind)));
    };
    let expected = || format!("expected a fault such as '{kind} {form}'");

    let begins_time = |index: &usize| match words[*index..] {
        ["at" | "from" | "when" | "for" | "until", ..] => true,
        [",", time, ..] => parse_span(time).is_ok(),
        _ => false,
    };
    let (what, time) = words.split_at((0..words.len()).find(begins_time).unwrap_or(words.len()));
    let what: Vec<&str> = what.iter().copied().filter(|word| *word != ",").collect();

    let mut entry = action(&what).with_context(expected)?;
    entry.extend(times(time)?.with_context(expected)?);
    Ok(entry)
}

/// Returns the keys `at`, `when` and `for`, or `None` if the words have no known form.
fn times(words: &[&str]) -> Result<Option<Table>> {
    if let ["when", event @ ..] = words {
        let when = |event: &[&str]| ("when", event.join(" ").replace(" ,", ",").into());
        return Ok(Some(match *event {
            [ref event @ .., "for", duration] => table([when(event), ("for", duration.into())]),
            _ => table([when(event)]),
        }));
    }

    let (at, end) = match words {
        ["at" | "from" | ",", at, end @ ..] => (*at, end),
        end => ("0s", end),
    };
    let duration = match end {
        [] | ["to" | "until", "the", "end"] => return Ok(Some(table([("at", at.into())]))),
        ["for", duration] => duration.to_string(),
        ["to" | "until", end] => {
            let (from, to) = (parse_span(at)?, parse_span(end)?);
            ensure!(from <= to, "the fault ends at {end}, before it begins");
            format_span(to - from)
        }
        _ => return Ok(None),
    };
    Ok(Some(table([("at", at.into()), ("for", duration.into())])))
}

/// Returns the keys that say what happens.
fn action(words: &[&str]) -> Option<Table> {
    let (&kind, rest) = words.split_first()?;
    let of_nodes =
        |names, key, value| Some(table([(kind, table([("node", nodes(names)?), (key, value)]).into())]));
    let of_links = |links, key, value| {
        let (sides, one_way) = sides(links)?;
        Some(table([(kind, table([("between", sides), (key, value)]).into()), ("one_way", one_way.into())]))
    };
    let added = |duration: &str| Value::from(duration.trim_start_matches('+'));
    let probability = |text: &str| text.parse().map_or(text.into(), Value::Float);

    match (kind, rest) {
        ("terminate", [names @ .., "within", grace]) => {
            Some(table([(kind, nodes(names)?), ("grace", (*grace).into())]))
        }
        ("crash" | "kill" | "pause" | "isolate" | "terminate" | "reset" | "restart" | "resume", names) => {
            Some(table([(kind, nodes(names)?)]))
        }
        ("set", ["clock", names @ ..]) => Some(table([("set_clock", nodes(names)?)])),
        ("heal" | "drop", []) => Some(table([(kind, true.into())])),
        ("delay" | "duplicate", [duration]) => Some(table([(kind, (*duration).into())])),

        ("partition", links) => {
            // As in a report, nodes on neither side reach both.
            let (sides, one_way) = sides(links)?;
            Some(table([(kind, sides), ("one_way", one_way.into()), ("partial", true.into())]))
        }
        ("loss" | "duplication", [number]) => Some(table([(kind, probability(number))])),
        ("loss" | "duplication", [number, "on", links @ ..]) => {
            of_links(links, "probability", probability(number))
        }
        ("slow", [links @ .., "by", by] | [links @ .., by]) => of_links(links, "by", added(by)),
        ("throttle", [links @ .., "to", rate]) => {
            of_links(links, "bytes_per_second", Value::Integer(rate.strip_suffix("B/s")?.parse().ok()?))
        }

        ("clock", [names @ .., change]) => match change.strip_suffix("ppm") {
            Some(drift) => of_nodes(names, "drift", Value::Integer(drift.parse().ok()?)),
            None => of_nodes(names, "jump", (*change).into()),
        },
        ("disk", [names @ .., "slow", by]) => of_nodes(names, "slow", added(by)),
        ("disk", [names @ .., "write", "errors"]) => of_nodes(names, "write_errors", true.into()),
        ("disk", [names @ .., "sync", "errors"]) => of_nodes(names, "sync_errors", true.into()),
        ("disk", [names @ .., "full"]) => of_nodes(names, "full", true.into()),
        _ => None,
    }
}

/// Reads `a b | c`, `a > b`, or one side against the rest. Returns both sides, and whether only one direction is meant.
fn sides(words: &[&str]) -> Option<(Value, bool)> {
    let both = match words.split(|word| ["|", ">"].contains(word)).collect::<Vec<_>>()[..] {
        [side] => vec![nodes(side)?, "rest".into()],
        [from, to] => vec![nodes(from)?, nodes(to)?],
        _ => return None,
    };
    Some((both.into(), words.contains(&">")))
}

fn nodes(words: &[&str]) -> Option<Value> {
    match words {
        [] => None,
        ["the", "rest"] => Some("rest".into()),
        names => Some(names.to_vec().into()),
    }
}

fn table<const N: usize>(keys: [(&str, Value); N]) -> Table {
    keys.into_iter().map(|(key, value)| (key.to_string(), value)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::entries::FaultEntry;

    #[test]
    fn each_example_is_an_entry_with_one_action() {
        for (kind, form) in FORMS {
            let text = entry(&format!("{kind} {form}")).expect(kind).to_string();
            assert_eq!(toml::from_str::<FaultEntry>(&text).expect(&text).actions().len(), 1, "{text}");
        }
    }
}
