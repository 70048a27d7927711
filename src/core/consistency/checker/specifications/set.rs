//! A set of values.

use super::placed::{Judgement, Placed, judge_order};
use super::{Content, at, by, listed, precedes, tree_bytes};
use crate::base::sort::ColdSort;
use crate::base::sorted::LargeMap;
use crate::consistency::checker::{EntryOf, Specification};
use std::collections::BTreeSet;
use std::marker::PhantomData;

/// A set, initially empty. Its elements are checked separately unless a client [reads](SetOperation::Read) all of them.
#[derive(Clone, Debug)]
pub struct Set<V>(PhantomData<V>);

impl<V> Default for Set<V> {
    fn default() -> Self {
        Set(PhantomData)
    }
}

/// An operation of a [`Set`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SetOperation<V> {
    /// Reads all elements.
    Read,
    /// Reads whether the set contains a value.
    Contains(V),
    /// Adds a value.
    Add(V),
    /// Removes a value.
    Remove(V),
}

/// A response of a [`Set`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SetResponse<V> {
    /// All elements.
    Elements(BTreeSet<V>),
    /// For `Contains`, whether the set contains the value; for `Add` and `Remove`, whether the set has changed.
    Is(bool),
    /// The operation took effect; it is unknown whether the set has changed.
    Done,
}

use SetOperation::{Add, Contains, Read, Remove};
use SetResponse::{Elements, Is};

impl<V: Content + Ord> Specification for Set<V> {
    type State = BTreeSet<V>;
    type Operation = SetOperation<V>;
    type Response = SetResponse<V>;

    fn initial(&self) -> BTreeSet<V> {
        BTreeSet::new()
    }

    fn step(
        &self,
        state: &BTreeSet<V>,
        operation: &SetOperation<V>,
        response: Option<&SetResponse<V>>,
    ) -> Option<BTreeSet<V>> {
        let answer = match operation {
            Read => match response {
                Some(Elements(elements)) => return (elements == state).then(|| state.clone()),
                _ => return Some(state.clone()),
            },
            Contains(element) | Remove(element) => state.contains(element),
            Add(element) => !state.contains(element),
        };
        if matches!(response, Some(Is(other)) if *other != answer) {
            return None;
        }
        let mut state = state.clone();
        match operation {
            Add(element) => drop(state.insert(element.clone())),
            Remove(element) => drop(state.remove(element)),
            Read | Contains(_) => {}
        }
        Some(state)
    }

    fn key(&self, operation: &SetOperation<V>) -> Option<String> {
        match operation {
            Contains(element) | Add(element) | Remove(element) => Some(format!("{element:?}")),
            Read => None,
        }
    }

    fn observes(&self, _: &Self::Operation, response: &Self::Response) -> bool {
        *response != SetResponse::Done
    }

    fn reads(&self, operation: &SetOperation<V>, response: Option<&SetResponse<V>>) -> bool {
        matches!(operation, Read | Contains(_)) || response == Some(&Is(false))
    }

