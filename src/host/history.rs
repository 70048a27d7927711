//! Histories of clients: events that programs print as JSON, one on each line, as `netsplit history` reads them.
//!
//! ```json
//! {"process": 0, "type": "invoke", "f": "write", "value": 3}
//! {"process": 0, "type": "ok", "f": "write", "value": 3}
//! ```

use crate::message::LONGEST;
use netsplit::check::Promise;
use netsplit::checker::files::{CannotCheck, CheckedFile, Consistency, Fail};
use netsplit::checker::history::{ClientId, Datum, History, Kind, Moment, Recorded, RecordedHistory};
use netsplit::checker::{Budget, Verdict};
use netsplit::internal::programs::promise_of_printed;
use netsplit::internal::viewer::cut;
use netsplit::process::Outcome;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};

/// An event of a client: the name of the operation, and its arguments or its result.
#[derive(Clone, PartialEq, Eq)]
pub struct ClientEvent {
    f: String,
    /// In JSON.
    value: String,
    /// The printed line, if it is malformed.
    pub(crate) malformed: Option<Box<str>>,
}

impl ClientEvent {
    pub(crate) fn new(f: &str, value: &serde_json::Value) -> ClientEvent {
        ClientEvent { f: f.to_string(), value: value.to_string(), malformed: None }
    }

    /// Returns the name of the operation.
    pub(crate) fn f(&self) -> &str {
        &self.f
    }

    pub(crate) fn value(&self) -> serde_json::Value {
        serde_json::from_str(&self.value).unwrap_or_default()
    }
}

/// Digests have only the name and the value.
impl Hash for ClientEvent {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.f, &self.value).hash(state);
    }
}

/// Prints `write 3`.
impl Debug for ClientEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.value.as_str() {
            "null" => f.write_str(&self.f),
            value => write!(f, "{} {}", self.f, cut(value, LONGEST)),
        }
    }
}

/// Returns the event of a line, with its process on the node, and its outcome unless it begins an operation.
///
/// A line that looks like an event but is none becomes the beginning of a malformed operation, so that the check names it. Logs in
/// JSON have a `type`, too, so it takes more to look like one, above all on a node that has printed no event yet.
pub(crate) fn event(line: &str, has_history: bool) -> Option<(u64, Option<Outcome>, ClientEvent)> {
    if !line.starts_with('{') || !line.contains("\"type\"") {
        return None;
    }

    let is_meant = || match serde_json::from_str::<serde_json::Value>(line) {
        Ok(object) if has_history => {
            object.get("f").is_some() || ["invoke", "ok", "fail"].iter().any(|it| object["type"] == *it)
        }
        Ok(object) => object.get("f").is_some() && near_miss(line).is_some(),
        Err(_) => has_history || near_miss(line).is_some(),
    };
    let wrong =
        || ClientEvent { f: line.to_string(), value: "null".to_string(), malformed: Some(line.into()) };
    parse(line).or_else(|| is_meant().then(|| (u64::MAX, None, wrong())))
}

/// Returns the flaw of a line that is no [`event`], but has the words of one.
pub(crate) fn near_miss(line: &str) -> Option<&'static str> {
    let (prefix, object) = line.split_once('{')?;
    let words = || object.split(|c: char| c.is_whitespace() || "{}:,=>\"'".contains(c));
    let has = |wanted: &str| words().any(|word| word == wanted);

    // Logs in JSON have all of these words but "f".
    let has_type = ["invoke", "ok", "fail", "info"].into_iter().any(has);
    let keys = ["process", "type", "value"].into_iter().filter(|key| has(key)).count();
    if !has("f") || keys + usize::from(has_type) < 2 {
        return None;
    }

    Some(if !prefix.is_empty() {
        "does not start its line"
    } else if has("type") {
        "is not JSON, whose keys have double quotes"
    } else {
        "has no key \"type\""
    })
}

pub(crate) fn parse(line: &str) -> Option<(u64, Option<Outcome>, ClientEvent)> {
    let event = Datum::parse(line).ok()?;
    let outcome = match event.get("type")?.name()? {
        "invoke" => None,
        "ok" => Some(Outcome::Ok),
        "fail" => Some(Outcome::Failed),
        "info" => Some(Outcome::Unknown),
        _ => return None,
    };
    let process = event.get("process").and_then(Datum::int).and_then(|process| u64::try_from(process).ok());
    let value = event.get("value").unwrap_or(&Datum::Nil).json();
    let f = event.get("f")?.name()?.to_string();

    // Python's bare `None` parses as a symbol of EDN, which the checker would take for a string that nobody has written.
    let has_none = |text: &str| text.contains("\"None\"");
    let malformed = (has_none(&value) && !has_none(line)).then(|| line.into());
    Some((process.unwrap_or(0), outcome, ClientEvent { f, value, malformed }))
}

