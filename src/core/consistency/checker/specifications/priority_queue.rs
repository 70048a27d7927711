//! A priority queue: smallest value first.

use super::Content;
use super::placed::Judgement;
use super::queue_operation::{QueueOperation, QueueResponse, describe, explain, put, take, taken_at};
use super::taken::{Takes, find_excess};
use crate::base::sort::ColdSort;
use crate::base::sort::ranks;
use crate::consistency::checker::{EntryOf, Specification};
use QueueOperation::{Put, Take};
use std::marker::PhantomData;

/// A priority queue, initially empty. Equal values are interchangeable.
#[derive(Clone, Debug)]
pub struct PriorityQueue<V>(PhantomData<V>);

impl<V> Default for PriorityQueue<V> {
    fn default() -> Self {
        PriorityQueue(PhantomData)
    }
}

impl<V: Content + Ord> Specification for PriorityQueue<V> {
    /// The values in descending order.
    type State = Vec<V>;
    type Operation = QueueOperation<V>;
    type Response = QueueResponse<V>;

    fn initial(&self) -> Vec<V> {
        Vec::new()
    }

    fn step(
        &self,
        state: &Vec<V>,
        operation: &QueueOperation<V>,
        response: Option<&QueueResponse<V>>,
    ) -> Option<Vec<V>> {
        match operation {
            Put(value) => {
                let mut state = state.clone();
                state.insert(state.partition_point(|other| other > value), value.clone());
                Some(state)
            }
            Take => take(state, state.split_last().map(|(last, rest)| (last, || rest.to_vec())), response),
        }
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        matches!(operation, Take)
    }

    fn reads(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> bool {
        matches!((operation, response), (Take, Some(QueueResponse::Empty)))
    }

    fn describe(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> String {
        describe(["insert", "take"], operation, response)
    }

    /// Decides histories in which all values are unique and all takes have a response. Each take needs a moment at which no smaller
    /// value is certainly in the queue. That is enough: the largest value does not hinder the others, so it can be added to an
    /// order of them, and so on from the smallest one.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if let Some(found) = find_excess(history) {
            return Some(Err(found));
        }
        let takes = Takes::new(history)?;
        let value = |place: usize| match history[place].operation {
            Put(value) => Some(value),
            Take => None,
        };
        let (ranks, _) = ranks(history.len(), &|one, other| value(one).cmp(&value(other)));
        let find = |takes: &Takes| {
            let mut values = takes.values.clone();
            values.sort_by_number(|held| ranks[held.put.entry] as u64);
            takes.find_blocked(Some(&values))
        };
        if let Some((_, found)) = find(&takes.assume_all()) {
            return Some(Err(found));
        }
        let is_possible = takes.unknown.is_empty()
            || find(&takes.assume_needed(&|put| [ranks[put.entry] as u64; 2])).is_none();
        is_possible.then_some(Ok(()))
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        put(writer, reader)
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        explain(["inserted", "took", "taken", "is smaller"], history, impossible, self.judge(history))
    }

    fn order(&self, history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        let priority = |(entry, taken): (&EntryOf<'_, Self>, Option<u64>)| match entry.operation {
            // As late as possible: the value may be smaller than one that is taken before it.
            Put(_) => entry.responded.unwrap_or(u64::MAX).min(taken.map_or(u64::MAX, |taken| taken - 1)),
            Take => entry.responded.unwrap_or(u64::MAX),
        };
        Some(history.iter().zip(taken_at(history)).map(priority).collect())
    }

    fn bytes(&self, state: &Vec<V>) -> usize {
        size_of::<Vec<V>>() + state.capacity() * size_of::<V>()
    }
}
