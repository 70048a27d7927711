//! An object for each key.

use super::placed::Judgement;
use crate::consistency::checker::{Entry, EntryOf, Specification};
use crate::consistency::history::Datum;

/// Independent objects of one specification, each under a key.
#[derive(Clone, Debug, Default)]
pub struct Keyed<S> {
    /// The specification of each object.
    pub object: S,
    /// Whether the objects consist of independent objects themselves: every operation of the history has a
    /// [key](Specification::key) of its own.
    pub is_split: bool,
}

/// An operation on the object under a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct OnKey<O> {
    /// The key; nil if there is only one object.
    pub key: Datum,
    /// The operation.
    pub operation: O,
}

impl<S: Specification> Keyed<S> {
    /// Returns an operation without its key.
    fn without_key<'a>(entry: &EntryOf<'a, Self>) -> EntryOf<'a, S> {
        let Entry { operation: on, response, invoked, responded, index, client, began, ended } = *entry;
        let operation = &on.operation;
        Entry { operation, response, invoked, responded, index, client, began, ended }
    }

    fn inner<'a>(history: &[EntryOf<'a, Self>]) -> Vec<EntryOf<'a, S>> {
        history.iter().map(Self::without_key).collect()
    }

    fn with_key(entry: &EntryOf<'_, Self>, sentence: String) -> String {
        let key = &entry.operation.key;
        if *key == Datum::Nil { sentence } else { format!("key {key}: {sentence}") }
    }

    fn has_one_key(history: &[EntryOf<'_, Self>]) -> bool {
        history.windows(2).all(|pair| pair[0].operation.key == pair[1].operation.key)
    }
}

impl<S: Specification> Specification for Keyed<S> {
    /// The objects that are not in their initial state, in the order of keys.
    type State = Vec<(Datum, S::State)>;
    type Operation = OnKey<S::Operation>;
    type Response = S::Response;

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn step(
        &self,
        state: &Self::State,
        on: &Self::Operation,
        response: Option<&S::Response>,
    ) -> Option<Self::State> {
        let found = state.binary_search_by(|(key, _)| key.cmp(&on.key));
        let next = match found {
            Ok(place) => self.object.step(&state[place].1, &on.operation, response)?,
            Err(_) => self.object.step(&self.object.initial(), &on.operation, response)?,
        };
        let is_initial = next == self.object.initial();
        let mut state = state.clone();
        match found {
            Ok(place) if is_initial => drop(state.remove(place)),
            Ok(place) => state[place].1 = next,
            Err(_) if is_initial => {}
            Err(place) => state.insert(place, (on.key.clone(), next)),
        }
        Some(state)
    }

    fn key(&self, on: &Self::Operation) -> Option<String> {
        // Most keys are strings, for which this is much faster than formatting.
        let mut key = match &on.key {
            Datum::Text(text) => ["\"", text].concat(),
            Datum::Nil => String::new(),
            other => other.to_string(),
        };
        if self.is_split {
            key.push('/');
            key.push_str(&self.object.key(&on.operation)?);
        }
        Some(key)
    }

    fn observes(&self, on: &Self::Operation, response: &Self::Response) -> bool {
        self.object.observes(&on.operation, response)
    }

    fn reads(&self, on: &Self::Operation, response: Option<&S::Response>) -> bool {
        self.object.reads(&on.operation, response)
    }

    fn describe(&self, on: &Self::Operation, response: Option<&S::Response>) -> String {
        let operation = self.object.describe(&on.operation, response);
        if on.key == Datum::Nil { operation } else { format!("{} {operation}", on.key) }
    }

    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        if Self::has_one_key(history) { self.object.judge(&Self::inner(history)) } else { None }
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        writer.operation.key == reader.operation.key
            && self.object.wrote(&Self::without_key(writer), &Self::without_key(reader))
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        if !Self::has_one_key(history) {
            return None;
        }
        Some(Self::with_key(&history[impossible], self.object.explain(&Self::inner(history), impossible)?))
    }

    fn explain_among(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        if !Self::has_one_key(history) {
            return None;
        }
        let sentence = self.object.explain_among(&Self::inner(history), impossible)?;
        Some(Self::with_key(&history[impossible], sentence))
    }

    fn order(&self, history: &[EntryOf<'_, Self>]) -> Option<Vec<u64>> {
        self.object.order(&Self::inner(history))
    }

    fn grows(&self, history: &[EntryOf<'_, Self>]) -> bool {
        Self::has_one_key(history) && self.object.grows(&Self::inner(history))
    }

    /// Only called for histories of one key.
    fn is_past(&self, state: &Self::State, on: &Self::Operation, response: &S::Response) -> bool {
        state.first().is_some_and(|(_, object)| self.object.is_past(object, &on.operation, response))
    }

    fn bytes(&self, state: &Self::State) -> usize {
        let objects: usize = state.iter().map(|(_, object)| self.object.bytes(object)).sum();
        16 + state.capacity() * size_of::<(Datum, S::State)>() + objects
    }
}
