//! Hash tables for the searches: numbers for values, values for pairs of numbers, and visited configurations.
//!
//! The standard tables hash with random keys and do not report their memory. These use open addressing and are never
//! iterated.

use crate::base::fingerprint::fingerprint;
use std::hash::Hash;

const EMPTY: u32 = u32::MAX;

#[inline]
fn mix(hash: u64) -> usize {
    let product = u128::from(hash) * 0x9e37_79b9_7f4a_7c15;
    ((product as u64) ^ (product >> 64) as u64) as usize
}

/// Returns the slot of the number that `is_equal` accepts, or the empty slot for it.
#[inline]
fn find_slot(table: &[u32], hash: u64, is_equal: impl Fn(u32) -> bool) -> usize {
    let mask = table.len() - 1;
    let mut slot = mix(hash) & mask;
    while table[slot] != EMPTY && !is_equal(table[slot]) {
        slot = (slot + 1) & mask;
    }
    slot
}

/// Returns a table of `len` slots with the numbers 0, 1, ... under these hashes.
fn rehashed(len: usize, hashes: impl Iterator<Item = u64>) -> Vec<u32> {
    let mut table = vec![EMPTY; len];
    for (number, hash) in (0..).zip(hashes) {
        let slot = find_slot(&table, hash, |_| false);
        table[slot] = number;
    }
    table
}

/// Returns the memory of a hash table with slots of this type. A table that grows needs half as much again for the old one.
fn table_bytes<T>(slots: &[T]) -> usize {
    size_of_val(slots) / 2 * 3
}

/// Numbers distinct values in the order in which they are first seen.
pub(super) struct Interner<T> {
    values: Vec<T>,
    numbers: Numbers,
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Interner { values: Vec::new(), numbers: Numbers { hashes: Vec::new(), table: vec![EMPTY; 16] } }
    }
}

impl<T: Eq + Hash> Interner<T> {
    /// Returns the number of `value`, and whether it is new.
    pub(super) fn number(&mut self, value: T) -> (u32, bool) {
        let hash = fingerprint(&value) as u64;
        let is_equal = |number: u32| self.values[number as usize] == value;
        let (number, is_new) = self.numbers.number(hash, &is_equal);
        if is_new {
            self.values.push(value);
        }
        (number, is_new)
    }

    /// Returns the number of `value`, if it has one.
    pub(super) fn find(&self, value: &T) -> Option<u32> {
        let Numbers { hashes, table } = &self.numbers;
        let hash = fingerprint(value) as u64;
        let is_equal =
            |number: u32| hashes[number as usize] == hash && self.values[number as usize] == *value;
        Some(table[find_slot(table, hash, is_equal)]).filter(|number| *number != EMPTY)
    }

    pub(super) fn get(&self, number: u32) -> &T {
        &self.values[number as usize]
    }

    /// Returns the memory in use, without what the values own on the heap.
    pub(super) fn bytes(&self) -> usize {
        let Numbers { hashes, table } = &self.numbers;
        self.values.capacity() * size_of::<T>() + hashes.capacity() * 8 + table_bytes(table)
    }
}

/// The part of an [`Interner`] that does not depend on the type of the values.
struct Numbers {
    hashes: Vec<u64>,
    table: Vec<u32>,
}

impl Numbers {
    /// Returns the number with this hash that `is_equal` accepts, or else a new one, and whether it is new.
    fn number(&mut self, hash: u64, is_equal: &dyn Fn(u32) -> bool) -> (u32, bool) {
        let slot =
            find_slot(&self.table, hash, |number| self.hashes[number as usize] == hash && is_equal(number));
        if self.table[slot] != EMPTY {
            return (self.table[slot], false);
        }
        let number = self.hashes.len() as u32;
        self.table[slot] = number;
        self.hashes.push(hash);
        if self.hashes.len() * 2 > self.table.len() {
            self.table = rehashed(self.table.len() * 2, self.hashes.iter().copied());
        }
        (number, true)
    }
}

