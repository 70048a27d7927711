//! Value counts, which summarize any number of runs in little memory, and medians over seeds.

use crate::observe::metrics::nearest_rank;

/// A multiset of values, in billionths of a unit: of a second, of one, or of one per second. The order of additions
/// does not matter.
///
/// With more than 10,000 different values, all are rounded to four significant digits, so that memory is bounded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Counts {
    /// Sorted by value. Text formats have them as one string. Binary formats and earlier files have a map.
    #[cfg_attr(feature = "data", serde(with = "as_text"))]
    counts: Vec<(u64, u64)>,
    is_rounded: bool,
}

#[cfg(feature = "data")]
mod as_text {
    use crate::base::number::{parse_rows, rows_text};
    use serde::de::{Error, MapAccess, Visitor};
    use serde::{Deserializer, Serializer};
    use std::fmt;

    type Pairs = Vec<(u64, u64)>;

    pub(super) fn serialize<S: Serializer>(counts: &[(u64, u64)], serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return serializer.collect_map(counts.iter().copied());
        }
        serializer.serialize_str(&rows_text(counts.iter().map(|&(value, count)| [value, count])))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Pairs, D::Error> {
        if !deserializer.is_human_readable() {
            return deserializer.deserialize_map(TextOrMap);
        }
        deserializer.deserialize_any(TextOrMap)
    }

    struct TextOrMap;

    impl<'de> Visitor<'de> for TextOrMap {
        type Value = Pairs;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("values with their counts")
        }

        fn visit_str<E: Error>(self, text: &str) -> Result<Pairs, E> {
            let rows = parse_rows(text).filter(|rows| rows.is_sorted());
            let rows = rows.ok_or_else(|| E::custom("expected counts as ascending pairs of numbers"))?;
            Ok(rows.into_iter().map(|[value, count]| (value, count)).collect())
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Pairs, A::Error> {
            let mut counts = Pairs::new();
            while let Some(entry) = map.next_entry()? {
                counts.push(entry);
            }
            counts.sort_unstable();
            Ok(counts)
        }
    }
}

/// The number of different values up to which they are exact.
const MOST_EXACT: usize = 10_000;

/// The number of significant digits of rounded values.
const DIGITS: u32 = 4;

/// An estimate from some seeds, with a 95 % confidence interval for the value over all possible seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OverSeeds {
    /// Whole numbers keep results equal in whatever order runs are added. For a duration, these are nanoseconds.
    pub(crate) billionths: u64,
    /// The interval in billionths. Its upper end can be [`OPEN`](Self::OPEN).
    pub(crate) band: Option<(u64, u64)>,
    pub(crate) bound: Option<Bound>,
}

/// The reason why a value is only a bound of the true one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bound {
    /// It is a percentile among the operations that timed out.
    TimedOut,
    /// It has not settled, and longer runs would have a larger one.
    Rising,
    /// It has not settled, and longer runs would have a smaller one.
    Falling,
}

impl Bound {
    pub(crate) fn of_timeout(is_timeout: bool) -> Option<Bound> {
        is_timeout.then_some(Bound::TimedOut)
    }

    /// Puts "over" or "under" before the text of a value that is a bound.
    pub fn before(bound: Option<Bound>, text: String) -> String {
        match bound {
            None => text,
            Some(Bound::TimedOut | Bound::Rising) => format!("over {text}"),
            Some(Bound::Falling) => format!("under {text}"),
        }
    }

    /// Returns the sign that does the same in the little room of a bar or a cell.
    pub(crate) fn sign(bound: Option<Bound>) -> &'static str {
        match bound {
            None => "",
            Some(Bound::TimedOut | Bound::Rising) => ">",
            Some(Bound::Falling) => "<",
        }
    }
}

/// The smallest number of seeds for which there is a confidence interval.
pub(super) const BAND_FROM: u64 = 6;

impl OverSeeds {
    /// The upper end of an interval for which the data gives no bound.
    pub(crate) const OPEN: u64 = u64::MAX;

