//! Maps and sets for up to four billion entries. The entries are in a vector in any order, and an [`Order`] sorts their indices.

use super::IterMut;
use super::order::{Indices, Order, Place};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::hash::{Hash, Hasher};
use std::ops::{Bound, RangeBounds};

/// A sorted map that stays fast with millions of entries.
#[derive(Clone)]
pub struct LargeMap<K, V> {
    entries: Vec<(K, V)>,
    order: Order,
}

/// A sorted set that stays fast with millions of items.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct LargeSet<T>(LargeMap<T, ()>);

/// The place of a key in a [`LargeMap`].
#[derive(Debug)]
pub struct LargeEntry<'m, K, V> {
    map: &'m mut LargeMap<K, V>,
    key: K,
    place: Result<Place, Place>,
}

/// The entries of a [`LargeMap`] in order.
#[derive(Debug)]
pub struct LargeIter<'m, K, V> {
    entries: &'m [(K, V)],
    indices: Indices<'m>,
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap")]
impl<K, V> LargeMap<K, V> {
    pub const fn new() -> Self {
        LargeMap { entries: Vec::new(), order: Order::new() }
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn clear(&mut self) {
        *self = LargeMap::new();
    }

    pub fn iter(&self) -> LargeIter<'_, K, V> {
        LargeIter { entries: &self.entries, indices: self.order.all() }
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator + Clone {
        self.order.all().map(|index| &self.entries[index].0)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.order.all().map(|index| &self.entries[index].1)
    }

    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        self.arrange();
        self.entries.iter_mut().map(|(key, value)| (&*key, value))
    }

    pub fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> {
        self.iter_mut().map(|(_, value)| value)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }

    pub fn retain(&mut self, mut keeps: impl FnMut(&K, &mut V) -> bool) {
        // All are asked first, so that a panic of `keeps` leaves the order whole.
        let answers = self.iter_mut().map(|(key, value)| keeps(key, value));
        let kept_from_first_removed = Vec::from_iter(answers.skip_while(|is_kept| *is_kept));
        if kept_from_first_removed.is_empty() {
            return;
        }

        let first_removed = self.len() - kept_from_first_removed.len();
        let mut kept = std::iter::repeat_n(true, first_removed).chain(kept_from_first_removed);
        self.entries.retain(|_| kept.next() == Some(true));
        self.order = Order::ascending(self.len());
    }

    /// Sorts the vector of entries.
    fn arrange(&mut self) {
        self.order.arrange(&mut |one, other| self.entries.swap(one, other));
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap")]
impl<K: Ord, V> LargeMap<K, V> {
    #[inline]
    fn place<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Place, Place>
    where
        K: Borrow<Q>,
    {
        self.order.find(&|index| self.entries[index].0.borrow().cmp(key))
    }

    /// Returns the index of a key. The last entry is often the newest or the only one, and needs no search.
    #[inline]
    fn index_of<Q: Ord + ?Sized>(&self, key: &Q) -> Option<usize>
    where
        K: Borrow<Q>,
    {
        let (last, _) = self.entries.last()?;
        if last.borrow().cmp(key).is_eq() {
            return Some(self.len() - 1);
        }
        self.place(key).ok().map(|place| self.order.get(place))
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let index = self.index_of(key)?;
        Some(&self.entries[index].1)
    }

    #[inline]
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let index = self.index_of(key)?;
        Some(&mut self.entries[index].1)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.index_of(key).is_some()
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.place(&key) {
            Ok(place) => Some(std::mem::replace(&mut self.entries[self.order.get(place)].1, value)),
            Err(place) => {
                self.insert_at(place, key, value);
                None
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let place = self.place(key).ok()?;
        Some(self.remove_at(place).1)
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        (!self.is_empty()).then(|| self.remove_at(Place::default()))
    }

    pub fn entry(&mut self, key: K) -> LargeEntry<'_, K, V> {
        LargeEntry { place: self.place(&key), map: self, key }
    }

    pub fn range(&self, range: impl RangeBounds<K>) -> LargeIter<'_, K, V> {
        let at = |key: &K| self.place(key).unwrap_or_else(|place| place);
        let after = |key: &K| self.place(key).map_or_else(|place| place, |place| self.order.after(place));
        let start = match range.start_bound() {
            Bound::Included(start) => at(start),
            Bound::Excluded(start) => after(start),
            Bound::Unbounded => Place::default(),
        };
        let end = match range.end_bound() {
            Bound::Included(end) => after(end),
            Bound::Excluded(end) => at(end),
            Bound::Unbounded => self.order.end(),
        };
        LargeIter { entries: &self.entries, indices: self.order.between(start, end) }
    }

    /// Returns the index of the new entry.
    fn insert_at(&mut self, place: Place, key: K, value: V) -> usize {
        let index = self.len();
        self.order.insert(place, index);
        self.entries.push((key, value));
        index
    }

    /// The last entry of the vector fills the gap.
    fn remove_at(&mut self, place: Place) -> (K, V) {
        let index = self.order.remove(place);
        if let Some((last, _)) = self.entries[index + 1..].last()
            && let Ok(moved) = self.place(last)
        {
            self.order.set(moved, index);
        }
        self.entries.swap_remove(index)
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeMap's entries")]
impl<'m, K: Ord, V> LargeEntry<'m, K, V> {
    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'m mut V {
        let LargeEntry { map, key, place } = self;
        let index = match place {
            Ok(place) => map.order.get(place),
            Err(place) => map.insert_at(place, key, value()),
        };
        &mut map.entries[index].1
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
impl<T> LargeSet<T> {
    pub const fn new() -> Self {
        LargeSet(LargeMap::new())
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> + Clone {
        self.0.keys()
    }

    pub fn first(&self) -> Option<&T> {
        self.iter().next()
    }

    pub fn last(&self) -> Option<&T> {
        self.iter().next_back()
    }
}

#[allow(missing_docs, reason = "the methods are those of BTreeSet")]
impl<T: Ord> LargeSet<T> {
    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.contains_key(item)
    }

    pub fn insert(&mut self, item: T) -> bool {
        self.0.insert(item, ()).is_none()
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.remove(item).is_some()
    }

    pub fn range(&self, range: impl RangeBounds<T>) -> impl DoubleEndedIterator<Item = &T> {
        self.0.range(range).map(|(item, ())| item)
    }
}

impl<'m, K, V> Iterator for LargeIter<'m, K, V> {
    type Item = (&'m K, &'m V);

    fn next(&mut self) -> Option<Self::Item> {
        let (key, value) = &self.entries[self.indices.next()?];
        Some((key, value))
    }
}

impl<K, V> DoubleEndedIterator for LargeIter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        let (key, value) = &self.entries[self.indices.next_back()?];
        Some((key, value))
    }
}

impl<K: Hash, V: Hash> Hash for LargeMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len());
        for index in self.order.all() {
            self.entries[index].hash(state);
        }
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for LargeMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for LargeMap<K, V> {}

impl<K, V> IntoIterator for LargeMap<K, V> {
    type Item = (K, V);
    type IntoIter = std::vec::IntoIter<(K, V)>;

