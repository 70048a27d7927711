//! A table that numbers its values.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Values by number. A new one gets the lowest free number, so that numbers depend little on the past.
pub(super) struct Slab<T> {
    entries: Vec<Option<T>>,
    free: BinaryHeap<Reverse<usize>>,
}

impl<T> Default for Slab<T> {
    fn default() -> Self {
        Slab { entries: Vec::new(), free: BinaryHeap::new() }
    }
}

impl<T> Slab<T> {
    /// Returns the number that the next value gets.
    pub(super) fn next(&self) -> usize {
        self.free.peek().map_or(self.entries.len(), |number| number.0)
    }

    #[inline]
    pub(super) fn insert(&mut self, value: T) -> usize {
        let Some(Reverse(number)) = self.free.pop() else {
            self.entries.push(Some(value));
            return self.entries.len() - 1;
        };
        self.entries[number] = Some(value);
        number
    }

    #[inline]
    pub(super) fn remove(&mut self, number: usize) -> Option<T> {
        if number + 1 == self.entries.len() && self.entries[number].is_some() {
            return self.entries.pop()?;
        }
        self.entries.get_mut(number)?.take().inspect(|_| self.free.push(Reverse(number)))
    }

    #[inline]
    pub(super) fn get(&self, number: usize) -> Option<&T> {
        self.entries.get(number)?.as_ref()
    }

    #[inline]
    pub(super) fn get_mut(&mut self, number: usize) -> Option<&mut T> {
        self.entries.get_mut(number)?.as_mut()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len() - self.free.len()
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.entries.len() == self.free.len()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (usize, &T)> {
        self.entries.iter().enumerate().filter_map(|(number, entry)| Some((number, entry.as_ref()?)))
    }
}
