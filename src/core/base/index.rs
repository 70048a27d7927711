//! A hash map for lookups in each event, with a fixed hasher.

use super::fingerprint::{fingerprint, folded_multiply};
use std::hash::{BuildHasherDefault, Hasher};

/// A map that is fast to search. Its order must not reach a result.
#[expect(clippy::disallowed_types, reason = "its hasher is fixed")]
pub(crate) type Index<K, V> = std::collections::HashMap<K, V, BuildHasherDefault<WordHasher>>;

/// Hashes keys of a few words to 64 bits, with one multiplication for each.
#[derive(Default)]
pub(crate) struct WordHasher(u64);

impl Hasher for WordHasher {
    #[inline]
    fn write_u64(&mut self, word: u64) {
        // The fractional digits of pi, and of the golden ratio.
        self.0 = folded_multiply(self.0 ^ word ^ 0x243f_6a88_85a3_08d3, 0x9e37_79b9_7f4a_7c15);
    }

    #[inline]
    fn write_u8(&mut self, number: u8) {
        self.write_u64(number.into());
    }

    #[inline]
    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    #[inline]
    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    #[inline]
    fn write_u128(&mut self, number: u128) {
        self.write_u64(number as u64);
        self.write_u64((number >> 64) as u64);
    }

    fn write(&mut self, bytes: &[u8]) {
        self.write_u64(fingerprint(bytes) as u64);
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0
    }
}