    fn into_iter(mut self) -> Self::IntoIter {
        self.arrange();
        self.entries.into_iter()
    }
}

impl<T> IntoIterator for LargeSet<T> {
    type Item = T;
    type IntoIter = std::iter::Map<std::vec::IntoIter<(T, ())>, fn((T, ())) -> T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter().map(|(item, ())| item)
    }
}

impl<'m, K, V> IntoIterator for &'m LargeMap<K, V> {
    type Item = (&'m K, &'m V);
    type IntoIter = LargeIter<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<'m, K, V> IntoIterator for &'m mut LargeMap<K, V> {
    type Item = (&'m K, &'m mut V);
    type IntoIter = IterMut<'m, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter_mut()
    }
}

impl<'s, T> IntoIterator for &'s LargeSet<T> {
    type Item = &'s T;
    type IntoIter = std::iter::Map<LargeIter<'s, T, ()>, fn((&'s T, &'s ())) -> &'s T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter().map(|(item, ())| item)
    }
}

impl<K: Serialize, V: Serialize> Serialize for LargeMap<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Vec::from_iter(self.iter()).serialize(serializer)
    }
}

impl<T: Serialize> Serialize for LargeSet<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Vec::from_iter(self.iter()).serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de> + Ord, V: Deserialize<'de>> Deserialize<'de> for LargeMap<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(LargeMap::from_iter)
    }
}

impl<'de, T: Deserialize<'de> + Ord> Deserialize<'de> for LargeSet<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(LargeSet::from_iter)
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
        fn a_large_map_does_what_a_b_tree_does(steps in prop::collection::vec((0..9, 0..40u64, 0..40u64), 0..90)) {
            let mut map = LargeMap::new();
            let mut tree = BTreeMap::new();
            for (step, key, value) in steps {
                match step {
                    0 | 1 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                    2 => prop_assert_eq!(map.pop_first(), tree.pop_first()),
                    3 => {
                        map.retain(|other, _| other % 9 != key);
                        tree.retain(|other, _| other % 9 != key);
                    }
                    4 => {
                        *map.entry(key).or_default() += value;
                        *tree.entry(key).or_default() += value;
                    }
                    _ => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
                }
                let between = (Bound::Excluded(key), Bound::Included(key + value));
                prop_assert!(map.range(between).eq(tree.range(between)));
                prop_assert!(map.range(key..key + value).rev().eq(tree.range(key..key + value).rev()));
                prop_assert_eq!((map.get(&value), map.keys().skip(1).len()), (tree.get(&value), tree.keys().skip(1).len()));
            }

            prop_assert_eq!((format!("{map:?}"), fingerprint(&map)), (format!("{tree:?}"), fingerprint(&tree)));
            let bytes = postcard::to_vec(&map).expect("numbers");
            prop_assert_eq!(&bytes, &postcard::to_vec(&tree).expect("numbers"));
            prop_assert_eq!(&postcard::from_bytes::<LargeMap<u64, u64>>(&bytes).expect("a map"), &map);
            prop_assert!(map.clone().iter_mut().eq(tree.iter_mut()));
            prop_assert!(map.into_iter().eq(tree));
        }

        #[test]
        fn a_large_set_does_what_a_b_tree_does(steps in prop::collection::vec((0..5, 0..40u64), 0..90)) {
            let mut set = LargeSet::new();
            let mut tree = BTreeSet::new();
            for (step, item) in steps {
                match step {
                    0 | 1 => prop_assert_eq!(set.remove(&item), tree.remove(&item)),
                    _ => prop_assert_eq!(set.insert(item), tree.insert(item)),
                }
                prop_assert_eq!((set.contains(&item), set.first()), (tree.contains(&item), tree.first()));
            }

            prop_assert_eq!((format!("{set:?}"), fingerprint(&set)), (format!("{tree:?}"), fingerprint(&tree)));
            let bytes = postcard::to_vec(&tree).expect("numbers");
            prop_assert_eq!(&bytes, &postcard::to_vec(&set).expect("numbers"));
            prop_assert!((&set).into_iter().eq(&tree));
            prop_assert_eq!(postcard::from_bytes::<LargeSet<u64>>(&bytes).expect("a set"), set);
        }
    }
}
