//! Prints a fault for a summary, and reads it for `--fault` as any report prints it: `crash acceptor-0 at 1s for 2s`.
//!
//! The result is an entry of `[[faults]]`, so names and values are checked like those of a file. The parser of cases cannot
//! do this: it reads ids, and here the nodes do not exist yet.

use crate::did_you_mean::unknown;
use anyhow::{Context, Result, bail};
use netsplit::fault::Fault;
use netsplit::network::links::Links;
use netsplit::simulation::time::{Duration, format_span, parse_span};
use netsplit::simulation::{Names, NodeId};
use std::collections::BTreeSet;
use toml::{Table, Value};

/// The first word of each fault, and an example of the others.
const FORMS: [(&str, &str); 26] = [
    ("crash", "NODE at 1s for 2s"),
    ("kill", "NODE at 1s for 2s"),
    ("pause", "NODE at 1s for 2s"),
    ("wipe", "NODE at 1s"),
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
    ("silence", "NODE at 1s"),
    ("readdress", "NODE at 1s"),
    ("dns", "NODE missing at 1s for 2s"),
    ("threads", "of NODE stall randomly over 5s with seed 7"),
    ("throttle", "NODE | NODE to 1000B/s at 1s for 2s"),
    ("restart", "NODE at 3s"),
    ("resume", "NODE at 3s"),
    ("set", "clock NODE at 3s"),
    ("heal", "at 3s"),
    ("repair", "disk NODE slow +50ms at 3s"),
];

/// A fault with the names of its nodes, which are not resolved yet.
pub(crate) struct FaultLine {
    /// The keys that say what happens.
    action: Table,
    start: Start,
    /// `None` if it lasts to the end.
    duration: Option<Duration>,
}

enum Start {
    At(Duration),
    When(String),
}

impl FaultLine {
    /// Describes a fault so that [`parse`](Self::parse) gives the same one. Labels of figures do not: they leave out values and
    /// reorder sides, which digests depend on.
    pub(crate) fn describe(fault: &Fault, names: &Names) -> String {
        names.scope(|| {
            let text = fault.to_string();
            let Some(links @ Links { from, to, one_way }) = fault.links() else { return text };
            let all = Vec::from_iter((0..names.iter().count()).map(NodeId::new));

            let sides = match (fault, &from[..]) {
                _ if *one_way => format!("{} > {}", list(from), list(to)),
                (Fault::Partition(_), [node]) if is_rest(to, from, &all) => return format!("isolate {node}"),
                (Fault::Link { fault, .. }, _) if *from == all && *to == all => return fault.to_string(),
                _ if from.len() > 1 && *to == all => list(from),
                _ if from.len() <= to.len() && is_rest(to, from, &all) => {
                    format!("{} | the rest", list(from))
                }
                _ if is_rest(from, to, &all) => format!("the rest | {}", list(to)),
                _ => format!("{} | {}", list(from), list(to)),
            };
            text.replace(&links.to_string(), &sides)
        })
    }

    /// Reads a line. A fault without a time begins with the run.
    pub(super) fn parse(line: &str) -> Result<FaultLine> {
        let line = line.trim().trim_start_matches("in every run: ");
        let line = edit_at_event(line).unwrap_or_else(|| line.to_string());
        let spaced = line.replace(['{', '}'], " ").replace("<->", "|").replace("->", ">");
        let spaced = spaced.replace('|', " | ").replace('>', " > ").replace(',', " , ");
        let words: Vec<&str> = spaced.split_whitespace().collect();
        let kind = words.first().copied().unwrap_or_default();
        let Some((_, form)) = FORMS.iter().find(|(known, _)| *known == kind) else {
            bail!(unknown("fault", kind, &FORMS.map(|(kind, _)| kind)));
        };
        let expected = || format!("expected a fault such as '{kind} {form}'");

        let begins_time = |index: &usize| match words[*index..] {
            ["at" | "after" | "when" | "for" | "until" | "forever", ..] | [",", "at", ..] => true,
            ["," | "from" | "between", time, ..] => parse_span(time).is_ok(),
            _ => false,
        };
        let (what, time) = words.split_at((0..words.len()).find(begins_time).unwrap_or(words.len()));
        // Kept failures have the names of nodes in backticks.
        let what = Vec::from_iter(what.iter().map(|word| word.trim_matches('`')).filter(|word| *word != ","));
        let action = action(&what).with_context(expected)?;
        let (start, duration) = times(time)?.with_context(expected)?;

        let duration = duration.or((kind == "wipe").then_some(Duration::ZERO));
        Ok(FaultLine { action, start, duration })
    }