/// Promises that the history which client programs print is consistent.
///
/// `specification` is one of [`SPECIFICATIONS`](netsplit::checker::files::SPECIFICATIONS), such as `register`. The consistency model is the
/// strongest that it has, such as linearizability.
pub fn consistent(specification: &str) -> Promise<'static> {
    let name = format!("the history of the clients is that of a {specification}");
    let specification = specification.to_string();
    let observes = {
        let specification = specification.clone();
        move |history: &History<ClientEvent, ClientEvent>| {
            recorded(history, false).is_ok_and(|file| checked(&file, &specification, None).has_observation())
        }
    };
    promise_of_printed(&name, move |history: &History<ClientEvent, ClientEvent>| {
        let mut events =
            history.operations().iter().flat_map(|it| [&it.operation].into_iter().chain(&it.response));
        if let Some(line) = events.find_map(|event| event.malformed.as_ref()) {
            let expected =
                r#"expected valid JSON with an "f", and a "type" of "invoke", "ok", "fail" or "info""#;
            return Err(format!("the event `{}` is unreadable: {expected}", cut(line, LONGEST)));
        }

        judge(history, &specification, None, false).map_err(|error| match error {
            CannotCheck::File(error) => format!("event {} is unreadable: {}", error.line, error.what),
            CannotCheck::Asked(what) => what,
        })
    })
    .exercised_if("printed event of the type \"ok\" that shows the state, as a read does", observes)
    // A program can print a history without being marked as a client.
    .with_server_calls()
}

/// Judges a history, by default with the strongest consistency model that the specification has. With `has_keys`, all values are pairs of
/// a key and a value.
pub(crate) fn judge(
    history: &History<ClientEvent, ClientEvent>,
    specification: &str,
    consistency: Option<Consistency>,
    has_keys: bool,
) -> Result<Verdict, CannotCheck> {
    if history.is_empty() {
        return Ok(Verdict::Holds);
    }
    let file = recorded(history, has_keys)?;
    let mut verdict = checked(&file, specification, consistency).check(&Budget::default())?;
    if let Verdict::Violated(witness) = &mut verdict
        && witness.draw().is_none()
    {
        // The sentence says what the transactions did, so their names are enough: `T1`.
        for bar in &mut witness.bars {
            bar.label.truncate(bar.label.find(": ").unwrap_or(usize::MAX));
        }
    }
    Ok(verdict)
}

fn checked<'c>(
    file: &'c RecordedHistory,
    specification: &'c str,
    consistency: Option<Consistency>,
) -> CheckedFile<'c> {
    let consistency = consistency.unwrap_or_else(|| Consistency::strongest_for(specification, file));
    CheckedFile { file, specification, consistency, initial: None, fail: Fail::DidNotTakePlace }
}

fn recorded(
    history: &History<ClientEvent, ClientEvent>,
    has_keys: bool,
) -> Result<RecordedHistory, CannotCheck> {
    let mut events = Vec::new();
    for operation in history.operations() {
        let mut add = |at: &Moment, kind: Kind, event: &ClientEvent| {
            let process = process_of(operation.client);
            let value = Datum::parse(&event.value).unwrap_or(Datum::Nil);
            let (key, value) = match value.list() {
                Some([key, value]) if has_keys => (Some(key.clone()), value.clone()),
                _ => (None, value),
            };
            let (line, time) = (at.order as usize, at.time);
            events.push(Recorded { line, process, kind, f: event.f.clone(), value, key, time });
        };
        add(&operation.invoked, Kind::Invoke, &operation.operation);
        match (&operation.responded, &operation.response) {
            (Some(at), Some(response)) => add(at, Kind::Ok, response),
            (Some(at), None) => add(at, Kind::Fail, &operation.operation),
            (None, _) => {}
        }
    }
    events.sort_by_key(|event| event.line);
    let clients = history.operations().iter().map(|it| (process_of(it.client), it.client));
    Ok(RecordedHistory::new(events)?.with_clients(clients.collect()))
}

/// Returns the process that stands for a client in a recorded history.
fn process_of(client: ClientId) -> u64 {
    client.node << 32 | u64::from(client.number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logs_are_no_near_misses() {
        for line in [
            r#"{"level": "info", "process": 7, "value": 3}"#,
            "{'process': 7, 'type': 'info', 'msg': 'ok'}",
            "state: {'e': 1, 'f': 'ok'}",
            r#"{"level": "info", "value": "rm -f a/f"}"#,
        ] {
            assert_eq!(near_miss(line), None, "{line}");
        }
        assert!(near_miss("{:process 0, :type :ok, :f :read}").is_some());
    }
}
