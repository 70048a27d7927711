//! Ready-made requests for a service that behaves like a map. A register is a map with the key `()`.
//!
//! Serve those that you need. A server answers `Err(TimedOut)` if it does not know the outcome, so it can pass on the error of its
//! backend with `?`. [`Sweep::linearizable_map`](crate::check::Sweep::linearizable_map) checks the calls.

use crate::nodes::exchange::{Request, TimedOut};
use crate::nodes::value::Value;
use std::fmt;
use std::marker::PhantomData;

/// Reads the value of a key. Create it with [`new`](Self::new), and match it with `Get(key, _)`.
#[derive(Clone, Hash, PartialEq, Eq)]
pub struct Get<K, V>(pub K, pub PhantomData<V>);

impl<K, V> Get<K, V> {
    /// Returns the request to read `key`.
    pub fn new(key: K) -> Self {
        Get(key, PhantomData)
    }
}

impl<K: fmt::Debug, V> fmt::Debug for Get<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Get").field(&self.0).finish()
    }
}

/// Sets a key to a value.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Put<K, V>(pub K, pub V);

/// Sets a key to the second value if it has the first, and returns whether it had. `None` stands for an absent key.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct CompareAndSet<K, V>(pub K, pub Option<V>, pub Option<V>);

/// Removes a key.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Delete<K>(pub K);

impl<K: Value, V: Value> Request for Get<K, V> {
    type Response = Result<Option<V>, TimedOut>;
}

impl<K: Value, V: Value> Request for Put<K, V> {
    type Response = Result<(), TimedOut>;
}

impl<K: Value, V: Value> Request for CompareAndSet<K, V> {
    type Response = Result<bool, TimedOut>;
}

impl<K: Value> Request for Delete<K> {
    type Response = Result<(), TimedOut>;
}
