//! A queue: first in, first out.

use super::Content;
use super::placed::Judgement;
use super::queue_operation::{QueueOperation, QueueResponse, describe, explain, put, take, taken_at};
use super::taken::{Takes, find_excess};
use crate::consistency::checker::{EntryOf, Specification};
use QueueOperation::{Put, Take};
use QueueResponse::Empty;
use std::collections::VecDeque;
use std::marker::PhantomData;

/// A first-in-first-out queue, initially empty.
#[derive(Clone, Debug)]
pub struct Queue<V>(PhantomData<V>);

impl<V> Default for Queue<V> {
    fn default() -> Self {
        Queue(PhantomData)
    }
}

impl<V: Content> Specification for Queue<V> {
    type State = VecDeque<V>;
    type Operation = QueueOperation<V>;
    type Response = QueueResponse<V>;

    fn initial(&self) -> VecDeque<V> {
        VecDeque::new()
    }

    fn step(
        &self,
        state: &VecDeque<V>,
        operation: &QueueOperation<V>,
        response: Option<&QueueResponse<V>>,
    ) -> Option<VecDeque<V>> {
        match operation {
            Put(value) => Some(state.iter().chain([value]).cloned().collect()),
            Take => {
                let rest = || state.iter().skip(1).cloned().collect();
                take(state, state.front().map(|next| (next, rest)), response)
            }
        }
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        matches!(operation, Take)
    }

    fn reads(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> bool {
        matches!((operation, response), (Take, Some(Empty)))
    }

    fn describe(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> String {
        describe(["enqueue", "dequeue"], operation, response)
    }

    /// Applies the criterion of Henzinger, Sezgin and Vafeiadis ("Aspect-Oriented Linearizability Proofs", CONCUR
    /// 2013). If all values are unique and all dequeues have a response, a history is linearizable unless
    ///
    /// - a value is dequeued before it is enqueued, or twice;
    /// - one enqueue precedes another, but the value of the first is dequeued after that of the second, or never;
    /// - a dequeue finds the queue empty, though at each moment of it some value is certainly in the queue.
    ///
    /// An enqueue of unknown outcome whose value is never dequeued can only do harm, so it is ignored. A dequeue of
    /// unknown outcome can have removed any value that no other dequeue returned.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if let Some(found) = find_excess(history) {
            return Some(Err(found));
        }
        let takes = Takes::new(history)?;
        let find = |takes: &Takes| {
            let found = [takes.find_overtaken(&|put| [put.to, put.from]), takes.find_blocked(None)];
            found.into_iter().flatten().min()
        };
        if let Some((_, found)) = find(&takes.assume_all()) {
            return Some(Err(found));
        }
        if takes.unknown.is_empty() || find(&takes.assume_first()).is_none() {
            return Some(Ok(()));
        }
        // The operations that contradict depend on the assignment. If some dequeue found the queue empty, another assignment may be
        // better, so that the history is searched.
        takes.empties.is_empty().then_some(Err(Vec::new()))
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        put(writer, reader)
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let words = ["enqueued", "dequeued", "dequeued", "had been enqueued before it"];
        explain(words, history, impossible, self.judge(history))
    }

    /// Values are enqueued in the order in which they are dequeued.
    fn order(&self, history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        let priority = |(entry, taken): (&EntryOf<'_, Self>, Option<u64>)| {
            taken.unwrap_or(entry.responded.unwrap_or(u64::MAX))
        };
        Some(history.iter().zip(taken_at(history)).map(priority).collect())
    }

    fn bytes(&self, state: &VecDeque<V>) -> usize {
        size_of::<VecDeque<V>>() + state.capacity() * size_of::<V>()
    }
}
