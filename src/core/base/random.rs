//! Addressed randomness: a random number is a function of the seed and its address, not of earlier draws.
//!
//! Adding, removing or changing one draw therefore leaves all other numbers as they are.
//!
//! An address is a domain and a 128-bit counter: a place (the key of a node or of a link) and a count. The number
//! is the counter encrypted by Philox 2x64-10 (Salmon, Moraes, Dror and Shaw, "Parallel random numbers: as easy as
//! 1, 2, 3", SC 2011) under the key of the domain. SplitMix64 expands the seed into a ChaCha8 key, and ChaCha8
//! generates the keys of the domains.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeMap;

/// The purpose of a random number. Each domain has its own Philox key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Domain {
    /// Loss, duplication and delay of a message, by link and message number.
    Message,
    /// Draws of a process, by node and number of earlier draws.
    Process,
    /// The duration of a sync, by node and number of earlier syncs.
    Sync,
    /// Fault plans of a nemesis, by kind of fault and number of earlier draws.
    Nemesis,
    /// Which unsynced writes survive a crash, by node and number of earlier crashes.
    Crash,
    /// Draws of a client, by node and by operation, attempt and number of earlier draws.
    Client,
    /// The processing time of a message, by node and number of earlier messages.
    Processing,
}

const DOMAINS: usize = 7;
const ROUNDS: usize = 10;

/// The random number generator of a run.
#[derive(Clone, Debug)]
pub(crate) struct Random {
    seed: u64,
    /// The round keys of each domain.
    keys: [[u64; ROUNDS]; DOMAINS],
    /// Generators with other seeds, by the domain, place and count of the numbers that they draw. See
    /// [`Random::redraw`].
    redrawn: BTreeMap<(Domain, u64, u64), Random>,
}

/// The number of low bits in a client's address that hold attempt and slot. The bits above hold the operation.
const SLOT_BITS: u64 = 24;

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        let mut state = seed;
        let mut expanded = [0; 32];
        for word in expanded.as_chunks_mut::<8>().0 {
            word.copy_from_slice(&split_mix(&mut state).to_le_bytes());
        }
        let mut chacha = ChaCha8Rng::from_seed(expanded);
        let keys = std::array::from_fn(|_| round_keys(chacha.next_u64()));
        Random { seed, keys, redrawn: BTreeMap::new() }
    }

    /// Returns the random number at `address` of the client at `place`.
    #[inline]
    pub(crate) fn of_client(&self, place: u64, address: u64) -> u64 {
        let operation = address >> SLOT_BITS;
        self.source(Domain::Client, place, operation).at(Domain::Client, place, address)[0]
    }

    /// Returns random number `count` of the process at `place`.
    #[inline(always)]
    pub(crate) fn of_process(&self, place: u64, count: u64) -> u64 {
        self.source(Domain::Process, place, count).at(Domain::Process, place, count)[0]
    }

    /// Returns all numbers of the process at `place`, as a value of their own.
    #[cold]
    pub(crate) fn all_of_process(&self, place: u64) -> ProcessNumbers {
        let mut redrawn = Vec::new();
        if !self.redrawn.is_empty() {
            let own = self.redrawn.range((Domain::Process, place, 0)..=(Domain::Process, place, u64::MAX));
            redrawn.extend(own.map(|(&(.., count), _)| (count, self.of_process(place, count))));
        }
        ProcessNumbers { keys: self.keys[Domain::Process as usize], place, redrawn }
    }

    /// Returns true only if [`all_of_process`](Self::all_of_process) would return these numbers again.
    #[inline]
    pub(crate) fn still_has(&self, numbers: &ProcessNumbers) -> bool {
        self.redrawn.is_empty() && self.keys[Domain::Process as usize][0] == numbers.keys[0]
    }

    /// Takes a number of a process, or all numbers of an operation of a client, from another seed.
    pub(crate) fn redraw(&mut self, domain: Domain, place: u64, count: u64, seed: u64) {
        self.redrawn.insert((domain, place, count), Random::new(seed));
    }

    /// Takes all numbers from another seed from now on, except for those that [`Random::redraw`] replaces.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.keys = Random::new(seed).keys;
    }

    #[inline(always)]
    fn source(&self, domain: Domain, place: u64, count: u64) -> &Random {
        if self.redrawn.is_empty() {
            return self;
        }
        self.redrawn.get(&(domain, place, count)).unwrap_or(self)
    }

    pub(crate) fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the two random numbers at an address.
    #[inline(always)]
    pub(crate) fn at(&self, domain: Domain, place: u64, count: u64) -> [u64; 2] {
        philox([place, count], &self.keys[domain as usize])
    }
}

/// The random numbers of one process.
#[derive(Clone, Debug)]
pub(crate) struct ProcessNumbers {
    keys: [u64; ROUNDS],
    place: u64,
    /// The numbers from other seeds, by their counts.
    redrawn: Vec<(u64, u64)>,
}

