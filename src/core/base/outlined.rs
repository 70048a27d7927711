//! A wrapper that keeps the code to clone, print and drop a value in this crate.
//!
//! An optimized crate compiles that code for each type that it can clone, print or drop, down to the nodes of every B-tree in it. For the
//! engine, that takes about a second in each crate with a model. A function that is never inlined is compiled only once.

use std::fmt;
use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};

/// Behaves like the value in it, which is `None` only on its way to being dropped.
pub(crate) struct Outlined<T>(ManuallyDrop<Option<T>>);

impl<T> Outlined<T> {
    pub(crate) fn new(value: T) -> Self {
        Outlined(ManuallyDrop::new(Some(value)))
    }

    pub(crate) fn into_inner(mut self) -> T {
        self.0.take().expect("it is not dropped")
    }
}

impl<T: Default> Default for Outlined<T> {
    fn default() -> Self {
        Outlined::new(T::default())
    }
}

impl<T: Clone> Clone for Outlined<T> {
    #[inline(never)]
    fn clone(&self) -> Self {
        Outlined::new(T::clone(self))
    }
}

impl<T> Drop for Outlined<T> {
    #[inline(never)]
    fn drop(&mut self) {
        *self.0 = None;
    }
}

impl<T> Deref for Outlined<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_ref().expect("it is not dropped")
    }
}

impl<T> DerefMut for Outlined<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.as_mut().expect("it is not dropped")
    }
}

impl<T: fmt::Debug> fmt::Debug for Outlined<T> {
    #[inline(never)]
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}
