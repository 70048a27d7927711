//! Parses events that are maps, in EDN or JSON.

use super::event::{HistoryError, Kind, Parsed, Process, Recorded};
use super::notation::Reader;
use super::{Datum, calls, order};
use crate::base::time::Time;

/// Parses events, one after another or all in one list.
pub(super) fn parse(
    reader: &mut Reader<'_>,
    warnings: &mut Vec<HistoryError>,
) -> Result<Vec<Parsed>, HistoryError> {
    let end = match reader.peek()? {
        Some('[') => Some(']'),
        Some('(') => Some(')'),
        _ => None,
    };
    if end.is_some() {
        reader.next();
    }
    let (mut events, mut nameless, mut has_seconds, mut has_calls) = (Vec::new(), None, false, None);
    while let Some(next) = reader.peek()?
        && Some(next) != end
    {
        let line = reader.line;
        let datum = reader.value()?;
        let call = calls::parse(&datum, line);
        if *has_calls.get_or_insert(call.is_some()) != call.is_some() {
            let what = "some records have both a call and its return, and others are single events: expected one kind";
            return Err(HistoryError { line, what: what.to_string() });
        }
        if let Some(call) = call {
            let call = call?;
            if call.len() > 2 && warnings.is_empty() {
                let what = "this request has several keys, and each key is checked on its own";
                warnings.push(HistoryError { line, what: what.to_string() });
            }
            events.extend(call);
            continue;
        }
        if matches!(datum, Datum::Map(_)) && datum.field("process").is_none() {
            nameless.get_or_insert(line);
        }
        match datum.field("time").map(|time| (time, time.int(), seconds(time))) {
            Some((_, None, Some(_))) => has_seconds = true,
            Some((time, None, None)) if *time != Datum::Nil && warnings.is_empty() => {
                let what =
                    format!(":time is {time}, so events stay in the order of the file: expected nanoseconds");
                warnings.push(HistoryError { line, what });
            }
            _ => {}
        }
        events.extend(event(&datum, line)?);
    }

    if let Some(end) = end
        && reader.next().is_none()
    {
        let what = format!("the file is truncated: expected `{end}`");
        return Err(HistoryError { line: reader.line, what });
    }
    if let Some(c) = reader.peek()? {
        let what = format!("unexpected `{c}` after the end of the history");
        return Err(HistoryError { line: reader.line, what });
    }

    if has_calls == Some(true) {
        order::sort_calls(&mut events);
    }
    if has_seconds {
        in_nanoseconds(&mut events);
    }
    if let Some(line) = nameless {
        add_processes(&mut events, line)?;
    }
    Ok(events)
}

/// Returns a time with a fraction, such as that of Python, in nanoseconds.
fn seconds(time: &Datum) -> Option<u64> {
    let seconds: f64 = time.name()?.parse().ok()?;
    (0.0..1e10).contains(&seconds).then_some((seconds * 1e9) as u64)
}

/// Corrects whole times that were taken for nanoseconds, though others show that all are seconds.
fn in_nanoseconds(events: &mut [Parsed]) {
    for Parsed { event, is_in_seconds, .. } in events {
        if let (false, Some(time)) = (*is_in_seconds, event.time) {
            event.time = Some(Time::from_nanoseconds(time.as_nanoseconds().saturating_mul(1_000_000_000)));
        }
    }
}

/// Adds processes to a history that has none, as Elle accepts it: one for all operations, or one for each if there are
/// responses only. `line` is the first without a process.
fn add_processes(events: &mut [Parsed], line: usize) -> Result<(), HistoryError> {
    let has_invocations = events.iter().any(|parsed| parsed.event.kind == Kind::Invoke);
    let follows =
        |pair: &[Parsed]| (pair[0].event.kind == Kind::Invoke) != (pair[1].event.kind == Kind::Invoke);
    if events.iter().any(|parsed| parsed.event.process != NAMELESS)
        || has_invocations && !events.windows(2).all(follows)
    {
        let what = "there is no :process: expected a number, because operations of several processes overlap";
        return Err(HistoryError { line, what: what.to_string() });
    }
    for (process, parsed) in (0..).zip(events) {
        parsed.event.process = if has_invocations { 0 } else { process };
    }
    Ok(())
}

