//! Prints only the ends of a long collection, for recordings that would shorten its text anyway.

use std::fmt::{self, Debug};

/// A value whose long collections print only their ends.
pub(crate) struct Abridged<'v>(pub(crate) &'v dyn Debug);

/// Derived implementations pass this fill character on. Without a width, it changes nothing else.
const MARK: char = '…';
/// The text of a longer collection is shortened even if each entry is one digit.
const MAX_WHOLE: usize = 120;
/// The number of entries that are printed at the end, where collections grow.
const TAIL: usize = 3;

impl Debug for Abridged<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:…<?}", self.0)
    }
}

pub(super) fn is_abridged(len: usize, f: &fmt::Formatter<'_>) -> bool {
    len > MAX_WHOLE && f.fill() == MARK
}

/// An item of a set, or the key and the value of a map.
type Entry<'e> = (&'e dyn Debug, Option<&'e dyn Debug>);

/// Prints the first entry and the last ones.
pub(super) fn abridge(
    entries: &mut dyn DoubleEndedIterator<Item = Entry<'_>>,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    let mut ends = [entries.next(); TAIL + 1];
    ends[1..].iter_mut().rev().for_each(|end| *end = entries.next_back());

    for (place, (key, value)) in ends.into_iter().flatten().enumerate() {
        f.write_str(["{", ", … ", ", "][place.min(2)])?;
        key.fmt(f)?;
        if let Some(value) = value {
            f.write_str(": ")?;
            value.fmt(f)?;
        }
    }
    f.write_str("}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::sorted::{LargeMap, Set};

    #[test]
    fn only_long_collections_in_an_abridged_value_lose_entries() {
        let value = (Set::from_iter(0..3), LargeMap::from_iter((0..200).map(|key| (key, 0.5))));
        let text = format!("{:?}", Abridged(&value));
        assert_eq!(text, "({0, 1, 2}, {0: 0.5, … 197: 0.5, 198: 0.5, 199: 0.5})");
        assert!(format!("{value:?}").contains("100: 0.5"));
    }
}