    /// Decides histories of additions and reads. An element is added after the largest read without it and before the
    /// smallest read with it, so the sizes of the reads put all operations in order. If an element is added more than
    /// once, the first invocation can always be the one that adds it; the others only must not precede a smaller read.
    ///
    /// Other histories are not linearizable if a read has an element that nobody had added; the rest is searched.
    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        // For each element, the first invocation that adds it, and its place in the history.
        let mut added: LargeMap<&V, (u64, usize)> = LargeMap::new();
        let mut reads = Vec::new();
        for (number, entry) in history.iter().enumerate() {
            match (entry.operation, entry.response) {
                (Add(element), _) => {
                    let first = added.entry(element).or_insert((u64::MAX, 0));
                    *first = (entry.invoked, number).min(*first);
                }
                (Read, Some(Elements(elements))) => reads.push((elements, entry.responded?, number)),
                _ => {}
            }
        }
        for (elements, responded, number) in &reads {
            for element in *elements {
                match added.get(element) {
                    None => return Some(Err(vec![*number])),
                    Some((invoked, add)) if invoked > responded => return Some(Err(vec![*add, *number])),
                    Some(_) => {}
                }
            }
        }
        let is_simple = |entry: &EntryOf<'_, Set<V>>| match entry.operation {
            Read => true,
            Add(_) => !matches!(entry.response, Some(Is(_))),
            Contains(_) | Remove(_) => false,
        };
        if !history.iter().all(is_simple) {
            return None;
        }
        reads.cold_sort_by_key(|(elements, ..)| elements.len());
        for pair in reads.windows(2) {
            if let Some(missing) = pair[0].0.difference(pair[1].0).next() {
                let other = pair[1].0.difference(pair[0].0).next().map(|element| added[element].1);
                let mut found = vec![added[missing].1, pair[0].2, pair[1].2];
                found.extend(other);
                return Some(Err(found));
            }
        }
        let mut places: LargeMap<&V, usize> = LargeMap::new();
        for (elements, ..) in &reads {
            for element in *elements {
                places.entry(element).or_insert(elements.len());
            }
        }
        let mut operations = Vec::with_capacity(history.len());
        for (number, entry) in history.iter().enumerate() {
            let (place, is_first) = match (entry.operation, entry.response) {
                (Add(element), _) => {
                    (places.get(element).copied().unwrap_or(usize::MAX), added[element].0 == entry.invoked)
                }
                // It shares its place with the additions that it shows first: these began before it ended, as checked above.
                (_, Some(Elements(elements))) => (elements.len(), true),
                _ => continue,
            };
            let invoked = if is_first { entry.invoked } else { 0 };
            let responded = entry.responded.unwrap_or(u64::MAX);
            operations.push(Placed { value: 0, place, invoked, responded, entry: number });
        }
        operations.sort_by_number(|operation| operation.place as u64);
        Some(judge_order(&operations).map_err(|mut found| {
            // The place of the first one is known from the smallest read that has its element.
            if let Add(element) = history[found[0]].operation {
                let shows = |(elements, ..): &&(&BTreeSet<V>, u64, usize)| elements.contains(element);
                found.extend(reads.iter().find(shows).map(|read| read.2));
            }
            found
        }))
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let read = &history[impossible];
        let (Read, Some(Elements(elements))) = (read.operation, read.response) else { return None };
        if history.iter().any(|entry| matches!(entry.operation, Remove(_))) {
            return None;
        }
        let mut earlier = history.iter().filter(|entry| precedes(entry, read));
        let (element, add) = earlier.find_map(|entry| match entry.operation {
            Add(element) if !elements.contains(element) => Some((element, entry)),
            _ => None,
        })?;
        let start = format!("{} read a set without {element:?}{}", read.client.label(), at(read));
        Some(format!("{start}, but it had been added and acknowledged {}", by(add)))
    }

    fn explain_among(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let read = &history[impossible];
        let (Read, Some(Elements(elements))) = (read.operation, read.response) else { return None };
        let mut added = BTreeSet::new();
        for entry in history {
            if let Add(element) = entry.operation {
                added.insert(element);
            }
        }
        let unknown = elements.iter().find(|element| !added.contains(element))?;
        let start = format!("{} read a set with {unknown:?}{}", read.client.label(), at(read));
        Some(format!("{start}, but nobody had added it"))
    }

    fn grows(&self, history: &[EntryOf<'_, Self>]) -> bool {
        history.iter().all(|entry| !matches!(entry.operation, Remove(_)))
    }

    fn is_past(&self, state: &BTreeSet<V>, operation: &SetOperation<V>, response: &SetResponse<V>) -> bool {
        match (operation, response) {
            (Read, Elements(elements)) => !state.is_subset(elements),
            (Contains(element), Is(false)) | (Add(element), Is(true)) => state.contains(element),
            _ => false,
        }
    }

    fn describe(&self, operation: &SetOperation<V>, response: Option<&SetResponse<V>>) -> String {
        let answer = match response {
            Some(Is(true)) => ": yes",
            Some(Is(false)) => ": no",
            _ => "",
        };
        match (operation, response) {
            (Read, Some(Elements(elements))) => format!("read {{{}}}", listed(elements)),
            (Read, _) => "read".to_string(),
            (Contains(element), _) => format!("contains {element:?}{answer}"),
            (Add(element), _) => format!("add {element:?}{answer}"),
            (Remove(element), _) => format!("remove {element:?}{answer}"),
        }
    }

    fn bytes(&self, state: &BTreeSet<V>) -> usize {
        tree_bytes(state.len(), size_of::<V>())
    }
}
