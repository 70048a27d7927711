//! The tables of a search: a sharded set of fingerprints, and an interner.

use std::collections::BTreeMap;
use std::hint::black_box;
use std::ops::Index;

/// The number of shards, for any number of threads.
pub(super) const SHARDS: usize = 64;

/// The number of slots in a page of memory.
const PAGE: usize = 4096 / size_of::<u128>();

/// One part of a [`Table`]: open addressing, with zero as the empty slot.
#[derive(Clone, Debug, Default)]
pub(super) struct Shard {
    slots: Vec<u128>,
    count: usize,
}

impl Shard {
    /// Returns the slot that holds `fingerprint`, or the empty one where it belongs.
    #[inline]
    fn slot_of(&self, fingerprint: u128) -> usize {
        let mask = self.slots.len() - 1;
        let mut at = fingerprint as usize & mask;
        while self.slots[at] != 0 && self.slots[at] != fingerprint {
            at = (at + 1) & mask;
        }
        at
    }

    #[inline]
    fn contains(&self, fingerprint: u128) -> bool {
        !self.slots.is_empty() && self.slots[self.slot_of(fingerprint.max(1))] != 0
    }

    /// Loads the slot of `fingerprint` into the cache, ahead of an insertion.
    #[inline]
    pub(super) fn prefetch(&self, fingerprint: u128) -> u128 {
        let mask = self.slots.len().wrapping_sub(1);
        self.slots.get(fingerprint as usize & mask).copied().unwrap_or_default()
    }

    /// Inserts `fingerprint`. Returns false if it was present.
    #[inline]
    pub(super) fn insert(&mut self, fingerprint: u128) -> bool {
        if self.slots.is_empty() {
            self.grow();
        }
        let fingerprint = fingerprint.max(1);
        let at = self.slot_of(fingerprint);
        if self.slots[at] != 0 {
            return false;
        }
        self.slots[at] = fingerprint;
        self.count += 1;
        // Growing after the insertion makes the size depend on the contents alone, not on repeated insertions.
        if self.count * 4 >= self.slots.len() * 3 {
            self.grow();
        }
        true
    }

    #[cold]
    fn grow(&mut self) {
        let mut empty = vec![0; (self.slots.len() * 2).max(16)];
        // Writing to each page first avoids a second page fault, which would stall the other threads.
        empty.chunks_mut(PAGE).for_each(|page| *black_box(&mut page[0]) = 0);
        for fingerprint in std::mem::replace(&mut self.slots, empty).into_iter().filter(|slot| *slot != 0) {
            let at = self.slot_of(fingerprint);
            self.slots[at] = fingerprint;
        }
    }
}

/// Returns the shard that a fingerprint belongs to.
#[inline]
pub(super) fn shard_of(fingerprint: u128) -> usize {
    (fingerprint >> 122) as usize
}

/// A set of 128-bit fingerprints in shards, which threads fill in parallel.
#[derive(Clone, Debug, Default)]
pub(super) struct Table(pub(super) Vec<Shard>);

impl Table {
    pub(super) fn new() -> Self {
        Table(vec![Shard::default(); SHARDS])
    }

    #[inline]
    pub(super) fn contains(&self, fingerprint: u128) -> bool {
        self.0[shard_of(fingerprint)].contains(fingerprint)
    }

    /// Inserts `fingerprint`. Returns false if it was present.
    #[inline]
    pub(super) fn insert(&mut self, fingerprint: u128) -> bool {
        self.0[shard_of(fingerprint)].insert(fingerprint)
    }

    /// Returns the memory in use. Shards that are about to grow count twice, because all do so at about the same time.
    pub(super) fn bytes(&self) -> usize {
        let slots =
            |Shard { slots, count }: &Shard| slots.len() << usize::from(count * 16 >= slots.len() * 11);
        self.0.iter().map(slots).sum::<usize>() * size_of::<u128>()
    }
}

/// The most values of one kind. The highest bit of a number is free for other uses.
pub(super) const MAX_INTERNED: u32 = 1 << 31;

/// Stores distinct values under consecutive numbers and finds them by fingerprint.
pub(super) struct Numbered<T> {
    values: Vec<T>,
    numbers: BTreeMap<u128, u32>,
}

impl<T> Default for Numbered<T> {
    fn default() -> Self {
        Numbered { values: Vec::new(), numbers: BTreeMap::new() }
    }
}

impl<T> Numbered<T> {
    pub(super) fn find(&self, fingerprint: u128) -> Option<u32> {
        self.numbers.get(&fingerprint).copied()
    }

    /// Adds a value that is not present, and returns its number.
    pub(super) fn insert(&mut self, fingerprint: u128, value: T) -> u32 {
        let number = self.values.len() as u32;
        assert!(number < MAX_INTERNED, "explore: more than 2^31 node states, messages or histories");
        self.values.push(value);
        self.numbers.insert(fingerprint, number);
        number
    }

    pub(super) fn len(&self) -> usize {
        self.values.len()
    }
}

impl<T> Index<u32> for Numbered<T> {
    type Output = T;

    #[inline]
    fn index(&self, number: u32) -> &T {
        &self.values[number as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::fingerprint::fingerprint;
    use std::collections::BTreeSet;

    #[test]
    fn a_table_contains_what_a_set_contains() {
        let (mut table, mut set) = (Table::new(), BTreeSet::new());
        for i in 0..20_000u64 {
            let fingerprint = fingerprint(&(i * i % 7919));
            assert_eq!(table.contains(fingerprint), set.contains(&fingerprint));
            assert_eq!(table.insert(fingerprint), set.insert(fingerprint));
        }
        assert!(table.insert(0) && table.contains(0) && !table.insert(0), "zero is a valid fingerprint");
    }
}
