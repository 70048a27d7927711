//! Sorts values of any type. The sort itself is compiled only once.
//!
//! Each call of a sort of the standard library with a closure compiles to about 8 kB of code. That is worth it only where sorting
//! is hot, as in the scheduler.

use std::cmp::Ordering;

/// Stable sorts. Those with `cold_` are like the methods of slices without it.
pub(crate) trait ColdSort<T> {
    fn cold_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Calls `number` once for each value, and compares without a call. For long histories.
    fn sort_by_number(&mut self, number: impl Fn(&T) -> u64);

    fn cold_sort_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.cold_sort_by(|one, other| key(one).cmp(&key(other)));
    }

    fn cold_sort(&mut self)
    where
        T: Ord,
    {
        self.cold_sort_by(T::cmp);
    }
}

impl<T> ColdSort<T> for [T] {
    fn cold_sort_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        let order = order(self.len(), &|one, other| compare(&self[one], &self[other]));
        arrange(order, &mut |one, other| self.swap(one, other));
    }

    fn sort_by_number(&mut self, number: impl Fn(&T) -> u64) {
        let order = order_by_number(self.len(), &|index| number(&self[index]));
        arrange(order, &mut |one, other| self.swap(one, other));
    }
}

/// Like [`order`], for values with a number to sort by.
fn order_by_number(len: usize, number: &dyn Fn(usize) -> u64) -> Vec<usize> {
    let mut numbered: Vec<(u64, usize)> = (0..len).map(|index| (number(index), index)).collect();
    numbered.sort_unstable();
    numbered.into_iter().map(|(_, index)| index).collect()
}

/// Moves the value with the index `order[place]` to each place, one cycle of the permutation after the other.
pub(super) fn arrange(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for first in 0..order.len() {
        let mut place = first;
        while order[place] != first {
            let source = std::mem::replace(&mut order[place], place);
            swap(place, source);
            place = source;
        }
        order[place] = place;
    }
}

/// Returns the indices of `len` values in ascending order. `compare` compares two values by their index. Equal values
/// keep their order.
pub(crate) fn order(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    order
}

/// Numbers `len` values in ascending order, so that equal ones have equal numbers. Also returns the number of distinct
/// values.
#[cfg(feature = "checker")]
pub(crate) fn ranks(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> (Vec<usize>, usize) {
    let order = order(len, compare);
    let (mut ranks, mut count) = (vec![0; len], 0);
    for (place, &index) in order.iter().enumerate() {
        count += usize::from(place == 0 || compare(order[place - 1], index).is_ne());
        ranks[index] = count - 1;
    }
    (ranks, count)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_order_is_that_of_a_stable_sort(mut cold in prop::collection::vec((0..9u8, 0..99u8), 0..60)) {
            let mut stable = cold.clone();
            let mut numbered = cold.clone();
            stable.sort_by_key(|(key, _)| *key);
            cold.cold_sort_by_key(|(key, _)| *key);
            numbered.sort_by_number(|(key, _)| u64::from(*key));
            prop_assert_eq!([&cold, &numbered], [&stable; 2]);
        }
    }
}
