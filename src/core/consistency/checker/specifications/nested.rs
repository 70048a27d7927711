//! Judges histories of stacks: values must leave in the reverse order in which they came.

use super::taken::Held;
use crate::base::sort::ColdSort;

/// A value that is certainly on the stack for some time.
#[derive(Clone, Copy)]
struct Nested {
    /// From the invocation of its push to the response of its pop, it may be there.
    from: u64,
    to: u64,
    /// From the response of its push to the invocation of its pop, it certainly is.
    in_by: u64,
    in_until: u64,
    /// The places of its operations in the history.
    entries: [usize; 2],
}

/// Judges whether the values can be pushed and popped in some order. Each is pushed once and popped at most once.
///
/// If at some moment no value is certainly on the stack, the values before and after it are independent. Otherwise one of
/// them lies below all others: its push can go first, and its pop last. Then all others are as possible with it as without it.
/// If there is no such value, there is no order. Takes time in proportion to n log n and to the operations at a time.
pub(super) fn judge_nesting(values: &[Held]) -> Result<(), Vec<usize>> {
    let mut nested: Vec<Nested> = values.iter().filter_map(Nested::new).collect();
    nested.sort_by_number(|value| value.in_by);
    let open = open_pushes(&nested);
    // For each value, how many of those before it are certainly there when its push has ended.
    let mut covers = Covers::new(nested.len());
    let covered = |place: usize| {
        let end = nested.partition_point(|other| other.in_by < nested[place].in_until);
        (place + 1, end)
    };
    for place in 0..nested.len() {
        covers.add(covered(place), 1);
    }
    let mut latest = Latest::new(nested.iter().map(|value| value.in_until).collect());
    let mut parts = vec![(0, nested.len())];
    while let Some((from, to)) = parts.pop() {
        let Some(first) = covers.first_zero((from, to)) else { continue };
        if let Some(next) = covers.first_zero((first + 1, to)) {
            parts.extend([(first, next), (next, to)]);
            continue;
        }
        let last = latest.within(first, to);
        let is_left = |place: usize| latest.within(place, place + 1) > 0;
        let is_lowest = |place: &&usize| **place < to && is_left(**place) && nested[**place].to >= last;
        let Some(&lowest) = open[first].iter().find(is_lowest) else {
            let left = (first..to).filter(|place| is_left(*place));
            return Err(left.flat_map(|place| nested[place].entries).collect());
        };
        covers.add(covered(lowest), -1);
        covers.add((lowest, lowest + 1), REMOVED);
        latest.remove(lowest);
        parts.push((from, to));
    }
    Ok(())
}

impl Nested {
    /// Returns `None` for a value that can be popped as soon as it is pushed: it never hinders another one.
    fn new(value: &Held) -> Option<Nested> {
        let (from, entry) = (value.put.from, value.put.entry);
        let (begin, to, pop) =
            value.taken.map_or((u64::MAX, u64::MAX, entry), |pop| (pop.from, pop.to, pop.entry));
        let (in_by, in_until) = (value.put.to.min(to), begin.max(from));
        (in_by < in_until).then_some(Nested { from, to, in_by, in_until, entries: [entry, pop] })
    }
}

/// Returns for each value those whose pushes can take effect when its own ends. The values are sorted by that moment.
fn open_pushes(nested: &[Nested]) -> Vec<Box<[usize]>> {
    let mut by_begin: Vec<usize> = (0..nested.len()).collect();
    by_begin.sort_by_number(|place| nested[*place].from);
    let (mut begun, mut open) = (by_begin.into_iter().peekable(), Vec::new());
    let mut at_end = |place: usize| {
        while let Some(next) = begun.next_if(|next| nested[*next].from < nested[place].in_by) {
            open.push(next);
        }
        open.retain(|other| *other >= place);
        open.as_slice().into()
    };
    (0..nested.len()).map(&mut at_end).collect()
}

/// More than any number of values.
const REMOVED: i64 = 1 << 40;

/// Numbers that are not negative, of which ranges are changed at once (a segment tree).
struct Covers {
    len: usize,
    /// For each node, the minimum below it, without what was added to the nodes above.
    least: Vec<i64>,
    added: Vec<i64>,
}

impl Covers {
    fn new(count: usize) -> Covers {
        let len = count.next_power_of_two();
        Covers { len, least: vec![0; 2 * len], added: vec![0; 2 * len] }
    }

    fn add(&mut self, range: (usize, usize), change: i64) {
        self.add_below(1, (0, self.len), range, change);
    }

    fn add_below(&mut self, node: usize, own: (usize, usize), range: (usize, usize), change: i64) {
        if range.0 >= own.1 || range.1 <= own.0 || range.0 >= range.1 {
            return;
        }
        if range.0 <= own.0 && own.1 <= range.1 {
            self.least[node] += change;
            self.added[node] += change;
            return;
        }
        let middle = own.0.midpoint(own.1);
        self.add_below(2 * node, (own.0, middle), range, change);
        self.add_below(2 * node + 1, (middle, own.1), range, change);
        self.least[node] = self.least[2 * node].min(self.least[2 * node + 1]) + self.added[node];
    }

    /// Returns the place of the first zero in a range.
    fn first_zero(&self, range: (usize, usize)) -> Option<usize> {
        self.find_below(1, (0, self.len), range, 0)
    }

    fn find_below(
        &self,
        node: usize,
        own: (usize, usize),
        range: (usize, usize),
        above: i64,
    ) -> Option<usize> {
        if range.0 >= own.1 || range.1 <= own.0 || self.least[node] + above > 0 {
            return None;
        }
        if own.1 - own.0 == 1 {
            return Some(own.0);
        }
        let (middle, above) = (own.0.midpoint(own.1), above + self.added[node]);
        self.find_below(2 * node, (own.0, middle), range, above)
            .or_else(|| self.find_below(2 * node + 1, (middle, own.1), range, above))
    }
}

/// The maximum of any range of numbers. Removed ones are 0.
struct Latest {
    values: Vec<u64>,
}

impl Latest {
    fn new(numbers: Vec<u64>) -> Latest {
        let count = numbers.len();
        let mut values = [vec![0; count], numbers].concat();
        for node in (1..count).rev() {
            values[node] = values[2 * node].max(values[2 * node + 1]);
        }
        Latest { values }
    }

    fn remove(&mut self, place: usize) {
        let mut node = self.values.len() / 2 + place;
        self.values[node] = 0;
        while node > 1 {
            node /= 2;
            self.values[node] = self.values[2 * node].max(self.values[2 * node + 1]);
        }
    }

    fn within(&self, from: usize, to: usize) -> u64 {
        let count = self.values.len() / 2;
        let (mut from, mut to, mut latest) = (from + count, to + count, 0);
        while from < to {
            if from % 2 == 1 {
                latest = latest.max(self.values[from]);
                from += 1;
            }
            if to % 2 == 1 {
                to -= 1;
                latest = latest.max(self.values[to]);
            }
            (from, to) = (from / 2, to / 2);
        }
        latest
    }
}
