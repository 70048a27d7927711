//! The table of turns: the answers of machines, by the fingerprint of all their earlier inputs.

use netsplit::internal::finding::Memo;
use netsplit::process::fingerprint;
use netsplit::process::sorted::LargeMap;
use std::any::Any;
use std::hash::{Hash, Hasher};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The estimated size of the table, for the whole process.
const MAX_BYTES: usize = 256 << 20;
/// The bytes that an entry takes in its map, whose nodes may be half empty.
const ENTRY_BYTES: usize = 2 * size_of::<(u128, Entry)>();

static TABLE: Mutex<Table> = Mutex::new(Table::new(MAX_BYTES));

/// A result of a machine. The default stands in for it in a run that is void.
pub(super) trait Answer: Any + Clone + Default + Hash + Send {}

impl<T: Any + Clone + Default + Hash + Send> Answer for T {}

/// The inputs that a machine has had so far.
#[derive(Clone)]
pub(super) struct Past {
    pub(super) memo: Memo,
    key: u128,
    /// The size of the last input. A machine keeps the inputs that it skips, so they count towards the limit.
    bytes: usize,
}

impl Past {
    pub(super) fn new(memo: Memo) -> Past {
        Past { key: memo.id().into(), memo, bytes: 0 }
    }

    pub(super) fn and(&self, input: &impl Hash) -> Past {
        Past { memo: self.memo.clone(), key: fingerprint(&(self.key, input)), bytes: size(input) }
    }

    /// Returns the answer to the last input, if this run may reuse it.
    pub(super) fn recall<T: Answer>(&self) -> Option<T> {
        let mut table = table();
        let entry = table.get(self.key).filter(|entry| entry.is_confirmed || !self.memo.confirms())?;
        entry.answer.downcast_ref().cloned()
    }

    /// Records the real answer to the last input.
    pub(super) fn record<T: Answer>(&self, answer: &T) {
        let (mut table, is_confirmed) = (table(), self.memo.confirms());
        let Some(known) = table.get(self.key) else {
            let bytes = ENTRY_BYTES + self.bytes + size(answer);
            return table.insert(self.key, Entry { answer: Box::new(answer.clone()), bytes, is_confirmed });
        };

        known.is_confirmed |= is_confirmed;
        if known.answer.downcast_ref::<T>().map(fingerprint) != Some(fingerprint(answer)) {
            self.memo.spoil();
        }
    }
}

fn table() -> MutexGuard<'static, Table> {
    TABLE.lock().unwrap_or_else(PoisonError::into_inner)
}

struct Entry {
    answer: Box<dyn Any + Send>,
    bytes: usize,
    /// Whether it comes from a [confirmation](Memo::confirm).
    is_confirmed: bool,
}

/// A cache in two generations. Entries that are used move to the young one. When that is full, the old one is dropped.
struct Table {
    young: LargeMap<u128, Entry>,
    old: LargeMap<u128, Entry>,
    young_bytes: usize,
    generation_bytes: usize,
}

impl Table {
    const fn new(max_bytes: usize) -> Table {
        let generation_bytes = max_bytes / 2;
        Table { young: LargeMap::new(), old: LargeMap::new(), young_bytes: 0, generation_bytes }
    }

    fn get(&mut self, key: u128) -> Option<&mut Entry> {
        if let Some(entry) = self.old.remove(&key) {
            self.insert(key, entry);
        }
        self.young.get_mut(&key)
    }

    fn insert(&mut self, key: u128, entry: Entry) {
        if entry.bytes > self.generation_bytes {
            return;
        }
        if self.young_bytes + entry.bytes > self.generation_bytes {
            (self.old, self.young_bytes) = (std::mem::take(&mut self.young), 0);
        }
        self.young_bytes += entry.bytes;
        self.young.insert(key, entry);
    }
}

/// Estimates the memory of a value from the bytes that it hashes, so that no new field is forgotten.
fn size<T: Hash>(value: &T) -> usize {
    struct Counter(usize);
    impl Hasher for Counter {
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len().next_multiple_of(size_of::<usize>());
        }
        fn finish(&self) -> u64 {
            self.0 as u64
        }
    }

    let mut counter = Counter(size_of::<T>());
    value.hash(&mut counter);
    counter.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_table_keeps_the_entries_in_use() {
        let entry = |bytes| Entry { answer: Box::new(()), bytes, is_confirmed: false };
        let mut table = Table::new(100);
        for key in 0..50 {
            table.insert(key, entry(10));
            assert!(table.get(0).is_some());
            assert!(table.young.len() + table.old.len() <= 10);
        }

        table.insert(50, entry(101));
        assert_eq!([1, 49, 50].map(|key| table.get(key).is_some()), [false, true, false]);
    }

    #[test]
    fn sizes_include_the_heap() {
        assert!(size(&vec!["x".repeat(1_000); 3]) > 3_000);
    }
}