    pub(crate) const fn new(billionths: u64, band: Option<(u64, u64)>) -> OverSeeds {
        OverSeeds { billionths, band, bound: None }
    }

    /// Returns whether the true value exceeds its [`value`](Self::value): it is a percentile among the operations that
    /// timed out, or it has not settled and still rises.
    pub fn is_over(self) -> bool {
        matches!(self.bound, Some(Bound::TimedOut | Bound::Rising))
    }

    /// Returns whether the true value is below its [`value`](Self::value), because it has not settled and still falls.
    pub fn is_under(self) -> bool {
        self.bound == Some(Bound::Falling)
    }

    /// Returns the estimate: a fraction from 0 to 1, a rate per second, a count, or a duration in seconds.
    pub fn value(self) -> f64 {
        self.billionths as f64 / 1e9
    }

    /// Returns the ends of the confidence interval in the unit of [`value`](Self::value), or `None` for fewer than six
    /// seeds. The upper end is infinite if the data gives no bound.
    pub fn band(self) -> Option<[f64; 2]> {
        let end = |end: u64| if end == Self::OPEN { f64::INFINITY } else { end as f64 / 1e9 };
        self.band.map(|(low, high)| [end(low), end(high)])
    }

    /// Returns the ends of the confidence interval in billionths, or the estimate twice if there is none.
    pub(crate) fn range(self) -> (u64, u64) {
        self.band.unwrap_or((self.billionths, self.billionths))
    }
}

impl Counts {
    /// Adds a value.
    pub(crate) fn add(&mut self, value: u64) {
        self.add_sorted([(value, 1)].into_iter());
    }

    /// Adds the values of `others`.
    pub(crate) fn merge(&mut self, others: &Counts) {
        if others.is_rounded {
            self.round();
        }
        self.add_sorted(others.iter());
    }

    /// Adds values in ascending order, each with its number of occurrences.
    pub(super) fn add_sorted(&mut self, counts: impl Iterator<Item = (u64, u64)>) {
        let is_rounded = self.is_rounded;
        let counts = counts.map(|(value, count)| (if is_rounded { rounded(value) } else { value }, count));
        merge_sorted(&mut self.counts, counts, |sum, count| *sum += count);
        if self.counts.len() > MOST_EXACT {
            self.round();
        }
    }

    fn round(&mut self) {
        if !std::mem::replace(&mut self.is_rounded, true) {
            let exact = std::mem::take(&mut self.counts);
            self.merge(&Counts { counts: exact, is_rounded: false });
        }
    }

    /// Returns the number of values.
    pub fn total(&self) -> u64 {
        self.iter().map(|(_, count)| count).sum()
    }

    /// Returns each distinct value with its number of occurrences, in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.counts.iter().copied()
    }

    /// Returns the percentile at `rank` (0 to 1), by the nearest-rank method, or `None` if there are no values.
    pub(crate) fn at_rank(&self, rank: f64) -> Option<u64> {
        self.nth(nearest_rank(rank, self.total() as f64) - 1)
    }

    /// Returns the median and its confidence interval, if each value is that of one seed. `None` if there are none.
    pub(crate) fn over_seeds(&self) -> Option<OverSeeds> {
        let band = median_ranks(self.total()).and_then(|(low, high)| Some((self.nth(low)?, self.nth(high)?)));
        Some(OverSeeds::new(self.at_rank(0.5)?, band))
    }

    /// Returns the value at `index` in ascending order.
    fn nth(&self, index: u64) -> Option<u64> {
        let mut below = 0;
        let found = self.iter().find(|(_, count)| {
            below += count;
            below > index
        });
        found.map(|(value, _)| value)
    }
}

