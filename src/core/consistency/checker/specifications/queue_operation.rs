//! The operations of queues, stacks and priority queues.

use super::placed::Judgement;
use super::{Content, at};
use crate::consistency::checker::Entry;
use crate::consistency::checker::intern::Interner;
use QueueOperation::{Put, Take};
use QueueResponse::{Empty, Value};

/// An operation of a queue, a stack or a priority queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueOperation<V> {
    /// Adds a value.
    Put(V),
    /// Removes the next value.
    Take,
}

/// A response of a queue, a stack or a priority queue.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum QueueResponse<V> {
    /// The value was added.
    Done,
    /// The value that was removed.
    Value(V),
    /// There was no value to remove.
    Empty,
}

/// An operation with its response.
pub(super) type QueueEntry<'a, V> = Entry<'a, QueueOperation<V>, QueueResponse<V>>;

/// Returns the state after a `Take`, if `response` is possible. `next` is the next value and the state without it.
pub(super) fn take<S: Clone, V: PartialEq>(
    state: &S,
    next: Option<(&V, impl FnOnce() -> S)>,
    response: Option<&QueueResponse<V>>,
) -> Option<S> {
    match (next, response) {
        (None, None | Some(Empty)) => Some(state.clone()),
        (Some((next, rest)), Some(Value(value))) if value == next => Some(rest()),
        (Some((_, rest)), None) => Some(rest()),
        _ => None,
    }
}

/// Formats an operation, given the names of `Put` and `Take`.
pub(super) fn describe<V: Content>(
    [put, take]: [&str; 2],
    operation: &QueueOperation<V>,
    response: Option<&QueueResponse<V>>,
) -> String {
    match (operation, response) {
        (Put(value), _) => format!("{put} {value:?}"),
        (Take, Some(Value(value))) => format!("{take} {value:?}"),
        (Take, Some(Empty)) => format!("{take}: empty"),
        (Take, _) => take.to_string(),
    }
}

/// Returns whether `taker` took a value that `putter` put.
pub(super) fn put<V: Content>(putter: &QueueEntry<'_, V>, taker: &QueueEntry<'_, V>) -> bool {
    matches!((putter.operation, taker.response), (Put(value), Some(Value(taken))) if value == taken)
}

/// Explains why a take contradicts the other operations, given the words for `Put` and `Take` and what makes a value go first:
/// `["enqueued", "dequeued", "dequeued", "had been enqueued before it"]`. `judged` has the operations that contradict.
pub(super) fn explain<V: Content>(
    [put, took, taken, first]: [&str; 4],
    history: &[QueueEntry<'_, V>],
    impossible: usize,
    judged: Judgement,
) -> Option<String> {
    let entry = &history[impossible];
    let found = judged?.err().filter(|found| found.contains(&impossible))?;
    let other_value = |place: &usize| match (history[*place].operation, entry.response) {
        (Put(value), Some(Value(own))) if value == own => None,
        (Put(value), _) => Some(value),
        (Take, _) => None,
    };
    let others: Vec<&V> = found.iter().filter_map(other_value).collect();
    let (client, at) = (entry.client.label(), at(entry));
    match (entry.response?, &others[..]) {
        (Value(value), []) => {
            let start = format!("{client} {took} {value:?}{at}, but");
            match found.len() {
                1 => Some(format!("{start} nobody had {put} it")),
                3 => Some(format!("{start} it had been {put} once and {taken} already")),
                _ => None,
            }
        }
        (Value(value), [other]) => {
            Some(format!("{client} {took} {value:?}{at}, but {other:?} {first} and was still there"))
        }
        (Empty, [other]) => {
            Some(format!("{client} found nothing{at}, but {other:?} had been {put} and was still there"))
        }
        _ => None,
    }
}

/// Returns for each `Put` the response that takes its value, if there is one.
pub(super) fn taken_at<V: Content>(history: &[QueueEntry<'_, V>]) -> Vec<Option<u64>> {
    let mut values = Interner::default();
    let mut taken: Vec<Vec<u64>> = Vec::new();
    for entry in history {
        if let (Take, Some(Value(value))) = (entry.operation, entry.response) {
            let (number, is_new) = values.number(value);
            if is_new {
                taken.push(Vec::new());
            }
            taken[number as usize].push(entry.responded.unwrap_or(u64::MAX));
        }
    }
    for times in &mut taken {
        times.sort_unstable();
        times.reverse();
    }
    let puts = history.iter().map(|entry| match entry.operation {
        Put(value) => taken.get_mut(values.number(value).0 as usize)?.pop(),
        Take => None,
    });
    puts.collect()
}
