//! A persistent list, as a state that is cheap to clone and to compare.

use crate::base::fingerprint::fingerprint;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

/// A list that grows and shrinks at its end. Lists share their common elements: adding one copies nothing, and
/// comparing two lists looks only at the elements that they do not share.
#[derive(Debug)]
pub struct Sequence<V>(Option<Arc<Link<V>>>);

#[derive(Debug)]
struct Link<V> {
    last: V,
    rest: Sequence<V>,
    len: usize,
    hash: u64,
}

impl<V> Sequence<V> {
    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |link| link.len)
    }

    /// Returns whether there are no elements.
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Returns the last element and the list without it.
    pub fn last(&self) -> Option<(&V, &Sequence<V>)> {
        self.0.as_deref().map(|link| (&link.last, &link.rest))
    }

    /// Returns the elements from the last to the first.
    pub fn reversed(&self) -> impl Iterator<Item = &V> {
        std::iter::successors(self.last(), |(_, rest)| rest.last()).map(|(last, _)| last)
    }
}

impl<V: Hash> Sequence<V> {
    /// Returns the list with one more element.
    #[must_use]
    pub fn with(&self, last: V) -> Self {
        let rest = self.0.as_ref().map_or(0, |link| link.hash);
        let hash = fingerprint(&(rest, &last)) as u64;
        Sequence(Some(Arc::new(Link { last, rest: self.clone(), len: self.len() + 1, hash })))
    }
}

impl<V> Default for Sequence<V> {
    fn default() -> Self {
        Sequence(None)
    }
}

impl<V> Clone for Sequence<V> {
    fn clone(&self) -> Self {
        Sequence(self.0.clone())
    }
}

impl<V: PartialEq> PartialEq for Sequence<V> {
    fn eq(&self, other: &Self) -> bool {
        let (mut a, mut b) = (self, other);
        loop {
            match (&a.0, &b.0) {
                (None, None) => return true,
                (Some(one), Some(two)) if Arc::ptr_eq(one, two) => return true,
                (Some(one), Some(two)) if one.hash == two.hash => {
                    if one.last != two.last {
                        return false;
                    }
                    (a, b) = (&one.rest, &two.rest);
                }
                _ => return false,
            }
        }
    }
}
impl<V: Eq> Eq for Sequence<V> {}

impl<V> Hash for Sequence<V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.as_ref().map_or(0, |link| link.hash).hash(state);
    }
}

/// Drops the links in a loop: recursion would overflow the stack for a long list.
impl<V> Drop for Sequence<V> {
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(mut link) = next.and_then(Arc::into_inner) {
            next = link.rest.0.take();
        }
    }
}
