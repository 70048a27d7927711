//! Takes the keys out of values.
//!
//! `jepsen.independent` writes `[key value]`, and `[key nil]` where an operation has no argument. Some tests also keep a
//! version with each value: `[key [version value]]`. Clients learn it from responses, so it is nil in invocations.

use super::Datum;
use super::event::{HistoryError, Kind, Recorded};
use crate::base::sorted::Map;

/// Operations whose argument can be nil.
const WRITES: [&str; 8] = ["write", "put", "add", "append", "enqueue", "insert", "push", "cas"];

/// Takes keys and versions out of the values, if there are any. Returns warnings.
///
/// # Errors
/// Returns an error if the values are pairs with a key, but one of them is not.
pub(super) fn take_keys(events: &mut [Recorded]) -> Result<Vec<HistoryError>, HistoryError> {
    let mut warnings: Vec<HistoryError> = take_versions(events).into_iter().collect();
    if events.iter().any(|event| event.key.is_some()) {
        return Ok(warnings);
    }
    let invoked = || events.iter().filter(|event| event.kind == Kind::Invoke);
    let is_keyed = |event: &&Recorded| match (&*event.f, event.value.list()) {
        ("cas", Some([_, _, _])) => true,
        // The arguments of :cas are a pair, too.
        ("cas", _) => false,
        (_, Some([_, value])) => is_unknown(value),
        _ => false,
    };
    let has_keys = if invoked().all(|event| pair(event).is_some()) {
        invoked().any(|event| is_keyed(&event))
    } else {
        invoked().filter(is_keyed).any(|event| event.f == "cas" || !WRITES.contains(&&*event.f))
    };
    if !has_keys {
        let is_ambiguous = |event: &&Recorded| {
            event.f != "cas"
                && pair(event).is_some_and(|(key, _)| !matches!(key, Datum::List(_) | Datum::Map(_)))
        };
        if let Some(Recorded { line, value, .. }) = invoked().find(is_ambiguous) {
            let advice = "if it is a key and a value, write {:key KEY, :value VALUE}";
            let what = format!("{value} is taken as one value; {advice}");
            warnings.push(HistoryError { line: *line, what });
        }
        return Ok(warnings);
    }
    // The key and the invocation of the open operation of each process.
    let mut open: Map<u64, (Option<Datum>, usize)> = Map::new();
    for event in &mut *events {
        let own = pair(event);
        if event.kind == Kind::Invoke {
            open.insert(event.process, (own.as_ref().map(|(key, _)| key.clone()), event.line));
        }
        let Some((key, line)) = open.get(&event.process) else { continue };
        event.key.clone_from(key);
        match own {
            // A response repeats the key, unless it is a reason such as `:timed-out`.
            Some((own, value)) if Some(&own) == key.as_ref() => event.value = value,
            // An operation that failed belongs to no key.
            _ if key.is_none() && !matches!(event.kind, Kind::Invoke | Kind::Fail) => {
                let what = format!(":{} has no key: expected [key value], as the others have", event.f);
                return Err(HistoryError { line: *line, what });
            }
            _ => {}
        }
    }
    warnings.extend(take_versions(events));
    Ok(warnings)
}

/// Returns the key and the value of `[key value]`, and of `[key from to]` for `:cas`.
fn pair(event: &Recorded) -> Option<(Datum, Datum)> {
    match event.value.list()? {
        [key, value] => Some((key.clone(), value.clone())),
        [key, from, to] if event.f == "cas" => {
            Some((key.clone(), Datum::List([from.clone(), to.clone()].into())))
        }
        _ => None,
    }
}

fn is_unknown(value: &Datum) -> bool {
    *value == Datum::Nil || value.list().is_some_and(|list| list == [Datum::Nil, Datum::Nil])
}

/// Takes the versions out of the values if all invocations have `[nil value]`, and some `[nil nil]`.
fn take_versions(events: &mut [Recorded]) -> Option<HistoryError> {
    let mut invoked = events.iter().filter(|event| event.kind == Kind::Invoke);
    let is_versioned = |event: &Recorded| match event.value.list() {
        Some([version, _]) => *version == Datum::Nil,
        _ => event.value == Datum::Nil,
    };
    let has_no_value =
        |event: &Recorded| event.f != "cas" && event.value != Datum::Nil && is_unknown(&event.value);
    if !invoked.clone().all(is_versioned) || !invoked.any(has_no_value) {
        return None;
    }
    for event in &mut *events {
        if let Some([_, value]) = event.value.list() {
            event.value = value.clone();
        }
    }
    let line = events.first()?.line;
    Some(HistoryError { line, what: "the values have versions, which are not checked".to_string() })
}
