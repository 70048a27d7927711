//! Keeps the tables of a scenario, so that the rows of a sweep read and parse each of them once.

use anyhow::Result;
use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

type Value = Arc<dyn Any + Send + Sync>;

/// Values by their types and keys.
#[derive(Default)]
pub(crate) struct Memo(Mutex<BTreeMap<(TypeId, String), Value>>);

impl Memo {
    /// Returns the value of a key, which `make` gives the first time. The key must have all that the value depends on.
    pub(crate) fn get<T: Any + Send + Sync>(
        &self,
        key: String,
        make: impl FnOnce() -> Result<T>,
    ) -> Result<Arc<T>> {
        let key = (TypeId::of::<T>(), key);
        let values = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = values().get(&key).cloned();
        if let Some(value) = known.and_then(|value| value.downcast().ok()) {
            return Ok(value);
        }

        let value = Arc::new(make()?);
        values().insert(key, value.clone());
        Ok(value)
    }
}
