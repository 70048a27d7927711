//! The storage of a node, which survives crashes: named records and an append-only log.
//!
//! Values are encoded by serde as [postcard](https://postcard.jamesmunns.com). This format is not self-describing:
//! types with serde's `untagged`, `tag`, `flatten` or `skip_serializing_if` do not work, and the bytes of one type can
//! be a value of another.
//!
//! A write is *unsynced* until a later sync completes. A process reads its own unsynced writes. A crash keeps a
//! prefix of them and loses the rest. A named record is replaced atomically, as by a temporary file and a
//! rename. An appended entry can be *torn*: it is in the log and reads as an error (Pillai et al., "All file
//! systems are not created equal", OSDI 2014).

mod encoding;
mod fold;

use super::value::AnyMessage;
use encoding::decode;
pub(crate) use encoding::encode;
use serde::de::DeserializeOwned;
use std::any::TypeId;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

type Bytes = Arc<[u8]>;

/// Why stored data cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StorageError {
    /// A crash interrupted the write.
    Torn,
    /// The data was written as another type.
    Decode(String),
}

impl fmt::Display for StorageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StorageError::Torn => f.write_str("the entry is torn: a crash cut its write short"),
            StorageError::Decode(problem) => f.write_str(problem),
        }
    }
}

impl std::error::Error for StorageError {}

/// A write to storage.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub(crate) enum Write {
    Record(&'static str, Bytes),
    Append(Bytes),
}

/// The records and the log at one moment. A torn entry is `None`.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
struct Snapshot {
    /// Sorted by name. There are few, so a vector is faster than a map.
    records: Vec<(&'static str, Bytes)>,
    log: Vec<Option<Bytes>>,
}

impl Snapshot {
    /// Returns the index of a record, or where to insert it.
    fn find(&self, name: &str) -> Result<usize, usize> {
        self.records.binary_search_by(|(other, _)| (*other).cmp(name))
    }

    fn apply(&mut self, write: Write) {
        match write {
            Write::Record(name, bytes) => match self.find(name) {
                Ok(place) => self.records[place].1 = bytes,
                Err(place) => self.records.insert(place, (name, bytes)),
            },
            Write::Append(bytes) => self.log.push(Some(bytes)),
        }
    }
}

/// The storage of one node.
#[derive(Clone, Debug, Default)]
pub struct Storage {
    /// The state that survives a crash.
    durable: Snapshot,
    /// The writes that a crash may lose, oldest first.
    unsynced: Vec<Write>,
    /// How many of them a sync covers that does not block its node.
    pub(crate) syncing: usize,
    /// The state that the process reads: all its writes, durable or not.
    view: Snapshot,
    pub(crate) past_calls: PastCalls,
    /// How often it was [erased](crate::fault::Fault::Wipe).
    pub(crate) wipes: u32,
    folded: fold::Memo,
}

/// The library's record of a node's calls. No crash loses it, so it stands for ids that are unique, such as random ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct PastCalls {
    pub(crate) count: u64,
    /// For each type of request, the function that recognises its replies.
    pub(crate) replies: Vec<(TypeId, IsReply)>,
}

pub(crate) type IsReply = fn(&AnyMessage) -> bool;

/// `view` is left out: it follows from the other fields and the effects held back by a sync.
impl Hash for Storage {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.durable, &self.unsynced).hash(state);
        if self.syncing > 0 {
            ("syncing", self.syncing).hash(state);
        }
        if self.past_calls.count > 0 {
            self.past_calls.count.hash(state);
        }
    }
}

impl Storage {
    /// Returns the record `name` as the process reads it, or `None` if it was never written.
    ///
    /// # Errors
    /// Returns [`StorageError::Decode`] if the record was written as another type.
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StorageError> {
        self.view.find(name).ok().map(|place| decode(&self.view.records[place].1)).transpose()
    }

    /// Returns the entries of the log as the process reads them, oldest first. A torn entry is an error, and entries that were
    /// appended after the restart follow it: `.flatten()` skips torn entries.
    pub fn log<T: DeserializeOwned>(&self) -> impl DoubleEndedIterator<Item = Result<T, StorageError>> {
        self.log_from(0)
    }

    /// Returns the entries of the log from this position on.
    pub(crate) fn log_from<T: DeserializeOwned>(
        &self,
        position: usize,
    ) -> impl DoubleEndedIterator<Item = Result<T, StorageError>> + ExactSizeIterator {
        self.view.log[position.min(self.view.log.len())..].iter().map(|entry| match entry {
            Some(bytes) => decode(bytes),
            None => Err(StorageError::Torn),
        })
    }

