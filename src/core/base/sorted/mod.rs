//! Maps and sets that print, compare, hash and store on disk like `BTreeMap` and `BTreeSet`, and compile to a fraction of their code.
//!
//! Nodes keep few entries, which the sorted vector of a [`Map`] finds and copies faster than a B-tree does. But each entry that comes or
//! goes moves all those behind it, so use a [`LargeMap`] for what can grow to many thousands of entries. Use a `BTreeMap` for JSON, where
//! both are lists of pairs, and where searches in a large map are hot.

pub(crate) mod abridged;
mod large;
mod order;
mod traits;

pub use large::{LargeEntry, LargeIter, LargeMap, LargeSet};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::ops::{Bound, RangeBounds};

/// A sorted map.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Map<K, V> {
    entries: Vec<(K, V)>,
}

/// A sorted set.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Set<T> {
    items: Vec<T>,
}

/// The place of a key in a map.
#[derive(Debug)]
pub struct Entry<'m, K, V> {
    map: &'m mut Map<K, V>,
    key: K,
    place: Result<usize, usize>,
}

/// Returns the place of a key in a sorted list, or where to insert it.
#[inline]
fn place<T, Q: Ord + ?Sized>(items: &[T], wanted: &Q, key: impl Fn(&T) -> &Q) -> Result<usize, usize> {
    // Most keys that are sought are new, or the highest.
    match items.last().map(|last| key(last).cmp(wanted)) {
        None | Some(Ordering::Less) => Err(items.len()),
        Some(Ordering::Equal) => Ok(items.len() - 1),
        Some(Ordering::Greater) => items.binary_search_by(|item| key(item).cmp(wanted)),
    }
}

/// Returns the places in a sorted list that a range of keys takes up.
fn places<T, Q: Ord + ?Sized>(
    items: &[T],
    range: &impl RangeBounds<Q>,
    key: impl Fn(&T) -> &Q,
) -> std::ops::Range<usize> {
    let at = |wanted: &Q| place(items, wanted, &key).unwrap_or_else(|place| place);
    let after = |wanted: &Q| place(items, wanted, &key).map_or_else(|place| place, |place| place + 1);
    let start = match range.start_bound() {
        Bound::Included(start) => at(start),
        Bound::Excluded(start) => after(start),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => after(end),
        Bound::Excluded(end) => at(end),
        Bound::Unbounded => items.len(),
    };
    start..end.max(start)
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap")]
impl<K, V> Map<K, V> {
    pub const fn new() -> Self {
        Map { entries: Vec::new() }
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn clear(&mut self) {
        self.entries.clear();
    }

    #[inline]
    pub fn iter(&self) -> Iter<'_, K, V> {
        self.entries.iter().map(|(key, value)| (key, value))
    }

    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        self.entries.iter_mut().map(|(key, value)| (&*key, value))
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator + Clone {
        self.entries.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.entries.iter().map(|(_, value)| value)
    }

    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> {
        self.entries.iter_mut().map(|(_, value)| value)
    }

    pub fn into_values(self) -> impl Iterator<Item = V> {
        self.entries.into_iter().map(|(_, value)| value)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }

    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        (!self.is_empty()).then(|| self.entries.remove(0))
    }

    pub fn retain(&mut self, mut keeps: impl FnMut(&K, &mut V) -> bool) {
        self.entries.retain_mut(|(key, value)| keeps(key, value));
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap")]
impl<K: Ord, V> Map<K, V> {
    #[inline]
    fn place<Q: Ord + ?Sized>(&self, key: &Q) -> Result<usize, usize>
    where
        K: Borrow<Q>,
    {
        place(&self.entries, key, |(other, _)| other.borrow())
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.place(key).ok().map(|place| &self.entries[place].1)
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.place(key).ok().map(|place| &mut self.entries[place].1)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.place(key).is_ok()
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.place(&key) {
            Ok(place) => Some(std::mem::replace(&mut self.entries[place].1, value)),
            Err(place) => {
                self.entries.insert(place, (key, value));
                None
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.place(key).ok().map(|place| self.entries.remove(place).1)
    }

    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry { place: self.place(&key), map: self, key }
    }

    #[inline]
    pub fn range(&self, range: impl RangeBounds<K>) -> Iter<'_, K, V> {
        let places = places(&self.entries, &range, |(key, _)| key);
        self.entries[places].iter().map(|(key, value)| (key, value))
    }

    pub fn split_off(&mut self, key: &K) -> Self {
        let place = self.place(key).unwrap_or_else(|place| place);
        Map { entries: self.entries.split_off(place) }
    }
}

impl<V: Default> Map<&'static str, V> {
    /// Like `entry(name).or_default()`, for a few names that are constants. Addresses compare several times faster than texts.
    #[inline]
    pub(crate) fn of_constant(&mut self, name: &'static str) -> &mut V {
        match self.entries.iter().position(|(own, _)| std::ptr::eq(*own, name)) {
            Some(place) => &mut self.entries[place].1,
            None => self.entry(name).or_default(),
        }
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap's entries")]
impl<'m, K, V> Entry<'m, K, V> {
    pub fn and_modify(self, modify: impl FnOnce(&mut V)) -> Self {
        if let Ok(place) = self.place {
            modify(&mut self.map.entries[place].1);
        }
        self
    }

    #[inline]
    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'m mut V {
        let Entry { map, key, place } = self;
        let place = place.unwrap_or_else(|place| {
            map.entries.insert(place, (key, value()));
            place
        });
        &mut map.entries[place].1
    }

    pub fn or_insert(self, value: V) -> &'m mut V {
        self.or_insert_with(|| value)
    }

    pub fn or_default(self) -> &'m mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeSet")]
impl<T> Set<T> {
    pub const fn new() -> Self {
        Set { items: Vec::new() }
    }

    pub fn len(&self) -> usize {
        self.items.len()
    }

    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub fn clear(&mut self) {
        self.items.clear();
    }

    pub fn iter(&self) -> std::slice::Iter<'_, T> {
        self.items.iter()
    }

    pub fn first(&self) -> Option<&T> {
        self.items.first()
    }

    pub fn last(&self) -> Option<&T> {
        self.items.last()
    }

    pub fn pop_first(&mut self) -> Option<T> {
        (!self.is_empty()).then(|| self.items.remove(0))
    }

    pub fn retain(&mut self, keeps: impl FnMut(&T) -> bool) {
        self.items.retain(keeps);
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeSet")]
impl<T: Ord> Set<T> {
    #[inline]
    fn place<Q: Ord + ?Sized>(&self, item: &Q) -> Result<usize, usize>
    where
        T: Borrow<Q>,
    {
        place(&self.items, item, T::borrow)
    }

    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.place(item).is_ok()
    }

    pub fn insert(&mut self, item: T) -> bool {
        match self.place(&item) {
            Ok(_) => false,
            Err(place) => {
                self.items.insert(place, item);
                true
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.place(item).map(|place| self.items.remove(place)).is_ok()
    }

    pub fn range(&self, range: impl RangeBounds<T>) -> std::slice::Iter<'_, T> {
        self.items[places(&self.items, &range, |item| item)].iter()
    }

    pub fn is_subset(&self, other: &Self) -> bool {
        self.items.iter().all(|item| other.contains(item))
    }
}

type Iter<'m, K, V> = std::iter::Map<std::slice::Iter<'m, (K, V)>, fn(&'m (K, V)) -> (&'m K, &'m V)>;
type IterMut<'m, K, V> =
    std::iter::Map<std::slice::IterMut<'m, (K, V)>, fn(&'m mut (K, V)) -> (&'m K, &'m mut V)>;

impl<K: Hash, V: Hash> Hash for Map<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.entries.hash(state);
    }
}

/// A vector of numbers would be hashed as bytes.
impl<T: Hash> Hash for Set<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.items.len());
        self.items.iter().for_each(|item| item.hash(state));
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for Map<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        entries.into_iter().collect()
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for Set<T> {
    fn from(items: [T; N]) -> Self {
        items.into_iter().collect()
    }
}

