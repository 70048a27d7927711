//! A platform-independent 128-bit hash for state fingerprints and run digests.
//!
//! Every integer is hashed as one 64-bit word, whatever its width (128-bit integers as two), so that `usize`,
//! lengths and the `isize` discriminants of `derive(Hash)` hash alike on all platforms. Slices of integers are an
//! exception: the standard library hashes their raw memory, which is the same on all little-endian 64-bit
//! platforms.
//!
//! The state has two 64-bit lanes. Each is mixed by a folded 64x64->128-bit multiplication with its own odd
//! constant. The hash is not cryptographic.

use std::hash::{Hash, Hasher};

/// Fractional digits of pi, as in Blowfish.
const START: [u64; 2] = [0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344];
const MULTIPLIER: [u64; 2] = [0x9e37_79b9_7f4a_7c15, 0xd6e8_feb8_6659_fd93];

/// A [`Hasher`] with a 128-bit result that is the same in every run and on every platform.
#[derive(Clone, Debug)]
pub struct Fingerprinter {
    lanes: [u64; 2],
    words: u64,
}

/// Returns the 128-bit fingerprint of `value`.
pub fn fingerprint<T: Hash + ?Sized>(value: &T) -> u128 {
    let mut hasher = Fingerprinter::new();
    value.hash(&mut hasher);
    hasher.finish128()
}

impl Fingerprinter {
    /// Creates a hasher.
    pub const fn new() -> Self {
        Fingerprinter { lanes: START, words: 0 }
    }

    /// Returns the 128-bit hash of everything written so far.
    #[inline]
    pub fn finish128(&self) -> u128 {
        let [a, b] = self.lanes;
        let low = folded_multiply(a ^ b.rotate_left(32), MULTIPLIER[0] ^ self.words);
        let high = folded_multiply(b ^ low, MULTIPLIER[1]);
        u128::from(low ^ a) | u128::from(high ^ b) << 64
    }

    /// Returns the number of 64-bit words written so far.
    pub(crate) fn words(&self) -> u64 {
        self.words
    }

    #[inline]
    fn word(&mut self, word: u64) {
        let [a, b] = self.lanes;
        self.lanes = [
            folded_multiply(a ^ word, MULTIPLIER[0]).wrapping_add(b),
            folded_multiply(b.wrapping_add(word), MULTIPLIER[1]) ^ a.rotate_left(17),
        ];
        self.words = self.words.wrapping_add(1);
    }
}

impl Default for Fingerprinter {
    fn default() -> Self {
        Self::new()
    }
}

#[inline]
pub(super) fn folded_multiply(a: u64, b: u64) -> u64 {
    let product = u128::from(a) * u128::from(b);
    (product as u64) ^ (product >> 64) as u64
}

/// Implements methods of [`Hasher`] that hash an integer as one word, with its sign extended.
macro_rules! write_as_word {
    ($($name:ident: $integer:ty),+) => {
        $(fn $name(&mut self, i: $integer) {
            self.word(i as i64 as u64);
        })+
    };
}

impl Hasher for Fingerprinter {
    write_as_word!(write_u8: u8, write_u16: u16, write_u32: u32, write_u64: u64);
    write_as_word!(write_i8: i8, write_i16: i16, write_i32: i32, write_i64: i64, write_isize: isize);

    fn write(&mut self, bytes: &[u8]) {
        let (chunks, rest) = bytes.as_chunks();
        for chunk in chunks {
            self.word(u64::from_le_bytes(*chunk));
        }
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        // Include the length: "ab" + "" must differ from "a" + "b", and "a" from "a\0".
        self.word(u64::from_le_bytes(last) ^ (bytes.len() as u64) << 56);
    }

    fn write_u128(&mut self, i: u128) {
        self.word(i as u64);
        self.word((i >> 64) as u64);
    }
    #[inline]
    fn write_usize(&mut self, i: usize) {
        self.word(i as u64);
    }
    fn write_i128(&mut self, i: i128) {
        self.write_u128(i as u128);
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.finish128() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn values_are_pinned() {
        assert_eq!(fingerprint(&()), 0x26f1760f_5b3a175c_e087b196_3fa0c6aa);
        assert_eq!(fingerprint("netsplit"), 0x223b2211_86150772_cee55ab2_21b1ec81);
    }

    #[test]
    fn equal_integers_of_different_widths_hash_alike() {
        assert_eq!(fingerprint(&7u8), fingerprint(&7u64));
        assert_eq!(fingerprint(&7usize), fingerprint(&7i32));
        assert_eq!(fingerprint(&-1i8), fingerprint(&-1isize));
    }

    #[test]
    fn similar_values_do_not_collide_and_flip_half_of_the_bits() {
        let mut seen = BTreeSet::new();
        let mut flipped = 0;
        for i in 0..1000u64 {
            for j in 0..100u64 {
                let hash = fingerprint(&(i, j));
                assert!(seen.insert(hash), "{i} {j}");
                flipped += (hash ^ fingerprint(&(i, j ^ 1))).count_ones();
            }
        }
        let mean = f64::from(flipped) / 100_000.0;
        assert!((mean - 64.0).abs() < 0.1, "{mean} of 128 bits flip on average");
    }

    #[test]
    fn the_boundaries_between_strings_are_hashed() {
        assert_ne!(fingerprint(&("ab", "")), fingerprint(&("a", "b")));
        assert_ne!(fingerprint(&[0u8; 3][..]), fingerprint(&[0u8; 4][..]));
    }
}
