//! The key-value store that the [client](crate::nodes::client) uses.

use super::placed::Judgement;
use super::register::{RegisterAccess, explain_read, judge_unique_writes};
use crate::base::names::prints_names;
use crate::consistency::checker::{EntryOf, Specification};
use crate::nodes::client::{KeyValueOperation, KeyValueResponse, RequestId};
use KeyValueOperation::{Read, Write};

/// A register for each key, initially empty, for the operations of
/// [`KeyValueWorkload`](crate::nodes::client::KeyValueWorkload).
#[derive(Clone, Copy, Debug, Default)]
pub struct Store;

impl Specification for Store {
    /// The keys and their values, in the order of keys.
    type State = Vec<(u64, RequestId)>;
    type Operation = KeyValueOperation;
    type Response = KeyValueResponse;

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn step(
        &self,
        state: &Self::State,
        operation: &KeyValueOperation,
        response: Option<&KeyValueResponse>,
    ) -> Option<Self::State> {
        match (*operation, response) {
            (Read { key }, Some(KeyValueResponse::Read(value))) => {
                let stored = state.iter().find(|(other, _)| *other == key).map(|(_, stored)| *stored);
                (stored == *value).then(|| state.clone())
            }
            (Read { .. }, _) => Some(state.clone()),
            (Write { key, value }, _) => {
                let mut state = state.clone();
                match state.binary_search_by_key(&key, |(other, _)| *other) {
                    Ok(place) => state[place].1 = value,
                    Err(place) => state.insert(place, (key, value)),
                }
                Some(state)
            }
        }
    }

    fn key(&self, operation: &KeyValueOperation) -> Option<String> {
        let (Read { key } | Write { key, .. }) = operation;
        Some(key.to_string())
    }

    fn observes(&self, operation: &Self::Operation, _: &Self::Response) -> bool {
        matches!(operation, Read { .. })
    }

    fn reads(&self, operation: &KeyValueOperation, _: Option<&KeyValueResponse>) -> bool {
        matches!(operation, Read { .. })
    }

    fn describe(&self, operation: &KeyValueOperation, response: Option<&KeyValueResponse>) -> String {
        let (Read { key } | Write { key, .. }) = *operation;
        let (key, is) =
            if prints_names() { (KeyValueOperation::variable(key), " =") } else { (key.to_string(), ":") };
        match (operation, response) {
            (Read { .. }, Some(KeyValueResponse::Read(Some(value)))) => format!("read {key}{is} {value:?}"),
            (Read { .. }, Some(_)) => format!("read {key}: nothing"),
            (Read { .. }, None) => format!("read {key}"),
            (Write { value, .. }, _) => format!("write {key}{is} {value:?}"),
        }
    }

    fn judge(&self, history: &[EntryOf<'_, Self>]) -> Judgement {
        let key_of = |entry: &EntryOf<'_, Store>| match entry.operation {
            Read { key } | Write { key, .. } => *key,
        };
        if history.windows(2).any(|pair| key_of(&pair[0]) != key_of(&pair[1])) {
            return None;
        }
        let access = |entry: &EntryOf<'_, Store>| {
            let access = match (entry.operation, entry.response) {
                (Read { .. }, Some(KeyValueResponse::Read(value))) => RegisterAccess::Read(*value),
                (Read { .. }, _) => RegisterAccess::Nothing,
                (Write { value, .. }, _) => RegisterAccess::Write(Some(*value)),
            };
            (access, entry.invoked, entry.responded.unwrap_or(u64::MAX))
        };
        judge_unique_writes(&None, history.iter().map(access).collect())
    }

    fn wrote(&self, writer: &EntryOf<'_, Self>, reader: &EntryOf<'_, Self>) -> bool {
        match (writer.operation, reader.operation, reader.response) {
            (Write { key, value }, Read { key: other }, Some(KeyValueResponse::Read(found))) => {
                key == other && Some(*value) == *found
            }
            _ => false,
        }
    }

    fn explain(&self, history: &[EntryOf<'_, Self>], impossible: usize) -> Option<String> {
        let Some(KeyValueResponse::Read(value)) = history[impossible].response else { return None };
        let (Read { key } | Write { key, .. }) = *history[impossible].operation;
        let stored = |value| StoredValue { key, value };
        let written = |entry: &EntryOf<'_, Self>| match entry.operation {
            Write { value, .. } => Some(stored(Some(*value))),
            Read { .. } => None,
        };
        explain_read(&stored(None), &stored(*value), history, impossible, written)
    }
}

/// A value whose `Debug` format suits a sentence.
#[derive(PartialEq, Eq)]
struct StoredValue {
    key: u64,
    value: Option<RequestId>,
}

impl std::fmt::Debug for StoredValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.value {
            Some(value) if prints_names() => {
                write!(f, "{} = {value:?}", KeyValueOperation::variable(self.key))
            }
            Some(value) => write!(f, "{value:?}"),
            None => write!(f, "nothing"),
        }
    }
}