impl<K, V> IntoIterator for Map<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(self) -> Self::IntoIter {
        self.entries.into_iter()
    }
}

impl<T> IntoIterator for Set<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.items.into_iter()
    }
}

impl<'m, K, V> IntoIterator for &'m Map<K, V> {
    type Item = (&'m K, &'m V);
    type IntoIter = Iter<'m, K, V>;

    #[inline]
    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'m, K, V> IntoIterator for &'m mut Map<K, V> {
    type Item = (&'m K, &'m mut V);
    type IntoIter = IterMut<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

impl<'s, T> IntoIterator for &'s Set<T> {
    type Item = &'s T;
    type IntoIter = std::slice::Iter<'s, T>;

    #[inline]
    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<K: Serialize, V: Serialize> Serialize for Map<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.entries.serialize(serializer)
    }
}

impl<T: Serialize> Serialize for Set<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.items.serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de>, V: Deserialize<'de>> Deserialize<'de> for Map<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(|entries| Map { entries })
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Set<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(|items| Set { items })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::fingerprint;
    use proptest::prelude::*;
    use std::collections::{BTreeMap, BTreeSet};

    proptest! {
        #[test]
        fn a_map_does_what_a_b_tree_does(steps in prop::collection::vec((0..6, 0..9u64, 0..9u64), 0..40)) {
            let (mut map, mut tree) = (Map::new(), BTreeMap::new());
            for (step, key, value) in steps {
                match step {
                    0 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                    1 => prop_assert_eq!(map.pop_first(), tree.pop_first()),
                    2 => prop_assert_eq!(map.split_off(&key).len(), tree.split_off(&key).len()),
                    3 => {
                        *map.entry(key).or_default() += value;
                        *tree.entry(key).or_default() += value;
                    }
                    _ => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
                }
                prop_assert!(map.range(key..).eq(tree.range(key..)) && map.range(..=key).eq(tree.range(..=key)));
                prop_assert_eq!(map.get(&value), tree.get(&value));
            }
            prop_assert_eq!((format!("{map:?}"), fingerprint(&map)), (format!("{tree:?}"), fingerprint(&tree)));
            let bytes = postcard::to_vec(&map).expect("numbers");
            prop_assert_eq!(&bytes, &postcard::to_vec(&tree).expect("numbers"));
            prop_assert_eq!(postcard::from_bytes::<Map<u64, u64>>(&bytes).expect("a map"), map);
        }

        #[test]
        fn a_set_does_what_a_b_tree_does(steps in prop::collection::vec((0..4, 0..9u64), 0..40)) {
            let (mut set, mut tree) = (Set::new(), BTreeSet::new());
            for (step, item) in steps {
                match step {
                    0 => prop_assert_eq!(set.remove(&item), tree.remove(&item)),
                    1 => prop_assert_eq!(set.pop_first(), tree.pop_first()),
                    _ => prop_assert_eq!(set.insert(item), tree.insert(item)),
                }
                prop_assert_eq!(set.contains(&item), tree.contains(&item));
            }
            prop_assert_eq!((format!("{set:?}"), fingerprint(&set)), (format!("{tree:?}"), fingerprint(&tree)));
        }
    }
}