/// Adds entries to a list. Both are sorted by their keys, and `add` combines the values of equal keys.
pub(super) fn merge_sorted<K: Copy + Ord, T: Copy>(
    list: &mut Vec<(K, T)>,
    others: impl Iterator<Item = (K, T)>,
    add: impl Fn(&mut T, T),
) {
    if list.is_empty() {
        list.extend(others);
        return list.dedup_by(|(key, value), (own, sum)| {
            if own == key {
                add(sum, *value);
            }
            own == key
        });
    }

    // Each new entry, after the index of the entry that will follow it.
    let mut new: Vec<(usize, (K, T))> = Vec::new();
    let mut at = 0;
    for (key, value) in others {
        at += count_below(&list[at..], key);
        match (list.get_mut(at), new.last_mut()) {
            (Some((own, sum)), _) | (_, Some((_, (own, sum)))) if *own == key => add(sum, value),
            _ => new.push((at, (key, value))),
        }
    }

    // From the end, so that each entry moves once.
    let mut end = list.len();
    list.extend(new.iter().map(|(_, entry)| *entry));
    for (earlier, (at, entry)) in new.into_iter().enumerate().rev() {
        list.copy_within(at..end, at + earlier + 1);
        list[at + earlier] = entry;
        end = at;
    }
}

/// Returns the number of entries with a lower key. The search gallops, since a merge usually finds few.
#[inline]
fn count_below<K: Ord, T>(list: &[(K, T)], key: K) -> usize {
    let mut end = 4;
    while list.get(end).is_some_and(|entry| entry.0 < key) {
        end *= 4;
    }
    list[..end.min(list.len())].partition_point(|entry| entry.0 < key)
}

/// Returns the indices in a sorted sample of `count` values between which the median of the population lies with a
/// probability of at least 95 %, whatever the distribution. The number of values below that median is binomial with
/// p = 1/2 (David and Nagaraja, "Order Statistics", 2003, section 7.1); more than 1,000 values use the normal
/// approximation. `None` for fewer than six values, whose whole range covers less than 95 %.
fn median_ranks(count: u64) -> Option<(u64, u64)> {
    if count > 1_000 {
        let low = (count as f64 / 2.0 - 0.98 * (count as f64).sqrt()).floor() as u64;
        return Some((low - 1, count - low));
    }
    // The probability that at most `below` values are less than the median, term by term.
    let mut term = 0.5f64.powi(count as i32);
    let mut chance = 0.0;
    let mut below = 0;
    while chance + term <= 0.025 {
        chance += term;
        term = term * (count - below) as f64 / (below + 1) as f64;
        below += 1;
    }
    (below > 0).then(|| (below - 1, count - below))
}

const POWERS_OF_TEN: [u64; 20] = {
    let mut powers = [1; 20];
    let mut exponent = 1;
    while exponent < powers.len() {
        powers[exponent] = 10 * powers[exponent - 1];
        exponent += 1;
    }
    powers
};

/// Returns the worth of the last one of so many significant digits.
#[inline]
fn last_digit(value: u64, digits: u32) -> u64 {
    POWERS_OF_TEN[value.max(1).ilog10().saturating_sub(digits - 1) as usize]
}

/// Rounds to [`DIGITS`] significant digits.
#[inline]
pub(crate) fn rounded(value: u64) -> u64 {
    let unit = last_digit(value, DIGITS);
    value.saturating_add(unit / 2) / unit * unit
}

/// Rounds by at most 0.5 %, for the many windows of time.
#[inline]
pub(super) fn coarse(value: u64) -> u64 {
    let digit = last_digit(value, 3);
    // The steps are of 1, 2 or 5 digits. Latencies come in any order, so a branch would often be mispredicted.
    let [from_200, from_500] = [value / 200 >= digit, value / 500 >= digit].map(u64::from);
    let unit = digit * (1 + from_200 + 3 * from_500);
    value.saturating_add(unit / 2) / unit * unit
}

