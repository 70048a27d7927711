//! Sorts values of any type. The sort itself is compiled only once.

use std::cmp::Ordering;

/// Returns the indices of `len` values in ascending order. `compare` compares two values by their index. Equal values
/// keep their order.
pub(super) fn order(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    order
}

/// Numbers `len` values in ascending order, so that equal ones have equal numbers. Also returns the number of distinct
/// values.
pub(super) fn ranks(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> (Vec<usize>, usize) {
    let order = order(len, compare);
    let (mut ranks, mut count) = (vec![0; len], 0);
    for (place, &index) in order.iter().enumerate() {
        count += usize::from(place == 0 || compare(order[place - 1], index).is_ne());
        ranks[index] = count - 1;
    }
    (ranks, count)
}
