//! Parses the operations of porcupine, which have the call and the return in one record:
//!
//! ```text
//! {"ClientId": 0, "Input": {"op": "put", "key": "x", "value": 1}, "Call": 10, "Output": null, "Return": 20}
//! ```
//!
//! The input and the output depend on the program. Those of etcd's robustness tests are read, too: as reads and writes of
//! single keys, because transactions of several keys have no place in a register.

use super::Datum;
use super::event::{HistoryError, Kind, Parsed, Recorded};
use crate::base::time::Time;

/// The distance between the processes of operations that one client has at the same time.
const TOGETHER: u64 = 1_000_000;

/// An operation on one key, with its argument and its response.
struct Access {
    f: String,
    key: Option<Datum>,
    asked: Datum,
    /// `None` if the response is not known.
    got: Option<Datum>,
}

/// Returns the events of a record, or `None` if it is not one of these.
pub(super) fn parse(record: &Datum, line: usize) -> Option<Result<Vec<Parsed>, HistoryError>> {
    let (input, call) = (record.field("input")?, record.field("call")?);
    Some(events(record, input, call).map_err(|what| HistoryError { line, what }).map(|events| {
        let parsed = |event| Parsed::from(Recorded { line, ..event });
        events.into_iter().map(parsed).collect()
    }))
}

fn events(record: &Datum, input: &Datum, call: &Datum) -> Result<Vec<Recorded>, String> {
    let number = |datum: &Datum| datum.int().and_then(|number| u64::try_from(number).ok());
    let client = record.field("clientid").or(record.field("client_id")).and_then(number);
    let client = client.ok_or("there is no ClientId: expected a number")?;
    let call = number(call).ok_or_else(|| format!("Call is {call}: expected nanoseconds"))?;
    let output = record.field("output").unwrap_or(&Datum::Nil);
    let is_error =
        |name: &&str| output.field(name).is_some_and(|error| !matches!(error.name(), None | Some("")));
    let failed = ["error", "err"].iter().any(is_error) || output.field("unknown") == Some(&Datum::Bool(true));
    let returned = record.field("return").and_then(number).filter(|end| *end >= call && !failed);
    let accesses =
        if input.field("txn").is_some() { of_etcd(input, output)? } else { vec![access(input, output)?] };
    let is_negative = |name: &&str| output.field(name) == Some(&Datum::Bool(false));
    let has_mismatched =
        *output == Datum::Bool(false) || ["ok", "success", "swapped"].iter().any(is_negative);
    let mut events = Vec::new();
    for (process, Access { f, key, asked, got }) in (client..).step_by(TOGETHER as usize).zip(accesses) {
        let event = |kind, value, time| {
            let time = Some(Time::from_nanoseconds(time));
            Recorded { line: 0, process, kind, f: f.clone(), value, key: key.clone(), time }
        };
        events.push(event(Kind::Invoke, asked.clone(), call));
        events.push(match (returned, got) {
            (Some(returned), _) if f == "cas" && has_mismatched => event(Kind::Fail, asked, returned),
            (Some(returned), Some(got)) => event(Kind::Ok, got, returned),
            _ => event(Kind::Info, asked, call),
        });
    }
    Ok(events)
}

fn access(input: &Datum, output: &Datum) -> Result<Access, String> {
    let find = |names: &[&str]| names.iter().find_map(|name| input.field(name)).cloned();
    let f = find(&["op", "f", "type", "operation", "method"]);
    let Some(f) = f.as_ref().and_then(Datum::name) else {
        return Err(format!(
            "Input is {}: expected the name of an operation, such as {{\"op\": \"put\", \"key\": \"x\", \"value\": 1}}",
            input.json()
        ));
    };
    let compared = find(&["from", "old", "expected"]).zip(find(&["to", "new"]));
    let asked = match compared {
        Some((from, to)) => Datum::List([from, to].into()),
        None => find(&["value", "val", "arg"]).unwrap_or_default(),
    };
    let got = match output {
        Datum::Map(_) => output.field("value").or(output.field("val")).cloned().unwrap_or_default(),
        value => value.clone(),
    };
    Ok(Access { f: f.to_lowercase(), key: find(&["key"]), asked, got: Some(got) })
}

/// Returns the reads and writes of a request to etcd.
fn of_etcd(input: &Datum, output: &Datum) -> Result<Vec<Access>, String> {
    let find = |datum: &Datum, path: &[&str]| {
        path.iter()
            .try_fold(datum.clone(), |datum, name| datum.field(name).cloned())
            .filter(|found| *found != Datum::Nil)
    };
    let list = |datum: Option<Datum>| {
        datum.as_ref().and_then(Datum::list).map(<[Datum]>::to_vec).unwrap_or_default()
    };
    if find(input, &["leaserevoke"]).is_some() {
        return Err("a lease is revoked, which deletes keys: expected a history without leases".to_string());
    }
    let write = |key, value: Option<Datum>| Access {
        f: "write".to_string(),
        key,
        asked: value.clone().unwrap_or_default(),
        got: Some(value.unwrap_or_default()),
    };
    // The values of a range. A key that is missing is known only if the range is one key.
    let read = |range: &Datum, result: Option<&Datum>| {
        let access = |key, got| Access { f: "read".to_string(), key, asked: Datum::Nil, got };
        let found = list(result.and_then(|result| find(result, &["kvs"])));
        let is_past = find(range, &["revision"]).is_some_and(|revision| revision != Datum::Int(0));
        let is_one = find(range, &["end"]).is_none_or(|end| end.name() == Some(""));
        match found.is_empty() && is_one && result.is_some() {
            _ if is_past => Vec::new(),
            true => vec![access(find(range, &["start"]), Some(Datum::Nil))],
            false => found.iter().map(|kv| access(find(kv, &["key"]), find(kv, &["value"]))).collect(),
        }
    };
    if let Some(range) = find(input, &["range"]) {
        return Ok(read(&range, find(output, &["range"]).as_ref()));
    }
    let has_failed = find(output, &["txn", "failure"]) == Some(Datum::Bool(true));
    let operations = if has_failed { "operationsonfailure" } else { "operationsonsuccess" };
    let results = list(find(output, &["txn", "results"]));
    let mut accesses = Vec::new();
    for (place, operation) in list(find(input, &["txn", operations])).iter().enumerate() {
        match find(operation, &["type"]).as_ref().and_then(Datum::name) {
            Some("put-operation") => {
                accesses.push(write(find(operation, &["put", "key"]), find(operation, &["put", "value"])));
            }
            Some("delete-operation") => accesses.push(write(find(operation, &["delete", "key"]), None)),
            Some("range-operation") => {
                let range = find(operation, &["range"]).unwrap_or_default();
                accesses.extend(read(&range, results.get(place)));
            }
            _ => {
                return Err(format!(
                    "{} is not an etcd operation: expected a put, a range or a delete",
                    operation.json()
                ));
            }
        }
    }
    Ok(accesses)
}
