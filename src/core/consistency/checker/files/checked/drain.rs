//! `:drain` takes all elements of a queue: it is one dequeue for each, and one that finds the queue empty.

use crate::consistency::history::Datum;
use crate::consistency::history::recorded::{HistoryError, Kind, Recorded, RecordedHistory};

/// Returns the history with dequeues in place of drains, or `None` if there are no drains.
///
/// # Errors
/// Returns an error if the elements that a drain took are not known, or if `is_ordered` and their order is not.
pub(super) fn without_drains(
    file: &RecordedHistory,
    is_ordered: bool,
) -> Result<Option<RecordedHistory>, HistoryError> {
    let all = file.events();
    if !all.iter().any(|event| event.f == "drain") {
        return Ok(None);
    }
    let mut free = all.iter().map(|event| event.process).max().unwrap_or(0).saturating_add(1)..;
    let mut events: Vec<Recorded> = Vec::new();
    // For each event, the events that come with it.
    let mut extra: Vec<Vec<Recorded>> = vec![Vec::new(); all.len()];
    let mut owners = Vec::new();
    let dequeue =
        |event: &Recorded, value: Datum| Recorded { f: "dequeue".to_string(), value, ..event.clone() };
    let drains = all.iter().enumerate().filter(|(_, event)| event.kind == Kind::Invoke && event.f == "drain");
    for (invoked, invocation) in drains {
        let error = |what: &str| Err(HistoryError { line: invocation.line, what: what.to_string() });
        // A process has one operation open at a time, so its next event is the response.
        let responded = (invoked + 1..all.len()).find(|place| all[*place].process == invocation.process);
        let responded = responded.filter(|place| matches!(all[*place].kind, Kind::Ok | Kind::Fail));
        let Some(responded) = responded else {
            return error("the outcome of :drain is unknown, so any element can be missing: expected :ok");
        };
        let response = &all[responded];
        let elements = match &response.value {
            _ if response.kind == Kind::Fail => continue,
            Datum::List(elements) => &elements[..],
            Datum::Nil => &[],
            other => return error(&format!("the response to :drain is {other}: expected a list")),
        };
        let is_alone = responded == invoked + 1;
        if is_ordered && !is_alone {
            return error(
                "other operations overlap this :drain, so the order of its elements is unknown: expected \
                 unordered-queue",
            );
        }
        for value in elements.iter().cloned().chain([Datum::Nil]) {
            let process = match value {
                Datum::Nil => invocation.process,
                _ if is_alone => invocation.process,
                _ => free.next().unwrap_or(u64::MAX),
            };
            owners.push((process, invocation.process));
            let begin = Recorded { process, ..dequeue(invocation, Datum::Nil) };
            extra[if is_alone { responded } else { invoked }].push(begin);
            extra[responded].push(Recorded { process, ..dequeue(response, value) });
        }
    }
    for (event, extra) in all.iter().zip(extra) {
        if event.f != "drain" {
            events.push(event.clone());
        }
        events.extend(extra);
    }
    Ok(Some(file.with_events(events).with_owners(&owners)))
}
