//! A stack: last in, first out.

use super::nested::judge_nesting;
use super::placed::Judgement;
use super::queue_operation::{QueueOperation, QueueResponse, describe, explain, put, take, taken_at};
use super::taken::{Span, Takes, find_excess};
use super::{Content, Sequence};
use crate::consistency::checker::{EntryOf, Specification};
use QueueOperation::{Put, Take};
use std::marker::PhantomData;

/// A stack, initially empty.
#[derive(Clone, Debug)]
pub struct Stack<V>(PhantomData<V>);

impl<V> Default for Stack<V> {
    fn default() -> Self {
        Stack(PhantomData)
    }
}

impl<V: Content> Specification for Stack<V> {
    type State = Sequence<V>;
    type Operation = QueueOperation<V>;
    type Response = QueueResponse<V>;

    fn initial(&self) -> Sequence<V> {
        Sequence::default()
    }

    fn step(
        &self,
        state: &Sequence<V>,
        operation: &QueueOperation<V>,
        response: Option<&QueueResponse<V>>,
    ) -> Option<Sequence<V>> {
        match operation {
            Put(value) => Some(state.with(value.clone())),
            Take => take(state, state.last().map(|(last, rest)| (last, || rest.clone())), response),
        }
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        matches!(operation, Take)
    }

    fn reads(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> bool {
        matches!((operation, response), (Take, Some(QueueResponse::Empty)))
    }

    fn describe(&self, operation: &QueueOperation<V>, response: Option<&QueueResponse<V>>) -> String {
        describe(["push", "pop"], operation, response)
    }

    /// Decides histories in which all values are unique and all pops have a response.
    ///
    /// Two conditions are enough: the values can be nested, and a pop that finds the stack empty has a moment at
    /// which no value is certainly there.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if let Some(found) = find_excess(history) {
            return Some(Err(found));
        }
        let takes = Takes::new(history)?;
        let assumed = takes.assume_all();
        // A violation between two values is found first, because it is easier to read.
        let found = [assumed.find_overtaken(&last_in), assumed.find_blocked(None)];
        if let Some((_, found)) = found.into_iter().flatten().min() {
            return Some(Err(found));
        }
        let judged = judge_nesting(&assumed.values);
        if judged.is_err() || takes.unknown.is_empty() {
            return Some(judged);
        }
        let likely = takes.assume_needed(&last_in);
        let is_possible = likely.find_blocked(None).is_none() && judge_nesting(&likely.values).is_ok();
        is_possible.then_some(Ok(()))
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        put(writer, reader)
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let words = ["pushed", "popped", "popped", "had been pushed after it"];
        explain(words, history, impossible, self.judge(history))
    }

    /// Values that are popped late are pushed early, and pops go before the pushes that they do not need.
    fn order(&self, history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        let priority = |(entry, taken): (&EntryOf<'_, Self>, Option<u64>)| match entry.operation {
            Put(_) => u64::MAX / 2 - taken.unwrap_or(u64::MAX / 4),
            Take => entry.responded.unwrap_or(u64::MAX) / 2,
        };
        Some(history.iter().zip(taken_at(history)).map(priority).collect())
    }

    fn bytes(&self, _: &Sequence<V>) -> usize {
        size_of::<V>() + 48
    }
}

/// A value goes before those whose pushes have ended before its own begins.
fn last_in(put: &Span) -> [u64; 2] {
    [u64::MAX - put.from, u64::MAX - put.to]
}
