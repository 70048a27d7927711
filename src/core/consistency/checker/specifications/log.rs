//! A log that clients append to and read.

use super::placed::{Judgement, Placed, judge_order};
use super::{Content, Sequence, at, by, listed};
use crate::base::sort::ColdSort;
use crate::consistency::checker::intern::Interner;
use crate::consistency::checker::{EntryOf, Specification};
use std::collections::BTreeMap;
use std::marker::PhantomData;

/// A log, initially empty.
#[derive(Clone, Debug)]
pub struct Log<V>(PhantomData<V>);

impl<V> Default for Log<V> {
    fn default() -> Self {
        Log(PhantomData)
    }
}

/// An operation of a [`Log`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LogOperation<V> {
    /// Appends an entry.
    Append(V),
    /// Reads all entries.
    Read,
    /// Reads the entry at an index, from zero.
    ReadAt(u64),
}

/// A response of a [`Log`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum LogResponse<V> {
    /// The entry was appended.
    Done,
    /// The entry was appended at this index.
    At(u64),
    /// All entries.
    Entries(Vec<V>),
    /// The entry at the index; `None` if the log is shorter.
    Entry(Option<V>),
}

use LogOperation::{Append, Read, ReadAt};
use LogResponse::{At, Entries, Entry};

impl<V: Content> Specification for Log<V> {
    type State = Sequence<V>;
    type Operation = LogOperation<V>;
    type Response = LogResponse<V>;

    fn initial(&self) -> Sequence<V> {
        Sequence::default()
    }

    fn step(
        &self,
        state: &Sequence<V>,
        operation: &LogOperation<V>,
        response: Option<&LogResponse<V>>,
    ) -> Option<Sequence<V>> {
        let allowed = match (operation, response) {
            (Append(_), Some(At(index))) => *index == state.len() as u64,
            (Read, Some(Entries(entries))) => {
                entries.len() == state.len() && entries.iter().rev().eq(state.reversed())
            }
            (ReadAt(index), Some(Entry(entry))) => {
                let from_end = (state.len() as u64).checked_sub(*index).and_then(|rest| rest.checked_sub(1));
                let found = from_end.and_then(|from_end| state.reversed().nth(from_end as usize));
                found == entry.as_ref()
            }
            _ => true,
        };
        allowed.then(|| match operation {
            Append(value) => state.with(value.clone()),
            Read | ReadAt(_) => state.clone(),
        })
    }

    fn observes(&self, _: &Self::Operation, response: &Self::Response) -> bool {
        *response != LogResponse::Done
    }

    fn reads(&self, operation: &LogOperation<V>, _: Option<&LogResponse<V>>) -> bool {
        matches!(operation, Read | ReadAt(_))
    }