impl ProcessNumbers {
    /// Returns the same number as [`Random::of_process`].
    #[inline]
    pub(crate) fn at(&self, count: u64) -> u64 {
        let redrawn = self.redrawn.iter().find(|(other, _)| *other == count);
        redrawn.map_or_else(|| philox([self.place, count], &self.keys)[0], |(_, number)| *number)
    }
}

/// The random numbers at one place, in order. For plans that are drawn before a run.
#[derive(Debug)]
pub(crate) struct Stream<'a> {
    random: &'a Random,
    domain: Domain,
    place: u64,
    count: u64,
}

impl<'a> Stream<'a> {
    pub(crate) fn new(random: &'a Random, domain: Domain, place: u64) -> Self {
        Stream { random, domain, place, count: 0 }
    }

    pub(crate) fn next(&mut self) -> u64 {
        self.count += 1;
        self.random.at(self.domain, self.place, self.count - 1)[0]
    }

    /// Returns a number from 0 to `bound - 1`.
    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        scale(self.next(), bound)
    }

    pub(crate) fn chance(&mut self, percent: u64) -> bool {
        percent > 0 && self.below(100) < percent
    }

    /// Returns a number from `low` to `high`, both included.
    pub(crate) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below((high - low).saturating_add(1))
    }
}

/// Maps a uniform 64-bit number to 0..`bound`. Monotone, with a bias below `bound` / 2^64.
#[inline]
pub(crate) fn scale(number: u64, bound: u64) -> u64 {
    ((u128::from(number) * u128::from(bound)) >> 64) as u64
}

/// Philox 2x64-10.
#[inline(always)]
fn philox(counter: [u64; 2], keys: &[u64; ROUNDS]) -> [u64; 2] {
    let [mut left, mut right] = counter;
    for key in keys {
        let product = u128::from(left) * 0xd2b7_4407_b1ce_6e93;
        left = (product >> 64) as u64 ^ key ^ right;
        right = product as u64;
    }
    [left, right]
}

fn round_keys(key: u64) -> [u64; ROUNDS] {
    std::array::from_fn(|round| key.wrapping_add(0x9e37_79b9_7f4a_7c15_u64.wrapping_mul(round as u64)))
}

/// SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
pub(super) fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut z = *state;
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// From Random123's `kat_vectors`, philox2x64 10.
    #[test]
    fn philox_matches_the_test_vectors_of_random123() {
        assert_eq!(philox([0, 0], &round_keys(0)), [0xca00_a045_9843_d731, 0x66c2_4222_c9a8_45b5]);
        assert_eq!(
            philox([u64::MAX, u64::MAX], &round_keys(u64::MAX)),
            [0x65b0_21d6_0cd8_310f, 0x4d02_f322_2f86_df20]
        );
        assert_eq!(
            philox([0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344], &round_keys(0xa409_3822_299f_31d0)),
            [0x0a5e_742c_2997_341c, 0xb0f8_83d3_8000_de5d]
        );
    }

    /// From the reference implementation with seed 1234567.
    #[test]
    fn split_mix_matches_its_reference_implementation() {
        let mut state = 1_234_567;
        let first: [u64; 3] = std::array::from_fn(|_| split_mix(&mut state));
        assert_eq!(first, [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]);
    }

    #[test]
    fn keys_and_numbers_are_pinned() {
        let random = Random::new(7);
        assert_eq!(
            random.keys.map(|keys| keys[0])[..5],
            [
                7_387_829_322_293_334_546,
                14_283_834_251_474_640_193,
                9_360_588_686_666_418_927,
                1_237_130_957_598_863_625,
                9_854_025_287_679_609_852
            ]
        );
        assert_eq!(random.at(Domain::Message, 1, 2), [14_713_062_940_945_029_787, 2_215_851_455_547_166_345]);
    }

    #[test]
    fn numbers_at_adjacent_addresses_are_independent() {
        // Chi-square over 16 x 16 cells of (number at i, number at i + 1), 255 degrees of freedom:
        // the 99.9 % quantile is 330.5.
        let random = Random::new(1);
        for domain in [Domain::Message, Domain::Process] {
            let mut cells = [0u32; 256];
            let draws = 65_536;
            for count in 0..draws {
                let here = random.at(domain, 5, count)[0] >> 60;
                let next = random.at(domain, 5, count + 1)[0] >> 60;
                cells[(here << 4 | next) as usize] += 1;
            }
            let expected = f64::from(draws as u32) / 256.0;
            let chi: f64 = cells.iter().map(|&n| (f64::from(n) - expected).powi(2) / expected).sum();
            assert!(chi < 330.5, "{domain:?}: chi-square {chi}");
        }
    }
}