/// A hash map from pairs of numbers to numbers.
#[derive(Default)]
pub(crate) struct PairMap {
    /// Keys plus one, so that zero is an empty slot.
    slots: Vec<(u64, u32)>,
    count: usize,
}

impl PairMap {
    /// Creates a map whose first slots are allocated, unlike those of the default.
    pub(super) fn new() -> Self {
        PairMap { slots: vec![(0, 0); 64], count: 0 }
    }

    #[inline]
    fn key(first: u32, second: u32) -> u64 {
        (u64::from(first) << 32 | u64::from(second)) + 1
    }

    /// Returns the slot that holds `key`, or the empty one where it belongs.
    #[inline]
    fn slot_of(&self, key: u64) -> usize {
        let mask = self.slots.len() - 1;
        let mut at = mix(key) & mask;
        while self.slots[at].0 != 0 && self.slots[at].0 != key {
            at = (at + 1) & mask;
        }
        at
    }

    #[inline]
    pub(crate) fn get(&self, first: u32, second: u32) -> Option<u32> {
        if self.slots.is_empty() {
            return None;
        }
        let (key, value) = self.slots[self.slot_of(Self::key(first, second))];
        if key == 0 { None } else { Some(value) }
    }

    /// Inserts a pair that is not present.
    pub(crate) fn insert(&mut self, first: u32, second: u32, value: u32) {
        if self.count * 2 >= self.slots.len() {
            let larger = (self.slots.len() * 2).max(64);
            let old = std::mem::replace(&mut self.slots, vec![(0, 0); larger]);
            old.into_iter().filter(|(key, _)| *key != 0).for_each(|entry| self.put(entry));
        }
        self.put((Self::key(first, second), value));
        self.count += 1;
    }

    fn put(&mut self, entry: (u64, u32)) {
        let at = self.slot_of(entry.0);
        self.slots[at] = entry;
    }

    #[cfg(feature = "explorer")]
    pub(crate) fn slot_bytes(&self) -> usize {
        size_of_val(&self.slots[..])
    }

    /// Returns the memory with room to grow.
    pub(super) fn bytes(&self) -> usize {
        table_bytes(&self.slots)
    }
}

/// The visited configurations of a search. Each has a key and a vector of counts, and dominates those with the same
/// key and counts that are nowhere smaller.
pub(super) struct Visited {
    /// The length of a key and of a vector.
    words: usize,
    counts: usize,
    keys: Vec<u64>,
    /// For each key, its latest vector.
    heads: Vec<u32>,
    vectors: Vec<u16>,
    /// For each vector, the previous one of the same key.
    previous: Vec<u32>,
    table: Vec<u32>,
}

impl Visited {
    pub(super) fn new(words: usize, counts: usize) -> Self {
        Visited {
            words,
            counts,
            keys: Vec::new(),
            heads: Vec::new(),
            vectors: Vec::new(),
            previous: Vec::new(),
            table: vec![EMPTY; 64],
        }
    }

    fn hash(key: &[u64]) -> u64 {
        key.iter().fold(0x243f_6a88_85a3_08d3, |hash, word| mix(hash ^ word).rotate_left(23) as u64)
    }

    /// Adds a configuration. Returns false if a visited one dominates it.
    pub(super) fn insert(&mut self, key: &[u64], vector: &[u16]) -> bool {
        let is_equal = |number: u32| self.keys[number as usize * self.words..][..self.words] == *key;
        let slot = find_slot(&self.table, Self::hash(key), is_equal);
        let mut number = self.table[slot];
        if number == EMPTY {
            number = self.heads.len() as u32;
            self.table[slot] = number;
            self.keys.extend_from_slice(key);
            self.heads.push(EMPTY);
        } else if self.counts == 0 {
            return false;
        }
        if self.counts > 0 {
            let mut other = self.heads[number as usize];
            while other != EMPTY {
                let visited = &self.vectors[other as usize * self.counts..][..self.counts];
                if visited.iter().zip(vector).all(|(visited, new)| visited <= new) {
                    return false;
                }
                other = self.previous[other as usize];
            }
            self.previous.push(self.heads[number as usize]);
            self.heads[number as usize] = self.previous.len() as u32 - 1;
            self.vectors.extend_from_slice(vector);
        }
        if self.heads.len() * 2 > self.table.len() {
            self.table = rehashed(self.table.len() * 2, self.keys.chunks(self.words).map(Self::hash));
        }
        true
    }

