//! The numbers that a receiver has seen, by which it recognises repetitions.
//!
//! With every message, the sender also sends the lowest of its numbers that is still open. All numbers below it are
//! settled, and the receiver forgets them. So it only remembers as many numbers as are open at a time.

use netsplit::process::sorted::LargeMap;

/// The numbers of one sender that a receiver has seen, each with its status.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Window<K, T> {
    /// None before the first message.
    first_open: Option<K>,
    seen: LargeMap<K, T>,
}

/// What a receiver knows of a number.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Known<T> {
    /// It has not been seen.
    New,
    /// It has been seen, and has this status.
    Seen(T),
    /// The sender has settled it.
    Settled,
}

impl<K, T> Default for Window<K, T> {
    fn default() -> Self {
        Window { first_open: None, seen: LargeMap::new() }
    }
}

impl<K: Ord + Copy, T: Copy> Window<K, T> {
    /// Forgets all numbers below `first_open`, which the sender has settled.
    pub fn settle_below(&mut self, first_open: K) {
        if self.first_open < Some(first_open) {
            self.first_open = Some(first_open);
            while self.seen.first_key_value().is_some_and(|(number, _)| *number < first_open) {
                self.seen.pop_first();
            }
        }
    }

    /// Returns what is known about `number`.
    pub fn get(&self, number: K) -> Known<T> {
        match self.seen.get(&number) {
            _ if Some(number) < self.first_open => Known::Settled,
            Some(&status) => Known::Seen(status),
            None => Known::New,
        }
    }

    /// Sets the status of `number`, unless it is settled.
    pub fn set(&mut self, number: K, status: T) {
        if Some(number) >= self.first_open {
            self.seen.insert(number, status);
        }
    }
}