/// Formats an estimate and the ends of its band as three CSV cells, in units of `scale` billionths. Missing values and
/// open ends are empty. The upper end is `inf` if the estimate is [over](OverSeeds::is_over) its value.
pub fn estimate_cells(value: Option<OverSeeds>, scale: f64) -> String {
    let cell = |value: Option<u64>| value.map(|value| (value as f64 / scale).to_string()).unwrap_or_default();
    let band = value.and_then(|value| value.band);
    let cells = [
        value.map(|value| value.billionths),
        band.map(|band| band.0),
        band.map(|band| band.1).filter(|end| *end != OverSeeds::OPEN),
    ];
    let mut cells = cells.map(cell);
    if value.is_some_and(|value| value.is_over() && value.band.is_none_or(|band| band.1 == OverSeeds::OPEN)) {
        cells[2] = "inf".to_string();
    }
    if value.is_some_and(OverSeeds::is_under) {
        cells[1] = "0".to_string();
    }
    cells.join(",")
}

/// Formats a share, given in billionths, with four decimal places. Rounds down, so that only a full share is `1`.
pub fn share_text(share: u64) -> String {
    ((share / 100_000) as f64 / 10_000.0).to_string()
}

pub(super) fn billionths(value: f64) -> u64 {
    (value * 1e9).round() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Published tables count ranks from 1.
    #[test]
    fn the_band_of_a_median_has_the_ranks_of_the_tables() {
        for (count, ranks) in [(6, (1, 6)), (10, (2, 9)), (20, (6, 15)), (30, (10, 21)), (100, (40, 61))] {
            let (low, high) = median_ranks(count).expect("a band");
            assert_eq!((low + 1, high + 1), ranks, "{count}");
        }
        assert_eq!(median_ranks(BAND_FROM - 1), None);
        assert!(median_ranks(BAND_FROM).is_some());
        assert_eq!(median_ranks(0), None);
    }

    #[test]
    fn the_ranks_go_on_smoothly_where_the_approximation_begins() {
        let (exact, near) = (median_ranks(1_000).expect("a band"), median_ranks(1_001).expect("a band"));
        assert!(exact.0.abs_diff(near.0) <= 1 && exact.1.abs_diff(near.1) <= 2, "{exact:?} {near:?}");
    }

    #[test]
    #[cfg(feature = "data")]
    fn binary_formats_keep_the_released_map() {
        let released = postcard::to_vec(&(std::collections::BTreeMap::from([(7u64, 2u64)]), false)).unwrap();
        let counts: Counts = postcard::from_bytes(&released).unwrap();
        assert_eq!(Vec::from_iter(counts.iter()), [(7, 2)]);
        assert_eq!(postcard::to_vec(&counts).unwrap(), released);
    }

    #[test]
    fn percentiles_of_counts_agree_with_a_sorted_list() {
        let mut counts = Counts::default();
        [30, 10, 20, 10, 40, 20, 20].into_iter().for_each(|value| counts.add(value));
        let at = [0.0, 0.2, 0.5, 0.75, 1.0].map(|rank| counts.at_rank(rank));
        assert_eq!(at, [10, 10, 20, 30, 40].map(Some));
        assert_eq!(counts.over_seeds(), Some(OverSeeds::new(20, Some((10, 40)))));
        assert_eq!(Counts::default().over_seeds(), None);
    }

    #[test]
    fn many_values_are_rounded_alike_in_any_order_and_in_parts() {
        let values: Vec<u64> = (0..3 * MOST_EXACT as u64).map(|index| 100_000_000 + 7_919 * index).collect();
        let counts = |values: &mut dyn Iterator<Item = &u64>| {
            let mut counts = Counts::default();
            values.for_each(|value| counts.add(*value));
            counts
        };
        let whole = counts(&mut values.iter());
        assert!(whole.iter().count() < MOST_EXACT && whole.total() == values.len() as u64);
        assert_eq!(counts(&mut values.iter().rev()), whole);
        // The first part is exact, and the second is not.
        let (few, many) = values.split_at(MOST_EXACT / 2);
        let (few, many) = (counts(&mut few.iter()), counts(&mut many.iter()));
        for (first, second) in [(&few, &many), (&many, &few)] {
            let mut merged = first.clone();
            merged.merge(second);
            assert_eq!(merged, whole);
        }
    }
}
