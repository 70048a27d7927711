//! A register with reads, writes and compare-and-set.

use super::placed::{Judgement, Placed, judge_values};
use super::{Content, at, by, precedes};
use crate::consistency::checker::intern::Interner;
use crate::consistency::checker::{Entry, EntryOf, Specification};
use std::fmt::Debug;
use std::hash::Hash;

/// A register that holds one value.
#[derive(Clone, Debug, Default)]
pub struct Register<V> {
    /// The initial value.
    pub initial: V,
}

/// An operation of a [`Register`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterOperation<V> {
    /// Reads the value.
    Read,
    /// Writes a value.
    Write(V),
    /// Writes the second value if the register holds the first.
    CompareAndSet(V, V),
}

/// A response of a [`Register`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RegisterResponse<V> {
    /// The value.
    Value(V),
    /// The value was written.
    Done,
    /// The register holds another value; nothing was written.
    Mismatch,
}

use RegisterOperation::{CompareAndSet, Read, Write};
use RegisterResponse::{Mismatch, Value};

impl<V: Content> Specification for Register<V> {
    type State = V;
    type Operation = RegisterOperation<V>;
    type Response = RegisterResponse<V>;

    fn initial(&self) -> V {
        self.initial.clone()
    }

    fn step(&self, state: &V, operation: &Self::Operation, response: Option<&Self::Response>) -> Option<V> {
        match (operation, response) {
            (Read, Some(Value(value))) => (value == state).then(|| state.clone()),
            (Read, _) => Some(state.clone()),
            (Write(value), _) => Some(value.clone()),
            (CompareAndSet(from, _), Some(Mismatch)) => (from != state).then(|| state.clone()),
            (CompareAndSet(from, to), _) if from == state => Some(to.clone()),
            (CompareAndSet(..), Some(_)) => None,
            (CompareAndSet(..), None) => Some(state.clone()),
        }
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        !matches!(operation, Write(_))
    }

    fn reads(&self, operation: &Self::Operation, response: Option<&Self::Response>) -> bool {
        match operation {
            Read => true,
            Write(_) => false,
            CompareAndSet(from, to) => response == Some(&Mismatch) || from == to,
        }
    }

    fn describe(&self, operation: &Self::Operation, response: Option<&Self::Response>) -> String {
        match (operation, response) {
            (Read, Some(Value(value))) => format!("read {value:?}"),
            (Read, _) => "read".to_string(),
            (Write(value), _) => format!("write {value:?}"),
            (CompareAndSet(from, to), Some(Mismatch)) => format!("cas {from:?} to {to:?}: no"),
            (CompareAndSet(from, to), _) => format!("cas {from:?} to {to:?}"),
        }
    }

    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        let mut accesses = Vec::with_capacity(history.len());
        for entry in history {
            let access = match (entry.operation, entry.response) {
                (Read, Some(Value(value))) => RegisterAccess::Read(value),
                (Read, _) => RegisterAccess::Nothing,
                (Write(value), _) => RegisterAccess::Write(value),
                // Everything else about comparisons is left to the search.
                (CompareAndSet(..), _) => return self.find_unwritten(history).map(|entry| Err(vec![entry])),
            };
            accesses.push((access, entry.invoked, entry.responded.unwrap_or(u64::MAX)));
        }
        judge_unique_writes(&&self.initial, accesses)
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        let (Write(value) | CompareAndSet(_, value)) = writer.operation else { return false };
        let found = match (reader.operation, reader.response) {
            (Read, Some(Value(found))) | (CompareAndSet(found, _), Some(RegisterResponse::Done)) => found,
            _ => return false,
        };
        writer.response != Some(&Mismatch) && value == found
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let entry = &history[impossible];
        let (Read, Some(Value(value))) = (entry.operation, entry.response) else { return None };
        let written = |entry: &EntryOf<'_, Self>| match entry.operation {
            Write(value) => Some(value.clone()),
            CompareAndSet(_, value) if entry.response != Some(&Mismatch) => Some(value.clone()),
            Read | CompareAndSet(..) => None,
        };
        explain_read(&self.initial, value, history, impossible, written)
            .or_else(|| self.explain_by_observation(value, history, impossible, written))
    }
}