    pub(crate) fn has_data(&self) -> bool {
        self.view != Snapshot::default()
    }

    pub(crate) fn wipe(&mut self) {
        let past_calls = std::mem::take(&mut self.past_calls);
        *self = Storage { past_calls, wipes: self.wipes + 1, ..Storage::default() };
    }

    /// Returns the number of entries in the log.
    pub fn log_len(&self) -> usize {
        self.view.log.len()
    }

    pub(crate) fn durable_log_len(&self) -> usize {
        self.durable.log.len()
    }

    /// Returns the number of writes that a crash can still lose.
    pub fn unsynced(&self) -> usize {
        self.unsynced.len()
    }

    /// Returns whether nothing was ever written.
    #[cfg(feature = "explorer")]
    pub(crate) fn is_empty(&self) -> bool {
        self.unsynced.is_empty() && self.view == Snapshot::default() && self.past_calls.count == 0
    }

    /// Returns whether a crash that keeps `kept` unsynced writes can tear the next one.
    #[cfg(feature = "explorer")]
    pub(crate) fn can_tear(&self, kept: usize) -> bool {
        matches!(self.unsynced.get(kept), Some(Write::Append(_)))
    }

    /// Makes `write` visible to the process, before [`Storage::issue`] sends it to the disk.
    pub(crate) fn show(&mut self, write: Write) {
        self.view.apply(write);
    }

    /// Sends `write` to the disk: from now on a crash may keep it.
    pub(crate) fn issue(&mut self, write: Write) {
        self.unsynced.push(write);
    }

    pub(crate) fn sync(&mut self) {
        self.begin_sync();
        self.end_sync();
    }

    /// Begins a sync of the writes so far. More writes may come before its end.
    pub(crate) fn begin_sync(&mut self) {
        self.syncing = self.unsynced.len();
    }

    pub(crate) fn is_syncing(&self) -> bool {
        self.syncing > 0
    }

    pub(crate) fn end_sync(&mut self) {
        for write in self.unsynced.drain(..std::mem::take(&mut self.syncing)) {
            self.durable.apply(write);
        }
    }

    /// Keeps the first `kept` unsynced writes and loses the rest. If `torn`, the next write is torn if it is an
    /// append.
    pub(crate) fn crash(&mut self, kept: usize, torn: bool) {
        // Copying the whole log would make a long run with many crashes quadratic.
        let common = self.durable.log.len().min(self.view.log.len());
        let mut unsynced = std::mem::take(&mut self.unsynced).into_iter();
        for write in unsynced.by_ref().take(kept) {
            self.durable.apply(write);
        }
        if torn && let Some(Write::Append(_)) = unsynced.next() {
            self.durable.log.push(None);
        }

        self.view.records.clone_from(&self.durable.records);
        self.view.log.truncate(common);
        self.view.log.extend_from_slice(&self.durable.log[common..]);
        self.syncing = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(storage: &mut Storage, write: Write) {
        storage.show(write.clone());
        storage.issue(write);
    }

    fn entries(storage: &Storage) -> Vec<Result<u32, StorageError>> {
        storage.log().collect()
    }

    #[test]
    fn a_crash_keeps_a_prefix_of_the_unsynced_writes_and_may_tear_the_next() {
        let mut before = Storage::default();
        written(&mut before, Write::Append(encode(&1u32)));
        before.sync();
        for entry in [2u32, 3, 4] {
            written(&mut before, Write::Append(encode(&entry)));
        }
        assert_eq!(entries(&before), [Ok(1), Ok(2), Ok(3), Ok(4)]);

        let mut after = before.clone();
        after.crash(1, false);
        assert_eq!(entries(&after), [Ok(1), Ok(2)]);

        let mut torn = before;
        torn.crash(1, true);
        assert_eq!(entries(&torn), [Ok(1), Ok(2), Err(StorageError::Torn)]);
    }

    #[test]
    fn a_record_is_the_old_or_the_new_one_never_a_torn_one() {
        let mut storage = Storage::default();
        written(&mut storage, Write::Record("term", encode(&1u64)));
        storage.sync();
        written(&mut storage, Write::Record("term", encode(&2u64)));
        assert_eq!(storage.read("term"), Ok(Some(2u64)));
        storage.crash(0, true);
        assert_eq!(storage.read("term"), Ok(Some(1u64)));
        assert_eq!(storage.read::<u64>("vote"), Ok(None));
    }

    #[test]
    fn a_record_of_another_type_is_an_error_and_not_a_value() {
        let mut storage = Storage::default();
        written(&mut storage, Write::Record("name", encode("netsplit")));
        assert!(matches!(storage.read::<u8>("name"), Err(StorageError::Decode(_))));
    }
}