    /// Returns the keys of its entry.
    pub(super) fn entry(self) -> Table {
        let text = |duration: Duration| if duration.is_zero() { "0s".into() } else { format_span(duration) };
        let mut entry = self.action;
        match self.start {
            Start::At(at) => entry.insert("at".into(), text(at).into()),
            Start::When(event) => entry.insert("when".into(), event.into()),
        };
        entry.extend(self.duration.map(|duration| ("for".to_string(), text(duration).into())));
        entry
    }
}

fn list(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(" ")
}

/// Returns whether `side` has all nodes but the `others`, in their order.
fn is_rest(side: &[NodeId], others: &[NodeId], all: &[NodeId]) -> bool {
    let others = BTreeSet::from_iter(others);
    all.iter().filter(|node| !others.contains(node)).eq(side)
}

/// Rewrites an altered message of a case as `drop when a sends #4 to b`. Returns `None` for other lines.
///
/// The number counts all messages of the link, so a kind in parentheses is only a comment.
fn edit_at_event(line: &str) -> Option<String> {
    if let Some((event, fate)) = line.split_once(", the message ") {
        let fate = Vec::from_iter(fate.split_whitespace());
        return Some(format!("{} {event}", change(&fate)?));
    }

    let line = match line.split_once(" (") {
        Some((start, rest)) => format!("{start} {}", rest.rsplit_once(')')?.1),
        None => line.to_string(),
    };
    match &Vec::from_iter(line.split_whitespace())[..] {
        ["message", number, "from", from, "to", to, fate @ ..] => {
            Some(format!("{} when {from} sends #{number} to {to}", change(fate)?))
        }
        [kind @ ("drop" | "delay" | "duplicate"), address, duration @ ..] => {
            let (from, rest) = address.split_once('>')?;
            let (to, number) = rest.split_once('#')?;
            Some(format!("{kind} {} when {from} sends #{number} to {to}", duration.join(" ")))
        }
        _ => None,
    }
}

/// Returns the fault that gives a message this fate.
fn change(fate: &[&str]) -> Option<String> {
    match fate {
        ["is", "dropped"] => Some("drop".to_string()),
        ["takes", delay] => Some(format!("delay {delay}")),
        ["has", "a", "duplicate", "that", "takes", delay] => Some(format!("duplicate {delay}")),
        _ => None,
    }
}

/// Returns the start and the duration, or `None` if the words have no known form.
fn times(words: &[&str]) -> Result<Option<(Start, Option<Duration>)>> {
    if let ["when", ..] | ["after", _, "sends" | "receives" | "fires" | "writes", ..] = words {
        let (event, duration) = match &words[1..] {
            [event @ .., "for", duration] => (event, Some(parse_span(duration)?)),
            // Reports add the time at which the event has occurred.
            [event @ .., ",", "at", _] | event => (event, None),
        };
        return Ok(Some((Start::When(event.join(" ").replace(" ,", ",")), duration)));
    }

    let (at, end) = match words {
        [",", "at", at, end @ ..] | ["at" | "after" | "from" | "between" | ",", at, end @ ..] => (*at, end),
        [end @ .., "at" | "after" | "from", at] => (*at, end),
        end => ("0s", end),
    };
    let (at, end) = match at.split_once("..") {
        Some((at, until)) if end.is_empty() => (parse_span(at)?, &["until", until][..]),
        _ => (parse_span(at)?, end),
    };

    let duration = match end {
        [] | ["forever"] | ["to" | "until", "the", "end"] => None,
        ["for", duration] => Some(parse_span(duration)?),
        [word, end] if ["to", "until"].contains(word) || [words[0], word] == ["between", "and"] => {
            let duration = parse_span(end)?.checked_sub(at);
            Some(duration.with_context(|| format!("the fault ends at {end}, before it begins"))?)
        }
        _ => return Ok(None),
    };
    Ok(Some((Start::At(at), duration)))
}