    pub(super) fn bytes(&self) -> usize {
        let keys = self.keys.capacity() * 8 + self.heads.capacity() * 4;
        let vectors = self.vectors.capacity() * 2 + self.previous.capacity() * 4;
        keys + vectors + table_bytes(&self.table)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_keep_their_numbers_while_the_table_grows() {
        let mut interner = Interner::default();
        for value in 0..1_000_u64 {
            assert_eq!(interner.find(&value), None);
            assert_eq!(interner.number(value), (value as u32, true));
        }
        for value in 0..1_000 {
            assert_eq!(interner.number(value), (value as u32, false));
            assert_eq!((interner.find(&value), interner.get(value as u32)), (Some(value as u32), &value));
        }
    }

    #[test]
    fn pairs_keep_their_values_while_the_table_grows() {
        let mut table = PairMap::default();
        let pairs = || (0..30).flat_map(|first| (0..30).map(move |second| (first, second)));
        for (first, second) in pairs() {
            assert_eq!(table.get(first, second), None);
            table.insert(first, second, first * 100 + second);
        }
        for (first, second) in pairs() {
            assert_eq!(table.get(first, second), Some(first * 100 + second));
        }
    }

    /// A table is at most half full, and needs half as much memory again while it grows.
    #[test]
    fn tables_report_their_memory() {
        let mut interner = Interner::default();
        let mut pairs = PairMap::new();
        let mut visited = Visited::new(2, 3);
        let mut sizes = Vec::new();
        for number in 0..33_u32 {
            interner.number(u64::from(number));
            pairs.insert(number, 0, 0);
            assert!(visited.insert(&[u64::from(number), 0], &[0, 0, 0]));
            let values = interner.values.capacity() * 8 + interner.numbers.hashes.capacity() * 8;
            let keys = visited.keys.capacity() * 8 + visited.heads.capacity() * 4;
            let vectors = visited.vectors.capacity() * 2 + visited.previous.capacity() * 4;
            let tables = [interner.bytes() - values, pairs.bytes(), visited.bytes() - keys - vectors]
                .map(|bytes| bytes * 2 / 3);
            if sizes.last() != Some(&tables) {
                sizes.push(tables);
            }
        }
        // The slots have 4, 16 and 4 bytes.
        let expected = [[16, 64, 64], [32, 64, 64], [64, 64, 64], [128, 128, 128]];
        assert_eq!(sizes, expected.map(|[a, b, c]| [a * 4, b * 16, c * 4]));
    }

    #[test]
    fn a_configuration_with_fewer_uses_dominates_those_with_more() {
        let mut visited = Visited::new(1, 2);
        assert!(visited.insert(&[7], &[1, 1]));
        assert!(!visited.insert(&[7], &[1, 1]) && !visited.insert(&[7], &[2, 1]));
        assert!(visited.insert(&[8], &[2, 1]), "the key is another one");
        assert!(visited.insert(&[7], &[0, 2]) && visited.insert(&[7], &[2, 0]));
        assert!(!visited.insert(&[7], &[0, 3]) && !visited.insert(&[7], &[1, 2]));
        let mut without_counts = Visited::new(1, 0);
        assert!(without_counts.insert(&[7], &[]) && !without_counts.insert(&[7], &[]));
    }
}
