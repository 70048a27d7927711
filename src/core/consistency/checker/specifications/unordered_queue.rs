//! A queue without order, as most message brokers promise it.

use super::Content;
use super::placed::Judgement;
use super::queue_operation::{QueueOperation, QueueResponse, describe, explain, put};
use super::taken::{Takes, find_excess};
use crate::consistency::checker::{EntryOf, Specification};
use QueueOperation::{Put, Take};
use QueueResponse::{Empty, Value};
use std::marker::PhantomData;

/// A queue that returns its values in any order, initially empty.
#[derive(Clone, Debug)]
pub struct UnorderedQueue<V>(PhantomData<V>);

impl<V> Default for UnorderedQueue<V> {
    fn default() -> Self {
        UnorderedQueue(PhantomData)
    }
}

impl<V: Content + Ord> Specification for UnorderedQueue<V> {
    /// The values, and `None` for each dequeue without a response: it has removed some value to its left, or nothing. Values
    /// between two of these are in ascending order.
    type State = Vec<Option<V>>;
    type Operation = QueueOperation<V>;
    type Response = QueueResponse<V>;

    fn initial(&self) -> Vec<Option<V>> {
        Vec::new()
    }

    fn step(
        &self,
        state: &Vec<Option<V>>,
        operation: &QueueOperation<V>,
        response: Option<&QueueResponse<V>>,
    ) -> Option<Vec<Option<V>>> {
        let mut state = state.clone();
        match (operation, response) {
            (Put(value), _) => {
                let smaller = |other: &&Option<V>| other.as_ref().is_some_and(|other| other >= value);
                let place = state.len() - state.iter().rev().take_while(smaller).count();
                state.insert(place, Some(value.clone()));
            }
            (Take, Some(Value(value))) => {
                // Fewer dequeues without a response can have removed the latest of equal values.
                state.remove(state.iter().rposition(|other| other.as_ref() == Some(value))?);
                let useless = state.iter().take_while(|value| value.is_none()).count();
                state.drain(..useless);
            }
            (Take, Some(Empty)) => {
                let mut removed = 0_usize;
                for value in state.iter().rev() {
                    removed = if value.is_none() { removed + 1 } else { removed.checked_sub(1)? };
                }
                state.clear();
            }
            (Take, _) if state.is_empty() => {}
            (Take, _) => state.push(None),
        }
        Some(state)
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        matches!(operation, Take)
    }

    fn describe(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> String {
        describe(["enqueue", "dequeue"], operation, response)
    }

    /// Values do not affect each other, so only two things can go wrong: a value is dequeued more often than it had been enqueued, or
    /// a dequeue finds the queue empty, though at each moment of it some value is certainly in the queue. The latter is decided if all
    /// values are unique, and if no dequeue of unknown outcome can have removed them.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if let Some(found) = find_excess(history) {
            return Some(Err(found));
        }
        if !history.iter().any(|entry| entry.response == Some(&Empty)) {
            return Some(Ok(()));
        }
        let takes = Takes::new(history)?;
        match takes.assume_all().find_blocked(None) {
            Some((_, found)) => Some(Err(found)),
            None => takes.unknown.is_empty().then_some(Ok(())),
        }
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        put(writer, reader)
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let words = ["enqueued", "dequeued", "dequeued", "had been enqueued"];
        explain(words, history, impossible, self.judge(history))
    }

    fn bytes(&self, state: &Vec<Option<V>>) -> usize {
        size_of::<Vec<Option<V>>>() + state.capacity() * size_of::<Option<V>>()
    }
}
