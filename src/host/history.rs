//! Histories of clients: events that programs print as JSON, one on each line, as `netsplit history` reads them.
//!
//! ```json
//! {"process": 0, "type": "invoke", "f": "write", "value": 3}
//! {"process": 0, "type": "ok", "f": "write", "value": 3}
//! ```

use crate::message::shortened;
use netsplit::checker::files::{CannotCheck, CheckedFile, Consistency, Fail};
use netsplit::checker::{Budget, Verdict};
use netsplit::history::{ClientId, Datum, History, Kind, Moment, Recorded, RecordedHistory};
use netsplit::process::Outcome;
use netsplit::promise::Promise;
use std::fmt::{self, Debug};

/// An event of a client: the name of the operation, and its arguments or its result.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct ClientEvent {
    f: String,
    /// In JSON.
    value: String,
}

impl ClientEvent {
    pub(crate) fn new(f: &str, value: &serde_json::Value) -> ClientEvent {
        ClientEvent { f: f.to_string(), value: value.to_string() }
    }

    /// Returns the name of the operation.
    pub(crate) fn f(&self) -> &str {
        &self.f
    }

    pub(crate) fn value(&self) -> serde_json::Value {
        serde_json::from_str(&self.value).unwrap_or_default()
    }
}

/// Prints `write 3`.
impl Debug for ClientEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.value.as_str() {
            "null" => f.write_str(&self.f),
            value => write!(f, "{} {}", self.f, shortened(value)),
        }
    }
}

/// Returns the event of a line, with its process on the node, and its outcome unless it begins an operation.
///
/// A line that looks like an event but is none becomes the beginning of an operation that no data type has, so that the check names it.
pub(crate) fn event(line: &str) -> Option<(u64, Option<Outcome>, ClientEvent)> {
    let is_meant = line.starts_with('{') && line.contains("\"type\"");
    let wrong = || (u64::MAX, None, ClientEvent { f: line.to_string(), value: "null".to_string() });
    is_meant.then(|| parse(line).unwrap_or_else(wrong))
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
    Some((process.unwrap_or(0), outcome, ClientEvent { f: event.get("f")?.name()?.to_string(), value }))
}

/// Promises that the history which client programs print is consistent.
///
/// `specification` is one of [`SPECIFICATIONS`](netsplit::checker::files::SPECIFICATIONS), such as `register`. The consistency model is the
/// strongest that it has, such as linearizability.
pub fn consistent(specification: &str) -> Promise<'static> {
    let name = format!("the history of the clients is that of a {specification}");
    let specification = specification.to_string();
    Promise::of(&name, move |history: &History<ClientEvent, ClientEvent>, _| {
        judge(history, &specification, None, false).unwrap_or_else(|error| {
            Verdict::violated(match error {
                CannotCheck::File(error) => format!("event {} cannot be checked: {}", error.line, error.what),
                CannotCheck::Asked(what) => format!("it cannot be checked: {what}"),
            })
        })
    })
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
    if events.is_empty() {
        return Err(CannotCheck::Asked("no client has printed an event".to_string()));
    }
    events.sort_by_key(|event| event.line);
    let clients = history.operations().iter().map(|it| (process_of(it.client), it.client));
    let file = RecordedHistory::new(events)?.with_clients(clients.collect());
    let consistency = consistency.unwrap_or_else(|| Consistency::strongest_for(specification, &file));
    let (initial, fail) = (None, Fail::DidNotTakePlace);
    let mut verdict =
        CheckedFile { file: &file, specification, consistency, initial, fail }.check(&Budget::default())?;
    if let Verdict::Violated(witness) = &mut verdict
        && witness.draw().is_none()
    {
        // The sentence says what the transactions did, so their names are enough: `T1`.
        witness
            .bars
            .iter_mut()
            .for_each(|bar| bar.label.truncate(bar.label.find(": ").unwrap_or(usize::MAX)));
    }
    Ok(verdict)
}

/// Returns the process that stands for a client in a recorded history.
fn process_of(client: ClientId) -> u64 {
    client.node << 32 | u64::from(client.number)
}