/// Returns the keys that say what happens.
fn action(words: &[&str]) -> Option<Table> {
    let (&kind, rest) = words.split_first()?;
    let of_nodes =
        |names, key, value| Some(table([(kind, table([("node", nodes(names)?), (key, value)]).into())]));
    let of_links = |links: &[&str], key, value| {
        if !links.iter().any(|word| ["|", ">", "from", "to", "between"].contains(word)) {
            return Some(table([(kind, table([("node", nodes(links)?), (key, value)]).into())]));
        }
        let (sides, one_way) = sides(links)?;
        Some(table([(kind, table([("between", sides), (key, value)]).into()), ("one_way", one_way.into())]))
    };
    let added = |duration: &str| Value::from(duration.trim_start_matches('+'));
    let probability = |text: &str| text.parse().map_or(text.into(), Value::Float);
    let repair =
        |fault: &[&str]| Some(action(fault)?.into_iter().chain(table([("repair", true.into())])).collect());

    match (kind, rest) {
        ("isolate", [.., "from", "the", "rest"]) => action(&[&["partition"], rest].concat()),
        ("wipe", names) => Some(table([("crash", nodes(names)?), (kind, true.into())])),
        ("terminate", [names @ .., "within", grace]) => {
            Some(table([(kind, nodes(names)?), ("grace", (*grace).into())]))
        }
        (
            "crash" | "kill" | "pause" | "isolate" | "terminate" | "reset" | "silence" | "readdress"
            | "restart" | "resume",
            names,
        ) => Some(table([(kind, nodes(names)?)])),
        ("set", ["clock", names @ ..]) => Some(table([("set_clock", nodes(names)?)])),
        ("heal" | "drop", []) => Some(table([(kind, true.into())])),
        (
            "heal" | "repair",
            ["partition" | "isolate" | "slow" | "loss" | "duplication" | "throttle" | "disk" | "dns", ..],
        ) => repair(rest),
        ("heal", links) => repair(&[&["partition"], links].concat()),
        ("delay" | "duplicate", [duration]) => Some(table([(kind, (*duration).into())])),

        ("partition", links) => {
            // As in a report, nodes on neither side reach both.
            let (sides, one_way) = sides(links)?;
            Some(table([(kind, sides), ("one_way", one_way.into()), ("partial", true.into())]))
        }
        ("loss" | "duplication", [number]) => Some(table([(kind, probability(number))])),
        ("loss" | "duplication", [number, "on", links @ ..] | [number, links @ ..]) => {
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
        ("threads", ["of", name, fault @ ..]) => {
            of_nodes(std::slice::from_ref(name), "fault", fault.join(" ").into())
        }
        ("dns", [names @ .., key @ ("missing" | "unanswered")]) => of_nodes(names, key, true.into()),
        ("disk" | "dns", [names @ .., "slow", by]) => of_nodes(names, "slow", added(by)),
        ("disk", [names @ .., "write", "errors"]) => of_nodes(names, "write_errors", true.into()),
        ("disk", [names @ .., "sync", "errors"]) => of_nodes(names, "sync_errors", true.into()),
        ("disk", [names @ .., "full"]) => of_nodes(names, "full", true.into()),
        _ => None,
    }
}

/// Reads `a b | c`, `a > b`, the same in words, or one side against the rest. Returns both sides, and whether only one direction is meant.
fn sides(words: &[&str]) -> Option<(Value, bool)> {
    let (words, separators) = match words {
        ["between", words @ ..] => (words, &["and", "|"][..]),
        ["from", words @ ..] => (words, &["to"][..]),
        _ => (words, &["|", ">", "from", "to"][..]),
    };
    let both = match words.split(|word| separators.contains(word)).collect::<Vec<_>>()[..] {
        // `a and b` could be one side or two.
        [side] if !side.contains(&"and") => vec![nodes(side)?, "rest".into()],
        [from, to] => vec![nodes(from)?, nodes(to)?],
        _ => return None,
    };
    Some((both.into(), words.contains(&">") || separators == ["to"] || words.contains(&"to")))
}

fn nodes(words: &[&str]) -> Option<Value> {
    let names = Vec::from_iter(words.iter().copied().filter(|word| !["and", "the"].contains(word)));
    (!names.is_empty()).then(|| names.into())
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
            let text = FaultLine::parse(&format!("{kind} {form}")).expect(kind).entry().to_string();
            assert_eq!(toml::from_str::<FaultEntry>(&text).expect(&text).actions().len(), 1, "{text}");
        }
    }
}
