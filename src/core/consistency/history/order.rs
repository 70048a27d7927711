//! Puts the events of a file in order.

use super::event::{HistoryError, Kind, Parsed, Recorded};
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Time;

/// Sorts events by `:index` if all have one, or else by `:time`. Files of several clients can then be joined in any order.
///
/// A file whose times do not go back stays as it is. Returns a warning if the order of some events is not certain.
pub(super) fn sort(events: &mut [Parsed]) -> Option<HistoryError> {
    let indices: Option<Vec<i128>> = events.iter().map(|event| event.index).collect();
    if let Some(mut indices) = indices {
        let is_sorted = indices.is_sorted();
        indices.sort_unstable();
        if indices.windows(2).all(|pair| pair[0] != pair[1]) {
            if !is_sorted {
                events.cold_sort_by_key(|event| event.index);
            }
            return None;
        }
    }
    // A client that gives up may write no time: such an event stays behind the one before it.
    let mut last = events.iter().find_map(|event| event.event.time)?;
    let mut times: Vec<(Time, usize)> = Vec::with_capacity(events.len());
    for (place, parsed) in events.iter().enumerate() {
        last = parsed.event.time.unwrap_or(last);
        times.push((last, place));
    }
    if times.is_sorted() {
        return events.windows(2).find_map(|pair| tie(&pair[0].event, &pair[1].event));
    }
    let mut times = times.into_iter();
    events.sort_by_cached_key(|_| times.next());
    let mut warning = None;
    for tied in events.chunk_by_mut(|one, other| one.event.time == other.event.time) {
        if tied.len() > 1 && order_tied(tied) {
            let what = "several clients have responses and later invocations at this time, so their order is a guess: \
                        a violation may be spurious";
            warning.get_or_insert_with(|| HistoryError { line: tied[0].event.line, what: what.to_string() });
        }
    }
    warning
}

/// Returns a warning if only the order of the lines says that the first event came before the second.
fn tie(first: &Recorded, second: &Recorded) -> Option<HistoryError> {
    let is_tie = first.time.is_some() && first.time == second.time && first.process != second.process;
    let is_between_operations = first.kind != Kind::Invoke && second.kind == Kind::Invoke;
    let what = "the operation of another client ended at this time, and the order of the lines says that it was \
                earlier: a violation may be spurious";
    (is_tie && is_between_operations).then(|| HistoryError { line: second.line, what: what.to_string() })
}

/// Orders events of the same time so that operations of different clients overlap: invocations come first. Returns whether
/// some do not, because a client has both a response and its next invocation at this time.
fn order_tied(tied: &mut [Parsed]) -> bool {
    // For each process, the number of its next operations at this time.
    let mut next: Map<u64, (usize, Kind)> = Map::new();
    let mut ranks = Vec::new();
    for Parsed { event, .. } in &*tied {
        let (rank, last) = next.entry(event.process).or_insert((0, Kind::Invoke));
        *rank += usize::from(event.kind == Kind::Invoke && *last != Kind::Invoke);
        *last = event.kind;
        ranks.push((*rank, event.kind != Kind::Invoke));
    }
    let is_certain = next.len() == 1 || ranks.iter().all(|(rank, _)| *rank == 0);
    let mut ranks = ranks.into_iter();
    tied.sort_by_cached_key(|_| ranks.next());
    !is_certain
}

/// Sorts the events of records that have the call and the return in one. Operations that touch at one moment overlap.
pub(super) fn sort_calls(events: &mut Vec<Parsed>) {
    let mut calls: Vec<Vec<Parsed>> = Vec::new();
    while let Some(response) = events.pop() {
        calls.push(events.pop().into_iter().chain([response]).collect());
    }
    calls.cold_sort_by_key(|call| [0, 1].map(|place| call[place].event.time));
    events.extend(calls.into_iter().flatten());
    events.cold_sort_by_key(|parsed| parsed.event.time);
    for tied in events.chunk_by_mut(|one, other| one.event.time == other.event.time) {
        order_tied(tied);
    }
}

/// Adds an invocation for each response, as early as possible: after the previous response of the process.
pub(super) fn with_invocations(responses: Vec<Parsed>) -> Vec<Parsed> {
    let invocation = |response: &Parsed| {
        let event = Recorded { kind: Kind::Invoke, time: None, ..response.event.clone() };
        Parsed { is_final: response.is_final, ..Parsed::from(event) }
    };
    let mut next: Vec<Option<Parsed>> = responses.iter().map(invocation).map(Some).collect();
    // The next response of the same process.
    let mut later: Map<u64, usize> = Map::new();
    let mut following = vec![None; responses.len()];
    for (index, response) in responses.iter().enumerate().rev() {
        following[index] = later.insert(response.event.process, index);
    }
    let mut first: Vec<usize> = later.into_values().collect();
    first.sort_unstable();
    let mut events: Vec<Parsed> = first.into_iter().filter_map(|index| next[index].take()).collect();
    for (response, following) in responses.into_iter().zip(following) {
        events.push(response);
        events.extend(following.and_then(|index| next[index].take()));
    }
    events
}
