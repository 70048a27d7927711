//! Plain values, and type-erased values.

use crate::base::fingerprint::Fingerprinter;
use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

/// A plain value: the bound on processes, messages and timers. It is implemented for every type that qualifies.
///
/// Snapshots, exhaustive search, digests and traces need state that can be cloned, hashed and printed. The bounds rule
/// out `HashMap` and floats, whose order or bits could make runs differ: use `BTreeMap` and integers.
pub trait Value: Clone + Debug + Hash + Send + Sync + 'static {}
impl<T: Clone + Debug + Hash + Send + Sync + 'static> Value for T {}

/// A [`Value`] whose type is not known at compile time.
///
/// `dyn AnyValue` must not implement `Hash`: an `Arc` of it would then be a [`Value`] itself, and `to_shared` would wrap it.
pub trait AnyValue: Any + Debug + Send + Sync {
    /// Feeds the value to a hasher.
    fn feed(&self, hasher: &mut Fingerprinter);
    /// Returns a copy.
    fn to_shared(&self) -> Arc<dyn AnyValue>;
}

impl<T: Value> AnyValue for T {
    fn feed(&self, hasher: &mut Fingerprinter) {
        self.hash(hasher);
    }
    fn to_shared(&self) -> Arc<dyn AnyValue> {
        Arc::new(self.clone())
    }
}

impl dyn AnyValue {
    /// Returns the 128-bit fingerprint of the value.
    pub fn fingerprint(&self) -> u128 {
        let mut hasher = Fingerprinter::new();
        self.feed(&mut hasher);
        hasher.finish128()
    }

    /// Returns the size of what the value contains, in bytes. An integer counts as eight.
    pub(crate) fn size(&self) -> u64 {
        let mut hasher = Fingerprinter::new();
        self.feed(&mut hasher);
        8 * hasher.words()
    }

    /// Returns the value if it is of type `T`.
    pub fn downcast_ref<T: 'static>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref()
    }
}