impl<V: Content> Register<V> {
    /// Returns the first operation that finds a value that nobody had written.
    fn find_unwritten(&self, history: &[EntryOf<'_, Self>]) -> Option<usize> {
        let mut numbers = Interner::default();
        numbers.number(&self.initial);
        // For each value, the first invocation that writes it.
        let mut written = vec![0];
        for entry in history {
            if let Write(value) | CompareAndSet(_, value) = entry.operation {
                let (number, is_new) = numbers.number(value);
                if is_new {
                    written.push(u64::MAX);
                }
                let first = &mut written[number as usize];
                *first = entry.invoked.min(*first);
            }
        }
        let mut finds_unwritten = |place: &usize| {
            let entry = &history[*place];
            let found = match (entry.operation, entry.response) {
                (Read, Some(Value(value))) => value,
                (CompareAndSet(from, _), Some(RegisterResponse::Done)) => from,
                _ => return false,
            };
            let first = written.get(numbers.number(found).0 as usize);
            first.is_none_or(|first| entry.responded < Some(*first))
        };
        let unwritten = (0..history.len()).filter(|place| finds_unwritten(place));
        unwritten.min_by_key(|place| history[*place].responded)
    }

    /// Explains a read of `value` by an operation that observed another value after the last write of `value`.
    fn explain_by_observation(
        &self,
        value: &V,
        history: &[EntryOf<'_, Self>],
        impossible: usize,
        written: impl Fn(&EntryOf<'_, Self>) -> Option<V>,
    ) -> Option<String> {
        let observes_another = |entry: &EntryOf<'_, Self>| match (entry.operation, entry.response) {
            (Read, Some(Value(other))) => other != value,
            (CompareAndSet(from, _), Some(Mismatch)) => from == value,
            _ => false,
        };
        let read = &history[impossible];
        let observer = history.iter().filter(|entry| observes_another(entry)).find(|entry| {
            let mut writes = history.iter().filter(|other| written(other).as_ref() == Some(value));
            precedes(entry, read) && writes.all(|write| precedes(write, entry))
        })?;
        let start = format!("{} read {value:?}{}", read.client.label(), at(read));
        let found = format!("{} had found something else {}", observer.client.label(), by(observer));
        let how = self.describe(observer.operation, observer.response);
        Some(format!("{start}, but {found} ({how}), and nobody has written {value:?} since"))
    }
}

/// Explains a read of `value` that was never written, or that was certainly overwritten before the read. `written`
/// returns the value that an operation writes.
pub(super) fn explain_read<V: Eq + Debug, O, R>(
    initial: &V,
    value: &V,
    history: &[Entry<'_, O, R>],
    impossible: usize,
    written: impl Fn(&Entry<'_, O, R>) -> Option<V>,
) -> Option<String> {
    let read = &history[impossible];
    let start = format!("{} read {value:?}{}, but", read.client.label(), at(read));
    let writes: Vec<_> = history.iter().filter(|entry| written(entry).as_ref() == Some(value)).collect();
    if writes.is_empty() && value != initial {
        return Some(format!("{start} nobody had written it"));
    }
    let (newer, entry) = history.iter().find_map(|entry| {
        let is_newer = precedes(entry, read) && writes.iter().all(|write| precedes(write, entry));
        let other = written(entry).filter(|other| is_newer && other != value)?;
        Some((other, entry))
    })?;
    Some(format!("{start} {newer:?} had been written and acknowledged {}", by(entry)))
}

/// What an operation does to a register.
pub(super) enum RegisterAccess<V> {
    Read(V),
    Write(V),
    /// A read of an unknown value.
    Nothing,
}

/// Judges reads and writes if all writes have unique values other than `initial`. Each access comes with its invocation
/// and its response, `u64::MAX` if there is none.
pub(super) fn judge_unique_writes<V: Eq + Hash>(
    initial: &V,
    accesses: Vec<(RegisterAccess<V>, u64, u64)>,
) -> Judgement {
    let mut numbers = Interner::default();
    numbers.number(initial);
    // For each value, whether it is written, and an operation that reads it.
    let mut seen = vec![(true, None)];
    let mut operations = Vec::with_capacity(accesses.len() + 1);
    for (entry, &(ref access, invoked, responded)) in accesses.iter().enumerate() {
        let (value, place) = match access {
            RegisterAccess::Write(value) => (value, 0),
            RegisterAccess::Read(value) => (value, 1),
            RegisterAccess::Nothing => continue,
        };
        let value = numbers.number(value).0 as usize;
        if value == seen.len() {
            seen.push((false, None));
        }
        if place == 1 {
            seen[value].1.get_or_insert(entry);
        } else if std::mem::replace(&mut seen[value].0, true) {
            return None;
        }
        operations.push(Placed { value, place, invoked, responded, entry });
    }
    let unwritten = seen.iter().find_map(|(is_written, read)| read.filter(|_| !is_written));
    Some(unwritten.map_or_else(|| judge_values(operations), |read| Err(vec![read])))
}