/// The process of an event without one, until [`add_processes`].
const NAMELESS: u64 = u64::MAX;

/// The fields of an event that have a meaning.
const FIELDS: [&str; 8] = ["process", "type", "value", "key", "time", "f", "index", "final?"];

/// Names of these fields in other tools.
const SYNONYMS: [(&str, &str); 4] = [("timestamp", "time"), ("ts", "time"), ("k", "key"), ("object", "key")];

/// Parses one event. Returns `None` for those of the nemesis.
fn event(datum: &Datum, line: usize) -> Result<Option<Parsed>, HistoryError> {
    const KINDS: &str = ":invoke, :ok, :fail or :info";
    let error = |what: String| HistoryError { line, what };
    let Datum::Map(pairs) = datum else {
        let expected = "expected {:process P, :type T, :f F, :value V}";
        return Err(error(format!("{datum} is not an event: {expected}")));
    };
    let find = |name: &str| datum.field(name);
    for name in pairs.iter().filter_map(|(key, _)| key.name()).filter(|name| !FIELDS.contains(name)) {
        let is_meant = |field: &&&str| {
            (is_misspelt(name, field) || SYNONYMS.contains(&(name, field))) && find(field).is_none()
        };
        if let Some(field) = FIELDS[..5].iter().find(is_meant) {
            return Err(error(format!("unknown field :{name}; did you mean :{field}?")));
        }
    }
    let kind = find("type").ok_or_else(|| error(format!("there is no :type: expected {KINDS}")))?;
    let kind = kind
        .name()
        .and_then(|kind| Kind::from_name(&kind.to_ascii_lowercase()))
        .ok_or_else(|| error(format!(":type is {kind}: expected {KINDS}")))?;
    let process = match find("process") {
        None => NAMELESS,
        Some(process) => match Process::parse(process.name().unwrap_or(&process.to_string()), kind) {
            Process::Client(process) => process,
            Process::Nemesis => return Ok(None),
            Process::Unknown => {
                return Err(error(format!(":process is {process}: expected a 64-bit number or :nemesis")));
            }
        },
    };
    let value = find("value").cloned().unwrap_or_default();
    let f = match find("f") {
        Some(f) => f.name().ok_or_else(|| error(format!(":f is {f}: expected the name of an operation")))?,
        // Elle needs no name for transactions.
        None if value.list().is_some() || matches!(kind, Kind::Fail | Kind::Info) => "txn",
        None => return Err(error("there is no :f: expected the name of an operation".to_string())),
    };
    let seconds = find("time").and_then(seconds);
    let time = find("time").and_then(Datum::int).and_then(|time| u64::try_from(time).ok());
    let time = time.or(seconds).map(Time::from_nanoseconds);
    let key = find("key").filter(|key| **key != Datum::Nil).cloned();
    let event = Recorded { line, process, kind, f: f.to_string(), value, key, time };
    let is_final = find("final?").or(find("final")) == Some(&Datum::Bool(true));
    let index = find("index").and_then(Datum::int);
    Ok(Some(Parsed { event, index, is_final, is_in_seconds: seconds.is_some() }))
}

/// Returns whether one letter is missing, added or replaced, or two are swapped. A plural or a number makes another name.
fn is_misspelt(name: &str, field: &str) -> bool {
    let is_plural_or_numbered =
        name.strip_suffix(|c: char| c == 's' || c.is_ascii_digit()).is_some_and(|name| name == field);
    if name.len().abs_diff(field.len()) > 1 || is_plural_or_numbered {
        return false;
    }
    let [name, field] = [name, field].map(|word| word.to_ascii_lowercase().into_bytes());
    let same = name.iter().zip(&field).take_while(|(one, other)| one == other).count();
    let (name, field) = (&name[same..], &field[same..]);
    let end = name.iter().rev().zip(field.iter().rev()).take_while(|(one, other)| one == other).count();
    match (&name[..name.len() - end], &field[..field.len() - end]) {
        ([], []) => false,
        ([a, b], [c, d]) => (a, b) == (d, c),
        (one, other) => one.len() <= 1 && other.len() <= 1,
    }
}