    /// If all values are unique, the responses show the indices of the entries, and these put all operations in order.
    /// Entries without a known index come last. If one that was acknowledged may lie between the others, the history is searched.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        let mut numbers = Interner::default();
        let mut count = 0;
        for entry in history {
            let Append(value) = entry.operation else { continue };
            if !numbers.number(value).1 {
                return None;
            }
            count += 1;
        }
        // The index of each value, and the value at each index, each with an operation that shows it.
        let (mut indices, mut values) = (vec![None; count], BTreeMap::new());
        let mut judge_index = |value, index: u64, entry: usize| {
            let (number, is_new) = numbers.number(value);
            if is_new {
                return Err(vec![entry]);
            }
            let (known_index, one) = *indices[number as usize].get_or_insert((index, entry));
            let (known_number, other) = *values.entry(index).or_insert((number, entry));
            match (known_index == index, known_number == number) {
                (true, true) => Ok(()),
                (false, _) => Err(vec![one, entry]),
                (true, false) => Err(vec![other, entry]),
            }
        };
        let judge_response = |number: usize| match (history[number].operation, history[number].response) {
            (Append(value), Some(At(index))) => judge_index(value, *index, number),
            (Read, Some(Entries(entries))) => {
                (0..).zip(entries).try_for_each(|(index, value)| judge_index(value, index, number))
            }
            (ReadAt(index), Some(Entry(Some(value)))) => judge_index(value, *index, number),
            _ => Ok(()),
        };
        if let Err(found) = (0..history.len()).try_for_each(judge_response) {
            return Some(Err(found));
        }
        // The appends whose indices nobody knows: those that took place, and those of unknown outcome.
        let (mut placed, mut unknown) = (0, Vec::new());
        for (entry, one) in history.iter().enumerate() {
            let Append(value) = one.operation else { continue };
            let number = numbers.number(value).0 as usize;
            match indices[number] {
                Some(_) => {}
                None if one.responded.is_some() => placed += 1,
                None => unknown.push((number, entry)),
            }
        }
        let known = values.last_key_value().map_or(0, |(last, _)| last.saturating_add(1));
        let missing = known - values.len() as u64;
        if missing > 0 && placed > 0 {
            return None;
        } else if missing > unknown.len() as u64 {
            return Some(Err(Vec::new()));
        }
        // The earliest of them fill the gaps: they have no response that would have to come later.
        let gaps = (0..known).filter(|index| !values.contains_key(index));
        for (index, (number, entry)) in gaps.take(missing as usize).zip(unknown) {
            indices[number] = Some((index, entry));
        }
        let mut operations = Vec::with_capacity(history.len());
        for (number, entry) in history.iter().enumerate() {
            let (invoked, responded) = (entry.invoked, entry.responded.unwrap_or(u64::MAX));
            let (place, invoked, responded) = match (entry.operation, entry.response) {
                (Append(value), _) => {
                    let index = indices[numbers.number(value).0 as usize];
                    (index.map_or(u64::MAX, |(index, _)| 2 * index + 1), invoked, responded)
                }
                (Read, Some(Entries(entries))) => (2 * entries.len() as u64, invoked, responded),
                // A read of one entry takes effect at any time after its append, or before it if it found nothing.
                (ReadAt(index), Some(Entry(Some(_)))) => (2 * index + 2, 0, responded),
                (ReadAt(index), Some(Entry(None))) if *index < known => (2 * index, invoked, u64::MAX),
                (ReadAt(index), Some(Entry(None))) if *index - known < placed => return None,
                _ => continue,
            };
            operations.push(Placed { value: 0, place: place as usize, invoked, responded, entry: number });
        }
        operations.sort_by_number(|operation| operation.place as u64);
        Some(judge_order(&operations).map_err(|found| {
            if missing > 0 {
                // The operations that contradict depend on how the gaps are filled.
                return Vec::new();
            }
            // The index of an entry can be known from another operation.
            let shown = |entry: &usize| match history[*entry].operation {
                Append(value) => indices[numbers.find(&value)? as usize].map(|(_, shown)| shown),
                Read | ReadAt(_) => None,
            };
            let shown: Vec<usize> = found.iter().filter_map(shown).collect();
            [found, shown].concat()
        }))
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        match (writer.operation, reader.response) {
            (Append(value), Some(Entry(Some(found)))) => value == found,
            _ => false,
        }
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let read = &history[impossible];
        let (ReadAt(index), Some(Entry(None))) = (read.operation, read.response) else { return None };
        let found = history.iter().find_map(|entry| match (entry.operation, entry.response) {
            (Append(value), Some(At(other))) if other == index => Some((value, entry)),
            _ => None,
        });
        let (value, entry) = found.filter(|(_, entry)| entry.responded < Some(read.invoked))?;
        let start = format!("{} read nothing at index {index}{}", read.client.label(), at(read));
        Some(format!("{start}, but {value:?} had been appended there {}", by(entry)))
    }

    fn grows(&self, _: &[EntryOf<'_, Self>]) -> bool {
        true
    }

    fn is_past(&self, state: &Sequence<V>, operation: &LogOperation<V>, response: &LogResponse<V>) -> bool {
        let len = state.len() as u64;
        match (operation, response) {
            (Append(_), At(index)) => *index < len,
            (Read, Entries(entries)) => {
                entries.get(..state.len()).is_none_or(|start| !start.iter().rev().eq(state.reversed()))
            }
            (ReadAt(index), Entry(entry)) if *index < len => {
                state.reversed().nth((len - index - 1) as usize) != entry.as_ref()
            }
            _ => false,
        }
    }

    fn describe(&self, operation: &LogOperation<V>, response: Option<&LogResponse<V>>) -> String {
        match (operation, response) {
            (Append(value), Some(At(index))) => format!("append {value:?} at {index}"),
            (Append(value), _) => format!("append {value:?}"),
            (Read, Some(Entries(entries))) => format!("read [{}]", listed(entries)),
            (Read, _) => "read".to_string(),
            (ReadAt(index), Some(Entry(Some(value)))) => format!("read at {index}: {value:?}"),
            (ReadAt(index), Some(_)) => format!("read at {index}: nothing"),
            (ReadAt(index), None) => format!("read at {index}"),
        }
    }

    fn bytes(&self, _: &Sequence<V>) -> usize {
        size_of::<V>() + 48
    }
}
