//! The traits that small and large collections implement in the same way.

use super::abridged::{abridge, is_abridged};
use super::{LargeMap, LargeSet, Map, Set};
use std::borrow::Borrow;
use std::fmt;
use std::ops::Index;

macro_rules! implement {
    ($map:ident, $set:ident) => {
        impl<K, V> Default for $map<K, V> {
            fn default() -> Self {
                $map::new()
            }
        }

        impl<T> Default for $set<T> {
            fn default() -> Self {
                $set::new()
            }
        }

        impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for $map<K, V> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                if is_abridged(self.len(), f) {
                    return abridge(&mut self.iter().map(|(key, value)| (key as _, Some(value as _))), f);
                }
                f.debug_map().entries(self.iter()).finish()
            }
        }

        impl<T: fmt::Debug> fmt::Debug for $set<T> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                if is_abridged(self.len(), f) {
                    return abridge(&mut self.iter().map(|item| (item as _, None)), f);
                }
                f.debug_set().entries(self.iter()).finish()
            }
        }

        impl<K: Ord, V> Extend<(K, V)> for $map<K, V> {
            fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
                for (key, value) in entries {
                    self.insert(key, value);
                }
            }
        }

        impl<T: Ord> Extend<T> for $set<T> {
            fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
                for item in items {
                    self.insert(item);
                }
            }
        }

        impl<K: Ord, V> FromIterator<(K, V)> for $map<K, V> {
            fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
                let mut map = $map::new();
                map.extend(entries);
                map
            }
        }

        impl<T: Ord> FromIterator<T> for $set<T> {
            fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
                let mut set = $set::new();
                set.extend(items);
                set
            }
        }

        impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for $map<K, V> {
            type Output = V;

            fn index(&self, key: &Q) -> &V {
                self.get(key).expect("no entry found for key")
            }
        }
    };
}

implement!(Map, Set);
implement!(LargeMap, LargeSet);
